/** TxnOffsetCommit, versions 0 to 5. The group's partition is verified like any other; version 5 adds it (KIP-890). */
import { GROUP_METADATA_TOPIC } from '../../crds/types/topic.ts'
import { checkTransactionalId } from '../coordinator/transaction/transaction-coordinator.ts'
import { defineApi, type ApiHandler } from '../network/api-handler.ts'
import { ErrorCode } from '../protocol/error-codes.ts'
import {
  txnOffsetCommitApi,
  type TxnOffsetCommitRequest,
  type TxnOffsetCommitResponseInput,
} from '../protocol/messages/28-txn-offset-commit.ts'
import type { BrokerContext } from './support/broker-context.ts'
import { errorForVersion } from './support/transaction-errors.ts'
import { checkOffsetRange } from './support/committed-offsets.ts'

export function txnOffsetCommitHandler(broker: BrokerContext): ApiHandler {
  return defineApi(txnOffsetCommitApi, {
    handle: (request, { apiVersion, signal }) => {
      const { transactionalId, producerId, producerEpoch } = request
      checkTransactionalId(transactionalId)
      checkOffsetRange(broker, request.topics)
      const index = broker.groups.partitionFor(request.groupId)
      if (index === undefined) return refuse(request, ErrorCode.COORDINATOR_NOT_AVAILABLE)
      const partition = broker.replicas.findLeader(GROUP_METADATA_TOPIC, index, -1)
      if (typeof partition === 'number') return refuse(request, ErrorCode.NOT_COORDINATOR)
      const { promise, resolve } = Promise.withResolvers<TxnOffsetCommitResponseInput>()
      const proceed = (errorCode: ErrorCode): void => {
        if (errorCode === ErrorCode.NONE) resolve(broker.groups.commitTransactionalOffsets(request, apiVersion))
        else resolve(refuse(request, clientErrorOf(errorCode, apiVersion)))
      }
      const producer = { transactionalId, producerId, producerEpoch, verifyOnly: apiVersion < 5 }
      broker.transactions.verifier.admit(producer, [{ partition, proceed }], signal)
      return promise
    },
    errorResponse: refuse,
  })
}

function clientErrorOf(errorCode: ErrorCode, apiVersion: number): ErrorCode {
  if (errorCode === ErrorCode.NOT_LEADER_OR_FOLLOWER) return ErrorCode.NOT_COORDINATOR
  // Every client retries this one, without looking the coordinator up again.
  if (errorCode === ErrorCode.CONCURRENT_TRANSACTIONS) return ErrorCode.COORDINATOR_LOAD_IN_PROGRESS
  return errorForVersion(errorCode, apiVersion, { abortable: 4 })
}

function refuse({ topics }: TxnOffsetCommitRequest, errorCode: ErrorCode): TxnOffsetCommitResponseInput {
  return {
    topics: topics.map(({ name, partitions }) => ({
      name,
      partitions: partitions.map(({ partitionIndex }) => ({ partitionIndex, errorCode })),
    })),
  }
}
