/** Authorization of idempotent and transactional producers, and of the transaction admin APIs. */
import { ErrorCode } from '../../protocol/error-codes.ts'
import { initProducerIdApi } from '../../protocol/messages/22-init-producer-id.ts'
import { addPartitionsToTxnApi } from '../../protocol/messages/24-add-partitions-to-txn.ts'
import { addOffsetsToTxnApi } from '../../protocol/messages/25-add-offsets-to-txn.ts'
import { endTxnApi } from '../../protocol/messages/26-end-txn.ts'
import { writeTxnMarkersApi } from '../../protocol/messages/27-write-txn-markers.ts'
import { txnOffsetCommitApi } from '../../protocol/messages/28-txn-offset-commit.ts'
import { describeTransactionsApi } from '../../protocol/messages/65-describe-transactions.ts'
import { listTransactionsApi } from '../../protocol/messages/66-list-transactions.ts'
import { defineRule, denial, DENIED, handleEach, handleUnless, mapReply } from './rule.ts'

const FIRST_BROKER_ADD_PARTITIONS_VERSION = 4

export const initProducerId = defineRule(initProducerIdApi, (request, call) => {
  const { transactionalId } = request
  if (transactionalId !== null)
    return handleUnless(request, call, denial(call, 'Write', 'TransactionalId', transactionalId))
  return handleUnless(request, call, call.access.allowsIdempotentWrite() ? undefined : DENIED.Cluster)
})

/** All partitions are added, or none. */
export const addPartitionsToTxn = defineRule(addPartitionsToTxnApi, (request, call) => {
  const { access, context } = call
  if (context.apiVersion >= FIRST_BROKER_ADD_PARTITIONS_VERSION)
    return handleUnless(request, call, context.isPeer ? undefined : DENIED.Cluster)
  if (!access.allows('Write', 'TransactionalId', request.v3AndBelowTransactionalId))
    return call.refuse(request, DENIED.TransactionalId)
  const denied = new Set(request.v3AndBelowTopics.filter(({ name }) => !access.allows('Write', 'Topic', name)))
  if (denied.size === 0) return call.handle(request)
  return handleEach(request, call, ['v3AndBelowTopics', 'resultsByTopicV3AndBelow'], (topic) =>
    denied.has(topic) ? DENIED.Topic : ErrorCode.OPERATION_NOT_ATTEMPTED,
  )
})

export const addOffsetsToTxn = defineRule(addOffsetsToTxnApi, (request, call) => {
  const errorCode =
    denial(call, 'Write', 'TransactionalId', request.transactionalId) ?? denial(call, 'Read', 'Group', request.groupId)
  return handleUnless(request, call, errorCode)
})

export const txnOffsetCommit = defineRule(txnOffsetCommitApi, (request, call) => {
  const errorCode =
    denial(call, 'Write', 'TransactionalId', request.transactionalId) ?? denial(call, 'Read', 'Group', request.groupId)
  if (errorCode !== undefined) return call.refuse(request, errorCode)
  return handleEach(request, call, ['topics', 'topics'], ({ name }) => denial(call, 'Read', 'Topic', name))
})

export const endTxn = defineRule(endTxnApi, (request, call) =>
  handleUnless(request, call, denial(call, 'Write', 'TransactionalId', request.transactionalId)),
)

/** From clients, the handler accepts only manual aborts. */
export const writeTxnMarkers = defineRule(writeTxnMarkersApi, (request, call) => {
  if (call.context.isPeer || call.access.isGranted('ClusterAction', 'Cluster')) return call.handle(request)
  return handleUnless(request, call, denial(call, 'Alter', 'Cluster'))
})

export const describeTransactions = defineRule(describeTransactionsApi, (request, call) => {
  const reply = handleEach(request, call, ['transactionalIds', 'transactionStates'], (id) =>
    denial(call, 'Describe', 'TransactionalId', id),
  )
  return mapReply(reply, (response) => ({
    ...response,
    transactionStates: response.transactionStates?.map((state) => ({
      ...state,
      topics: state.topics?.filter(({ topic = '' }) => call.access.sees('Describe', 'Topic', topic)),
    })),
  }))
})

export const listTransactions = defineRule(listTransactionsApi, (request, { access, handle }) =>
  mapReply(handle(request), (response) => ({
    ...response,
    transactionStates: response.transactionStates?.filter(({ transactionalId = '' }) =>
      access.sees('Describe', 'TransactionalId', transactionalId),
    ),
  })),
)
