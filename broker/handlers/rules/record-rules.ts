/** Authorization of the APIs that read and write partitions. */
import { REPLICATION_LISTENER } from '../../../crds/types/security-settings.ts'
import { produceApi } from '../../protocol/messages/00-produce.ts'
import { fetchApi } from '../../protocol/messages/01-fetch.ts'
import { listOffsetsApi } from '../../protocol/messages/02-list-offsets.ts'
import { deleteRecordsApi } from '../../protocol/messages/21-delete-records.ts'
import { offsetForLeaderEpochApi } from '../../protocol/messages/23-offset-for-leader-epoch.ts'
import { describeProducersApi } from '../../protocol/messages/61-describe-producers.ts'
import { shareFetchApi } from '../../protocol/messages/78-share-fetch.ts'
import { shareAcknowledgeApi } from '../../protocol/messages/79-share-acknowledge.ts'
import { isDeadLetterTopic } from '../../share/dead-letter-topic.ts'
import { isUnknownTopicId } from '../support/topic-ids.ts'
import { defineRule, denial, DENIED, handleEach, handleUnless } from './rule.ts'

export const produce = defineRule(produceApi, (request, call) => {
  const { transactionalId } = request
  const errorCode = transactionalId === null ? undefined : denial(call, 'Write', 'TransactionalId', transactionalId)
  if (errorCode !== undefined) return call.refuse(request, errorCode)
  // A broker that sends dead letters has checked the ACLs of the group's members (Q14).
  const isOfBroker = call.context.isPeer && call.context.listener === REPLICATION_LISTENER
  return handleEach(request, call, ['topicData', 'responses'], ({ name }) =>
    isUnknownTopicId('Produce', call.context.apiVersion, name) ||
    (isOfBroker && isDeadLetterTopic(call.broker.metadata, name))
      ? undefined
      : denial(call, 'Write', 'Topic', name),
  )
})

/** The handler checks Read on each topic: a request does not name the partitions of its session. */
export const fetch = defineRule(fetchApi, (request, call) => {
  const isOfReplica = request.replicaId >= 0 || request.replicaState.replicaId >= 0
  return handleUnless(request, call, isOfReplica && !call.context.isPeer ? DENIED.Cluster : undefined)
})

export const listOffsets = defineRule(listOffsetsApi, (request, call) => {
  if (call.context.isPeer) return call.handle(request)
  return handleEach(request, call, ['topics', 'topics'], ({ name }) => denial(call, 'Describe', 'Topic', name))
})

export const offsetForLeaderEpoch = defineRule(offsetForLeaderEpochApi, (request, call) => {
  if (call.context.isPeer || call.access.isGranted('ClusterAction', 'Cluster')) return call.handle(request)
  return handleEach(request, call, ['topics', 'topics'], ({ topic }) => denial(call, 'Describe', 'Topic', topic))
})

export const deleteRecords = defineRule(deleteRecordsApi, (request, call) =>
  handleEach(request, call, ['topics', 'topics'], ({ name }) => denial(call, 'Delete', 'Topic', name)),
)

export const describeProducers = defineRule(describeProducersApi, (request, call) =>
  handleEach(request, call, ['topics', 'topics'], ({ name }) => denial(call, 'Read', 'Topic', name)),
)

/** The handlers check Read on each topic, and refuse a null group id. */
export const shareFetch = defineRule(shareFetchApi, (request, call) =>
  handleUnless(request, call, denial(call, 'Read', 'Group', request.groupId ?? '')),
)

export const shareAcknowledge = defineRule(shareAcknowledgeApi, (request, call) =>
  handleUnless(request, call, denial(call, 'Read', 'Group', request.groupId ?? '')),
)
