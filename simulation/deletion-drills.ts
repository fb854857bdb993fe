/** Seeded drills for one rule: data goes on an explicit order, from every disk, and in no other way. */
import assert from 'node:assert/strict'
import { brokerObjectName } from '../crds/types/broker.ts'
import { DELETE_STRAY_ANNOTATION } from '../crds/types/broker-storage.ts'
import { clusterStateRef } from '../crds/types/cluster-state.ts'
import { LOCAL_NAMESPACE, refOf } from '../crds/types/resource.ts'
import { GROUP_METADATA_TOPIC } from '../crds/types/topic.ts'
import { annotate } from '../store/annotations.ts'
import type { Kind } from '../store/resource-store.ts'
import { DeletionCluster } from './deletion-cluster.ts'
import { NO_STORE_FAULTS } from './faulty-store.ts'
import { runScript, type RunOptions, type SimulationResult } from './result.ts'

const STATE = clusterStateRef(LOCAL_NAMESPACE)
const TOPIC = 'orders'
/** No drill orders its deletion, so it has to survive all of them. */
const BYSTANDER = 'bystander'
/** Longer than any scan, retry and delay on the way to erasing a directory. */
const SETTLE_MS = 20_000

const DRILLS = { brokerDown, refusedRecord, teardown, onlyTopicsLeft, restoredRecord, strayRemoval, internalTopic }
export type DeletionDrill = keyof typeof DRILLS
export const DELETION_DRILLS = Object.keys(DRILLS) as DeletionDrill[]

export function runDeletionDrill(drill: DeletionDrill, { seed, traceLines }: RunOptions): Promise<SimulationResult> {
  const cluster = new DeletionCluster(seed, 3 + (seed % 3), traceLines)
  const script = cluster
    .start([TOPIC, BYSTANDER])
    .then(() => survives(cluster, BYSTANDER, () => DRILLS[drill](cluster)))
  return runScript(script, cluster.world)
}

/** Checks that no broker has less of a topic after `events` than before. */
async function survives(cluster: DeletionCluster, name: string, events: () => Promise<void>): Promise<void> {
  const topicId = await cluster.topicId(name)
  const before = await cluster.bytesOnDisk(topicId)
  assert.equal(before.filter((bytes) => bytes > 0).length >= 3, true, `${name} has records`)
  await events()
  await cluster.sleep(SETTLE_MS)
  const after = await cluster.bytesOnDisk(topicId)
  assert.ok(
    before.every((bytes, id) => (after[id] ?? 0) >= bytes),
    `nothing is erased without an order\n${name} had ${before.join()} bytes, now ${after.join()}`,
  )
}

/** A topic is deleted, and maybe created again, while a broker is down and the operator and the store are unreliable. */
async function brokerDown(cluster: DeletionCluster): Promise<void> {
  const { store, operator, world } = cluster
  const topicId = await cluster.topicId(TOPIC)
  const victim = cluster.pick(cluster.brokers)
  victim.crash(true)
  Object.assign(world.storeFaults, { unavailableRate: 0.05, unknownRate: 0.05, slowRate: 0.05 })
  await store.delete('Topic', { namespace: LOCAL_NAMESPACE, name: TOPIC })
  await cluster.sleep(0, 60)
  operator.crash()
  operator.start()
  await cluster.until('the Topic is released', async () => (await cluster.topic(TOPIC)) === undefined)
  Object.assign(world.storeFaults, NO_STORE_FAULTS)
  if (cluster.pick([true, false])) await cluster.createTopic(TOPIC)
  await cluster.sleep(SETTLE_MS)
  victim.start()
  await cluster.sleep(0, 300)
  victim.crash(true)
  victim.start()
  await untilReclaimed(cluster, topicId)
  await cluster.until(
    'the record is removed',
    async () => (await store.get('ClusterState', STATE))?.spec.deletions === undefined,
  )
}

/** For a while, the store refuses to record a deletion. */
async function refusedRecord(cluster: DeletionCluster): Promise<void> {
  const topicId = await cluster.topicId(TOPIC)
  cluster.operator.storeLink.refusedCall = 'patch ClusterState'
  await cluster.store.delete('Topic', { namespace: LOCAL_NAMESPACE, name: TOPIC })
  await cluster.sleep(5000)
  cluster.operator.storeLink.refusedCall = undefined
  await untilReclaimed(cluster, topicId)
}

function untilReclaimed(cluster: DeletionCluster, topicId: string): Promise<void> {
  return cluster.until('every disk is reclaimed', async () =>
    (await cluster.bytesOnDisk(topicId)).every((bytes) => bytes === 0),
  )
}

/** Some or all kinds vanish in any order, as with their CRDs or their namespace, while brokers restart and the operator may stop. */
async function teardown(cluster: DeletionCluster): Promise<void> {
  const kinds = new Set<Kind>(['Topic', 'PartitionSlice', 'ClusterState', 'Broker', 'Lease'])
  const spared = cluster.pick([0, 0, 1, 3, 4])
  while (kinds.size > spared) {
    const kind = cluster.pick([...kinds])
    kinds.delete(kind)
    if (kind === 'Topic') cluster.teardown = 'the Topic CRD is being deleted'
    await cluster.deleteAll(kind)
    await cluster.sleep(0, cluster.pick([20, 8000]))
    const chance = cluster.world.random.next()
    if (chance < 0.1) cluster.operator.crash()
    else if (chance < 0.3) {
      const node = cluster.pick(cluster.brokers)
      node.crash(true)
      node.start()
    }
  }
}

/** The ClusterState and then the slices vanish. The Topics must not be placed again, which would turn their replicas into moved ones. */
async function onlyTopicsLeft(cluster: DeletionCluster): Promise<void> {
  await cluster.deleteAll('ClusterState')
  await cluster.deleteAll('PartitionSlice')
  await cluster.sleep(SETTLE_MS)
  assert.deepEqual(await cluster.store.list('PartitionSlice'), [])
}

/** A backup of the ClusterState holds a deletion record, and is restored before the slices over volumes that have the topic. */
async function restoredRecord(cluster: DeletionCluster): Promise<void> {
  const { store } = cluster
  const topics = { [await cluster.topicId(TOPIC)]: TOPIC }
  await survives(cluster, TOPIC, async () => {
    const state = await store.get('ClusterState', STATE)
    assert.ok(state)
    cluster.teardown = 'the namespace is being deleted'
    await cluster.deleteAll('Topic')
    await cluster.until('the Topic is released', async () => (await cluster.topic(TOPIC)) === undefined)
    cluster.operator.crash()
    await cluster.deleteAll('PartitionSlice')
    await cluster.deleteAll('ClusterState')
    const spec = { ...state.spec, deletions: { stateUid: state.metadata.uid, topics } }
    await store.create({ kind: 'ClusterState', metadata: STATE, spec })
    cluster.operator.start()
    await cluster.sleep(SETTLE_MS)
    await cluster.until('all brokers join again', () => cluster.brokers.every(({ broker }) => broker !== undefined))
  })
}

/** Data is reported as retained when its Topic is lost, as stray when its entries are, and is erased where an annotation names it. */
async function strayRemoval(cluster: DeletionCluster): Promise<void> {
  const { store } = cluster
  const topicId = await cluster.topicId(TOPIC)
  const before = await cluster.bytesOnDisk(topicId)
  const { brokerId, broker } = cluster.pick(cluster.brokers.filter((node) => before[node.brokerId] !== 0))
  const ref = { namespace: LOCAL_NAMESPACE, name: brokerObjectName(brokerId) }
  const storage = async () => (await store.get('Broker', ref))?.status?.storage
  const stray = async () => (await storage())?.stray.find((each) => each.topicId === topicId)
  const request = async (ids: string): Promise<void> => {
    await store.patch('Broker', ref, annotate({}, DELETE_STRAY_ANNOTATION, ids))
    await cluster.until(
      'the annotation is removed',
      async () => (await store.get('Broker', ref))?.metadata.annotations?.[DELETE_STRAY_ANNOTATION] === undefined,
    )
    await cluster.sleep(3000)
  }
  cluster.teardown = 'the Topic CRD is being deleted'
  await cluster.deleteAll('Topic')
  await cluster.until(
    'retained data is reported',
    async () => (await storage())?.retainedTopics.includes(TOPIC) === true,
  )
  cluster.operator.crash()
  await cluster.deleteAll('PartitionSlice')
  await cluster.sleep(SETTLE_MS)
  assert.equal((await stray())?.bytes, before[brokerId])
  assert.equal(broker?.reclaimer.totals.strayBytes, (await storage())?.strayBytes)
  await request(`* ../${TOPIC}-0,${TOPIC},${topicId},`)
  assert.deepEqual(await cluster.bytesOnDisk(topicId), before, 'only a stray id erases data')
  await request((await stray())?.id ?? '')
  assert.deepEqual(await cluster.bytesOnDisk(topicId), before.with(brokerId, 0))
  assert.equal(await stray(), undefined)
}

/** The Topic of `__consumer_offsets` is deleted where no admission policy prevents it. */
async function internalTopic(cluster: DeletionCluster): Promise<void> {
  const before = await cluster.topic(GROUP_METADATA_TOPIC)
  assert.ok(before)
  await survives(cluster, GROUP_METADATA_TOPIC, () => cluster.store.delete('Topic', refOf(before)))
  const after = await cluster.topic(GROUP_METADATA_TOPIC)
  assert.notEqual(after?.metadata.uid, before.metadata.uid)
  assert.deepEqual([after?.spec, after?.status?.topicId], [before.spec, before.status?.topicId])
}
