import assert from 'node:assert/strict'
import type { PartitionEntry } from '../../crds/types/partition-slice.ts'
import { planDrain } from './drain.ts'
import { planFill } from './fill.ts'
import type { KeyedEntry } from './placement.ts'
import { complete } from './reassignment.ts'

const range = (count: number): number[] => Array.from({ length: count }, (_, index) => index)

/** 12 brokers, each of which leads six full slices. Each entry of a slice belongs to another topic. */
const ENTRIES = range(64).flatMap((topic) =>
  range(72).map((slice): KeyedEntry => {
    const [leader, step] = [slice % 12, 1 + Math.floor(slice / 24)]
    const followers = [(leader + step) % 12, (leader + 2 * step) % 12]
    const replicas = [leader, ...(topic % 2 === 0 ? followers : followers.toReversed())]
    const epochs = { brokerEpochs: [1, 1, 1], leaderEpoch: 0, partitionEpoch: 0 }
    const entry = { topicId: 'i', replicas, isr: replicas, elr: [], minIsr: 1, leader, ...epochs }
    return [`t${topic}-${slice}`, entry, `slice-${slice}`]
  }),
)

function factsOf(count: number, draining?: number) {
  const brokers = range(count).map((id) => ({ brokerId: id, rack: 'a', isUsable: id !== draining, isLive: true }))
  return { brokers, canLead: () => true, epoch: () => 1 }
}

/** The brokers that each slice names after some rounds of moves. */
function after(rounds: number, plan: (entries: KeyedEntry[]) => ReadonlyMap<string, PartitionEntry>): Set<number>[] {
  let entries = ENTRIES
  for (let round = 0; round < rounds; round++) {
    const changes = plan(entries)
    entries = entries.map(([key, entry, slice]) => {
      const moved = changes.get(key)
      return [key, moved === undefined ? entry : complete({ ...moved, isr: moved.replicas }, () => true), slice]
    })
  }
  const slices = Map.groupBy(entries, ([, , slice]) => slice).values()
  return [...slices].map((own) => new Set(own.flatMap(([, { replicas }]) => replicas)))
}

describe('moves in a large cluster', () => {
  it('finish one slice for a new broker before they begin the next', () => {
    const slices = after(13, (entries) => planFill(entries, { ...factsOf(13), isFilling: (id) => id === 12 }).changes)
    assert.deepEqual(
      slices
        .filter((named) => named.has(12))
        .map(({ size }) => size)
        .sort(),
      [3, 3, 4],
    )
  })

  it('give the entries of a slice one replacement for a drained broker', () => {
    const facts = { ...factsOf(12, 0), isDraining: (id: number) => id === 0 }
    const slices = after(
      6,
      (entries) => planDrain(entries, facts, { maxMovesPerBroker: 300, maxElections: 400 }).changes,
    )
    assert.ok(slices.every((named) => named.size === 3 && !named.has(0)))
  })
})
