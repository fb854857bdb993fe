import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { invariantOf } from './failure.ts'
import { InvariantViolation } from './invariants.ts'
import { editsOf, judge, type Failure } from './mutation.ts'
import { MUTATIONS } from './mutations.ts'

describe('mutations', () => {
  it('each match their source text exactly once', () => {
    const outdated = MUTATIONS.flatMap(editsOf).filter(
      ({ file, find }) => readFileSync(join(import.meta.dirname, '..', file), 'utf8').split(find).length !== 2,
    )
    assert.deepEqual(outdated, [])
  })

  it('each have a name of their own', () => {
    const names = MUTATIONS.map(({ name }) => name)
    assert.deepEqual(names, [...new Set(names)])
  })

  it('each name an invariant', () => {
    assert.deepEqual(
      MUTATIONS.filter(({ invariant }) => !invariant),
      [],
    )
  })

  const invariant = 'no duplicates'
  const failure = (seed: number, error: Error): Failure => ({ seed, invariant: invariantOf(error), text: '' })
  const expected = new InvariantViolation(invariant, '')
  const unrelated = new InvariantViolation('epochs only grow', '')
  const failsOnSeed3 = (_: string, seed: number) => Promise.resolve(seed === 3 ? 'broken' : undefined)
  for (const [title, failures, isCaught] of [
    ['count by the expected invariant', [failure(1, unrelated), failure(2, expected)], true],
    ['count by an assertion of that name', [failure(1, new assert.AssertionError({ message: invariant }))], true],
    ['do not count without a failure', [], false],
    ['do not count by another invariant', [failure(1, unrelated)], false],
    ['do not count by a crash', [failure(1, new TypeError(invariant))], false],
    ['do not count if the seed also fails on correct code', [failure(3, expected)], false],
  ] as const) {
    it(title, async () => {
      assert.equal((await judge({ scenario: 'any', invariant }, failures, failsOnSeed3)).isCaught, isCaught)
    })
  }
})
