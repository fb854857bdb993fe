import assert from 'node:assert/strict'
import { silentLogger } from '../../../common/logger.ts'
import { SeededRandom } from '../../../common/random.ts'
import { ManualTime } from '../../../common/testing/manual-time.ts'
import { MemoryDisk } from '../../../common/testing/memory-disk.ts'
import { LiveConfig } from '../../../config/live-config.ts'
import { BrokerConfig } from '../../../config/resolve.ts'
import { brokerObjectName } from '../../../crds/types/broker.ts'
import { openLocalStore, type LocalStore } from '../../../store/local/local-store.ts'
import type { PartitionEntry } from '../../../crds/types/partition-slice.ts'
import { LOCAL_NAMESPACE } from '../../../crds/types/resource.ts'
import { StoreError, type ResourceStore } from '../../../store/resource-store.ts'
import { leaderBalanceController } from './leader-balance-controller.ts'
import { SliceCache } from '../slice-cache.ts'

const ref = (name: string): { namespace: string; name: string } => ({ namespace: LOCAL_NAMESPACE, name })

const ENTRY: PartitionEntry = {
  topicId: 'AAAAAAAAAAAAAAAAAAAAAQ',
  replicas: [0, 1],
  brokerEpochs: [0, 1],
  leader: 1,
  leaderEpoch: 3,
  isr: [0, 1],
  elr: [],
  minIsr: 1,
  partitionEpoch: 9,
}

describe('the balance of leaders', () => {
  let store: LocalStore
  const time = new ManualTime()

  beforeEach(async () => {
    const random = new SeededRandom(7)
    store = await openLocalStore({ disk: new MemoryDisk(), folder: '/m', clock: time, random, logger: silentLogger })
    for (const brokerId of [0, 1]) {
      const name = ref(brokerObjectName(brokerId))
      await store.create({ kind: 'Broker', metadata: name, spec: { brokerId } })
      const acknowledged = { incarnation: `i${brokerId}`, brokerEpoch: brokerId }
      const value = { incarnation: `i${brokerId}`, acknowledged }
      await store.patch('Broker', name, [{ op: 'add', path: '/status', value }], { subresource: 'status' })
    }
    const spec = { allocationEpoch: 0, entries: { 't-0': ENTRY, 't-1': { ...ENTRY, leader: 0 } } }
    await store.create({ kind: 'PartitionSlice', metadata: ref('slice-0'), spec })
  })
  afterEach(() => store.close())

  async function after(
    config: Record<string, string>,
    minutes: number,
    seen: ResourceStore = store,
  ): Promise<Record<string, PartitionEntry>> {
    const live = new LiveConfig(new BrokerConfig({ staticBroker: config }), silentLogger)
    const shared = {
      store: seen,
      namespace: LOCAL_NAMESPACE,
      clock: time,
      timers: time,
      logger: silentLogger,
      config: live,
    }
    const controller = leaderBalanceController({ ...shared, slices: new SliceCache(shared.store) })
    controller.start()
    for (let i = 0; i < minutes * 12; i++) await time.advance(5000)
    await controller.close()
    return (await store.get('PartitionSlice', ref('slice-0')))?.spec.entries ?? {}
  }

  it('gives a leadership back after a while, and changes nothing else', async () => {
    assert.deepEqual(await after({}, 1), { 't-0': ENTRY, 't-1': { ...ENTRY, leader: 0 } })
    assert.deepEqual(await after({}, 2), {
      't-0': { ...ENTRY, leader: 0, leaderEpoch: 4, partitionEpoch: 10 },
      't-1': { ...ENTRY, leader: 0 },
    })
  })

  it('lets all partitions be for a while after an outage of the store', async () => {
    const outageMs = time.monotonicMs() + 70_000
    const list = ((kind: 'PartitionSlice') => {
      const isAway = Math.abs(time.monotonicMs() - outageMs) < 15_000
      return isAway ? Promise.reject(new StoreError('Unavailable', 'away')) : store.list(kind)
    }) as ResourceStore['list']
    const flaky = Object.assign(Object.create(store) as ResourceStore, { list, patch: store.patch.bind(store) })
    assert.deepEqual((await after({}, 2, flaky))['t-0'], ENTRY)
    assert.equal((await after({}, 3))['t-0']?.leader, 0)
  })

  it('does nothing where it is switched off', async () => {
    assert.deepEqual((await after({ 'auto.leader.rebalance.enable': 'false' }, 5))['t-0'], ENTRY)
  })
})
