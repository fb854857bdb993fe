import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { MUTATIONS } from './mutations.ts'

describe('mutations', () => {
  it('each match their source text exactly once', () => {
    const outdated = MUTATIONS.flatMap((mutation) => [mutation, mutation.also ?? []].flat()).filter(
      ({ file, find }) => readFileSync(join(import.meta.dirname, '..', file), 'utf8').split(find).length !== 2,
    )
    assert.deepEqual(outdated, [])
  })
})
