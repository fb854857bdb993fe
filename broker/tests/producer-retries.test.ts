import assert from 'node:assert/strict'
import { MemoryDisk } from '../../common/testing/memory-disk.ts'
import { waitFor } from '../../common/testing/wait.ts'
import { errorInfo } from '../protocol/error-codes.ts'
import { produceApi } from '../protocol/messages/00-produce.ts'
import { encodeBatch } from '../protocol/records/encode-batch.ts'
import { TestCluster } from '../testing/test-cluster.ts'

describe('the batches that an idempotent producer has in flight', () => {
  let cluster: TestCluster
  afterEach(() => cluster.close())

  /** Sends a batch of one record for each sequence, and returns the errors. */
  async function produce(
    sequences: number[],
    { producerId = 7, producerEpoch = 0, value = 'v' } = {},
  ): Promise<string[]> {
    const errors: string[] = []
    for (const baseSequence of sequences) {
      const record = { key: null, value, timestamp: Date.now() }
      const records = encodeBatch({ producerId, producerEpoch, baseSequence, records: [record] })
      const body = { acks: -1, timeoutMs: 5000, topicData: [{ name: 't', partitionData: [{ index: 0, records }] }] }
      const { responses } = await cluster.call(produceApi, 9, body)
      errors.push(errorInfo(responses[0]?.partitionResponses[0]?.errorCode ?? -1).name)
    }
    return errors
  }

  /** The disk is full while sequence 1 arrives. */
  async function refuseSecondBatch(): Promise<void> {
    cluster = await TestCluster.start()
    await cluster.createTopic('t')
    assert.deepEqual(await produce([0]), ['NONE'])
    Object.defineProperty(cluster.broker.logs, 'isBelowFloor', { value: true, configurable: true })
    assert.deepEqual(await produce([1]), ['NOT_ENOUGH_REPLICAS'])
    Reflect.deleteProperty(cluster.broker.logs, 'isBelowFloor')
  }

  /** Sequence 0 was appended in an earlier leader epoch. */
  async function changeLeader(): Promise<void> {
    const disk = new MemoryDisk()
    cluster = await TestCluster.start({ disk })
    await cluster.createTopic('t')
    assert.deepEqual(await produce([0]), ['NONE'])
    await cluster.close()
    cluster = await TestCluster.start({ disk })
    await waitFor('the leader', 5000, () => cluster.broker.replicas.partition('t', 0)?.isLeader === true || undefined)
  }

  it('get the retriable error of the batch before them', async () => {
    await refuseSecondBatch()
    assert.deepEqual(await produce([2], { producerId: 8 }), ['NONE'])
    assert.deepEqual(await produce([2, 3]), ['NOT_ENOUGH_REPLICAS', 'NOT_ENOUGH_REPLICAS'])
    assert.deepEqual(await produce([1, 2, 3, 4]), ['NONE', 'NONE', 'NONE', 'NONE'])
  })

  it('do not overtake the first batch of a producer that the log does not know', async () => {
    cluster = await TestCluster.start({ config: { 'auto.create.topics.enable': 'false' } })
    assert.deepEqual(await produce([0]), ['UNKNOWN_TOPIC_OR_PARTITION'])
    await cluster.createTopic('t')
    assert.deepEqual(await produce([1]), ['UNKNOWN_TOPIC_OR_PARTITION'])
    assert.deepEqual(await produce([0, 1]), ['NONE', 'NONE'])
    assert.equal(cluster.broker.replicas.partition('t', 0)?.highWatermark, 2)
  })

  it('are out of order if the producer has given up on the refused batch', async () => {
    await refuseSecondBatch()
    assert.deepEqual(await produce([2]), ['NOT_ENOUGH_REPLICAS'])
    assert.deepEqual(await produce([2, 3]), ['OUT_OF_ORDER_SEQUENCE_NUMBER', 'OUT_OF_ORDER_SEQUENCE_NUMBER'])
    assert.deepEqual(await produce([0], { producerEpoch: 1 }), ['NONE'])
  })

  it('are out of order after a batch that can never be appended', async () => {
    await refuseSecondBatch()
    assert.deepEqual(await produce([1], { value: 'v'.repeat(2_000_000) }), ['MESSAGE_TOO_LARGE'])
    assert.deepEqual(await produce([2]), ['OUT_OF_ORDER_SEQUENCE_NUMBER'])
  })

  it('are retried if they reach a new leader before the batch that the old one did not acknowledge', async () => {
    await changeLeader()
    assert.deepEqual(await produce([2, 3]), ['NOT_LEADER_OR_FOLLOWER', 'NOT_LEADER_OR_FOLLOWER'])
    assert.deepEqual(await produce([1, 2, 3]), ['NONE', 'NONE', 'NONE'])
    assert.deepEqual(await produce([5]), ['OUT_OF_ORDER_SEQUENCE_NUMBER'])
  })

  it('are out of order at the second attempt if the new leader has lost a batch', async () => {
    await changeLeader()
    assert.deepEqual(await produce([2, 3]), ['NOT_LEADER_OR_FOLLOWER', 'NOT_LEADER_OR_FOLLOWER'])
    assert.deepEqual(await produce([2, 3]), ['OUT_OF_ORDER_SEQUENCE_NUMBER', 'OUT_OF_ORDER_SEQUENCE_NUMBER'])
  })
})
