/** What users do before a disaster: a read-only restore, a flush and a verification (docs/design/recovery.md, V24 to V28). */
import assert from 'node:assert/strict'
import { encodeBatch } from '../../broker/protocol/records/encode-batch.ts'
import { advanceFlush, withdrawFlush } from '../../broker/web/flush-requests.ts'
import { flush } from '../../cli/bucket/flush.ts'
import { verifyBucket, type Verdict } from '../../cli/bucket/verify.ts'
import type { PollContext } from '../../cli/shared/polling.ts'
import { randomInt } from '../../common/random.ts'
import { isDrill } from '../../crds/types/cluster-state.ts'
import { groupConfigObjectName } from '../../crds/types/group-config.ts'
import { LOCAL_NAMESPACE } from '../../crds/types/resource.ts'
import { noteRestore } from '../../store/note-restore.ts'
import { CLUSTER_ID } from '../broker-node.ts'
import { endTxn2, produce2 } from '../transactions/apis.ts'
import {
  bucketOf,
  fill,
  keysOf,
  loseEverything,
  problemsOf,
  refuse,
  RESTORE,
  SETTLE_MS,
  TIERED,
  topicIdOf,
} from './bucket-steps.ts'
import { ORDERS } from './copy-drills.ts'
import { STATE, type RecoveryDrill } from './recovery-drill.ts'

const READ_ONLY = { drillFrom: RESTORE.restoreFrom, recovery: {} }
const BACKED_UP = { partitions: 1, config: { 'cleanup.policy': 'compact', 'ottla.backup.enable': 'true' } }

function contextOf({ client: { process } }: RecoveryDrill): PollContext {
  return { clock: process, timers: process, print: () => undefined }
}

function flushOf(drill: RecoveryDrill, timeoutMs = 120_000): Promise<void> {
  const { store, world } = drill
  return flush(
    { advance: (id) => advanceFlush(store, world.random, id), withdraw: (id) => withdrawFlush(store, id) },
    { ...contextOf(drill), timeoutMs },
  )
}

async function assertBlocked(drill: RecoveryDrill, reason: RegExp): Promise<void> {
  const failure = await flushOf(drill, 6000).then(() => assert.fail('an incomplete flush fails'), String)
  assert.match(failure, reason, `a flush names what blocks it\n${failure}`)
}

function verdictOf(drill: RecoveryDrill): Promise<Verdict> {
  return verifyBucket(bucketOf(drill).contents, CLUSTER_ID, contextOf(drill))
}

async function configure({ store }: RecoveryDrill, name: string, value: string): Promise<void> {
  await store.patch('ClusterState', STATE, [{ op: 'add', path: `/spec/config/${name}`, value }])
}

/** From then on, only a flush or a failover uploads anything. */
async function fillAndIdle(drill: RecoveryDrill): Promise<void> {
  for (const name of ['upload', 'backup']) await configure(drill, `ottla.remote.${name}.interval.ms`, '3600000')
  await fill(drill)
}

async function leaderOf(drill: RecoveryDrill, key = 'orders-0'): Promise<number> {
  return (await drill.entries())[key]?.leader ?? assert.fail(`no ${key}`)
}

/** Gives a follower of `orders-0` a new volume, and waits until it is in sync again. */
async function replaceFollower(drill: RecoveryDrill): Promise<void> {
  await drill.untilInSync()
  const brokerId = ((await leaderOf(drill)) + 1) % 3
  await drill.fail(brokerId)
  drill.broker(brokerId).loseDisk()
  drill.broker(brokerId).start()
  await drill.untilInSync()
}

export const TRUST_DRILLS = {
  /** Serves records and groups in a drill, and writes nothing to the bucket. */
  async readOnlyRestore(old) {
    await fill(old)
    await old.createTopic('table', BACKED_UP)
    const spec = { ...TIERED, replicas: 3, clusterNamespace: LOCAL_NAMESPACE }
    await old.store.create({ kind: 'Topic', metadata: { namespace: 'team', name: 'theirs' }, spec })
    await old.until('its entries', async () => 'theirs-0' in (await old.entries()))
    await flushOf(old)
    await old.loseKubernetes(0)
    const writes: string[] = []
    await old.client.sleep(100)
    bucketOf(old).onWrite = ({ call, key }) => writes.push(`${call} ${key}`)
    const drill = await old.installAnother(READ_ONLY)
    await drill.verify()
    assert.equal(await drill.readyReason('theirs'), 'Placed', 'a read-only restore creates Topics in its own namespace')
    await drill.write('table')
    await drill.deleteTopic('orders')
    await drill.until(
      'the deletion',
      async () => Object.keys((await drill.state()).deletions?.topics ?? {}).length === 0,
    )
    await drill.client.sleep(SETTLE_MS)
    await drill.verify()
    assert.deepEqual(problemsOf(drill), [])
    await assert.rejects(flushOf(drill), /read-only restore/)
    const { bucket } = drill.broker(0).broker?.tiering ?? assert.fail()
    assert.match(
      await bucket.upload('key', []).then(() => '', String),
      /never writes/,
      'a read-only restore writes nothing',
    )
    await assert.rejects(bucket.swap('key', Buffer.alloc(1), undefined), /never writes/)
    await assert.rejects(bucket.delete('key'), /never writes/)
    assert.deepEqual(writes, [])
  },

  /** Keeps a drill a drill, and production production, whatever becomes of drillFrom. */
  async readOnlyRemoved(old) {
    await fill(old)
    const drill = await old.installAnother(READ_ONLY)
    const removeFlag = async (): Promise<unknown> =>
      noteRestore(drill.store, (await drill.store.get('ClusterState', STATE)) ?? assert.fail(), RESTORE)
    await removeFlag()
    await drill.verify()
    await removeFlag()
    for (const node of drill.brokers) node.crash(true)
    for (const node of drill.brokers) node.loseDisk()
    for (const node of drill.brokers) node.start()
    await drill.requestRecovery()
    await drill.verify()
    await drill.untilInSync()
    await drill.loseKubernetes()
    await drill.install()
    await drill.verify()
    assert.ok(isDrill(await drill.state()), 'a read-only restore stays read-only')

    await noteRestore(old.store, (await old.store.get('ClusterState', STATE)) ?? assert.fail(), READ_ONLY)
    await old.requestRecovery()
    await old.write('orders')
    await flushOf(old)
  },

  /** Keeps a drill's own records through failovers and a recovery, while production uploads others. */
  async drillBesideProduction(old) {
    await fill(old)
    await old.createTopic('table', BACKED_UP)
    await flushOf(old)
    const drill = await old.installAnother(READ_ONLY)
    await drill.verify()
    // That gives production higher epochs than a real restore has.
    for (let count = 0; count < 2; count++) {
      await old.requestRecovery()
      await old.write('orders')
    }
    for (const cluster of [drill, old, old, old]) for (const name of ['orders', 'table']) await cluster.write(name)
    await flushOf(old)
    await replaceFollower(drill)
    for (const { brokerId } of drill.brokers) {
      await drill.fail(brokerId)
      await drill.verify()
      drill.broker(brokerId).start()
      await drill.untilInSync()
    }
    await drill.requestRecovery()
    await drill.verify()
    await old.verify()
    await drill.until('no problem', () => [old, drill].flatMap(problemsOf).length === 0)
  },

  /** Follows production's log start only up to a drill's own records. */
  async expiryDuringDrill(old) {
    await configure(old, 'ottla.remote.delete.delay.ms', '500')
    await fill(old)
    const drill = await old.installAnother(READ_ONLY)
    await drill.verify()
    for (const cluster of [drill, drill, drill, old, old]) await cluster.append('orders')
    await old.until('the deletion', () => old.deleteRecords('orders', 5))
    await old.client.sleep(SETTLE_MS)
    await replaceFollower(drill)
    for (const { broker } of drill.brokers) {
      const { logStartOffset, nextOffset } = broker?.replicas.partition('orders', 0)?.log ?? assert.fail()
      assert.deepEqual([logStartOffset, nextOffset], [3, 6])
    }
  },

  /** Loses nothing after two flushes through a failover. */
  async flushThroughFailover(old) {
    await fillAndIdle(old)
    await old.createTopic('table', BACKED_UP)
    await old.write('orders')
    const { random } = old.world
    Object.assign(bucketOf(old).faults, { throttleRate: 0.05, slowRate: 0.1 })
    old.client.process.schedule(randomInt(random, 0, 2500), () => old.broker(randomInt(random, 0, 2)).crash(true))
    await Promise.all([flushOf(old), old.client.sleep(randomInt(random, 0, 3000)).then(() => flushOf(old))])
    await (await loseEverything(old)).verify()
  },

  /** Names an outage, paused uploads, an offline partition and an unmarked topic that block a flush. */
  async flushBlocked(old) {
    await fillAndIdle(old)
    refuse(old, (call) => call === 'upload')
    await assertBlocked(old, /orders-0: Unavailable: refused/)
    refuse(old)
    const path = '/spec/config/remote.log.copy.disable'
    await old.store.patch('Topic', ORDERS, [{ op: 'add', path, value: 'true' }])
    await old.write('orders')
    await assertBlocked(old, /orders-0: remote.log.copy.disable/)
    await old.store.patch('Topic', ORDERS, [{ op: 'remove', path }])

    await old.createTopic('single', { ...TIERED, partitions: 1, replicas: 1 })
    const node = old.broker(await leaderOf(old, 'single-0'))
    node.crash(true)
    await old.until('no leader', async () => (await leaderOf(old, 'single-0')) < 0)
    await assertBlocked(old, /no leader for single-0/)
    node.start()
    await old.untilInSync()

    await old.createTopic('late', { partitions: 1 })
    old.operator.crash()
    await old.store.patch('Topic', { namespace: LOCAL_NAMESPACE, name: 'late' }, [
      { op: 'add', path: '/spec/config', value: TIERED.config },
    ])
    await assertBlocked(old, /the uploads of late have not begun/)
    old.operator.start()
    await flushOf(old)
    await (await loseEverything(old)).verify()
  },

  /** Does not flush the metadata of a broker that is behind. */
  async flushWithStaleCache(old) {
    await fillAndIdle(old)
    old.broker(0).storeLink.silentKind = 'GroupConfig'
    const spec = { groupId: 'readers', config: { 'consumer.session.timeout.ms': '50000' } }
    const metadata = { namespace: LOCAL_NAMESPACE, name: groupConfigObjectName(spec.groupId) }
    await old.store.create({ kind: 'GroupConfig', metadata, spec })
    await assertBlocked(old, /broker 0: metadata: the broker's view is behind/)
  },

  /** Flushes the records behind an open transaction once that ends. */
  async flushBehindTransaction(old) {
    const { client } = old
    await fillAndIdle(old)
    const producer = { transactionalId: 'app', producerId: await old.initProducer('app'), producerEpoch: 0 }
    const record = { key: 'open', value: 'open', timestamp: Math.floor(client.process.wallMs()) }
    const records = encodeBatch({ ...producer, records: [record], baseSequence: 0, isTransactional: true })
    const topicData = [{ name: 'orders', partitionData: [{ index: 0, records }] }]
    const body = { ...producer, acks: -1, timeoutMs: 4000, topicData }
    await client.call(await leaderOf(old), produce2, body, () => true)
    await old.append('orders')
    await assertBlocked(old, /orders-0: producer \d+ has had a transaction open since offset 3/)
    const coordinator = await old.until('a coordinator', () => client.coordinator('app', 'transaction'))
    await client.call(coordinator, endTxn2, { ...producer, committed: true }, () => true)
    await flushOf(old)
    assert.equal((await verdictOf(old)).topics[0]?.partitions[0]?.endOffset, 6)
  },

  /** Flushes again what the bucket has lost of idle partitions. */
  async flushAfterLostFolders(old) {
    await fillAndIdle(old)
    await old.createTopic('table', BACKED_UP)
    await old.createTopic('audit', { partitions: 1, config: { 'remote.storage.enable': 'true' } })
    await flushOf(old)
    for (const name of ['table', 'audit'])
      for (const key of keysOf(old, `/${await topicIdOf(old, name)}/`)) bucketOf(old).contents.objects.delete(key)
    assert.match((await verdictOf(old)).problems[0]?.message ?? '', /backup\/manifest does not exist/)
    await flushOf(old)
    await (await loseEverything(old)).verify()
  },

  /** Names the fault of the bucket that keeps a first backup from beginning. */
  async flushWithoutBucket(old) {
    refuse(old, () => true)
    await old.createTopic('table', BACKED_UP)
    await old.client.sleep(SETTLE_MS)
    await assertBlocked(old, /metadata: Unavailable: refused/)
  },

  /** Does not take an unfinished first backup for damage. */
  async verifyDuringFirstBackup(old) {
    const hasObject = (): boolean => keysOf(old, '/backup/0').length > 0
    await fill(old)
    refuse(old, (call, key) => call === 'swap' && key.endsWith('/backup/manifest') && hasObject())
    await old.createTopic('table', BACKED_UP)
    await old.until('the first object', hasObject)
    await old.client.sleep(SETTLE_MS)
    const { problems, topics } = await verdictOf(old)
    assert.deepEqual([problems, topics.at(-1)?.backedUp], [[], true])
  },

  /** Waits in a restore for the lost manifest of a backup that was uploaded only once. */
  async lostFirstManifest(old) {
    await fillAndIdle(old)
    await old.createTopic('table', BACKED_UP)
    await flushOf(old)
    const { objects } = bucketOf(old).contents
    const [key = ''] = keysOf(old, '/backup/manifest')
    const manifest = objects.get(key) ?? assert.fail()
    objects.delete(key)
    const restored = await loseEverything(old)
    await restored.until('its report', () => problemsOf(restored).join().includes('ObjectMissing'))
    objects.set(key, manifest)
    await restored.verify()
  },

  /** Verifies a bucket without an alarm while records and a topic are deleted. */
  async verifyWhileDeleting(old) {
    await configure(old, 'ottla.remote.delete.delay.ms', '500')
    await fill(old)
    await old.createTopic('audit', { ...TIERED, partitions: 1 })
    await flushOf(old)
    const auditId = await topicIdOf(old, 'audit')
    const { promise: isReleased, resolve: release } = Promise.withResolvers<undefined>()
    bucketOf(old).contents.before = (call) => (call === 'read' ? isReleased : undefined)
    const verdict = verdictOf(old)
    await old.client.sleep(1)
    // The sweep erases a topic's objects in any order.
    refuse(old, (call, key) => call === 'delete' && key.endsWith('/manifest'))
    await old.until('the deletion', () => old.deleteRecords('orders', 3))
    await old.append('orders')
    await old.deleteTopic('audit')
    await old.client.sleep(SETTLE_MS)
    assert.deepEqual(keysOf(old, `/${auditId}/0/0`), [])
    release(undefined)
    const { problems, topics } = await verdict
    assert.deepEqual(problems, [], 'a deletion is not reported as damage')
    assert.deepEqual(
      topics.map(({ name, partitions: [first] }) => [name, first?.startOffset, first?.endOffset]),
      [['orders', 3, 4]],
    )

    refuse(old)
    const [lost = ''] = keysOf(old, '/groups/')
    bucketOf(old).contents.objects.delete(lost)
    await old.client.sleep(SETTLE_MS)
    assert.deepEqual((await verdictOf(old)).problems, [{ reason: 'ObjectMissing', message: `${lost} does not exist` }])
    await flushOf(old)
    assert.deepEqual((await verdictOf(old)).problems, [])
  },
} satisfies Record<string, (drill: RecoveryDrill) => Promise<void>>
