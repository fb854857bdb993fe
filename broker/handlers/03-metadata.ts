/** Metadata, versions 0 to 13: brokers, topics by name or id (KIP-516), and auto-creation of topics. */
import { createTurnQueue } from '../../common/turn-queue.ts'
import { elementOf, preEncoded } from '../protocol/codec.ts'
import { ErrorCode, KafkaError } from '../protocol/error-codes.ts'
import { metadataApi, type MetadataRequest, type MetadataResponseInput } from '../protocol/messages/03-metadata.ts'
import { ZERO_UUID } from '../protocol/wire/uuid.ts'
import { isInternalTopic, topicNameProblem } from '../../crds/types/topic.ts'
import { defineApi, type ApiHandler, type RequestContext } from '../network/api-handler.ts'
import {
  ALL_CLUSTER_OPERATIONS,
  ALL_TOPIC_OPERATIONS,
  OPERATIONS_NOT_REQUESTED,
} from './support/authorized-operations.ts'
import type { BrokerContext } from './support/broker-context.ts'
import { topicToCreate } from './support/internal-topics.ts'
import { describePartition } from './support/describe-topic.ts'
import { isGrantedAway } from '../admin/own-topic.ts'
import type { QuotaClient } from '../quota/client-quotas.ts'

type TopicResponse = NonNullable<MetadataResponseInput['topics']>[number]

interface Wanted {
  readonly names: readonly string[]
  readonly topicIds: readonly string[]
}

const FIRST_VERSION_WITH_LISTENER_ERROR = 6
const FIRST_VERSION_WITH_NULL_NAMES = 12
/** How long a request waits for a topic that it creates, before it answers that the topic is not there yet. */
const AUTO_CREATION_WAIT_MS = 5000
/** Topics that one request creates. Clients ask again for what is unknown, so others of a longer list come after them. */
const MAX_AUTO_CREATED_TOPICS = 100
const MAX_AUTO_CREATED_PARTITIONS = 10_000
/** A response with more partitions waits for other large ones, and is made over several turns. */
const PARTITIONS_PER_TURN = 5000
const PARTITION_ELEMENT = elementOf(metadataApi.response, 'topics', 'partitions')

export function metadataHandler(broker: BrokerContext): ApiHandler {
  const largeResponses = createTurnQueue()

  const handle = async (request: MetadataRequest, context: RequestContext): Promise<MetadataResponseInput | null> => {
    const usesIds = request.topics?.some(({ name, topicId }) => name === null || topicId !== ZERO_UUID) === true
    if (usesIds && context.apiVersion < FIRST_VERSION_WITH_NULL_NAMES) throw new KafkaError(ErrorCode.INVALID_REQUEST)
    const isAll = request.topics === null || (context.apiVersion === 0 && request.topics.length === 0)
    const wanted = isAll ? undefined : wantedTopics(request.topics)
    if (request.allowAutoTopicCreation && broker.config.get('auto.create.topics.enable')) {
      await autoCreate(broker, wanted?.names ?? [], context)
    }
    if (partitionCountOf(broker, wanted) <= PARTITIONS_PER_TURN) {
      return {
        ...describeCluster(broker, request, context),
        topics: [...describeTopics(broker, request, wanted, context)],
      }
    }
    return await largeResponses(async () => {
      if (context.signal.isClosed) return null
      const cluster = describeCluster(broker, request, context)
      return {
        ...cluster,
        topics: await encodeInTurns(describeTopics(broker, request, wanted, context), context),
      }
    })
  }

  return defineApi(metadataApi, {
    handle,
    errorResponse: (request, errorCode, _message, context) => ({
      ...(context.apiVersion >= 13 && { errorCode }),
      topics: (request.topics ?? []).map(({ name, topicId }) => ({
        name: name ?? (context.apiVersion >= FIRST_VERSION_WITH_NULL_NAMES ? null : ''),
        topicId,
        errorCode,
      })),
    }),
  })
}

function describeCluster(
  broker: BrokerContext,
  request: MetadataRequest,
  { listener }: RequestContext,
): MetadataResponseInput {
  return {
    brokers: broker.metadata.aliveBrokers(listener).map(({ brokerId, endpoint, rack }) => ({
      nodeId: brokerId,
      host: endpoint.host,
      port: endpoint.port,
      rack: rack ?? null,
    })),
    clusterId: broker.clusterId,
    // Any live broker serves as the controller, since admin calls work on each; this one is alive.
    controllerId: broker.brokerId,
    clusterAuthorizedOperations: request.includeClusterAuthorizedOperations
      ? ALL_CLUSTER_OPERATIONS
      : OPERATIONS_NOT_REQUESTED,
  }
}

/** Each topic as it is when its turn comes, but with the brokers of the beginning, which the response lists. */
function* describeTopics(
  { metadata }: BrokerContext,
  request: MetadataRequest,
  wanted: Wanted | undefined,
  { apiVersion, listener }: RequestContext,
): Generator<TopicResponse> {
  const brokers = metadata.brokersById()
  const listenerError =
    apiVersion >= FIRST_VERSION_WITH_LISTENER_ERROR ? ErrorCode.LISTENER_NOT_FOUND : ErrorCode.LEADER_NOT_AVAILABLE
  const describe = (name: string | undefined): TopicResponse | undefined => {
    const topic = name === undefined ? undefined : metadata.listedTopic(name)
    return (
      topic && {
        errorCode: ErrorCode.NONE,
        name: topic.name,
        topicId: topic.topicId,
        isInternal: isInternalTopic(topic.name),
        partitions: [...topic.partitions]
          .sort(([a], [b]) => a - b)
          .map(([index, entry]) => describePartition(brokers, index, entry, listener, listenerError)),
        topicAuthorizedOperations: request.includeTopicAuthorizedOperations
          ? ALL_TOPIC_OPERATIONS
          : OPERATIONS_NOT_REQUESTED,
      }
    )
  }
  for (const { name } of wanted === undefined ? metadata.topics() : []) {
    const topic = describe(name)
    if (topic !== undefined) yield topic
  }
  for (const topicId of wanted?.topicIds ?? []) {
    const topic = describe(metadata.topicNameById(topicId))
    // A successor may have the name already.
    yield topic?.topicId === topicId ? topic : { errorCode: ErrorCode.UNKNOWN_TOPIC_ID, name: null, topicId }
  }
  for (const name of wanted?.names ?? []) {
    yield (
      describe(name) ?? {
        errorCode:
          topicNameProblem(name) === undefined
            ? ErrorCode.UNKNOWN_TOPIC_OR_PARTITION
            : ErrorCode.INVALID_TOPIC_EXCEPTION,
        name,
      }
    )
  }
}

async function encodeInTurns(topics: Iterator<TopicResponse>, context: RequestContext): Promise<TopicResponse[]> {
  const encoded: TopicResponse[] = []
  /** Returns whether there may be more. */
  const encodeSome = (): boolean => {
    for (let count = 0; count < PARTITIONS_PER_TURN;) {
      const next = topics.next()
      if (next.done === true) return false
      const { partitions } = next.value
      encoded.push(next.value)
      count += partitions === undefined ? 1 : preEncoded(PARTITION_ELEMENT, context.apiVersion, partitions).length
    }
    return true
  }
  while (context.charged(encodeSome)) await new Promise(setImmediate)
  return encoded
}

/**
 * Names or ids of topics. As in Kafka, ids are all that counts where there are any, whatever the names beside them: the
 * Java client has empty ones there. Each topic once: a request that names a large topic many times would get a response
 * without bounds.
 */
function wantedTopics(topics: NonNullable<MetadataRequest['topics']>): Wanted {
  const topicIds = new Set(topics.map(({ topicId }) => topicId).filter((topicId) => topicId !== ZERO_UUID))
  if (topicIds.size > 0) return { names: [], topicIds: [...topicIds] }
  return { names: [...new Set(topics.map(({ name }) => name ?? ''))], topicIds: [] }
}

/** Undefined: all topics. */
function partitionCountOf({ metadata }: BrokerContext, wanted: Wanted | undefined): number {
  if (wanted === undefined) return metadata.partitionCount
  const names = [...wanted.names, ...wanted.topicIds.map((topicId) => metadata.topicNameById(topicId) ?? '')]
  return names.reduce((count, name) => count + (metadata.topic(name)?.partitions.size ?? 1), 0)
}

async function autoCreate(broker: BrokerContext, names: readonly string[], client: QuotaClient): Promise<void> {
  const missing = names
    .filter((name) => broker.metadata.topic(name) === undefined && topicNameProblem(name) === undefined)
    .filter((name) => !isGrantedAway(broker.store, name))
    .slice(
      0,
      Math.max(1, Math.min(MAX_AUTO_CREATED_TOPICS, MAX_AUTO_CREATED_PARTITIONS / broker.config.get('num.partitions'))),
    )
  if (missing.length === 0) return
  const quota = broker.quotas.mutationQuota(client, true)
  try {
    await broker.topics.createTopics(
      missing.map((name) => ({ ...topicToCreate(broker, name), isAutoCreation: true })),
      { timeoutMs: AUTO_CREATION_WAIT_MS, isValidateOnly: false, charge: (count) => quota.charge(count) },
    )
  } catch (error) {
    // What could not be created is answered as unknown, and the rest of the request as usual; the client asks again.
    if (!(error instanceof KafkaError)) throw error
  }
}
