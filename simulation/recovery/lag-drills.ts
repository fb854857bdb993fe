/** Recoveries from snapshots that lag behind a failover (docs/design/recovery.md, V22). */
import assert from 'node:assert/strict'
import { readSnapshot } from '../../broker/recovery/snapshot-file.ts'
import { silentLogger } from '../../common/logger.ts'
import { entryPointer } from '../../crds/types/partition-slice.ts'
import { LOCAL_NAMESPACE, refOf } from '../../crds/types/resource.ts'
import type { RecoveryDrill } from './recovery-drill.ts'

/** Long enough for a change that may not lag. */
const PROMPT_MS = 3000

async function snapshotOf(drill: RecoveryDrill, brokerId: number): Promise<string> {
  return JSON.stringify(await readSnapshot(drill.broker(brokerId).disk, '/data', silentLogger))
}

async function fill(drill: RecoveryDrill): Promise<void> {
  await drill.createTopic('orders')
  await drill.untilInSync()
  await drill.client.sleep(PROMPT_MS)
}

async function configure(drill: RecoveryDrill, config: Record<string, string>): Promise<void> {
  const ref = { namespace: LOCAL_NAMESPACE, name: 'orders' }
  await drill.store.patch('Topic', ref, [{ op: 'add', path: '/spec/config', value: config }])
  await drill.client.sleep(PROMPT_MS)
}

async function recoverAboveAllEpochs(drill: RecoveryDrill): Promise<void> {
  const before = await drill.entries()
  await drill.loseKubernetes()
  await drill.install()
  await drill.verify()
  for (const [key, { leaderEpoch, partitionEpoch }] of Object.entries(await drill.entries())) {
    const old = before[key] ?? assert.fail(key)
    assert.ok(leaderEpoch > old.leaderEpoch && partitionEpoch > old.partitionEpoch, `epochs only grow\n${key}`)
  }
}

export const LAG_DRILLS = {
  /** Recovers every record from snapshots that are older than a failover. */
  async laggingEpochs(drill) {
    await fill(drill)
    const saved = await snapshotOf(drill, 1)
    await drill.fail(0)
    await drill.write('orders')
    await drill.client.sleep(PROMPT_MS)
    assert.equal(await snapshotOf(drill, 1), saved)
    await recoverAboveAllEpochs(drill)
  },

  /** Recovers above an epoch that has just leapt. */
  async leapingEpoch(drill) {
    await fill(drill)
    const slices = await drill.store.list('PartitionSlice')
    const slice = slices.find(({ spec }) => 'orders-0' in spec.entries) ?? assert.fail()
    const path = `${entryPointer('orders-0')}/partitionEpoch`
    await drill.store.patch('PartitionSlice', refOf(slice), [{ op: 'add', path, value: 5000 }])
    await recoverAboveAllEpochs(drill)
  },

  /** Waits for the late broker that alone has a record, just after min.insync.replicas was lowered. */
  async loweredMinIsr(drill) {
    await fill(drill)
    // So that the entries change well after the Topic.
    drill.operator.crash()
    await configure(drill, { 'min.insync.replicas': '1' })
    drill.operator.start()
    await drill.until('the lower minimum', async () => (await drill.entries())['orders-0']?.minIsr === 1)
    await drill.client.sleep(PROMPT_MS)
    for (const brokerId of [1, 2]) await drill.fail(brokerId)
    await drill.append('orders')
    await drill.loseKubernetes()
    await drill.install({ late: [0] })
    await drill.commit('orders', drill.values('orders').length)
    await drill.client.sleep(PROMPT_MS)
    assert.deepEqual((await drill.entries())['orders-0']?.isr, [], 'no log leads without the last record')
    drill.broker(0).start()
    await drill.verify()
  },

  /** Takes no configs from a broker that was cut off before it saved its epochs. */
  async cutOffWhileLagging(drill) {
    await fill(drill)
    await drill.fail(2)
    await drill.client.sleep(PROMPT_MS)
    const saved = await snapshotOf(drill, 0)
    drill.broker(0).storeLink.isCut = true
    await configure(drill, { 'retention.ms': '-1' })
    await drill.until('the late snapshot', async () => (await snapshotOf(drill, 0)) !== saved)
    await drill.loseKubernetes(0)
    drill.broker(0).storeLink.isCut = false
    await drill.install()
    await drill.verify()
    assert.deepEqual(
      (await drill.topic('orders'))?.spec.config,
      { 'retention.ms': '-1' },
      'a recovery takes the newest configs',
    )
  },
} satisfies Record<string, (drill: RecoveryDrill) => Promise<void>>
