import assert from 'node:assert/strict'
import { silentLogger } from '../../common/logger.ts'
import { ObjectStoreError } from '../storage/remote/object-store.ts'
import { Problems } from './problems.ts'

describe('Problems', () => {
  it("shows a task's latest message, also for the same reason", () => {
    const problems = new Problems(silentLogger)
    for (const message of ['no key', 'wrong key']) problems.set('probe', new ObjectStoreError('AccessDenied', message))
    assert.deepEqual(problems.first, { reason: 'AccessDenied', message: 'wrong key' })
  })
})
