import assert from 'node:assert/strict'
import { produceApi } from '../../broker/protocol/messages/00-produce.ts'
import { findCoordinatorApi } from '../../broker/protocol/messages/10-find-coordinator.ts'
import { initProducerIdApi } from '../../broker/protocol/messages/22-init-producer-id.ts'
import { endTxnApi } from '../../broker/protocol/messages/26-end-txn.ts'
import { encodeBatch } from '../../broker/protocol/records/encode-batch.ts'
import { RawClient } from '../../broker/testing/raw-client.ts'
import { sleep } from '../../common/testing/wait.ts'
import { world } from './world.ts'

/** Opens a transaction with one record in partition 0. The value is also its transactional id. */
export async function beginTransaction(
  name: string,
  value: string,
): Promise<{ end(committed: boolean): Promise<void> }> {
  const client = await RawClient.connect(world().broker.port)
  const producer = await initProducer(client, value)
  const records = encodeBatch({
    ...producer,
    baseSequence: 0,
    isTransactional: true,
    records: [{ timestamp: Date.now(), key: null, value }],
  })
  const { responses } = await client.call(produceApi, 12, {
    transactionalId: producer.transactionalId,
    acks: -1,
    timeoutMs: 10_000,
    topicData: [{ name, partitionData: [{ index: 0, records }] }],
  })
  assert.equal(responses[0]?.partitionResponses[0]?.errorCode, 0)
  return {
    async end(committed) {
      const { errorCode } = await client.call(endTxnApi, 5, { ...producer, committed })
      await client.close()
      assert.equal(errorCode, 0)
    },
  }
}

/** Retries while the transaction log is created and loaded. */
async function initProducer(client: RawClient, transactionalId: string) {
  for (let attempt = 1; ; attempt++) {
    await client.call(findCoordinatorApi, 3, { keyType: 1, key: transactionalId })
    const request = { transactionalId, transactionTimeoutMs: 60_000 }
    const { errorCode, producerId, producerEpoch } = await client.call(initProducerIdApi, 5, request)
    if (errorCode === 0) return { transactionalId, producerId, producerEpoch }
    assert.ok(attempt < 200, `InitProducerId: error ${errorCode}`)
    await sleep(100)
  }
}
