import assert from 'node:assert/strict'
import { Registry } from 'prom-client'
import { createTopicsApi } from '../protocol/messages/19-create-topics.ts'
import { offsetCommitApi } from '../protocol/messages/08-offset-commit.ts'
import { addCoordinatorMetrics } from './coordinator-metrics.ts'
import { TestCluster } from '../testing/test-cluster.ts'

describe('metrics of the group coordinator', () => {
  it('count groups by state, commits, shards and batches', async () => {
    const cluster = await TestCluster.start()
    try {
      await cluster.createTopic('orders', { partitions: 2 })
      const name = '__consumer_offsets'
      await cluster.call(createTopicsApi, 7, {
        topics: [{ name, numPartitions: 1, replicationFactor: 1, assignments: [], configs: [] }],
        timeoutMs: 5000,
      })
      const { groups } = cluster.broker
      const registry = new Registry()
      addCoordinatorMetrics(registry, groups)
      const value = async (series: string): Promise<number | undefined> => {
        const line = (await registry.metrics()).split('\n').find((each) => each.startsWith(`${series} `))
        return line === undefined ? undefined : Number(line.split(' ').at(-1))
      }
      const prefix = 'kafka_server_group_coordinator_metrics_'
      assert.equal(await value(`${prefix}offset_commit_count`), 0)
      const commit = {
        groupId: 'shipping',
        topics: [
          { name: 'orders', partitions: [0, 1].map((partitionIndex) => ({ partitionIndex, committedOffset: 3 })) },
        ],
      }
      const response = await cluster.call(offsetCommitApi, 8, commit)
      assert.deepEqual(
        response.topics[0]?.partitions.map(({ errorCode }) => errorCode),
        [0, 0],
      )
      assert.equal(await value(`${prefix}offset_commit_count`), 2)
      assert.equal(await value(`${prefix}group_count{protocol="classic"}`), 1)
      assert.equal(await value(`${prefix}group_count{protocol="consumer"}`), 0)
      assert.equal(await value(`${prefix}consumer_group_count{state="stable"}`), 0)
      assert.equal(await value('kafka_coordinator_group_groupmetadatamanager_numgroups'), 1)
      assert.equal(await value('kafka_coordinator_group_groupmetadatamanager_numgroupsempty'), 1)
      assert.equal(await value('kafka_coordinator_group_groupmetadatamanager_numgroupsstable'), 0)
      assert.equal(await value('kafka_coordinator_group_groupmetadatamanager_numoffsets'), 2)
      assert.equal(await value(`${prefix}num_partitions{state="active"}`), 1)
      assert.equal(await value(`${prefix}batch_flush_count`), 1)
      assert.ok(Number(await value(`${prefix}batch_flush_time_ms_max`)) > 0)
    } finally {
      await cluster.close()
    }
  })
})
