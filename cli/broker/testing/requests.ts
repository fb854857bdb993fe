/** Requests about partition 0 of the topic `t`. */
import assert from 'node:assert/strict'
import { ErrorCode } from '../../../broker/protocol/error-codes.ts'
import { produceApi } from '../../../broker/protocol/messages/00-produce.ts'
import { fetchApi } from '../../../broker/protocol/messages/01-fetch.ts'
import { metadataApi } from '../../../broker/protocol/messages/03-metadata.ts'
import { createTopicsApi } from '../../../broker/protocol/messages/19-create-topics.ts'
import { addPartitionsToTxnApi } from '../../../broker/protocol/messages/24-add-partitions-to-txn.ts'
import { writeTxnMarkersApi } from '../../../broker/protocol/messages/27-write-txn-markers.ts'
import { encodeBatch } from '../../../broker/protocol/records/encode-batch.ts'
import type { Caller } from '../../../broker/testing/sasl-client.ts'

export async function createTopic(client: Caller, replicationFactor: number): Promise<void> {
  const topics = [{ name: 't', numPartitions: 1, replicationFactor }]
  const response = await client.call(createTopicsApi, 7, { topics, timeoutMs: 10_000 })
  assert.equal(response.topics[0]?.errorCode, ErrorCode.NONE)
}

export async function describeTopic(client: Caller): Promise<number | undefined> {
  return (await client.call(metadataApi, 9, { topics: [{ name: 't' }] })).topics[0]?.errorCode
}

export async function produce(client: Caller, value: Buffer): Promise<number | undefined> {
  const records = encodeBatch({ records: [{ timestamp: Date.now(), key: null, value, headers: [] }] })
  const topicData = [{ name: 't', partitionData: [{ index: 0, records }] }]
  const { responses } = await client.call(produceApi, 9, {
    acks: -1,
    timeoutMs: 10_000,
    topicData,
  })
  return responses[0]?.partitionResponses[0]?.errorCode
}

export async function fetchAll(client: Caller): Promise<Buffer> {
  const topics = [{ topic: 't', partitions: [{ partition: 0, fetchOffset: 0, partitionMaxBytes: 2 ** 24 }] }]
  const { responses } = await client.call(fetchApi, 12, { topics })
  return responses[0]?.partitions[0]?.records ?? Buffer.alloc(0)
}

/** Whether a replica's fetch, a transaction's verification and a commit marker are accepted; all three must agree. */
export async function acceptsPeerRequests(client: Caller): Promise<boolean> {
  const markers = [{ producerId: -1, transactionResult: true, topics: [{ name: 't', partitionIndexes: [0] }] }]
  const fetched = await client.call(fetchApi, 17, {
    replicaState: { replicaId: 9, replicaEpoch: 1 },
  })
  const added = await client.call(addPartitionsToTxnApi, 4, {})
  const marked = await client.call(writeTxnMarkersApi, 1, { markers })
  const accepted = [fetched, added, marked.markers[0]?.topics[0]?.partitions[0]].map(
    (each) => each?.errorCode !== ErrorCode.CLUSTER_AUTHORIZATION_FAILED,
  )
  assert.equal(new Set(accepted).size, 1, accepted.join())
  return accepted.includes(true)
}
