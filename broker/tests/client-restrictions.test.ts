import assert from 'node:assert/strict'
import { setTimeout as sleep } from 'node:timers/promises'
import { ConfigResourceType } from '../admin/config-resources.ts'
import { ErrorCode } from '../protocol/error-codes.ts'
import { produceApi } from '../protocol/messages/00-produce.ts'
import { createTopicsApi } from '../protocol/messages/19-create-topics.ts'
import { deleteRecordsApi } from '../protocol/messages/21-delete-records.ts'
import { incrementalAlterConfigsApi } from '../protocol/messages/44-incremental-alter-configs.ts'
import { batchOf } from '../storage/testing/log-fixture.ts'
import { TestCluster } from '../testing/test-cluster.ts'

const RECORDS = 'ottla.web.records.enable'
const HOSTS = 'ottla.web.hosts'

describe('what Kafka clients cannot change', () => {
  let cluster: TestCluster
  afterEach(() => cluster.close())

  /** A null value deletes the config. */
  async function alter(name: string, value: string | null, resourceName = '') {
    const configs = [{ name, value, configOperation: value === null ? 1 : 0 }]
    const { responses } = await cluster.call(incrementalAlterConfigsApi, 1, {
      resources: [{ resourceType: ConfigResourceType.Broker, resourceName, configs }],
    })
    return responses[0]?.errorCode
  }

  it('rejects overrides of static web access configs', async () => {
    cluster = await TestCluster.start({ config: { [RECORDS]: 'false', [HOSTS]: '' } })
    for (const resourceName of ['', '0']) {
      assert.equal(await alter(RECORDS, 'true', resourceName), ErrorCode.INVALID_REQUEST)
      assert.equal(await alter(HOSTS, '*', resourceName), ErrorCode.INVALID_REQUEST)
    }
    const { current } = cluster.broker.configs
    assert.deepEqual([current.get(RECORDS), current.get(HOSTS)], [false, []])
    assert.equal(current.describe([RECORDS])[0]?.isReadOnly, true)
  })

  it('ignores overrides stored before the static value, without blocking other changes', async () => {
    cluster = await TestCluster.start()
    const { configs } = cluster.broker
    assert.equal(await alter(RECORDS, 'true', '0'), ErrorCode.NONE)
    assert.equal(await alter(HOSTS, '*'), ErrorCode.NONE)
    assert.deepEqual(configs.current.get(HOSTS), ['*'])
    configs.updateStatic({ [RECORDS]: 'false', [HOSTS]: 'ottla.test' })
    assert.deepEqual([configs.current.get(RECORDS), configs.current.get(HOSTS)], [false, ['ottla.test']])
    assert.equal(await alter('num.partitions', '2'), ErrorCode.NONE)
    assert.equal(await alter(HOSTS, null), ErrorCode.NONE)
  })

  it('keeps records hidden that a stored override hides', async () => {
    cluster = await TestCluster.start()
    const { configs } = cluster.broker
    assert.equal(await alter(RECORDS, 'False'), ErrorCode.NONE)
    configs.updateStatic({ [RECORDS]: 'true' })
    assert.equal(configs.current.get(RECORDS), false)
  })

  for (const isStrict of [false, true]) {
    const config = isStrict ? { 'ottla.topic.grants.strict': 'true' } : {}
    const outcome = isStrict ? 'with strict grants, rejects' : 'by default, allows'
    const expected = isStrict ? ErrorCode.TOPIC_AUTHORIZATION_FAILED : ErrorCode.NONE

    it(`${outcome} new topics under a prefix granted to another namespace`, async () => {
      cluster = await TestCluster.start({ config })
      await cluster.createTopic('shop.existing')
      Object.assign(cluster.store, { topicNamespaces: [{ namespace: 'shop', topicPrefix: 'shop.' }] })
      for (const validateOnly of [true, false]) {
        const { topics } = await cluster.call(createTopicsApi, 7, {
          topics: ['shop.orders', 'shop.existing', 'shopping'].map((name) => ({
            name,
            numPartitions: 1,
            replicationFactor: 1,
          })),
          timeoutMs: 10_000,
          validateOnly,
        })
        assert.deepEqual(
          topics.map(({ errorCode }) => errorCode),
          [expected, ErrorCode.TOPIC_ALREADY_EXISTS, ErrorCode.NONE],
        )
      }
      assert.equal((await cluster.store.list('Topic')).length, isStrict ? 2 : 3)
    })

    it(`${outcome} DeleteRecords on another namespace's Topic`, async () => {
      cluster = await TestCluster.start({ config })
      await cluster.createTopic('own')
      await cluster.store.create({
        kind: 'Topic',
        metadata: { namespace: 'shop', name: 'shop.orders' },
        spec: { clusterNamespace: cluster.store.namespace, partitions: 1, replicas: 1, config: {} },
      })
      const { replicas } = cluster.broker
      while (replicas.partition('shop.orders', 0)?.isLeader !== true) await sleep(1)
      const names = ['shop.orders', 'own']
      const topicData = names.map((name) => ({
        name,
        partitionData: [{ index: 0, records: batchOf(3, { timestamp: Date.now() }) }],
      }))
      await cluster.call(produceApi, 9, { acks: -1, timeoutMs: 5000, topicData })
      const { topics } = await cluster.call(deleteRecordsApi, 2, {
        topics: names.map((name) => ({ name, partitions: [{ partitionIndex: 0, offset: 2 }] })),
        timeoutMs: 5000,
      })
      assert.deepEqual(
        topics.map(({ partitions }) => partitions[0]?.errorCode),
        [expected, ErrorCode.NONE],
      )
      assert.deepEqual(
        names.map((name) => replicas.partition(name, 0)?.log.logStartOffset),
        [isStrict ? 0 : 2, 2],
      )
    })
  }
})
