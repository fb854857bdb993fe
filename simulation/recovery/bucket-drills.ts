/** Disasters that leave only the bucket (docs/design/recovery.md, V16 to V21). */
import assert from 'node:assert/strict'
import { ownerKey } from '../../broker/recovery/bucket/backup-objects.ts'
// Loaded ahead, since a first import takes real time.
import '../../broker/recovery/bucket/read-backup.ts'
import { resourceBackupKey } from '../../broker/recovery/bucket/resource-backups.ts'
import { randomInt } from '../../common/random.ts'
import { LOCAL_NAMESPACE } from '../../crds/types/resource.ts'
import { CLUSTER_ID } from '../broker-node.ts'
import type { RunOptions, SimulationResult } from '../result.ts'
import {
  bucketOf,
  fill,
  keysOf,
  loseEverything,
  problemsOf,
  refuse,
  RESTORE,
  savedMetadata,
  SETTLE_MS,
  TIERED,
  topicIdOf,
} from './bucket-steps.ts'
import { TRUST_DRILLS } from './bucket-trust-drills.ts'
import { COPY_DRILLS, ORDERS } from './copy-drills.ts'
import { LAG_DRILLS } from './lag-drills.ts'
import { olderVolume } from './older-volume-drill.ts'
import { RecoveryDrill, STATE } from './recovery-drill.ts'

export const CONFIG = {
  'ottla.remote.backup.interval.ms': '3000',
  'ottla.remote.upload.interval.ms': '0',
  'remote.log.manager.task.interval.ms': '1000',
  'log.retention.check.interval.ms': '2000',
  // The offsets of twenty groups need several batches.
  'message.max.bytes': '600',
}

const DRILLS = {
  ...COPY_DRILLS,
  ...LAG_DRILLS,
  ...TRUST_DRILLS,
  olderVolume,

  /** Brings back records and configs, and group offsets once, lowered to the restored records. */
  async lossOfEverything(old) {
    await fill(old)
    await old.createTopic('table', { partitions: 1, config: { 'cleanup.policy': 'compact' } })
    const ordersId = await topicIdOf(old, 'orders')
    refuse(old, (call, key) => call === 'upload' && key.includes(ordersId))
    await old.write('orders')
    await old.write('orders')
    await old.client.sleep(SETTLE_MS)
    const before = await old.state()
    const drill = await loseEverything(old)
    drill.values('orders').length = 3
    drill.values('table').length = 0

    // New records take the offsets of the lost ones before the group's shard has loaded.
    refuse(drill, (_, key) => key.includes('/groups/'))
    for (const name of ['orders', 'orders', 'orders', 'table', 'table']) await drill.append(name)
    await drill.until('the problem', () => problemsOf(drill).includes('Unavailable'))
    refuse(drill, (call, key) => call === 'swap' && key.includes('/groups/'))
    assert.equal(await drill.committed('orders'), 3, 'a restored group skips no new record')
    assert.equal(await drill.committed('table'), 0)
    assert.deepEqual((await drill.topic('table'))?.spec.config, { 'cleanup.policy': 'compact' })
    assert.equal((await drill.topic('orders'))?.status?.tiered, true)
    assert.ok((await drill.state()).nextProducerId >= before.nextProducerId + 1e11)

    // The bucket still has the old cluster's offsets.
    await drill.write('orders')
    await drill.write('table')
    for (const node of drill.brokers) node.crash(true)
    for (const node of drill.brokers) node.start()
    await drill.verify()
  },

  /** Leaves a later recovery to the volumes, stays the owner, and can be restored again. */
  async laterDisasters(old) {
    await fill(old)
    const drill = await loseEverything(old)
    await drill.verify()
    await drill.createTopic('plain')
    await drill.write('orders')
    await drill.untilInSync()
    await drill.loseKubernetes()
    drill.broker(1).loseDisk()
    bucketOf(drill).isDown = true
    const spec = { clusterId: 'other', brokers: 3, config: {}, nextProducerId: 0, ...RESTORE }
    await drill.store.create({ kind: 'ClusterState', metadata: STATE, spec })
    await drill.install()
    await drill.verify(['plain'])
    const { tiered, mustClaim } = (await drill.entries())['orders-0'] ?? {}
    assert.deepEqual([tiered, mustClaim], [true, true])
    bucketOf(drill).isDown = false
    await drill.write('orders')
    await drill.verify()
    await drill.client.sleep(SETTLE_MS)
    assert.deepEqual(problemsOf(drill), [])
    await (await loseEverything(drill)).verify(['orders'])
  },

  /** Serves the records on the volumes after a recovery, although the bucket has lost its objects. */
  async lostObjects(drill) {
    await fill(drill)
    await drill.loseKubernetes()
    for (const key of keysOf(drill, '.log')) bucketOf(drill).contents.objects.delete(key)
    await drill.install()
    await drill.write('orders')
    await drill.verify()
    await drill.until('the problem', () => problemsOf(drill).includes('ObjectMissing'))
  },

  /** Remembers through a recovery that a topic has objects, although its tiering is off. */
  async turnedOff(drill) {
    await fill(drill)
    const value = { 'remote.storage.enable': 'false', 'remote.log.delete.on.disable': 'true' }
    await drill.store.patch('Topic', { namespace: LOCAL_NAMESPACE, name: 'orders' }, [
      { op: 'add', path: '/spec/config', value },
    ])
    await drill.client.sleep(SETTLE_MS)
    await drill.loseKubernetes()
    await drill.install()
    await drill.verify()
    assert.equal((await drill.entries())['orders-0']?.tiered, true, 'a recovered partition stays tiered')
  },

  /** Waits for a missing manifest, and does not restore the partition as empty. */
  async lostManifests(old) {
    await fill(old)
    await old.write('orders')
    await old.client.sleep(SETTLE_MS)
    await old.loseKubernetes(0)
    const { objects } = bucketOf(old).contents
    const manifests = [...objects].filter(([key]) => key.endsWith('/manifest'))
    for (const [key] of manifests) objects.delete(key)
    const drill = await old.installAnother(RESTORE)
    await drill.until('the problem', () => problemsOf(drill).includes('ObjectMissing'))
    await drill.client.sleep(SETTLE_MS)
    assert.deepEqual(keysOf(drill, '/manifest'), [])
    for (const [key, content] of manifests) objects.set(key, content)
    await drill.verify()
  },

  /** Repeats no producer id and skips no record when a restored cluster is lost before its backup. */
  async lossBeforeFirstBackup(old) {
    await fill(old)
    await old.commit('orders', 5, 'ahead')
    await old.client.sleep(SETTLE_MS)
    const first = await loseEverything(old)
    refuse(first, (call, key) => call === 'swap' && /metadata|groups/.test(key))
    for (let round = 0; round < 3; round++) await first.append('orders')
    await first.client.sleep(SETTLE_MS)
    const { nextProducerId } = await first.state()
    const second = await loseEverything(first)
    assert.equal(await second.committed('orders', 'ahead'), 3)
    await second.write('orders')
    await second.verify()
    assert.ok((await second.state()).nextProducerId > nextProducerId + 1e10, 'no producer id is repeated')
  },

  /** Brings back share groups' start offsets, from the volumes and lowered from the bucket. */
  async shareGroups(old) {
    const startOffsets = (drill: RecoveryDrill) =>
      Promise.all(['behind', 'ahead'].map((group) => drill.shareStartOffset('orders', group)))
    await fill(old)
    refuse(old, (call, key) => call === 'swap' && key.endsWith('/metadata'))
    await old.resetShareGroup('orders', 'behind', 1)
    await old.resetShareGroup('orders', 'ahead', 5)
    await old.loseKubernetes()
    await old.install()
    assert.deepEqual(await startOffsets(old), [1, 5])
    await old.client.sleep(SETTLE_MS)
    const drill = await loseEverything(old)
    for (let round = 0; round < 3; round++) await drill.append('orders')
    assert.deepEqual(await startOffsets(drill), [1, 3], 'a restored group skips no new record')
    // The saved metadata is from before the first share group.
    assert.equal((await drill.state()).features?.['share.version'], 2)
  },

  async crashes(old) {
    await fill(old)
    const groups = Array.from({ length: 20 }, (_, index) => `group-${index}`)
    for (const group of groups) await old.commit('orders', 2, group)
    await old.client.sleep(SETTLE_MS)
    const drill = await loseEverything(old)
    const { random, store } = drill.world
    const bucket = bucketOf(drill)
    Object.assign(bucket.faults, { throttleRate: 0.05, lostReplyRate: 0.1 })
    const crash = (brokerId: number): void => {
      drill.broker(brokerId).crash(random.next() < 0.5)
      drill.broker(brokerId).start()
    }
    // Some coordinators end while they append the offsets.
    let crashesLeft = 3
    bucket.contents.before = (call, key) => {
      const index = call === 'get' ? /\/groups\/.*\/(\d+)$/.exec(key)?.[1] : undefined
      const node = drill.brokers.find(
        ({ broker }) => broker?.replicas.partitionOf(`__consumer_offsets-${index}`)?.isLeader,
      )
      if (node !== undefined && crashesLeft-- > 0)
        drill.client.process.schedule(randomInt(random, 1, 30), () => crash(node.brokerId))
    }
    for (let count = 0; count < 8; count++) {
      await drill.client.sleep(randomInt(random, 20, 1200))
      const victim = randomInt(random, 0, 4)
      if (victim < 3) crash(victim)
      else if (victim === 3) {
        drill.operator.crash()
        drill.operator.start()
      } else {
        store.crash(true)
        await store.start()
      }
    }
    await drill.verify()
    for (const group of groups) assert.equal(await drill.committed('orders', group), 2, group)
  },

  /** Fences the old cluster, which goes on serving. */
  async oldClusterRuns(old) {
    await fill(old)
    await old.createTopic('audit', TIERED)
    await old.client.sleep(SETTLE_MS)
    const drill = await old.installAnother(RESTORE)
    await drill.verify()
    await drill.loseKubernetes(SETTLE_MS)
    const writes: string[] = []
    bucketOf(old).onWrite = ({ call, key }) => writes.push(`${call} ${key}`)
    await old.write('orders')
    await old.deleteTopic('audit')
    await old.client.sleep(SETTLE_MS)
    assert.deepEqual(writes, [], 'a replaced cluster writes nothing')
    assert.deepEqual(problemsOf(old), ['Fenced', 'Fenced', 'Fenced'])
    await old.verify()
  },

  /** Keeps the backup from an empty cluster with the same id. */
  async emptyClusterWithSameId(old) {
    await fill(old)
    await old.loseKubernetes(0)
    const before = await savedMetadata(old)
    const empty = await old.installAnother({ clusterId: CLUSTER_ID })
    await empty.client.sleep(SETTLE_MS)
    assert.deepEqual(await savedMetadata(old), before, 'another cluster leaves the backup alone')
    assert.ok(problemsOf(empty).includes('Fenced'))
  },

  /** Lists the clusters in the bucket for a wrong id, and waits for the right one. */
  async wrongId(old) {
    await fill(old)
    await old.loseKubernetes(0)
    const drill = await old.installAnother({ restoreFrom: 'typo' })
    await drill.client.sleep(40_000)
    assert.match(
      (await drill.state()).recovery?.waitingFor ?? '',
      /no backup of cluster typo, but of Cluster-0/,
      'a restore waits for a backup',
    )
    assert.ok(drill.brokers.every(({ broker }) => broker === undefined))
    await drill.store.patch('ClusterState', STATE, [{ op: 'add', path: '/spec/restoreFrom', value: CLUSTER_ID }])
    await drill.verify()
  },

  /** Leaves out a topic that was deleted after the last backup, and erases its objects. */
  async deletedAfterBackup(old) {
    await fill(old)
    await old.createTopic('audit', TIERED)
    await old.createTopic('plain')
    await old.client.sleep(SETTLE_MS)
    const auditId = await topicIdOf(old, 'audit')
    const recorded = async (): Promise<string> => Object.values((await old.state()).deletions?.topics ?? {}).join()
    bucketOf(old).isDown = true
    await old.deleteTopic('audit')
    await old.deleteTopic('plain')
    await old.client.sleep(2 * SETTLE_MS)
    assert.equal(await recorded(), 'audit', 'a deletion is pending until the bucket has its marker')
    refuse(old, (call) => call === 'swap' || call === 'delete')
    bucketOf(old).isDown = false
    await old.until('the confirmation', async () => (await recorded()) === '')
    assert.ok((await savedMetadata(old)).topics.some(({ name }) => name === 'audit'))

    const drill = await loseEverything(old)
    await drill.verify()
    assert.equal(await drill.topic('audit'), undefined, 'a deleted topic is not restored')
    await drill.until('the sweep', () => keysOf(drill, `/${auditId}/`).length === 0)
    assert.equal(keysOf(drill, `/deleted/${auditId}`).length, 1)
  },

  /** Withdraws the marker of a topic that has entries. */
  async markerOfLiveTopic(drill) {
    await fill(drill)
    const ordersId = await topicIdOf(drill, 'orders')
    const objects = keysOf(drill, `/${ordersId}/`)
    bucketOf(drill).contents.objects.set(`${CLUSTER_ID}/deleted/${ordersId}`, Buffer.alloc(0))
    await drill.client.sleep(SETTLE_MS)
    assert.deepEqual(keysOf(drill, ordersId), objects, 'a live topic keeps its objects')
    await (await loseEverything(drill)).verify()
  },

  /** Keeps a tiered topic whose entries were lost. */
  async lostEntries(drill) {
    await fill(drill)
    const slices = await drill.store.list('PartitionSlice')
    for (const { metadata, spec } of slices) {
      const removals = Object.keys(spec.entries).filter((key) => key.startsWith('orders'))
      if (removals.length === 0) continue
      await drill.store.patch('PartitionSlice', metadata, [
        ...removals.map((key) => ({ op: 'remove', path: `/spec/entries/${key}` }) as const),
        { op: 'add', path: '/spec/allocationEpoch', value: spec.allocationEpoch + 1 },
      ])
    }
    await drill.client.sleep(SETTLE_MS)
    await (await loseEverything(drill)).verify()
  },

  /** Takes no metadata from a broker that is cut off. */
  async staleBroker(drill) {
    await fill(drill)
    drill.broker(0).storeLink.isCut = true
    const ref = { namespace: LOCAL_NAMESPACE, name: 'orders' }
    await drill.store.patch('Topic', ref, [{ op: 'add', path: '/spec/config/retention.ms', value: '-1' }])
    const retention = async (): Promise<unknown> =>
      (await savedMetadata(drill)).topics.find(({ name }) => name === 'orders')?.resource?.spec.config['retention.ms']
    await drill.until('the next backup', async () => (await retention()) === '-1')
    for (let check = 0; check < 100; check++) {
      await drill.client.sleep(100)
      assert.equal(await retention(), '-1', 'the saved metadata never goes back')
    }
  },

  /** Takes no offsets from a deposed coordinator. */
  async deposedCoordinator(drill) {
    await fill(drill)
    const { promise: isReleased, resolve: release } = Promise.withResolvers<undefined>()
    const coordinator = await drill.until('a coordinator', () => drill.client.coordinator('readers'))
    let isHeld = false
    bucketOf(drill).contents.before = (call, key) => {
      if (isHeld || call !== 'get' || !key.includes('/groups/')) return undefined
      isHeld = true
      return isReleased
    }
    await drill.write('orders')
    await drill.until('a save', () => isHeld)
    drill.broker(coordinator).storeLink.isCut = true
    await drill.until('a failover', async () =>
      Object.values(await drill.entries()).every(({ leader }) => leader !== coordinator),
    )
    await drill.write('orders')
    await drill.client.sleep(SETTLE_MS)
    release(undefined)
    await drill.client.sleep(1000)
    await (await loseEverything(drill)).verify()
  },

  /** Gives a transactional id a new producer id after a recovery from an older copy. */
  async transactionalIdOfCopy(old) {
    await old.initProducer('app')
    await fill(old)
    const copy = old.copy()
    const lostId = await old.initProducer('app')
    await old.loseKubernetes(0)
    const drill = await old.startCopy(copy, false)
    const producerId = await drill.initProducer('app')
    assert.notEqual(producerId, lostId, 'no producer id is repeated')
    assert.equal(await drill.initProducer('app'), producerId)
  },

  /** Saves the offsets and topics of a cluster that has the bucket back from a recovered copy. */
  async ownerAfterCopy(old) {
    await old.createTopic('plain', { partitions: 1 })
    await fill(old)
    const copy = old.copy()
    await old.loseKubernetes(0)
    const other = await old.startCopy(copy, false)
    await other.verify()
    await other.deleteTopic('plain')
    await other.createTopic('plain', { partitions: 1 })
    await other.client.sleep(2 * SETTLE_MS)
    await other.loseKubernetes(0)
    bucketOf(old).contents.objects.delete(ownerKey(CLUSTER_ID))
    const drill = await old.startCopy(copy)
    await drill.store.patch('Topic', { namespace: LOCAL_NAMESPACE, name: 'plain' }, [
      { op: 'add', path: '/spec/config', value: TIERED.config },
    ])
    await drill.write('orders')
    await drill.client.sleep(2 * SETTLE_MS)
    const saved = (await savedMetadata(drill)).topics.find(({ name }) => name === 'orders')
    assert.equal(
      saved?.partitions[0]?.partitionEpoch,
      (await drill.entries())['orders-0']?.partitionEpoch,
      "the backup has the owner's topics",
    )
    await (await loseEverything(drill)).verify()
  },

  /** Reports the time of the last complete backup of resources, or since when there is none. */
  async resourceBackupAge(drill) {
    const reported = async (): Promise<number[]> => {
      await drill.client.sleep(SETTLE_MS)
      return drill.brokers.flatMap(({ broker }) => broker?.backup?.resourcesSavedAtMs ?? [])
    }
    const add = (createdAtMs: number, isPartial: boolean): Promise<void> =>
      bucketOf(drill).contents.upload(
        resourceBackupKey(CLUSTER_ID, { createdAtMs, timeline: '00000000', isPartial }),
        [],
      )
    assert.deepEqual(await reported(), [])
    await drill.store.patch('ClusterState', STATE, [
      { op: 'add', path: '/spec/config/ottla.resource.backup.max.age.ms', value: '1' },
    ])
    const [firstCheckMs = NaN] = await reported()
    await add(2000, true)
    await add(firstCheckMs + 100 * SETTLE_MS, false)
    assert.deepEqual(await reported(), [firstCheckMs])
    await add(1000, false)
    assert.deepEqual(await reported(), [1000])
  },

  /** Keeps the objects of a topic whose tiering was turned on again since the last periodic save. */
  async turnedOnAgain(old) {
    const configure = async (value: Record<string, string>): Promise<void> => {
      await old.store.patch('Topic', ORDERS, [{ op: 'add', path: '/spec/config', value }])
      await old.client.sleep(SETTLE_MS)
    }
    await fill(old)
    await old.store.patch('ClusterState', STATE, [
      { op: 'add', path: '/spec/config/ottla.remote.backup.interval.ms', value: '300000' },
    ])
    await configure({ 'remote.log.delete.on.disable': 'true' })
    await configure(TIERED.config)
    const drill = await loseEverything(old)
    await drill.client.sleep(2 * SETTLE_MS)
    assert.deepEqual((await drill.topic('orders'))?.spec.config, TIERED.config, 'a restored topic is still tiered')
    await drill.verify()
  },

  /** Repeats no producer id when one copy is recovered twice. */
  async copyRecoveredTwice(old) {
    await fill(old)
    const copy = old.copy()
    await old.loseKubernetes(0)
    const first = await old.startCopy(copy, false)
    const lostId = await first.initProducer('app')
    await first.loseKubernetes(SETTLE_MS)
    const second = await old.startCopy(copy, false)
    // Three brokers take their blocks in any order.
    assert.ok(Math.abs((await second.initProducer('app')) - lostId) > 1e6, 'no producer id is repeated')
  },
} satisfies Record<string, (drill: RecoveryDrill) => Promise<void>>

export type BucketDrill = keyof typeof DRILLS
export const BUCKET_DRILLS = Object.keys(DRILLS) as BucketDrill[]

export function runBucketDrill(name: BucketDrill, options: RunOptions): Promise<SimulationResult> {
  return RecoveryDrill.simulate(3, DRILLS[name], options, CONFIG)
}
