/**
 * WriteTxnMarkers, versions 1 and 2. Coordinators send it to the inter-broker listener. Other listeners accept only manual aborts,
 * as `kafka-transactions abort` sends them (KIP-664).
 */
import { mapInTurns } from '../../common/map-in-turns.ts'
import { defineApi, type ApiHandler } from '../network/api-handler.ts'
import { ErrorCode, KafkaError } from '../protocol/error-codes.ts'
import {
  writeTxnMarkersApi,
  type WriteTxnMarkersRequest,
  type WriteTxnMarkersResponseInput,
} from '../protocol/messages/27-write-txn-markers.ts'
import type { BrokerContext } from './support/broker-context.ts'

type RequestedMarker = WriteTxnMarkersRequest['markers'][number]
type Result = NonNullable<WriteTxnMarkersResponseInput['markers']>[number]

export function writeTxnMarkersHandler(broker: BrokerContext): ApiHandler {
  return defineApi(writeTxnMarkersApi, {
    isPipelined: true,
    isOfBroker: ({ markers }) => markers.every(({ prepareOffset }) => prepareOffset >= 0),
    handle: async ({ markers }, { isPeer }) => {
      for (const marker of markers) check(broker, marker, isPeer)
      return { markers: await mapInTurns(markers, (marker) => write(broker, marker)) }
    },
    errorResponse: ({ markers }, errorCode) => ({
      markers: markers.map(({ producerId, topics }) => ({
        producerId,
        topics: topics.map(({ name, partitionIndexes }) => ({
          name,
          partitions: partitionIndexes.map((partitionIndex) => ({ partitionIndex, errorCode })),
        })),
      })),
    }),
  })
}

function check(broker: BrokerContext, marker: RequestedMarker, isPeer: boolean): void {
  const isManualAbort = marker.prepareOffset < 0 && !marker.transactionResult
  if (!isManualAbort && !isPeer) throw new KafkaError(ErrorCode.CLUSTER_AUTHORIZATION_FAILED)
  if (!Number.isSafeInteger(marker.producerId) || marker.producerId < 0 || marker.producerEpoch < 0)
    throw new KafkaError(ErrorCode.INVALID_REQUEST)
  if (marker.prepareOffset < 0) broker.transactions.coordinator.checkEnabled()
}

async function write(
  { transactions }: BrokerContext,
  { topics, transactionResult, ...fields }: RequestedMarker,
): Promise<Result> {
  const marker = { ...fields, producerId: Number(fields.producerId), isCommit: transactionResult }
  const results = await mapInTurns(topics, async ({ name, partitionIndexes, leaderEpochs }) => ({
    name,
    partitions: await mapInTurns([...partitionIndexes.entries()], async ([i, partition]) => {
      const target = { topicName: name, partition, leaderEpoch: leaderEpochs[i] ?? -1 }
      return { partitionIndex: partition, errorCode: await transactions.markerWriter.write(marker, target) }
    }),
  }))
  return { producerId: fields.producerId, topics: results }
}
