import assert from 'node:assert/strict'
import { DataDirError } from '../../broker/storage/log-dir.ts'
import { StoreError } from '../../store/resource-store.ts'
import { exitCodeOf } from '../program.ts'
import { UsageError } from './errors.ts'
import { asUsageError } from './start-errors.ts'

const OPTIONS = { host: '127.0.0.1', dataDir: '/data' }
const NO_ROOM = 'there is no space left on the disk of the data directory /data: free some and start again'

describe('a start that fails', () => {
  const noSpace = Object.assign(new Error('ENOSPC: no space left on device, write'), { code: 'ENOSPC' })
  const asTold = (error: unknown): UsageError => {
    const told = asUsageError(error, OPTIONS)
    assert.ok(told instanceof UsageError, String(told))
    return told
  }

  it('on a full disk says so in one sentence, whoever found it, and exits with 1', () => {
    const found = [
      noSpace,
      new StoreError('UnknownOutcome', "the metadata journal can't be written", { cause: noSpace }),
      new DataDirError('the data directory /data/broker-0 has no space left', { cause: noSpace }),
    ]
    for (const error of found) {
      const told = asTold(error)
      assert.equal(told.message, NO_ROOM)
      assert.equal(exitCodeOf(told), 1)
    }
  })

  it('for what the user has to change exits with 2', () => {
    const inUse = Object.assign(new Error('in use'), { code: 'EADDRINUSE', port: 9092 })
    const told = asTold(inUse)
    assert.equal(
      told.message,
      'port 9092 on 127.0.0.1 is in use; choose another with --port, --http-port, listeners or security.httpsPort',
    )
    assert.equal(exitCodeOf(told), 2)
  })

  it('for another reason passes the error on', () => {
    const error = new StoreError('Unavailable', 'the store is closed')
    assert.equal(asUsageError(error, OPTIONS), error)
  })
})
