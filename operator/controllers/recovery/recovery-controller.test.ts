import assert from 'node:assert/strict'
import { silentLogger as logger } from '../../../common/logger.ts'
import { randomUuid, SeededRandom } from '../../../common/random.ts'
import { ManualTime } from '../../../common/testing/manual-time.ts'
import { MemoryDisk } from '../../../common/testing/memory-disk.ts'
import { clusterStateRef, type ClusterStateSpec } from '../../../crds/types/cluster-state.ts'
import { LiveConfig } from '../../../config/live-config.ts'
import { BrokerConfig } from '../../../config/resolve.ts'
import { LOCAL_NAMESPACE as namespace } from '../../../crds/types/resource.ts'
import type { MetadataSnapshot, VolumeContents } from '../../../crds/types/volume-contents.ts'
import { encodeVolumeReport, volumeReportName, type VolumeReportSpec } from '../../../crds/types/volume-report.ts'
import { openLocalStore, type LocalStore } from '../../../store/local/local-store.ts'
import { RecoveryController } from './recovery-controller.ts'

const STATE = clusterStateRef(namespace)

describe('the recovery controller', () => {
  const random = new SeededRandom(5)
  let store: LocalStore
  let controller: RecoveryController

  const state = async (): Promise<ClusterStateSpec> => (await store.get('ClusterState', STATE))?.spec ?? assert.fail()
  const pagesOf = async (volumes: readonly VolumeContents[]): Promise<VolumeReportSpec[]> => {
    const id = (await state()).recovery?.id ?? assert.fail()
    return volumes.flatMap((volume, brokerId) => encodeVolumeReport(id, brokerId, volume))
  }
  const upload = async (pages: readonly VolumeReportSpec[]): Promise<void> => {
    for (const spec of pages)
      await store.create({ kind: 'VolumeReport', metadata: { namespace, name: volumeReportName(spec) }, spec })
    await controller.reconcile()
  }

  beforeEach(async () => {
    const clock = new ManualTime()
    store = await openLocalStore({ disk: new MemoryDisk(), folder: '/metadata', clock, random, logger })
    const spec = { clusterId: 'provisional', brokers: 3, config: {}, nextProducerId: 0, recovery: {} }
    await store.create({ kind: 'ClusterState', metadata: STATE, spec })
    controller = new RecoveryController({
      store,
      clock,
      timers: clock,
      logger,
      config: new LiveConfig(new BrokerConfig(), logger),
    })
    await controller.reconcile()
  })
  afterEach(() => store.close())

  it('names a volume of another cluster', async () => {
    await upload(await pagesOf(['ours', 'theirs', 'ours'].map((clusterId) => ({ clusterId, logs: [] }))))
    assert.equal((await state()).recovery?.waitingFor, 'the volume of broker 1 has cluster id theirs, expected ours')
  })

  for (const [replicas, waitingFor, brokers] of [
    [[0, 1, 2], 'broker 1 has not reported its volume', 3],
    [[0, 1, 3], 'broker 1 has not reported its volume; broker 3 has not reported its volume', 4],
  ] as const) {
    it(`waits for ${brokers} of a snapshot's 5 brokers if the replicas are on ${replicas.join()}`, async () => {
      const partitions = { 0: { replicas, leaderEpoch: 0, partitionEpoch: 0, minIsr: 2 } }
      const snapshot: MetadataSnapshot = {
        ...{ savedAtMs: 0, stateUid: '', brokerCount: 5, highestBrokerEpoch: 0, nextProducerId: 0, config: {} },
        ...{ retentionDefaults: {}, brokers: [], quotas: [], groupConfigs: [], deletedTopicIds: [], sliceNames: [] },
        topics: [{ name: 't', topicId: randomUuid(random), partitions }],
      }
      const pages = await pagesOf([0, 1, 2].map(() => ({ clusterId: 'ours', logs: [], snapshot })))
      await upload(pages.filter(({ brokerId }) => brokerId !== 1))
      assert.partialDeepStrictEqual(await state(), { brokers, recovery: { waitingFor, brokers } })
    })
  }

  it('ignores the reports of another recovery', async () => {
    await upload([0, 1, 2].flatMap((brokerId) => encodeVolumeReport('earlier', brokerId, { logs: [] })))
    assert.match((await state()).recovery?.waitingFor ?? '', /^broker 0 has not reported/)
  })

  it('rebuilds 10,000 partitions with long names in small objects, once the last page is there', async function () {
    this.timeout(60_000)
    const logs = Array.from({ length: 2000 }).flatMap(() => {
      const topic = {
        topicName: Array.from({ length: 11 }, () => randomUuid(random)).join(''),
        topicId: randomUuid(random),
      }
      return [0, 1, 2, 3, 4].map((partition) => ({ ...topic, partition, leaderEpoch: 7, createdAtMs: 0 }))
    })
    const pages = await pagesOf([0, 1, 2].map(() => ({ clusterId: 'ours', logs })))
    assert.ok(pages.length > 3)
    await upload(pages.slice(0, -1))
    assert.equal((await state()).recovery?.waitingFor, 'broker 2 has not reported its volume')
    await upload(pages.slice(-1))
    assert.equal((await state()).clusterId, 'ours')
    const entries = (await store.list('PartitionSlice')).flatMap(({ spec }) => Object.values(spec.entries))
    assert.equal(entries.filter(({ replicas, leaderEpoch }) => replicas.length === 3 && leaderEpoch > 7).length, 10_000)
    assert.equal((await store.list('Topic')).length, 2000)
    for (const kind of ['VolumeReport', 'PartitionSlice', 'Broker', 'ClusterState'] as const) {
      for (const object of await store.list(kind)) assert.ok(JSON.stringify(object).length < 300_000, kind)
    }
  })
})
