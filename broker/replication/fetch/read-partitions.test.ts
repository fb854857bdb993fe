import assert from 'node:assert/strict'
import { ErrorCode } from '../../protocol/error-codes.ts'
import { FetchSource } from './fetch-source.ts'
import type { FetchPartitionResult } from './fetch-result.ts'
import type { FetchParams } from './fetch-types.ts'
import type { FollowerProgress } from '../leader-state.ts'
import type { Partition } from '../partition.ts'
import { ReadBudget } from './read-budget.ts'
import { ReadPass } from './read-partitions.ts'

/** A leader of epoch 6 that took offsets up to 155 as a follower, and has written those up to 153. */
function newLeader(fetched: number[]): Partition {
  const log = {
    logStartOffset: 10,
    logEndOffset: 153,
    nextOffset: 155,
    highWatermark: 152,
    lastStableOffset: 152,
    endOffsetForEpoch: (epoch: number) => ({ leaderEpoch: epoch, endOffset: 155 }),
  }
  return {
    log,
    isLeader: true,
    topicId: 'topic',
    stats: { fetchRequests: 0, failedFetchRequests: 0 },
    checkLeader: () => ErrorCode.NONE,
    checkFollower: () => ErrorCode.NONE,
    followerFetched: (_brokerId: number, { flushedOffset }: FollowerProgress) => fetched.push(flushedOffset),
  } as unknown as Partition
}

function fetch(partition: Partition, fetchOffset: number): FetchPartitionResult | undefined {
  const params: FetchParams = {
    signal: { isClosed: false, onClose: () => undefined, offClose: () => undefined },
    find: () => partition,
    readAllEveryMs: 1000,
    maxWaitMs: 0,
    minBytes: 1,
    maxBytes: 1000,
    isReadCommitted: false,
    follower: { brokerId: 1, brokerEpoch: 7, order: 1, lingerMs: 100 },
  }
  const asked = { fetchOffset, maxBytes: 1000, currentLeaderEpoch: 6, lastFetchedEpoch: 5 }
  const wanted = Object.assign(new FetchSource(true).name('topic', 0), asked)
  let result: FetchPartitionResult | undefined
  const listener = { passed: ({ results }: ReadPass) => (result = results[0]) }
  new ReadPass([wanted], params, false, new ReadBudget(1_000_000), listener).run()
  return result
}

describe('reading partitions', () => {
  it('has a follower wait for what its new leader is still writing, rather than say that it is not there', () => {
    const fetched: number[] = []
    const result = fetch(newLeader(fetched), 155)
    assert.deepEqual([result?.errorCode, result?.divergingEpoch, result?.sizeBytes], [ErrorCode.NONE, undefined, 0])
    assert.deepEqual(fetched, [155])
  })

  it('refuses what lies beyond, and before the start', () => {
    const partition = newLeader([])
    assert.equal(fetch(partition, 9)?.errorCode, ErrorCode.OFFSET_OUT_OF_RANGE)
    // It lies beyond where the follower's epoch ends, too.
    assert.deepEqual(fetch(partition, 156)?.divergingEpoch, { epoch: 5, endOffset: 155 })
  })
})
