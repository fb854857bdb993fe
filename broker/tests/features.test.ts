import assert from 'node:assert/strict'
import { SeededRandom } from '../../common/random.ts'
import { MemoryDisk } from '../../common/testing/memory-disk.ts'
import { clusterStateRef } from '../../crds/types/cluster-state.ts'
import { finalizableFeatures } from '../../crds/rules/features.ts'
import { TRANSACTION_STATE_TOPIC } from '../../crds/types/topic.ts'
import { ErrorCode } from '../protocol/error-codes.ts'
import { findCoordinatorApi } from '../protocol/messages/10-find-coordinator.ts'
import { apiVersionsApi } from '../protocol/messages/18-api-versions.ts'
import { LogDir } from '../storage/log-dir.ts'
import { TestCluster } from '../testing/test-cluster.ts'
import { TestProducer } from '../testing/test-producer.ts'

const HELD = { 'ottla.features.finalize': 'false' }
const FIXED = Object.entries({ 'group.version': 1, 'metadata.version': 25 })
const FIXED_SUPPORTED = [
  { name: 'group.version', minVersion: 0, maxVersion: 1 },
  { name: 'metadata.version', minVersion: 25, maxVersion: 25 },
]
const FIXED_FINALIZED = FIXED.map(([name, level]) => ({ name, minVersionLevel: level, maxVersionLevel: level }))

describe('transaction.version', () => {
  let cluster: TestCluster
  beforeEach(async () => (cluster = await TestCluster.start({ config: HELD })))
  afterEach(() => cluster.close())

  const apiVersions = (version = 4) =>
    cluster.call(apiVersionsApi, version, {
      clientSoftwareName: 'a',
      clientSoftwareVersion: '1',
    })
  const properties = async () => String(await cluster.disk.readFile('/data/broker-0/meta.properties'))
  async function restart(config = {}): Promise<void> {
    await cluster.close()
    cluster = await TestCluster.start({ disk: cluster.disk, config })
  }

  it('stays off while it is held, and the data directory keeps its version', async () => {
    const { errorCode } = await cluster.call(findCoordinatorApi, 3, {
      keyType: 1,
      key: 'a',
    })
    assert.equal(errorCode, ErrorCode.COORDINATOR_NOT_AVAILABLE)
    assert.equal(cluster.broker.metadata.topic(TRANSACTION_STATE_TOPIC), undefined)
    const { supportedFeatures, finalizedFeatures, finalizedFeaturesEpoch } = await apiVersions()
    assert.deepEqual(supportedFeatures, [
      ...FIXED_SUPPORTED,
      { name: 'transaction.version', minVersion: 0, maxVersion: 2 },
    ])
    assert.deepEqual([finalizedFeatures, finalizedFeaturesEpoch], [FIXED_FINALIZED, 0])
    assert.deepEqual((await apiVersions(3)).supportedFeatures, FIXED_SUPPORTED.slice(1))
    assert.match(await properties(), /^version=1\n/)
  })

  it('is finalized for good, even if the metadata forgets it', async () => {
    await restart()
    const { finalizedFeatures, finalizedFeaturesEpoch } = await apiVersions()
    assert.deepEqual(finalizedFeatures, [
      ...FIXED_FINALIZED,
      { name: 'transaction.version', minVersionLevel: 2, maxVersionLevel: 2 },
    ])
    assert.ok(finalizedFeaturesEpoch > 0)
    assert.match(await properties(), /^version=2\n/)
    await cluster.stopControllers()
    await cluster.store.patch('ClusterState', clusterStateRef(cluster.store.namespace), [
      { op: 'remove', path: '/spec/features' },
    ])
    await restart(HELD)
    assert.deepEqual(cluster.broker.metadata.cluster?.spec.features, finalizableFeatures())
  })

  it('adopts a transaction log that was created as an ordinary topic', async () => {
    await cluster.createTopic(TRANSACTION_STATE_TOPIC, { configs: { 'cleanup.policy': 'delete' } })
    await restart()
    assert.equal(await new TestProducer(cluster, 'app', 2).init(), 'NONE')
    const config = cluster.broker.metadata.topicConfig(TRANSACTION_STATE_TOPIC)
    assert.deepEqual([config['cleanup.policy'], config['flush.messages']], ['compact', '1'])
  })

  it('refuses a data directory with a higher or unreadable level', async () => {
    for (const [level, message] of [
      ['3', /newer release/],
      ['', /positive integer/],
      ['2x', /positive integer/],
    ] as const) {
      const disk = new MemoryDisk({ folders: ['/d'] })
      await disk.replaceFile(
        '/d/meta.properties',
        `version=2\r\ncluster.id=c\r\nnode.id=0\r\nfeature.transaction.version=${level}\r\n`,
      )
      await assert.rejects(LogDir.open(disk, '/d', { clusterId: 'c', nodeId: 0 }, new SeededRandom(1)), message)
    }
  })
})
