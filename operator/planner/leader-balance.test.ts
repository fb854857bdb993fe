import assert from 'node:assert/strict'
import type { PartitionEntry } from '../../crds/types/partition-slice.ts'
import { LeaderHistory } from './leader-balance.ts'
import type { KeyedEntry } from './placement.ts'

const limits = { minLedMs: 60_000, minLiveMs: 30_000, maxMoves: 2, maxShare: 0.01 }

function entryOf(more: Partial<PartitionEntry> = {}): PartitionEntry {
  return {
    topicId: 'topic',
    replicas: [0, 1, 2],
    brokerEpochs: [10, 11, 12],
    leader: 1,
    leaderEpoch: 3,
    isr: [0, 1, 2],
    elr: [],
    minIsr: 2,
    partitionEpoch: 9,
    ...more,
  }
}

class World {
  nowMs = 0
  epochs = new Map([
    [0, 10],
    [1, 11],
    [2, 12],
  ])
  entries: KeyedEntry[] = [['t-0', entryOf()]]
  readonly history = new LeaderHistory()

  /** The keys of the elections that are due `afterMs` later. */
  plan(afterMs: number): string[] {
    this.nowMs += afterMs
    const epoch = (brokerId: number): number => this.epochs.get(brokerId) ?? -1
    const facts = { nowMs: this.nowMs, epoch, canLead: (brokerId: number) => epoch(brokerId) >= 0 }
    const elections = this.history.plan(this.entries, facts, limits)
    for (const entry of elections.values()) assert.deepEqual([entry.leader, entry.leaderEpoch], [0, 4])
    return [...elections.keys()]
  }
}

describe('leader balance', () => {
  it('gives a leadership back once the partition was led for a while', () => {
    const world = new World()
    assert.deepEqual(world.plan(0), [])
    assert.deepEqual(world.plan(59_999), [])
    assert.deepEqual(world.plan(1), ['t-0'])
    world.entries = [['t-0', entryOf({ leader: 0, leaderEpoch: 4 })]]
    assert.deepEqual(world.plan(100_000), [], 'planning a plan changes nothing')
  })

  it('begins anew with each change of the leader, and of the topic', () => {
    const world = new World()
    world.plan(0)
    world.entries = [['t-0', entryOf({ leader: 2, leaderEpoch: 5 })]]
    assert.deepEqual(world.plan(59_000), [])
    world.entries = [['t-0', entryOf({ leader: 2, leaderEpoch: 5, topicId: 'another' })]]
    assert.deepEqual(world.plan(59_000), [])
  })

  it('waits until the preferred broker has lived for a while, without a restart', () => {
    const world = new World()
    world.epochs.set(0, -1)
    world.plan(0)
    assert.deepEqual(world.plan(100_000), [])
    world.epochs.set(0, 13)
    assert.deepEqual(world.plan(0), [])
    world.epochs.set(0, 14)
    assert.deepEqual(world.plan(29_000), [])
    assert.deepEqual(world.plan(29_999), [])
    assert.deepEqual(world.plan(1), ['t-0'])
  })

  it('elects only who is in sync, and leaves partitions alone that are moved', () => {
    const world = new World()
    world.entries = [
      ['t-0', entryOf({ isr: [1, 2] })],
      ['t-1', entryOf({ addingReplicas: [2] })],
      ['t-2', entryOf({ leader: -1 })],
    ]
    world.plan(0)
    assert.deepEqual(world.plan(100_000), [])
  })

  it('moves only so many at a time', () => {
    const world = new World()
    world.entries = Array.from({ length: 5 }, (_, i) => [`t-${i}`, entryOf()] as const)
    world.plan(0)
    assert.deepEqual(world.plan(100_000), ['t-0', 't-1'])
  })

  it('moves a hundredth of a large cluster at a time, slice by slice', () => {
    const world = new World()
    world.entries = Array.from({ length: 400 }, (_, i) => [`t-${i}`, entryOf(), `slice-${i % 150}`] as const)
    world.plan(0)
    assert.deepEqual(world.plan(100_000), ['t-0', 't-150', 't-300', 't-1'])
  })
})
