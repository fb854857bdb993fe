import assert from 'node:assert/strict'
import { produceApi } from '../protocol/messages/00-produce.ts'
import { deleteRecordsApi } from '../protocol/messages/21-delete-records.ts'
import { encodeBatch } from '../protocol/records/encode-batch.ts'
import { hostOf, TestCluster, TestConnection } from '../testing/test-cluster.ts'

describe('the ends of partitions', () => {
  let cluster: TestCluster
  beforeEach(async () => {
    cluster = await TestCluster.start({ brokers: 3 })
  })
  afterEach(() => cluster.close())

  it('are asked of their leaders, whoever has a replica', async () => {
    await cluster.createTopic('t', { partitions: 6, replicas: 1 })
    const leaders = [0, 1, 2, 3, 4, 5].map((index) => cluster.broker.metadata.partition('t', index)?.leader ?? -1)
    assert.deepEqual(new Set(leaders), new Set([0, 1, 2]))
    for (const [index, leader] of leaders.entries()) {
      while (cluster.brokers[leader]?.replicas.partition('t', index)?.isLeader !== true)
        await new Promise((resolve) => setImmediate(resolve))
      const records = encodeBatch({
        records: Array.from({ length: index + 1 }, () => ({ timestamp: Date.now(), key: null, value: 'v' })),
      })
      const body = { acks: -1, timeoutMs: 5000, topicData: [{ name: 't', partitionData: [{ index, records }] }] }
      const produced = await cluster.call(produceApi, 9, body, new TestConnection(), cluster.brokers[leader])
      assert.equal(produced.responses[0]?.partitionResponses[0]?.errorCode, 0)
    }
    const deletion = { topics: [{ name: 't', partitions: [{ partitionIndex: 5, offset: 3 }] }], timeoutMs: 5000 }
    await cluster.call(deleteRecordsApi, 2, deletion, new TestConnection(), cluster.brokers[leaders[5] ?? -1])
    for (const { ends } of cluster.brokers) {
      await ends.refresh(new Set(['t', 'unknown']))
      assert.deepEqual(ends.all(), new Map([['t', [1, 2, 3, 4, 5, 6]]]))
      assert.equal(ends.lag('t', 5, 2), 4)
      assert.equal(ends.lag('t', 5, 2, { skipsDeleted: true }), 3)
      assert.equal(ends.lag('t', 5, 9), 0)
      assert.equal(ends.lag('t', 6, 0), 'no-partition')
    }

    // Of a leader that does not answer, nothing is told that may be old.
    cluster.network.cut.add(hostOf(1))
    const { ends } = cluster.broker
    await ends.refresh(new Set(['t']))
    for (const [partition, leader] of leaders.entries()) {
      assert.equal(ends.lag('t', partition, 0), leader === 1 ? undefined : partition + 1)
    }
    cluster.network.cut.clear()
    await ends.refresh(new Set(['t']))
    assert.deepEqual(ends.all(), new Map([['t', [1, 2, 3, 4, 5, 6]]]))
  })
})
