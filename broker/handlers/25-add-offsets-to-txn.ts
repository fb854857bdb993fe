/** AddOffsetsToTxn, versions 0 to 4: adds the group's partition of `__consumer_offsets` to the transaction. */
import { GROUP_METADATA_TOPIC } from '../../crds/types/topic.ts'
import { ensureInternalTopic } from './support/internal-topics.ts'
import { defineApi, type ApiHandler } from '../network/api-handler.ts'
import { ErrorCode } from '../protocol/error-codes.ts'
import { addOffsetsToTxnApi } from '../protocol/messages/25-add-offsets-to-txn.ts'
import type { BrokerContext } from './support/broker-context.ts'
import { errorForVersion } from './support/transaction-errors.ts'

export function addOffsetsToTxnHandler(broker: BrokerContext): ApiHandler {
  return defineApi(addOffsetsToTxnApi, {
    handle: async (request, { apiVersion, signal }) => {
      await ensureInternalTopic(broker, GROUP_METADATA_TOPIC)
      const partition = broker.groups.partitionFor(request.groupId)
      if (partition === undefined) return { errorCode: ErrorCode.COORDINATOR_LOAD_IN_PROGRESS }
      const topics = [{ name: GROUP_METADATA_TOPIC, partitions: [partition] }]
      const { errorCode } = await broker.transactions.coordinator.addPartitions(
        { ...request, topics, verifyOnly: false },
        signal,
      )
      return { errorCode: errorForVersion(errorCode, apiVersion, { fenced: 2, abortable: 4 }) }
    },
    errorResponse: (_request, errorCode) => ({ errorCode }),
  })
}
