import assert from 'node:assert/strict'
import { recordingLogger } from '../../../common/testing/recording-logger.ts'
import { MemoryDisk } from '../../../common/testing/memory-disk.ts'
import type { PartitionEntry } from '../../../crds/types/partition-slice.ts'
import type { BrokerImage, MetadataCache } from '../../metadata/metadata-cache.ts'
import { ErrorCode } from '../../protocol/error-codes.ts'
import { decodeResponse, encodeResponse } from '../../protocol/frame.ts'
import { fetchApi, type FetchRequestInput, type FetchResponseInput } from '../../protocol/messages/01-fetch.ts'
import { batchOf, logConfig, ManualTime, openManager, TOPIC_ID } from '../../storage/testing/log-fixture.ts'
import { Partition } from '../partition.ts'
import type { PeerConnection, PeerOutcome } from '../../peers/peer-network.ts'
import { ReplicaFetchers } from './replica-fetchers.ts'
import type { ReplicationThrottle } from '../replication-throttle.ts'

const FOLLOWER = 1
const LEADER = 2
const EPOCH = 1
const LENGTH_BYTES = 4

interface Sent {
  readonly body: FetchRequestInput
  readonly answer: (response: FetchResponseInput) => void
  readonly fail: () => void
}

/** A broker that follows partitions 0 and 1 of a topic, and the requests of its two lanes that wait at their leader. */
async function start() {
  const time = new ManualTime()
  const { logger, lines } = recordingLogger()
  const held: (() => void)[] = []
  let throttledForMs = 0
  let brokersChanged: (delta: { brokersChanged: boolean }) => void = () => undefined
  let isDiskHeld = false
  let truncatedCount = 0
  const defer = (run: () => void): void => {
    if (isDiskHeld) held.push(run)
    else queueMicrotask(run)
  }
  const disk = new MemoryDisk({ defer })
  const partitions: Partition[] = []
  const logs = await openManager(disk, {
    time,
    listener: { onProgress: (log) => partitions[log.partitionIndex]?.logProgressed() },
  })
  const entry = {
    topicId: TOPIC_ID,
    replicas: [FOLLOWER, LEADER],
    brokerEpochs: [EPOCH, EPOCH],
    leader: LEADER,
    leaderEpoch: 0,
    isr: [FOLLOWER, LEADER],
    elr: [],
    minIsr: 1,
    partitionEpoch: 0,
  }
  const leader: BrokerImage = {
    brokerId: LEADER,
    endpoints: { INTERNAL: { host: 'leader', port: 9092 } },
    rack: undefined,
    isFenced: false,
    isShuttingDown: false,
    brokerEpoch: EPOCH,
  }
  /** By lane, in the order in which they connect. */
  const waiting: (Sent | undefined)[] = []
  const connect = (): PeerConnection => {
    const lane = waiting.push(undefined) - 1
    return {
      send: ({ apiVersion }, body, _timeoutMs, done) => {
        const answer = (input: FetchResponseInput): void => {
          waiting[lane] = undefined
          const frame = Buffer.concat(encodeResponse(fetchApi.response, apiVersion, 0, input)).subarray(LENGTH_BYTES)
          const response = decodeResponse(fetchApi.response, apiVersion, frame)
          ;(done as (outcome: PeerOutcome<typeof fetchApi.response>) => void)({ ok: true, response })
        }
        const fail = (): void => {
          waiting[lane] = undefined
          done({ ok: false, error: new Error('reset') })
        }
        waiting[lane] = { body, answer, fail }
      },
      close: () => undefined,
    }
  }
  const fetchers = new ReplicaFetchers({
    brokerId: FOLLOWER,
    brokerEpoch: EPOCH,
    clusterId: 'cluster',
    listenerName: 'INTERNAL',
    peers: { connect },
    metadata: {
      subscribe: (listener: typeof brokersChanged) => {
        brokersChanged = listener
        return () => undefined
      },
      brokers: () => [leader],
    } as unknown as MetadataCache,
    settings: () => ({
      maxWaitMs: 500,
      minBytes: 1,
      maxBytes: 1e6,
      maxPartitionBytes: 1e6,
      backoffMs: 1000,
      timeoutMs: 30_000,
    }),
    throttle: {
      waitMs: ({ entry: { isr } }: Partition) => (isr.includes(FOLLOWER) ? 0 : throttledForMs),
      charge: () => undefined,
    } as unknown as ReplicationThrottle,
    hasSpaceFor: () => true,
    timers: time,
    logger,
    onTruncated: () => truncatedCount++,
    onRegressed: () => undefined,
  })
  for (const index of [0, 1]) {
    const log = await logs.createLog('t', index, TOPIC_ID, logConfig)
    const dependencies = {
      brokerId: FOLLOWER,
      clock: time,
      proposeIsrChange: () => undefined,
      silenceMs: () => 3000,
      isLeaseExpired: () => false,
    }
    const partition = new Partition(dependencies, `t-${index}`, 't', index, log, entry)
    partitions.push(partition)
    partition.update(entry, EPOCH)
    fetchers.partitionChanged(partition)
  }
  const change = (index: number, changes: Partial<PartitionEntry>): void => {
    const partition = partitions[index]
    assert.ok(partition)
    partition.update({ ...entry, ...changes }, EPOCH)
    fetchers.partitionChanged(partition)
  }
  const settled = (): Promise<void> => new Promise((resolve) => setImmediate(resolve))
  await settled()
  return {
    /** Answers the request that waits on a lane: what is new of one partition, if anything. */
    answer: async (lane: number, partitionIndex?: number, records?: Buffer, errorCode = 0, logStartOffset = 0) => {
      const sent = waiting[lane]
      assert.ok(sent, `no request waits on lane ${lane}`)
      const partition = { partitionIndex, errorCode, highWatermark: 0, logStartOffset, records: records ?? null }
      const responses = partitionIndex === undefined ? [] : [{ topicId: TOPIC_ID, partitions: [partition] }]
      sent.answer({ sessionId: 7, responses })
      await settled()
    },
    lines,
    /** Gives both partitions the same answer. */
    answerBoth: async (lane: number, data: object) => {
      const both = [0, 1].map((partitionIndex) => ({ partitionIndex, highWatermark: 0, logStartOffset: 0, ...data }))
      waiting[lane]?.answer({ sessionId: 7, responses: [{ topicId: TOPIC_ID, partitions: both }] })
      await settled()
    },
    /** The offsets that the waiting request of each lane names, by partition. */
    asked: () =>
      waiting.map((sent) =>
        sent?.body.topics?.flatMap(({ partitions }) => partitions?.map((each) => [each.partition, each.fetchOffset])),
      ),
    fail: async (lane: number) => {
      waiting[lane]?.fail()
      await settled()
    },
    isAnswering: () => fetchers.isAnswering(LEADER),
    /** How long the waiting request of a lane may wait. */
    waitMsOf: (lane: number) => waiting[lane]?.body.maxWaitMs,
    advance: async (ms: number) => {
      time.advance(ms)
      await settled()
    },
    setThrottledForMs: (ms: number) => (throttledForMs = ms),
    tellBrokersChanged: () => brokersChanged({ brokersChanged: true }),
    setIsr: (index: number, isr: number[], partitionEpoch: number) => change(index, { isr, partitionEpoch }),
    setLeaderEpoch: (index: number, leaderEpoch: number) => change(index, { leaderEpoch, partitionEpoch: leaderEpoch }),
    deleteRecord: async (index: number) => {
      partitions[index]?.updateFollowerHighWatermark(1)
      assert.equal(await partitions[index]?.log.deleteRecordsBefore(1, 'test'), 1)
    },
    truncatedCount: () => truncatedCount,
    fillDisk: () => disk.setFault(({ path }) => (path.endsWith('.log') ? undefined : 'ENOSPC')),
    holdDisk: () => (isDiskHeld = true),
    releaseDisk: async () => {
      isDiskHeld = false
      for (const run of held.splice(0)) run()
      await settled()
    },
  }
}

const CATCHING_UP = 0
const IN_SYNC = 1

describe('ReplicaFetchers', () => {
  it('goes on fetching what is being flushed while the lane that is to take it over waits at the leader', async () => {
    const { answer, asked, holdDisk, releaseDisk } = await start()
    await answer(CATCHING_UP, 0)
    assert.deepEqual(asked()[IN_SYNC], [[0, 0]])
    await answer(CATCHING_UP, 1)
    holdDisk()
    await answer(CATCHING_UP, 1, batchOf(1))
    await answer(IN_SYNC)
    await releaseDisk()
    assert.deepEqual(asked(), [[[1, 1]], []])
    await answer(IN_SYNC)
    assert.deepEqual(asked()[IN_SYNC], [[1, 1]])
  })

  it('begins anew where the leader does, whose first batch begins before the end of records that it has deleted', async () => {
    const { answer, asked, truncatedCount } = await start()
    await answer(CATCHING_UP, 0, batchOf(2))
    assert.deepEqual(asked()[IN_SYNC], [[0, 2]])
    await answer(IN_SYNC, 0, batchOf(3, { baseOffset: 1 }), 0, 2)
    assert.equal(truncatedCount(), 1)
  })

  for (const [reason, data, change] of [
    [
      'the leader does not have these records of an earlier leader',
      { divergingEpoch: { epoch: 0, endOffset: 1 } },
      { to: 1, isFull: false },
    ],
    [
      "this log ends outside the leader's",
      { errorCode: ErrorCode.OFFSET_OUT_OF_RANGE, logStartOffset: 5 },
      { to: 5, isFull: true },
    ],
  ] as const) {
    it(`logs the truncations of a response in one line: ${reason}`, async () => {
      const { answer, answerBoth, lines } = await start()
      await answer(CATCHING_UP)
      await answerBoth(CATCHING_UP, { records: batchOf(2, { partitionLeaderEpoch: 0 }) })
      await answer(IN_SYNC)
      await answerBoth(IN_SYNC, data)
      const partitions = ['t-0', 't-1'].map((partition) => ({ partition, leaderEpoch: 0, from: 2, ...change }))
      const msg = 'truncating the log to match the leader'
      assert.deepEqual(lines, [{ level: 'info', msg, leaderId: LEADER, reason, partitions }])
    })
  }

  it('asks less often for new partitions, once it knows them all, than where a leadership has passed', async () => {
    const { answer, setLeaderEpoch, waitMsOf } = await start()
    assert.equal(waitMsOf(CATCHING_UP), 10)
    await answer(CATCHING_UP)
    assert.equal(waitMsOf(CATCHING_UP), 10, 'partition 1 was opened a moment later')
    await answer(CATCHING_UP)
    assert.equal(waitMsOf(CATCHING_UP), 100)
    setLeaderEpoch(1, 1)
    await answer(CATCHING_UP)
    assert.equal(waitMsOf(CATCHING_UP), 10)
  })

  it('fetches what joined the ISR while it was throttled', async () => {
    const { answer, asked, advance, setIsr, setThrottledForMs, waitMsOf } = await start()
    setIsr(1, [LEADER], 1)
    await answer(CATCHING_UP, 0)
    await answer(CATCHING_UP, 1)
    await answer(IN_SYNC)
    assert.deepEqual(asked()[IN_SYNC], [[1, 0]])
    setThrottledForMs(5)
    await answer(IN_SYNC, 1, batchOf(1))
    assert.deepEqual(asked()[IN_SYNC], [], 'it waits for the throttle')
    // The leader took it into the ISR when it fetched last: acks=all waits for it from now on.
    setIsr(1, [FOLLOWER, LEADER], 2)
    await advance(10)
    const waitMs = waitMsOf(IN_SYNC) ?? 0
    assert.ok(waitMs <= 10, `nobody fetches it for ${waitMs} ms`)
  })

  it('fetches at once what joined the ISR, however long the throttle holds back the others', async () => {
    const { answer, asked, advance, setIsr, setThrottledForMs } = await start()
    setIsr(1, [LEADER], 1)
    await answer(CATCHING_UP)
    await answer(CATCHING_UP, 1)
    setThrottledForMs(60_000)
    await answer(IN_SYNC, 1, batchOf(1))
    await answer(IN_SYNC)
    assert.equal(asked()[IN_SYNC], undefined, 'it waits for the throttle')
    setIsr(1, [FOLLOWER, LEADER], 2)
    await advance(0)
    assert.deepEqual(asked()[IN_SYNC], [[1, 1]])
  })

  it('waits a while before it tries again what a full disk does not let it truncate', async () => {
    const { answer, advance, fillDisk, truncatedCount } = await start()
    await answer(CATCHING_UP)
    await answer(CATCHING_UP, 1, batchOf(1))
    fillDisk()
    await answer(IN_SYNC, 1, undefined, ErrorCode.OFFSET_OUT_OF_RANGE)
    await advance(999)
    assert.equal(truncatedCount(), 0)
    await advance(1)
    assert.equal(truncatedCount(), 1)
  })

  it('fetches again soon what had an error', async () => {
    const { answer, asked, advance, waitMsOf } = await start()
    await answer(CATCHING_UP, 0)
    await answer(CATCHING_UP, 1)
    await answer(IN_SYNC)
    await answer(IN_SYNC, 1, undefined, ErrorCode.KAFKA_STORAGE_ERROR)
    await advance(4)
    assert.deepEqual(asked()[IN_SYNC], [])
    const waitMs = waitMsOf(IN_SYNC) ?? 0
    assert.ok(waitMs <= 10, `nobody fetches it for ${waitMs} ms`)
  })

  it('does not ask again and again for the others while one has errors for good', async () => {
    const { answer, asked, advance, waitMsOf } = await start()
    await answer(CATCHING_UP, 0)
    await answer(CATCHING_UP, 1)
    await answer(IN_SYNC)
    await answer(IN_SYNC, 0)
    for (let attempt = 0; attempt < 9; attempt++) {
      await advance(1000)
      await answer(IN_SYNC)
      await answer(IN_SYNC, 1, undefined, ErrorCode.KAFKA_STORAGE_ERROR)
    }
    assert.deepEqual(asked()[IN_SYNC], [])
    assert.equal(waitMsOf(IN_SYNC), 500)
  })

  it('does not take a leader for silent since a connection broke that it has no use for now', async () => {
    const { answer, asked, advance, fail, isAnswering } = await start()
    await answer(CATCHING_UP, 0)
    await answer(CATCHING_UP, 1)
    await fail(CATCHING_UP)
    await answer(IN_SYNC)
    assert.deepEqual(asked(), [undefined, [[1, 0]]])
    await advance(20)
    await answer(IN_SYNC)
    await advance(1000)
    assert.equal(isAnswering(), true)
  })

  it('tells the leader by and by where a log begins of which there is nothing new', async () => {
    const { answer, asked, advance, deleteRecord } = await start()
    await answer(CATCHING_UP)
    await answer(CATCHING_UP, 1, batchOf(1))
    await answer(IN_SYNC)
    await deleteRecord(1)
    await advance(10_000)
    await answer(IN_SYNC)
    assert.deepEqual(asked()[IN_SYNC], [[1, 1]])
    await advance(10_000)
    await answer(IN_SYNC)
    assert.deepEqual(asked()[IN_SYNC], [], 'once')
  })

  it('leaves alone what is being truncated when brokers change', async () => {
    const { answer, asked, holdDisk, tellBrokersChanged } = await start()
    await answer(CATCHING_UP)
    await answer(CATCHING_UP, 1, batchOf(1))
    assert.deepEqual(asked()[IN_SYNC], [[1, 1]])
    holdDisk()
    await answer(IN_SYNC, 1, undefined, ErrorCode.OFFSET_OUT_OF_RANGE)
    tellBrokersChanged()
    await answer(CATCHING_UP)
    assert.deepEqual(asked()[CATCHING_UP], [])
  })

  it('catches up apart from what is in sync with what has left the ISR', async () => {
    const { answer, asked, setIsr } = await start()
    await answer(CATCHING_UP, 0)
    await answer(CATCHING_UP, 1)
    await answer(IN_SYNC)
    await answer(CATCHING_UP)
    await answer(CATCHING_UP)
    assert.deepEqual(asked(), [undefined, [[1, 0]]])
    setIsr(1, [LEADER], 1)
    await answer(IN_SYNC)
    assert.deepEqual(asked(), [[[1, 0]], []])
  })
})
