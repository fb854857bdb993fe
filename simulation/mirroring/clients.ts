/** The clients of a mirrored partition on the destination. They start long before its promotion. */
import { ErrorCode } from '../../broker/protocol/error-codes.ts'
import { offsetCommitApi } from '../../broker/protocol/messages/08-offset-commit.ts'
import { deleteRecordsApi } from '../../broker/protocol/messages/21-delete-records.ts'
import { encodeBatch } from '../../broker/protocol/records/encode-batch.ts'
import { randomInt } from '../../common/random.ts'
import type { SimClient } from '../client.ts'
import { valueOf } from '../invariants.ts'
import * as apis from '../transactions/apis.ts'
import { dropAborted } from '../transactions/consumer.ts'
import { FOLLOWING_GROUP, MOVING_GROUP, type MirroredCluster } from './context.ts'
import { LOCAL_RECORDS, type Copy } from './copy.ts'
import type { SourceProducer } from './source-batch.ts'

const OFFSET_COMMIT = { ...offsetCommitApi, apiVersion: 8 }
const DELETE_RECORDS = { ...deleteRecordsApi, apiVersion: 2 }

const LOST_STATE: readonly number[] = [ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER, ErrorCode.INVALID_PRODUCER_EPOCH]
const LOCAL_METADATA = 'local'
const NO_OFFSET = { errorCode: ErrorCode.NONE, committedOffset: -1, committedLeaderEpoch: -1, metadata: '' }
/** After it, no deposed coordinator answers any more. */
const LONGEST_OUTDATED_MS = 6000

export interface Fetched {
  /** By offset: what the consumer returns. A tombstone is "null". */
  readonly values: ReadonlyMap<number, string>
  readonly endOffset: number
}

export class LocalClients {
  readonly copy: Copy
  /** The producer begins no more batches. */
  isPaused = false
  readonly #cluster: MirroredCluster
  /** When the moving group's local commit was acknowledged. */
  #movedMs = Infinity

  constructor(cluster: MirroredCluster, copy: Copy) {
    this.#cluster = cluster
    this.copy = copy
  }

  start(producer: SourceProducer): void {
    const { newClient } = this.#cluster
    void this.#produce(newClient(), producer)
    void this.#consume(newClient())
    void this.#tryOtherRequests(newClient())
  }

  /** From a leader or a follower; undefined if it fails. */
  fetch(
    client: SimClient,
    brokerId: number,
    offset: number,
    isReadCommitted: boolean,
  ): Promise<Fetched | 'out of range' | undefined> {
    const { copy } = this
    const partitions = [{ partition: copy.partition, fetchOffset: offset, partitionMaxBytes: 4000 }]
    const body = {
      maxWaitMs: 300,
      minBytes: 1,
      isolationLevel: Number(isReadCommitted),
      sessionId: 0,
      topics: [{ topic: copy.sourceTopic.name, partitions }],
      forgottenTopicsData: [],
      rackId: '',
    }
    return client.call(brokerId, apis.fetch, body, ({ responses }) => {
      const found = responses[0]?.partitions[0]
      if (found?.errorCode === ErrorCode.OFFSET_OUT_OF_RANGE) return 'out of range'
      if (found?.errorCode !== ErrorCode.NONE) return undefined
      const records = found.records ?? Buffer.alloc(0)
      const { values, endOffset } = dropAborted(records, found.abortedTransactions ?? [], offset)
      copy.sawBatches(records, isReadCommitted ? values : undefined)
      return { values, endOffset }
    })
  }

  /** The group's checked offset: -1 if it has none, undefined if the request fails. A tool asks for all of the group's topics. */
  async groupOffset(
    client: SimClient,
    groupId: string,
    asker: 'tool' | 'consumer' = 'tool',
  ): Promise<number | undefined> {
    const { copy } = this
    const hasMoved = groupId === MOVING_GROUP && client.process.monotonicMs() > this.#movedMs + LONGEST_OUTDATED_MS
    const coordinator = await client.coordinator(groupId)
    if (coordinator === undefined) return undefined
    const topics = [{ name: copy.sourceTopic.name, partitionIndexes: [copy.partition] }]
    const found = await client.call(
      coordinator,
      apis.offsetFetch,
      { groupId, topics: asker === 'tool' ? null : topics, requireStable: false },
      (response) => {
        const { partitions } = response.topics.find(({ name }) => name === copy.sourceTopic.name) ?? {}
        const listed = partitions?.find(({ partitionIndex }) => partitionIndex === copy.partition)
        return response.errorCode === ErrorCode.NONE ? (listed ?? NO_OFFSET) : undefined
      },
    )
    if (found?.errorCode !== ErrorCode.NONE) return undefined
    const offset = Number(found.committedOffset)
    const fail = (invariant: string): void =>
      this.#cluster.ledger.fail(
        invariant,
        `${groupId} has ${JSON.stringify(found)} for ${copy.key}: ${JSON.stringify(copy.mirror)}`,
      )
    if (found.metadata === LOCAL_METADATA) return offset
    if (hasMoved) fail('copied offsets never replace local commits')
    if (offset < 0) return offset
    copy.look()
    const isFromSource = copy.source.commits
      .get(groupId)
      ?.some((commit) =>
        commit.offset > offset ? found.metadata === '' : commit.offset === offset && commit.metadata === found.metadata,
      )
    if (isFromSource !== true) fail("a copied offset is the source's, or is capped")
    if (offset > (copy.mirror.endOffset ?? copy.highWatermark)) fail('copied offsets never pass the mirrored end')
    if (found.committedLeaderEpoch !== -1) fail('copied offsets have no leader epoch')
    return offset
  }

  /** The moving group commits on the destination. */
  async moveGroup(client: SimClient): Promise<void> {
    const { sourceTopic, partition } = this.copy
    const partitions = [{ partitionIndex: partition, committedOffset: 0, committedMetadata: LOCAL_METADATA }]
    const body = { groupId: MOVING_GROUP, memberId: '', topics: [{ name: sourceTopic.name, partitions }] }
    while (this.#movedMs === Infinity) {
      const coordinator = (await client.coordinator(MOVING_GROUP)) ?? client.anyBroker()
      const code = await client.call(
        coordinator,
        OFFSET_COMMIT,
        body,
        ({ topics }) => topics[0]?.partitions[0]?.errorCode,
      )
      if (code === ErrorCode.NONE) this.#movedMs = client.process.monotonicMs()
      else await client.sleep(500)
    }
  }

  /** Sends each batch until it is acknowledged. Its keys are unique, so that compaction removes none. */
  async #produce(client: SimClient, producer: SourceProducer): Promise<void> {
    const { copy } = this
    for (let sequence = 0; !this.isPaused;) {
      // It tries hardest while a mistake would matter most.
      await client.sleep(randomInt(client.random, 5, copy.mirror.state === 'sealing' ? 50 : 1500))
      const value = valueOf(`local-${copy.key}`, sequence)
      const record = { timestamp: client.process.wallMs(), key: value, value }
      const records = encodeBatch({ ...producer, baseSequence: sequence, records: [record] })
      const topicData = [{ name: copy.sourceTopic.name, partitionData: [{ index: copy.partition, records }] }]
      const brokerId = this.#leaderId(client)
      const found = await client.call(
        brokerId,
        apis.produce,
        { acks: -1, timeoutMs: 4000, topicData },
        ({ responses }) => responses[0]?.partitionResponses[0],
      )
      if (found?.errorCode === ErrorCode.NONE) {
        copy.sawAcknowledgement(found.baseOffset, value)
        sequence++
      } else if (LOST_STATE.includes(found?.errorCode ?? ErrorCode.NONE)) {
        // A deposed leader that has not heard of its successor lacks the sequences that went there.
        if (this.#cluster.probe.leader(copy.sourceTopic.name, copy.partition)?.entry.leader !== brokerId) continue
        this.#cluster.ledger.fail(LOCAL_RECORDS, `${value} was refused: ${found?.errorMessage ?? ''}`)
      }
    }
  }

  async #consume(client: SimClient): Promise<void> {
    const { random } = client
    const { sourceTopic, partition, source } = this.copy
    const isReadCommitted = random.next() < 0.7
    for (let offset = 0; ;) {
      await client.sleep(randomInt(random, 20, 600))
      const brokerId = random.next() < 0.7 ? this.#leaderId(client) : client.anyBroker()
      const read = await this.fetch(client, brokerId, offset, isReadCommitted)
      if (read === 'out of range')
        offset = (await client.logStartOffset(brokerId, sourceTopic.name, partition)) ?? offset
      else offset = read?.endOffset ?? offset
      if (random.next() < 0.05) offset = randomInt(random, 0, Math.min(offset, source.log.logEndOffset))
    }
  }

  /** Reads group offsets, and sends the requests that M1 guards against. */
  async #tryOtherRequests(client: SimClient): Promise<void> {
    const { copy } = this
    const { ledger } = this.#cluster
    for (;;) {
      await client.sleep(randomInt(client.random, 200, 3000))
      await this.groupOffset(client, FOLLOWING_GROUP)
      await this.groupOffset(client, MOVING_GROUP, 'consumer')
      if (!isFollowing(copy)) continue
      const aheadOffset = copy.source.log.logEndOffset + 2 ** 30
      const ahead = await this.fetch(client, this.#leaderId(client), aheadOffset, false)
      if (!isFollowing(copy)) continue
      if (ahead === 'out of range')
        ledger.fail('a consumer that is ahead of a copy waits', `${copy.key} is out of range`)
      // Harmless if it arrives after the promotion.
      const partitions = [{ partitionIndex: copy.partition, offset: 0 }]
      const body = { topics: [{ name: copy.sourceTopic.name, partitions }], timeoutMs: 1000 }
      const code = await client.call(
        this.#leaderId(client),
        DELETE_RECORDS,
        body,
        ({ topics }) => topics[0]?.partitions[0]?.errorCode,
      )
      if (code === ErrorCode.NONE && isFollowing(copy))
        ledger.fail('only the mirror changes a copy', `${copy.key} took DeleteRecords`)
    }
  }

  /** Sometimes any broker, which may be a deposed leader. */
  #leaderId(client: SimClient): number {
    const leaderId = this.#cluster.ledger.leaderOf(this.copy.key) ?? -1
    return leaderId < 0 || client.random.next() < 0.1 ? client.anyBroker() : leaderId
  }
}

function isFollowing({ mirror }: Copy): boolean {
  return mirror.state === 'following'
}

/** An id of the destination, which the source's producers then use too. */
export async function initProducer(client: SimClient): Promise<SourceProducer> {
  for (;;) {
    const body = { transactionalId: null, transactionTimeoutMs: 60_000 }
    const found = await client.call(client.anyBroker(), apis.initProducerId, body, (response) => response)
    if (found?.errorCode === ErrorCode.NONE) return { producerId: found.producerId, producerEpoch: found.producerEpoch }
    await client.sleep(300)
  }
}
