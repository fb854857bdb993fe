/**
 * Fetch, versions 4 to 18: incremental sessions (KIP-227), topics by id from version 13 (KIP-516), leader hints
 * (KIP-951), diverging epochs (KIP-595), reading from a replica in the client's rack (KIP-392). Replicas fetch with version 15 or later, which carries their broker epoch
 * (KIP-903).
 */
import { releaseAll } from '../../common/block-pool.ts'
import { ErrorCode, KafkaError } from '../protocol/error-codes.ts'
import { fetchApi, type FetchRequest, type FetchResponseInput } from '../protocol/messages/01-fetch.ts'
import type { FetchPartition } from '../replication/fetch/fetch-source.ts'
import { failedResult, type FetchPartitionResult } from '../replication/fetch/fetch-result.ts'
import type { FetchParams } from '../replication/fetch/fetch-types.ts'
import type { Partition } from '../replication/partition.ts'
import type { ReadPass } from '../replication/fetch/read-partitions.ts'
import { defineApi, type ApiHandler, type RequestContext } from '../network/api-handler.ts'
import type { Access } from '../security/authorization/access.ts'
import type { BrokerContext } from './support/broker-context.ts'
import { NO_SESSION_ID, type FetchPlan } from './support/fetch-session.ts'
import { currentLeader, nodeEndpoints } from './support/leader-hints.ts'
import { closestReplica, selectsReplicas } from './support/replica-selector.ts'

const FIRST_VERSION_WITH_STORAGE_ERROR = 6
const FIRST_VERSION_WITH_TOPIC_IDS = 13
const FIRST_VERSION_WITH_RACKS = 11
const FIRST_VERSION_WITH_BROKER_EPOCHS = 15
const FIRST_VERSION_WITH_LEADER_HINTS = 16
/**
 * After so many times of what a follower's fetch may wait all its partitions are looked at: well before a follower counts
 * as silent.
 */
const ALL_PARTITIONS_WAITS = 2
/** The same for a consumer, unless its fetches wait less: then each that expires looks at all. */
const ALL_PARTITIONS_MS = 500
/** How long a new high watermark waits for records to travel with. Sent alone, it costs each follower a round trip. */
const LINGER_MS = 100
/** The same where consumers read from followers, and so wait for it. */
const SHORT_LINGER_MS = 10
const PREFERRED_RESPONSE_BYTES = 8 * 1024 * 1024
/** Of a partition in a response, without its records. */
const PARTITION_OVERHEAD_BYTES = 40

type PartitionResponse = NonNullable<
  NonNullable<NonNullable<FetchResponseInput['responses']>[number]>['partitions']
>[number]

type FetchContext = RequestContext<FetchResponseInput>

export function fetchHandler(broker: BrokerContext): ApiHandler {
  let fetchCount = 0
  const handle = (request: FetchRequest, context: FetchContext): FetchResponseInput | FetchContext['pending'] => {
    const isFollower = isOfReplica(request, context.apiVersion)
    // A replica must say which incarnation it is.
    if (isFollower && context.apiVersion < FIRST_VERSION_WITH_BROKER_EPOCHS)
      throw new KafkaError(ErrorCode.INVALID_REQUEST)
    if (request.clusterId !== null && request.clusterId !== broker.clusterId)
      return { errorCode: ErrorCode.INCONSISTENT_CLUSTER_ID }
    const usesTopicIds = context.apiVersion >= FIRST_VERSION_WITH_TOPIC_IDS
    const plan = broker.fetchSessions.plan(request, usesTopicIds, isFollower, isFollower ? '' : context.user)
    if (typeof plan === 'number') return { errorCode: plan }
    const access = isFollower ? undefined : broker.access?.of(context, 'Fetch')
    const params = isFollower
      ? followerParams(broker, request, context, ++fetchCount)
      : consumerParams(broker, request, context, plan, access)
    broker.replicas.fetch(plan.source, params, (pass) => {
      const { quotas } = broker
      if (plan.sessionId === NO_SESSION_ID) plan.source.close()
      if (!isFollower && broker.fetchSessions.isOvertaken(request)) {
        releaseAll(pass.held)
        context.respond({ errorCode: ErrorCode.INVALID_FETCH_SESSION_EPOCH, sessionId: plan.sessionId })
        return
      }
      const throttleTimeMs = quotas.isActive && !isFollower ? quotas.chargeFetch(context, responseBytes(pass)) : 0
      if (throttleTimeMs > 0) {
        // The client gets nothing now, and asks again after that time.
        releaseAll(pass.held)
        const isIncremental = request.sessionEpoch > 0
        if (!isIncremental) broker.fetchSessions.forget(plan.sessionId)
        context.respond({ throttleTimeMs, sessionId: isIncremental ? plan.sessionId : NO_SESSION_ID })
        return
      }
      countSent(broker, params, pass)
      context.releaseWhenSent(pass.held)
      context.respond(responseOf(broker, context, plan, pass, access, params.isReadCommitted))
    })
    return context.pending
  }

  return defineApi(fetchApi, {
    isOfBroker: (request, { apiVersion }) => isOfReplica(request, apiVersion),
    handle,
    errorResponse: (request, error, _message, context) => {
      if (context.apiVersion >= 7) return { errorCode: error }
      // Before version 7 only partitions carry errors.
      return {
        responses: request.topics.map(({ topic, partitions }) => ({
          topic,
          partitions: partitions.map(({ partition }) => ({
            partitionIndex: partition,
            errorCode: error,
            highWatermark: -1,
          })),
        })),
      }
    },
  })
}

function isOfReplica(request: FetchRequest, apiVersion: number): boolean {
  return (apiVersion < FIRST_VERSION_WITH_BROKER_EPOCHS ? request.replicaId : request.replicaState.replicaId) >= 0
}

function followerParams(
  broker: BrokerContext,
  request: FetchRequest,
  context: FetchContext,
  order: number,
): FetchParams {
  const { config, leaderThrottle } = broker
  const { replicaId: brokerId, replicaEpoch: brokerEpoch } = request.replicaState
  const maxBytes = Math.min(request.maxBytes, config.get('fetch.max.bytes'))
  return {
    signal: context.signal,
    find: (wanted) => findReplica(broker, wanted, undefined),
    readAllEveryMs: ALL_PARTITIONS_WAITS * config.get('replica.fetch.wait.max.ms'),
    maxWaitMs: request.maxWaitMs,
    // More than can be sent is not waited for.
    minBytes: Math.min(request.minBytes, maxBytes),
    maxBytes,
    isReadCommitted: request.isolationLevel === 1,
    follower: { brokerId, brokerEpoch, order, lingerMs: selectsReplicas(config) ? SHORT_LINGER_MS : LINGER_MS },
    isHeldBack: (partition) => leaderThrottle.waitMs(partition, brokerId) > 0,
    maxBytesOf: (partition) => leaderThrottle.maxBytes(partition, brokerId),
  }
}

function consumerParams(
  broker: BrokerContext,
  request: FetchRequest,
  context: FetchContext,
  plan: FetchPlan,
  access: Access | undefined,
): FetchParams {
  const maxBytes = Math.min(
    request.maxBytes,
    broker.config.get('fetch.max.bytes'),
    broker.quotas.maxFetchBytes(context),
  )
  return {
    signal: context.signal,
    find: (wanted) => findReplica(broker, wanted, access),
    readAllEveryMs: Math.min(request.maxWaitMs, ALL_PARTITIONS_MS),
    maxWaitMs: request.maxWaitMs,
    minBytes: Math.min(request.minBytes, maxBytes),
    maxBytes: Math.min(maxBytes, preferredBytes(request.minBytes, plan)),
    isReadCommitted: request.isolationLevel === 1,
    acceptsRegions: context.sendsRegions === true,
    isFollowerAllowed: context.apiVersion >= FIRST_VERSION_WITH_RACKS,
    // The Reader of kafka-go sends such requests.
    needsRecords: context.apiVersion < FIRST_VERSION_WITH_RACKS && plan.source.size === 1,
    preferredReplica: closestReplica(broker, request.rackId),
  }
}

/**
 * A response may be read into memory whole before it is sent, so several short ones cost less than the 50 MiB that clients allow by
 * default. Clients and sessions rotate their partitions (KIP-74). A client that raised its other limits gets what they ask for.
 */
function preferredBytes(minBytes: number, { source }: FetchPlan): number {
  return Math.max(0, minBytes) + Math.max(PREFERRED_RESPONSE_BYTES, source.maxPartitionBytes)
}

/** A topic that is forbidden, or whose id is unknown, fails at once; {@link refusalOf} says why. */
function findReplica(broker: BrokerContext, wanted: FetchPartition, access: Access | undefined): Partition | number {
  // A client does not name again what it fetched before this broker had heard of the topic.
  if (wanted.topicId !== undefined) wanted.topicName ??= broker.metadata.topicNameById(wanted.topicId)
  const { topicName } = wanted
  if (topicName === undefined || access?.sees('Read', 'Topic', topicName) === false)
    return ErrorCode.UNKNOWN_TOPIC_OR_PARTITION
  return broker.replicas.find(topicName, wanted.partition)
}

/** Counts the pass that is sent, and none that was dropped for `minBytes` or a quota. */
function countSent({ replicas, leaderThrottle }: BrokerContext, { follower }: FetchParams, pass: ReadPass): void {
  pass.forEach(({ topicName = '', partition }, { sizeBytes }) => {
    const replica = sizeBytes > 0 ? replicas.partition(topicName, partition) : undefined
    if (replica === undefined) return
    if (follower === undefined) replica.stats.bytesOut += sizeBytes
    else
      leaderThrottle.charge(replica, follower.brokerId, {
        sizeBytes,
        length: sizeBytes,
        end: replica.log.appendedBytes,
      })
  })
}

/** About what a response costs: its records, and what stands around them. */
function responseBytes({ sizeBytes, results }: ReadPass): number {
  return sizeBytes + results.length * PARTITION_OVERHEAD_BYTES
}

/** Older clients do not know KAFKA_STORAGE_ERROR, and would fail instead of looking for the new leader. */
function errorForVersion(errorCode: number, apiVersion: number): number {
  const isUnknownToClient = errorCode === ErrorCode.KAFKA_STORAGE_ERROR && apiVersion < FIRST_VERSION_WITH_STORAGE_ERROR
  return isUnknownToClient ? ErrorCode.NOT_LEADER_OR_FOLLOWER : errorCode
}

/** Checked as the response is built, so that a fetch that was waiting gets no records after its ACL is gone. */
function refusalOf(topicName: string | undefined, access: Access | undefined): FetchPartitionResult | undefined {
  if (topicName === undefined) return failedResult(ErrorCode.UNKNOWN_TOPIC_ID)
  return access?.allows('Read', 'Topic', topicName) === false
    ? failedResult(ErrorCode.TOPIC_AUTHORIZATION_FAILED)
    : undefined
}

/** Whether Kafka sends a list of aborted transactions, even an empty one, rather than null. */
function listsAborted(errorCode: number, isReadCommitted: boolean): boolean {
  if (errorCode === ErrorCode.NONE) return isReadCommitted
  return (
    errorCode === ErrorCode.UNKNOWN_TOPIC_OR_PARTITION ||
    errorCode === ErrorCode.UNKNOWN_TOPIC_ID ||
    errorCode === ErrorCode.TOPIC_AUTHORIZATION_FAILED
  )
}

function responseOf(
  broker: BrokerContext,
  { apiVersion, listener }: FetchContext,
  { sessionId, source }: FetchPlan,
  pass: ReadPass,
  access: Access | undefined,
  isReadCommitted: boolean,
): FetchResponseInput {
  let leaders: Set<number> | undefined
  const topics = new Map<string, { topic: string; topicId: string; partitions: PartitionResponse[] }>()
  pass.forEach((wanted, read) => {
    const { topicName, topicId, partition } = wanted
    const result = refusalOf(topicName, access) ?? read
    if (!source.tell(wanted, result)) return
    const { errorCode } = result
    const topicKey = topicName ?? topicId ?? ''
    let topic = topics.get(topicKey)
    if (topic === undefined)
      topics.set(topicKey, (topic = { topic: topicName ?? '', topicId: topicId ?? '', partitions: [] }))
    const leader =
      errorCode !== ErrorCode.NONE && apiVersion >= FIRST_VERSION_WITH_LEADER_HINTS && topicName !== undefined
        ? currentLeader(broker, { topicName, partition, errorCode })
        : undefined
    if (leader !== undefined) (leaders ??= new Set()).add(leader.leaderId)
    topic.partitions.push({
      partitionIndex: partition,
      errorCode: errorForVersion(errorCode, apiVersion),
      highWatermark: result.highWatermark,
      lastStableOffset: result.lastStableOffset,
      logStartOffset: result.logStartOffset,
      divergingEpoch: apiVersion >= 12 ? result.divergingEpoch : undefined,
      currentLeader: leader,
      abortedTransactions: listsAborted(errorCode, isReadCommitted) ? result.abortedTransactions : null,
      preferredReadReplica: result.preferredReadReplica,
      records: result.records,
    })
  })
  return {
    sessionId,
    responses: [...topics.values()],
    nodeEndpoints: leaders && nodeEndpoints(broker.metadata, listener, leaders),
  }
}
