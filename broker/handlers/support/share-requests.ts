/** What ShareFetch and ShareAcknowledge have in common. */
import { checkShareGroupId, MAX_MEMBER_ID_LENGTH } from '../../coordinator/group/share/share-group.ts'
import type { RequestContext } from '../../network/api-handler.ts'
import { ErrorCode, KafkaError } from '../../protocol/error-codes.ts'
import type { ShareAcknowledgeRequest } from '../../protocol/messages/79-share-acknowledge.ts'
import { PartitionMap } from '../../replication/fetch/partition-map.ts'
import type { ShareManager, TopicAccess } from '../../share/share-manager.ts'
import { CLOSING_EPOCH, MAX_SESSION_PARTITIONS, type ShareSession } from '../../share/share-session.ts'
import type { BrokerContext } from './broker-context.ts'
import { currentLeader, nodeEndpoints, type NodeEndpoint } from './leader-hints.ts'

const NO_LEADER = { leaderId: -1, leaderEpoch: -1 }

export interface PartitionResult {
  readonly topicId: string
  readonly partitionIndex: number
  errorCode: number
  errorMessage?: string | undefined
}

/** Throws {@link KafkaError}. */
export function checkedRequest({ groupId, memberId, topics }: ShareAcknowledgeRequest): {
  groupId: string
  memberId: string
} {
  if (groupId === null) throw new KafkaError(ErrorCode.INVALID_REQUEST, 'The group id must not be null.')
  checkShareGroupId(groupId)
  if (memberId === null || memberId === '' || memberId.length > MAX_MEMBER_ID_LENGTH)
    throw new KafkaError(ErrorCode.INVALID_REQUEST, `The member id must have 1 to ${MAX_MEMBER_ID_LENGTH} characters.`)
  if (topics.reduce((sum, { partitions }) => sum + partitions.length, 0) > MAX_SESSION_PARTITIONS)
    throw new KafkaError(ErrorCode.INVALID_REQUEST, `A request may name at most ${MAX_SESSION_PARTITIONS} partitions.`)
  return { groupId, memberId }
}

/** Goes by the ACLs in force at each call: a request does not name the partitions of its session (Q11). */
export function topicAccess(broker: BrokerContext, context: RequestContext, api: string): TopicAccess {
  const access = broker.access?.of(context, api)
  const { user, alias = null, remoteAddress, listener } = context
  return {
    mayRead: (topicName) => access?.allows('Read', 'Topic', topicName) !== false,
    writer: access === undefined ? null : { user, alias, remoteAddress, listener },
  }
}

/**
 * Applies a request's acknowledgements, then closes its session if it says so. Resolves once they are committed, with one
 * result per partition.
 */
export async function acknowledgeAll(
  shares: ShareManager,
  session: ShareSession,
  { topics, isRenewAck, shareSessionEpoch }: ShareAcknowledgeRequest,
  access: TopicAccess,
): Promise<PartitionResult[]> {
  const results = topics.flatMap(({ topicId, partitions }) =>
    partitions.map(async ({ partitionIndex, acknowledgementBatches }) => {
      const target = { topicId, partition: partitionIndex }
      const result = await shares.acknowledge(session, target, acknowledgementBatches, isRenewAck, access)
      return { topicId, partitionIndex, ...result }
    }),
  )
  if (shareSessionEpoch === CLOSING_EPOCH) shares.closeSession(session)
  const byPartition = new PartitionMap<PartitionResult>()
  for (const result of await Promise.all(results)) {
    const first = byPartition.get(result.topicId, result.partitionIndex)
    if (first === undefined) byPartition.add(result.topicId, result.partitionIndex, result)
    else if (first.errorCode === ErrorCode.NONE) Object.assign(first, result)
  }
  return [...byPartition.values()]
}

export function hasAcknowledgements({ topics }: ShareAcknowledgeRequest): boolean {
  return topics.some(({ partitions }) =>
    partitions.some(({ acknowledgementBatches }) => acknowledgementBatches.length > 0),
  )
}

/** The results by topic, with leader hints. */
export function responsesOf<Result extends PartitionResult>(
  broker: BrokerContext,
  { listener }: RequestContext,
  results: Iterable<Result>,
): { responses: { topicId: string; partitions: Result[] }[]; nodeEndpoints: NodeEndpoint[] } {
  const leaders = new Set<number>()
  const withLeader = (result: Result): Result => {
    const { topicId, partitionIndex: partition, errorCode } = result
    if (errorCode !== ErrorCode.NOT_LEADER_OR_FOLLOWER) return result
    const topicName = broker.metadata.topicNameById(topicId) ?? ''
    const leader = currentLeader(broker, { topicName, partition, errorCode }) ?? NO_LEADER
    leaders.add(leader.leaderId)
    return { ...result, currentLeader: leader }
  }
  const byTopic = Map.groupBy(results, ({ topicId }) => topicId)
  return {
    responses: [...byTopic].map(([topicId, partitions]) => ({ topicId, partitions: partitions.map(withLeader) })),
    nodeEndpoints: leaders.size === 0 ? [] : nodeEndpoints(broker.metadata, listener, leaders),
  }
}
