import assert from 'node:assert/strict'
import { mock } from 'node:test'
import { silentLogger } from '../../common/logger.ts'
import { ManualTime, settle } from '../../common/testing/manual-time.ts'
import { MemoryDisk } from '../../common/testing/memory-disk.ts'
import { LiveConfig } from '../../config/live-config.ts'
import { BrokerConfig } from '../../config/resolve.ts'
import type { Kind, ResourceStore } from '../../store/resource-store.ts'
import { MetadataCache } from '../metadata/metadata-cache.ts'
import type { LogManager } from '../storage/log-manager.ts'
import { readSnapshot } from './snapshot-file.ts'
import { SnapshotWriter } from './snapshot-writer.ts'

async function startWriter() {
  const listeners = new Map<Kind, (event: object) => void>()
  const watch = (kind: Kind, listener: (event: object) => void): void => {
    listeners.set(kind, listener)
    listener({ type: 'sync', items: [] })
  }
  let version = 0
  const put = (kind: Kind, spec: object, status?: object): void => {
    const metadata = { namespace: 'ns', name: 't', uid: 'u', resourceVersion: String(++version) }
    listeners.get(kind)?.({ type: 'put', object: { metadata, spec, status } })
  }
  const metadata = new MetadataCache(silentLogger)
  await metadata.start({ watch } as unknown as ResourceStore)
  put('ClusterState', { clusterId: 'c', brokers: 1, config: {}, nextProducerId: 0 })
  put('Broker', { brokerId: 0 }, { incarnation: 'i' })
  const [disk, time] = [new MemoryDisk(), new ManualTime()]
  await disk.makeFolder('/data')
  const writer = new SnapshotWriter({
    ...{ brokerId: 0, metadata, disk, clock: time, timers: time, logger: silentLogger, hasBucket: false },
    configs: new LiveConfig(new BrokerConfig(), silentLogger),
    logs: { folder: '/data', logs: () => [] } as unknown as LogManager,
  })
  await writer.start('i')
  return { put, disk, time, writer }
}

describe('SnapshotWriter', () => {
  const topic = { partitions: 1, replicas: 2, config: {} }
  const slice = (changed: object): object => ({
    entries: { 't-0': { topicId: 'id', replicas: [0, 1], minIsr: 2, leaderEpoch: 0, partitionEpoch: 1, ...changed } },
  })
  const acknowledged = (brokerEpoch: number): object => ({ acknowledged: { brokerEpoch } })

  async function startSettled() {
    const started = await startWriter()
    started.put('Topic', topic)
    started.put('Broker', { brokerId: 1 }, acknowledged(1))
    started.put('PartitionSlice', slice({ partitionEpoch: 0 }))
    await started.time.advance(1000)
    return { ...started, writes: mock.method(started.disk, 'replaceFile').mock }
  }

  it('writes once for a failover that takes 30 s, after a minute or at a stop', async () => {
    const { put, disk, time, writer, writes } = await startSettled()
    const saved = async (): Promise<unknown[]> => {
      const { savedAtMs, topics } = (await readSnapshot(disk, '/data', silentLogger)) ?? assert.fail()
      return [writes.callCount(), topics[0]?.partitions[0]?.leaderEpoch, savedAtMs]
    }
    const [, , savedAtMs] = await saved()
    for (let epoch = 1; epoch <= 30; epoch++) {
      put('PartitionSlice', slice({ leaderEpoch: epoch, partitionEpoch: epoch, leader: epoch % 2, isr: [epoch % 2] }))
      put('Topic', topic, { summary: { underReplicated: epoch } })
      put('Broker', { brokerId: 1 }, acknowledged(epoch))
      await time.advance(1000)
    }
    assert.deepEqual(await saved(), [0, 0, savedAtMs])
    for (let second = 30; second < 200; second++) await time.advance(1000)
    assert.deepEqual([await saved(), time.pendingCount], [[1, 30, savedAtMs], 0])
    put('PartitionSlice', slice({ leaderEpoch: 31, partitionEpoch: 31 }))
    await writer.close()
    assert.deepEqual(await saved(), [2, 31, savedAtMs])
  })

  const entryChanges = [
    ...[{ replicas: [1, 0] }, { addingReplicas: [1] }, { removingReplicas: [1] }, { minIsr: 1 }, { unclean: 0 }],
    ...[{ tiered: true }, { topicId: 'next' }, { leaderEpoch: 101 }, { partitionEpoch: 101 }],
  ]
  const urgent: readonly (readonly [string, Kind, object, object?])[] = [
    ...entryChanges.map((changed) => [JSON.stringify(changed), 'PartitionSlice', slice(changed)] as const),
    ["a Topic's config", 'Topic', { ...topic, config: { 'retention.ms': '-1' } }],
    ['a cordon', 'Broker', { brokerId: 1, cordoned: true }, acknowledged(1)],
    ['a leap of a broker epoch', 'Broker', { brokerId: 1 }, acknowledged(102)],
    ['a block of producer ids', 'ClusterState', { clusterId: 'c', brokers: 1, config: {}, nextProducerId: 1 }],
    ['a quota', 'ClientQuota', { entity: [], quotas: {} }],
    ["a group's config", 'GroupConfig', { groupId: 'g', config: {} }],
  ]
  for (const [change, kind, spec, status] of urgent) {
    it(`writes ${change} within a second`, async () => {
      const { put, time, writes } = await startSettled()
      put(kind, spec, status)
      await time.advance(1000)
      assert.equal(writes.callCount(), 1)
    })
  }

  it("saves a mirror state at once, and nothing for a Mirror's progress", async () => {
    const { put, disk, time, writer } = await startWriter()
    const states = [
      { state: 'following' },
      { state: 'sealing' },
      { state: 'sealing', endOffset: 4 },
      { state: 'promoted' },
    ]
    for (const [partitionEpoch, mirror] of states.entries()) {
      put('PartitionSlice', { entries: { 't-0': { topicId: 'id', replicas: [0], partitionEpoch, mirror } } })
      assert.notDeepEqual(writer.savedMirror('id', 0), mirror)
      await settle()
      assert.deepEqual(writer.savedMirror('id', 0), mirror)
      assert.deepEqual((await readSnapshot(disk, '/data', silentLogger))?.topics[0]?.partitions[0]?.mirror, mirror)
    }
    await time.advance(1000)
    put('Broker', { brokerId: 0 }, { incarnation: 'i', mirrors: { old: { topics: {} } } })
    assert.equal(time.pendingCount, 0)
    put('Broker', { brokerId: 0 }, { incarnation: 'j', mirrors: {} })
    assert.equal(time.pendingCount, 1)
  })
})
