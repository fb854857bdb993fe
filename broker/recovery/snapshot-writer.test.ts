import assert from 'node:assert/strict'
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

describe('SnapshotWriter', () => {
  it("saves a mirror state at once, and nothing for a Mirror's progress", async () => {
    const listeners = new Map<Kind, (event: object) => void>()
    const watch = (kind: Kind, listener: (event: object) => void): void => {
      listeners.set(kind, listener)
      listener({ type: 'sync', items: [] })
    }
    const put = (kind: Kind, spec: object, status?: object): void =>
      listeners.get(kind)?.({ type: 'put', object: { metadata: { name: 'n', uid: 'u' }, spec, status } })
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
