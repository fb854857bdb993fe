import assert from 'node:assert/strict'
import { SeededRandom } from '../../common/random.ts'
import { HeldDisk } from '../../common/testing/held-disk.ts'
import { ErrorCode } from '../protocol/error-codes.ts'
import type { FetchRequest } from '../protocol/messages/01-fetch.ts'
import { deleteRecordsOnLeader } from '../replication/delete-records.ts'
import type { Partition } from '../replication/partition.ts'
import { BROKER_EPOCH, entryOf, sliceOf, startReplicas } from '../replication/testing/test-replicas.ts'
import { batchOf, TOPIC_ID } from '../storage/testing/log-fixture.ts'
import type { RequestContext } from '../network/api-handler.ts'
import type { BrokerContext } from '../handlers/support/broker-context.ts'
import { FetchSessionCache } from '../handlers/support/fetch-session.ts'
import { RACK_AWARE_SELECTOR } from '../handlers/support/replica-selector.ts'
import { TestConnection } from '../testing/test-connection.ts'
import { fetchHandler } from '../handlers/01-fetch.ts'

const CLIENT = -1
const FOLLOWER = 2
const NEW_SESSION = [0, 0] as const

interface Response {
  readonly sessionId: number
  readonly responses: { readonly partitions: PartitionResponse[] }[]
}

interface PartitionResponse {
  readonly partitionIndex: number
  readonly errorCode: number
  readonly highWatermark: number
  readonly records: readonly unknown[]
}

/** What the response says of each partition; undefined while the fetch waits. */
function told(sent: { response?: Response }, key: keyof PartitionResponse): unknown[] | undefined {
  return sent.response?.responses.flatMap(({ partitions }) => partitions.map((each) => each[key]))
}

const settled = (): Promise<void> => new Promise((resolve) => setImmediate(resolve))

/** Broker 1, which leads two partitions of t; broker 2 follows them, and is in sync. */
async function startLeader({
  sessions = 10,
  sessionPartitions = 10,
  tailCacheBytes = 1e7,
  isTopicKnown = true,
  selector = '',
} = {}) {
  const held = new HeldDisk()
  const { time, metadata, replicas, tell } = await startReplicas(held.disk, { tailCacheBytes })
  const makeTopic = async (): Promise<void> => {
    const entry = entryOf({ replicas: [1, FOLLOWER] })
    tell('PartitionSlice', sliceOf({ 't-0': entry, 't-1': entry }))
    await replicas.whenSettled(['t-0', 't-1'])
  }
  if (isTopicKnown) await makeTopic()
  const config: Record<string, unknown> = { 'fetch.max.bytes': 1e7, 'replica.selector.class': selector }
  const handler = fetchHandler({
    clusterId: 'cluster',
    metadata,
    replicas,
    fetchSessions: new FetchSessionCache(sessions, time, new SeededRandom(1), sessionPartitions),
    config: { get: (name: string) => config[name] ?? 500 },
    quotas: { maxFetchBytes: () => Infinity, isActive: false },
    leaderThrottle: { waitMs: () => 0, maxBytes: () => Infinity, charge: () => undefined },
  } as unknown as BrokerContext)
  return {
    time,
    held,
    makeTopic,
    partition: (index: number): Partition => {
      const partition = replicas.partition('t', index)
      assert.ok(partition)
      return partition
    },
    /** Fetches over a connection of its own; the answer is there when it is. */
    connect: (brokerId: number, signal = new TestConnection()) => {
      return async (
        [sessionId, sessionEpoch]: readonly [number, number],
        offsets: Readonly<Record<number, number>> = {},
        maxBytes = 1e7,
      ): Promise<{ response?: Response }> => {
        const partitions = Object.entries(offsets).map(([partition, fetchOffset]) => ({
          partition: Number(partition),
          fetchOffset,
          currentLeaderEpoch: -1,
          lastFetchedEpoch: -1,
          logStartOffset: 0,
          partitionMaxBytes: 1e6,
        }))
        const request = {
          clusterId: 'cluster',
          replicaState: { replicaId: brokerId, replicaEpoch: brokerId === CLIENT ? -1 : BROKER_EPOCH },
          maxWaitMs: 500,
          minBytes: 1,
          maxBytes,
          isolationLevel: 0,
          sessionId,
          sessionEpoch,
          rackId: '',
          topics: partitions.length === 0 ? [] : [{ topic: '', topicId: TOPIC_ID, partitions }],
          forgottenTopicsData: [],
        } as unknown as FetchRequest
        const sent: { response?: Response } = {}
        const respond = (response: Response): void => void (sent.response = response)
        const context = { apiVersion: 17, signal, listener: 'L', releaseWhenSent: () => undefined, respond }
        const refusal: unknown = handler.handle(request, context as unknown as RequestContext)
        assert.equal(refusal, undefined)
        await settled()
        return sent
      }
    },
  }
}

type Leader = Awaited<ReturnType<typeof startLeader>>

/** A session on both partitions, past its first response. */
async function openSession({ connect, time }: Leader, brokerId: number) {
  const fetch = connect(brokerId)
  const first = await fetch(NEW_SESSION, { 0: 0, 1: 0 })
  if (first.response === undefined) time.advance(500)
  await settled()
  assert.ok(first.response)
  const { sessionId } = first.response
  let epoch = 0
  return (offsets: Readonly<Record<number, number>> = {}, maxBytes?: number) =>
    fetch([sessionId, ++epoch], offsets, maxBytes)
}

/** One record for each of the partitions, as from one request. */
async function append({ partition }: Leader, ...indexes: number[]): Promise<void> {
  for (const index of indexes) assert.ok(partition(index).appendAsLeader(batchOf(1), -1, { origin: 'client' }).ok)
  await settled()
  await Promise.all(indexes.map((index) => partition(index).log.flush()))
  await settled()
}

describe('fetches per append', () => {
  it('are one of a follower and one of a consumer, for all partitions of a write', async () => {
    const leader = await startLeader()
    const consume = await openSession(leader, CLIENT)
    const follow = await openSession(leader, FOLLOWER)
    let consumer = await consume()
    let follower = await follow()
    for (let offset = 1; offset <= 30; offset++) {
      leader.time.advance(50)
      await settled()
      assert.deepEqual([follower.response, consumer.response], [undefined, undefined], 'no round without records')
      await append(leader, 0, 1)
      assert.deepEqual(told(follower, 'highWatermark'), [offset - 1, offset - 1])
      assert.ok(told(follower, 'records')?.every((records) => Array.isArray(records) && records.length > 0))
      follower = await follow({ 0: offset, 1: offset })
      assert.deepEqual(told(consumer, 'highWatermark'), [offset, offset])
      consumer = await consume({ 0: offset, 1: offset })
    }
  })

  for (const [selector, lingerMs] of [
    ['', 100],
    [RACK_AWARE_SELECTOR, 10],
  ] as const) {
    it(`are one more, for the high watermark, if no record follows within ${lingerMs} ms`, async () => {
      const leader = await startLeader({ selector })
      const follow = await openSession(leader, FOLLOWER)
      await append(leader, 0)
      await follow()
      const waiting = await follow({ 0: 1 })
      leader.time.advance(lingerMs - 1)
      await settled()
      assert.equal(waiting.response, undefined)
      leader.time.advance(1)
      await settled()
      assert.deepEqual(told(waiting, 'highWatermark'), [1])
    })
  }
})

describe('Fetch of a follower', () => {
  it('gets with the next one a batch that did not fit into the response', async () => {
    const leader = await startLeader()
    const follow = await openSession(leader, FOLLOWER)
    await append(leader, 0, 1)
    assert.deepEqual(told(await follow({}, batchOf(1).length + 1), 'partitionIndex'), [0])
    assert.ok(told(await follow({ 0: 1 }), 'partitionIndex')?.includes(1))
  })

  it('waits where the sessions of clients have taken all room', async () => {
    const { connect } = await startLeader({ sessionPartitions: 1 })
    const client = await connect(CLIENT)(NEW_SESSION, { 0: 0 })
    assert.notEqual(client.response?.sessionId, 0)
    const fetch = connect(FOLLOWER)
    const first = await fetch(NEW_SESSION, { 0: 0 })
    assert.ok(first.response)
    assert.notEqual(first.response.sessionId, 0)
    const next = await fetch([first.response.sessionId, 1])
    assert.equal(next.response, undefined, 'nothing is new')
  })

  it('waits where clients are to have no sessions', async () => {
    const { connect } = await startLeader({ sessions: 0 })
    const fetch = connect(FOLLOWER)
    const first = await fetch(NEW_SESSION, { 0: 0 })
    assert.ok(first.response)
    const { sessionId } = first.response
    const next = await fetch(sessionId === 0 ? NEW_SESSION : [sessionId, 1], sessionId === 0 ? { 0: 0 } : {})
    assert.equal(next.response, undefined, 'nothing is new')
  })

  it('is told at once that records were deleted', async () => {
    const { connect, partition, time } = await startLeader()
    const { log } = partition(0)
    assert.ok(partition(0).appendAsLeader(batchOf(3), -1, { origin: 'client' }).ok)
    await log.flush()
    const fetch = connect(FOLLOWER)
    const { response } = await fetch(NEW_SESSION, { 0: 3 })
    assert.ok(response)
    assert.equal(log.highWatermark, 3)
    const waiting = await fetch([response.sessionId, 1])
    assert.equal(waiting.response, undefined)
    const deletion = deleteRecordsOnLeader(partition(0), 2, time, 1000)
    while (log.logStartOffset < 2) await settled()
    await settled()
    assert.ok(waiting.response)
    time.advance(1000)
    assert.equal((await deletion).errorCode, ErrorCode.REQUEST_TIMED_OUT)
  })

  it('does not go back on how far it is when an older one over another connection is read later', async () => {
    const { connect, partition, held } = await startLeader({ tailCacheBytes: 100 })
    const current = partition(1)
    for (let i = 0; i < 2; i++) assert.ok(partition(0).appendAsLeader(batchOf(3), 1, { origin: 'client' }).ok)
    await partition(0).log.flush()
    held.isHeld = ({ operation, path }) =>
      (operation === 'read' && path.includes('t-0')) || (operation === 'datasync' && path.includes('t-1'))
    const older = await connect(FOLLOWER)(NEW_SESSION, { 0: 0, 1: 0 })
    assert.equal(older.response, undefined, 'it reads from the disk')
    const fetch = connect(FOLLOWER)
    const { response } = await fetch(NEW_SESSION, { 1: 0 })
    assert.ok(response)
    assert.ok(current.appendAsLeader(batchOf(1), -1, { origin: 'client' }).ok)
    await settled()
    await fetch([response.sessionId, 1], { 1: 1 })
    assert.equal(current.followerOffset(FOLLOWER), 1)
    held.release('t-0')
    await settled()
    assert.ok(older.response)
    held.release('t-1')
    await settled()
    await current.log.flush()
    assert.equal(current.highWatermark, 1)
  })
})

describe('Fetch of a client', () => {
  it('reads only the partitions of its session that changed', async () => {
    const leader = await startLeader()
    const consume = await openSession(leader, CLIENT)
    const follow = await openSession(leader, FOLLOWER)
    const idleReads = leader.partition(1).stats.fetchRequests
    for (let offset = 0; offset < 4; offset++) {
      const waiting = await consume({ 0: offset })
      await append(leader, 0)
      await follow({ 0: offset })
      await follow({ 0: offset + 1 })
      assert.deepEqual(told(waiting, 'partitionIndex'), [0])
      leader.time.advance(100)
      await settled()
    }
    assert.equal(leader.partition(1).stats.fetchRequests, idleReads)
  })

  it('lists every partition without a session, also after a wait', async () => {
    const leader = await startLeader()
    const follow = await openSession(leader, FOLLOWER)
    const waiting = await leader.connect(CLIENT)([0, -1], { 0: 0, 1: 0 })
    await append(leader, 1)
    await follow({ 1: 1 })
    assert.deepEqual(told(waiting, 'highWatermark'), [0, 1])
  })

  it('is sent away from idle partitions of its session once their followers are silent', async () => {
    const leader = await startLeader()
    const consume = await openSession(leader, CLIENT)
    leader.time.advance(60_000)
    const waiting = await consume()
    leader.time.advance(500)
    await settled()
    assert.deepEqual(told(waiting, 'errorCode'), [ErrorCode.NOT_LEADER_OR_FOLLOWER, ErrorCode.NOT_LEADER_OR_FOLLOWER])
  })

  it('goes on with its session over another connection, with what came in between', async () => {
    const leader = await startLeader()
    const follow = await openSession(leader, FOLLOWER)
    const signal = new TestConnection()
    const first = await leader.connect(CLIENT, signal)(NEW_SESSION, { 0: 0, 1: 0 })
    leader.time.advance(500)
    await settled()
    assert.ok(first.response)
    signal.close()
    await append(leader, 1)
    await follow({ 1: 1 })
    assert.deepEqual(told(await leader.connect(CLIENT)([first.response.sessionId, 1]), 'partitionIndex'), [1])
  })

  it('finds the topic once the broker has heard of it, though the session began before', async () => {
    const { connect, makeTopic, time } = await startLeader({ isTopicKnown: false })
    const fetch = connect(CLIENT)
    const { response } = await fetch(NEW_SESSION, { 0: 0 })
    assert.ok(response)
    const errors = ({ responses }: Response): number[] =>
      responses.flatMap(({ partitions }) => partitions.map(({ errorCode }) => errorCode))
    assert.deepEqual(errors(response), [ErrorCode.UNKNOWN_TOPIC_ID])
    await makeTopic()
    const next = await fetch([response.sessionId, 1])
    time.advance(500)
    await settled()
    assert.ok(next.response)
    assert.deepEqual(errors(next.response), [ErrorCode.NONE])
  })
})
