import assert from 'node:assert/strict'
import { TransactionHistory } from './history.ts'

/** Reads a replica that has some records of a transaction whose commit was not answered. Returns the violations. */
function readReplicas(keys: readonly string[], replicas: readonly (readonly number[])[], startOffset = 0): string[] {
  const violations: string[] = []
  const history = new TransactionHistory({ fail: (invariant) => void violations.push(invariant) })
  const transaction = Object.assign(history.begin('id'), { isCommitRequested: true })
  const records = keys.map((key, offset) => Object.assign(history.newRecord(transaction, 'topic', { key }), { offset }))
  for (const [brokerId, offsets] of replicas.entries()) {
    const values = new Map(
      records.filter(({ offset }) => offsets.includes(offset)).map(({ offset, value }) => [offset, value]),
    )
    const read = { topic: 'topic', brokerId, startOffset, endOffset: keys.length, values }
    history.read(read)
    history.readWhole(read)
  }
  return violations
}

describe('the history of an unanswered commit', () => {
  const notAtomic = ['transactions are atomic']

  it('accepts all or nothing', () => {
    assert.deepEqual(readReplicas(['a', 'b'], [[0, 1]]), [])
    assert.deepEqual(readReplicas(['a', 'b'], [[]]), [])
    assert.deepEqual(readReplicas(['a', 'b'], [[1]]), notAtomic)
  })

  it('rejects replicas that disagree', () => {
    assert.deepEqual(readReplicas(['a'], [[0], []]), notAtomic)
    assert.deepEqual(readReplicas(['a'], [[], [0]]), notAtomic)
  })

  it('excuses only records that were superseded or deleted', () => {
    assert.deepEqual(readReplicas(['a', 'a'], [[1]]), [])
    assert.deepEqual(readReplicas(['a', 'a'], [[0]]), notAtomic)
    assert.deepEqual(readReplicas(['a', 'b'], [[1]], 1), [])
  })
})
