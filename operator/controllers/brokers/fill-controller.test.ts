import assert from 'node:assert/strict'
import { silentLogger } from '../../../common/logger.ts'
import { SeededRandom } from '../../../common/random.ts'
import { ManualTime } from '../../../common/testing/manual-time.ts'
import { MemoryDisk } from '../../../common/testing/memory-disk.ts'
import { encodeHealthReport, HEALTH_REPORT_ANNOTATION } from '../../../crds/rules/health-report.ts'
import { brokerObjectName, FILL_ANNOTATION } from '../../../crds/types/broker.ts'
import { openLocalStore, type LocalStore } from '../../../store/local/local-store.ts'
import { LOCAL_NAMESPACE } from '../../../crds/types/resource.ts'
import { fillController } from './fill-controller.ts'
import { SliceCache } from '../slice-cache.ts'

const ENTRY = {
  topicId: 'A'.repeat(22),
  replicas: [0],
  brokerEpochs: [1],
  leader: 0,
  leaderEpoch: 0,
  isr: [0],
  elr: [],
  minIsr: 1,
  partitionEpoch: 0,
}

describe('the fill controller', () => {
  let store: LocalStore
  const time = new ManualTime()
  const newcomer = { namespace: LOCAL_NAMESPACE, name: brokerObjectName(3) }

  beforeEach(async () => {
    const random = new SeededRandom(7)
    store = await openLocalStore({ disk: new MemoryDisk(), folder: '/m', clock: time, random, logger: silentLogger })
    const metadata = { ...newcomer, annotations: { [FILL_ANNOTATION]: 'true' } }
    await store.create({ kind: 'Broker', metadata, spec: { brokerId: 3 } })
  })
  afterEach(() => store.close())

  it('reads nothing before the newcomer is there, as its pod may never be placed', async () => {
    let brokers = await store.list('Broker')
    let reads = 0
    const list = store.list.bind(store)
    store.list = (kind) => {
      reads++
      return list(kind)
    }
    const shared = { store, namespace: LOCAL_NAMESPACE, timers: time, logger: silentLogger }
    const controller = fillController({ ...shared, slices: new SliceCache(shared.store), brokers: () => brokers })
    controller.start()
    for (let i = 0; i < 10; i++) await time.advance(2000)
    assert.equal(reads, 0)
    const value = { incarnation: 'i', acknowledged: { incarnation: 'i', brokerEpoch: 1 } }
    await store.patch('Broker', newcomer, [{ op: 'add', path: '/status', value }], { subresource: 'status' })
    brokers = await store.list('Broker')
    for (let i = 0; i < 2; i++) await time.advance(2000)
    assert.equal((await store.get('Broker', newcomer))?.metadata.annotations?.[FILL_ANNOTATION], undefined)
    await controller.close()
  })

  it('moves no replica to a new broker until it has its external address', async () => {
    const endpoints = { EXTERNAL: { host: 'kafka.test', port: 9094 } }
    const existing = { namespace: LOCAL_NAMESPACE, name: brokerObjectName(0) }
    await store.create({ kind: 'Broker', metadata: existing, spec: { brokerId: 0, endpoints } })
    const value = { incarnation: 'i', acknowledged: { incarnation: 'i', brokerEpoch: 1 } }
    for (const ref of [existing, newcomer]) {
      await store.patch('Broker', ref, [{ op: 'add', path: '/status', value }], { subresource: 'status' })
    }
    const slice = { namespace: LOCAL_NAMESPACE, name: 'slice-0' }
    await store.create({
      kind: 'PartitionSlice',
      metadata: slice,
      spec: { allocationEpoch: 1, entries: { 't-0': ENTRY, 't-1': ENTRY } },
    })
    let brokers = await store.list('Broker')
    const shared = { store, namespace: LOCAL_NAMESPACE, timers: time, logger: silentLogger }
    const controller = fillController({ ...shared, slices: new SliceCache(shared.store), brokers: () => brokers })
    const addedReplicas = async (): Promise<number[]> => {
      for (let i = 0; i < 3; i++) await time.advance(2000)
      const entries = (await store.get('PartitionSlice', slice))?.spec.entries ?? {}
      return Object.values(entries).flatMap(({ addingReplicas = [] }) => addingReplicas)
    }
    controller.start()
    assert.deepEqual(await addedReplicas(), [])
    await store.patch('Broker', newcomer, [{ op: 'add', path: '/spec/endpoints', value: endpoints }])
    brokers = await store.list('Broker')
    assert.deepEqual(await addedReplicas(), [3])
    await controller.close()
  })

  it("moves as many replicas at once as the brokers' Leases show to be small enough", async () => {
    const existing = { namespace: LOCAL_NAMESPACE, name: brokerObjectName(0) }
    await store.create({ kind: 'Broker', metadata: existing, spec: { brokerId: 0 } })
    const value = { incarnation: 'i', acknowledged: { incarnation: 'i', brokerEpoch: 1 } }
    for (const ref of [existing, newcomer]) {
      await store.patch('Broker', ref, [{ op: 'add', path: '/status', value }], { subresource: 'status' })
    }
    const volume = { totalBytes: 100 * 2 ** 30, freeBytes: 96 * 2 ** 30, floorBytes: 0 }
    const report = encodeHealthReport('i', { reachable: [], unreachable: [], isDiskFull: false, volume })
    await store.create({
      kind: 'Lease',
      metadata: { ...existing, annotations: { [HEALTH_REPORT_ANNOTATION]: report } },
      spec: { holderIdentity: 'i', leaseDurationSeconds: 9, renewTime: '2026-01-01T00:00:00.000000Z' },
    })
    const slice = { namespace: LOCAL_NAMESPACE, name: 'slice-0' }
    const entries = Object.fromEntries(Array.from({ length: 64 }, (_, index) => [`t-${index}`, ENTRY]))
    await store.create({ kind: 'PartitionSlice', metadata: slice, spec: { allocationEpoch: 1, entries } })
    const brokers = await store.list('Broker')
    const shared = { store, slices: new SliceCache(store), timers: time, logger: silentLogger }
    const controller = fillController({ ...shared, brokers: () => brokers })
    controller.start()
    for (let i = 0; i < 3; i++) await time.advance(2000)
    const after = Object.values((await store.get('PartitionSlice', slice))?.spec.entries ?? {})
    assert.equal(after.filter(({ replicas }) => replicas.includes(3)).length, 16)
    await controller.close()
  })
})
