import assert from 'node:assert/strict'
import { ErrorCode } from '../protocol/error-codes.ts'
import { metadataApi } from '../protocol/messages/03-metadata.ts'
import { createTopicsApi } from '../protocol/messages/19-create-topics.ts'
import { describeConfigsApi } from '../protocol/messages/32-describe-configs.ts'
import { TestCluster } from '../testing/test-cluster.ts'

describe('requests for many topics', () => {
  const names = Array.from({ length: 60 }, (_, index) => `t${index}`)
  let cluster: TestCluster
  before(async () => {
    cluster = await TestCluster.start()
    const topics = names.map((name, index) => {
      const configs = [{ name: 'retention.ms', value: String(1_000_000 + (index % 3)) }]
      return { name, numPartitions: 1, replicationFactor: 1, configs }
    })
    await cluster.call(createTopicsApi, 7, { topics, timeoutMs: 10_000 })
    await cluster.broker.metadata.waitFor(() => names.every((name) => cluster.broker.metadata.isOwnerKnown(name)))
  })
  after(() => cluster.close())

  it('get large Metadata responses in separate turns, while small ones go ahead', async () => {
    const topics = [...names, ...Array.from({ length: 5000 }, (_, index) => `missing${index}`)].map((name) => ({
      name,
    }))
    let turn = 0
    const count = (): void => {
      turn++
      counter = setImmediate(count)
    }
    let counter = setImmediate(count)
    const turnOf = async (wanted: typeof topics): Promise<number> => {
      const response = await cluster.call(metadataApi, 12, { topics: wanted, allowAutoTopicCreation: false })
      assert.equal(response.topics.length, wanted.length)
      assert.equal(response.topics[0]?.partitions[0]?.leaderId, 0)
      return turn
    }
    try {
      const [first, second, small] = await Promise.all([turnOf(topics), turnOf(topics), turnOf([{ name: 't0' }])])
      assert.ok(small < first && first < second, `turns ${small}, ${first} and ${second}`)
    } finally {
      clearImmediate(counter)
    }
  })

  for (const version of [0, 7, 13]) {
    it(`get the same from Metadata v${version} as in a small response`, async () => {
      const known = names.map((name) => ({ name }))
      const invalid = Array.from({ length: 5000 }, (_, index) => ({ name: `#${index}` }))
      const large = await cluster.call(metadataApi, version, { topics: [...invalid, ...known] })
      assert.equal(large.topics[0]?.errorCode, ErrorCode.INVALID_TOPIC_EXCEPTION)
      assert.deepEqual(
        { ...large, topics: large.topics.slice(5000) },
        await cluster.call(metadataApi, version, { topics: known }),
      )
    })
  }

  for (const version of [1, 4]) {
    it(`get the same from DescribeConfigs v${version} as when they ask for each topic alone`, async () => {
      const resources = [
        ...[...names, 'missing'].map((resourceName) => ({
          resourceType: 2,
          resourceName,
          configurationKeys: resourceName === 't3' ? ['segment.ms'] : null,
        })),
        { resourceType: 4, resourceName: '0', configurationKeys: null },
      ]
      const describe = async (wanted: typeof resources) =>
        (await cluster.call(describeConfigsApi, version, { resources: wanted, includeSynonyms: true })).results
      const results = await describe(resources)
      assert.equal(results[60]?.errorCode, ErrorCode.UNKNOWN_TOPIC_OR_PARTITION)
      assert.deepEqual(results, (await Promise.all(resources.map((each) => describe([each])))).flat())
    })
  }

  it('resolve the configs once for all topics with the same settings', async () => {
    const config = cluster.broker.configs.current
    const describeTopic = config.describeTopic.bind(config)
    let count = 0
    config.describeTopic = (...args) => {
      count++
      return describeTopic(...args)
    }
    const resources = names.map((resourceName) => ({ resourceType: 2, resourceName, configurationKeys: null }))
    await cluster.call(describeConfigsApi, 4, { resources })
    assert.equal(count, 3)
    assert.equal(new Set(Array.from(cluster.broker.replicas.partitions(), ({ log }) => log.config)).size, 3)
  })
})
