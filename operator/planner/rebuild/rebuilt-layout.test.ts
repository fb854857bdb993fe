import assert from 'node:assert/strict'
import type { PartitionEntry } from '../../../crds/types/partition-slice.ts'
import type { KeyedEntry } from '../placement.ts'
import { rebuiltSlices } from './rebuilt-layout.ts'

/** Interleaved as topics have them, with the followers in alternating order. Returns the size and the sets of each slice. */
function layout(sizes: readonly number[], formerCount: number, inUse: readonly string[] = []): unknown[] {
  const entries: KeyedEntry[] = []
  for (let round = 0; round < Math.max(...sizes); round++) {
    for (const [set, size] of sizes.entries()) {
      const replicas: readonly number[] = round % 2 === 0 ? [1, 2, 3 + set] : [1, 3 + set, 2]
      if (round < size) entries.push([`t${round}-${set}`, { replicas } as PartitionEntry])
    }
  }
  const former = new Set([...Array.from({ length: formerCount }, (_, ordinal) => `broker-1-${ordinal}`), 'broker-11-0'])
  const slices = rebuiltSlices(1, entries, former, (name) => !inUse.includes(name))
  assert.deepEqual(new Set([...slices.values()].flat()), new Set(entries))
  return [...slices].map(([name, slice]) => {
    return [name, slice.length, new Set(slice.map(([, { replicas }]) => Math.max(...replicas))).size]
  })
}

describe('the slices of a recovery', () => {
  it('have one set of brokers each, under the former names', () => {
    assert.deepEqual(layout([128, 64, 30, 20, 10], 6), [
      ['broker-1-0', 10, 1],
      ['broker-1-1', 20, 1],
      ['broker-1-2', 30, 1],
      ['broker-1-3', 64, 1],
      ['broker-1-4', 64, 1],
      ['broker-1-5', 64, 1],
    ])
  })

  it('are no more than before where the sets were mixed, and as few as possible without snapshots', () => {
    for (const formerCount of [2, 0]) assert.equal(layout(Array<number>(12).fill(10), formerCount).length, 2)
  })

  it('leave those alone that still have entries', () => {
    assert.deepEqual(layout([64, 5], 4, ['broker-1-0', 'broker-1-2']), [
      ['broker-1-1', 5, 1],
      ['broker-1-3', 64, 1],
    ])
  })
})
