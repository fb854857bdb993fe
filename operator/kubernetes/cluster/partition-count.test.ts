import assert from 'node:assert/strict'
import type { PartitionEntry } from '../../../crds/types/partition-slice.ts'
import { tooManyPartitions } from './partition-count.ts'

const entry = { replicas: [0, 1, 2] } as unknown as PartitionEntry
const all = Array.from({ length: 100_001 }, (_, index) => [`t-${index}`, entry] as const)

/** The condition of a cluster at replication factor 3 in which so many slices name each broker. */
function told(partitions: number, brokers: number, slices: number): string {
  const sliceCounts = new Map(Array.from({ length: brokers }, (_, brokerId) => [brokerId, slices]))
  const { status, reason, message } = tooManyPartitions({ entries: all.slice(0, partitions), sliceCounts })
  return `${status} ${reason}: ${message}`
}

describe('the condition TooManyPartitions', () => {
  it('is true above 100,000 partitions', () => {
    assert.match(told(100_000, 30, 180), /^False WithinSupportedSize/)
    assert.match(told(100_001, 100, 60), /^True AboveSupportedSize: 100001 partitions, of which/)
  })

  it('is true above 10,000 replicas per broker', () => {
    assert.match(told(10_000, 3, 160), /^False/)
    assert.match(told(10_001, 3, 160), /^True AboveSupportedSize: .* 10001 replicas on average/)
  })

  it('is true if mixed slices make the failovers of a large cluster slow', () => {
    assert.match(told(40_000, 30, 400), /^True MixedSlices: one broker's failover writes 400 /)
    assert.match(told(20_000, 30, 200), /^False/)
    assert.match(told(10_000, 30, 400), /^False/)
  })

  it('is false without partitions', () => {
    assert.match(told(0, 0, 0), /^False/)
    assert.equal(tooManyPartitions(undefined).status, 'False')
  })
})
