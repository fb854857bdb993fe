/** A cluster is copied, and the copy runs after the original or beside it (docs/design/tiered-storage.md, B8 and B9). */
import assert from 'node:assert/strict'
import { ownerKey } from '../../broker/recovery/bucket/backup-objects.ts'
import { decodeDocument, encodeDocument } from '../../broker/storage/remote/document.ts'
import type { Manifest } from '../../broker/storage/remote/manifest.ts'
import { MemoryDisk } from '../../common/testing/memory-disk.ts'
import { isTieringFinalized } from '../../crds/rules/features.ts'
import { LOCAL_NAMESPACE } from '../../crds/types/resource.ts'
import { CLUSTER_ID } from '../broker-node.ts'
import type { SimBucket } from '../tiering/bucket.ts'
import { STATE, type ClusterCopy, type RecoveryDrill } from './recovery-drill.ts'

const CONFIG = {
  'remote.storage.enable': 'true',
  'segment.ms': '500',
  'local.retention.ms': '100',
  'retention.ms': '-1',
}
export const ORDERS = { namespace: LOCAL_NAMESPACE, name: 'orders' }
/** Long enough for a takeover, and for local retention. */
const SETTLE_MS = 8000

const bucketOf = ({ world }: RecoveryDrill): SimBucket => world.bucket ?? assert.fail()
const objectsOf = (drill: RecoveryDrill): Map<string, Buffer> => bucketOf(drill).contents.objects
const manifestsOf = (drill: RecoveryDrill): [string, Buffer][] =>
  [...objectsOf(drill)].filter(([key]) => key.endsWith('/manifest'))
const problemsOf = ({ brokers }: RecoveryDrill): string[] =>
  brokers.flatMap(({ broker }) => broker?.tiering?.problems.reasons ?? [])

async function write(drill: RecoveryDrill, count: number): Promise<void> {
  for (let i = 0; i < count; i++) await drill.write('orders')
  await drill.client.sleep(SETTLE_MS)
}

export async function fill(drill: RecoveryDrill): Promise<void> {
  await drill.until('tiering', async () => isTieringFinalized(await drill.store.get('ClusterState', STATE)))
  await drill.createTopic('orders', { partitions: 1, config: CONFIG })
  await write(drill, 2)
}

/** As 0.3.0 writes manifests. */
function dropFingerprints(drill: RecoveryDrill): void {
  for (const [key, content] of manifestsOf(drill)) {
    const { lastBatch, epochs, ...manifest } = decodeDocument(content, key) as Manifest
    objectsOf(drill).set(key, encodeDocument(manifest))
  }
}

async function expireAll(drill: RecoveryDrill): Promise<void> {
  await drill.store.patch('Topic', ORDERS, [{ op: 'add', path: '/spec/config/retention.ms', value: '100' }])
  await drill.client.sleep(SETTLE_MS)
}

/** All but one record have left the volumes, so the emptied manifest gets a log start. */
async function turnOff(drill: RecoveryDrill): Promise<void> {
  await drill.client.sleep(SETTLE_MS)
  await drill.store.patch('Topic', ORDERS, [{ op: 'add', path: '/spec/config/local.retention.ms', value: '-2' }])
  await write(drill, 1)
  await drill.store.patch('Topic', ORDERS, [
    { op: 'add', path: '/spec/config/remote.log.delete.on.disable', value: 'true' },
    { op: 'add', path: '/spec/config/remote.storage.enable', value: 'false' },
  ])
  await drill.until('an empty manifest', () =>
    manifestsOf(drill).every(([key, content]) => (decodeDocument(content, key) as Manifest).endOffset === 0),
  )
}

/** Ends an outage of the bucket with a log start above the remote end. */
async function deleteAll(drill: RecoveryDrill): Promise<void> {
  await drill.until('the deletion', () => drill.deleteRecords('orders', -1))
  bucketOf(drill).isDown = false
  await drill.client.sleep(2 * SETTLE_MS)
}

/** The manifest's later epoch makes a copy elect again, and claim. */
async function restartOften(drill: RecoveryDrill): Promise<void> {
  for (let round = 0; round < 4; round++) {
    for (const node of drill.brokers) node.crash(false)
    for (const node of drill.brokers) node.start()
    await drill.write('orders')
  }
  await drill.client.sleep(SETTLE_MS)
}

/** The original restarts from the copy too, so that both reach the same leader epoch. It writes, and is lost. */
async function copyAndLose(
  old: RecoveryDrill,
  whileRunning?: (drill: RecoveryDrill) => Promise<void>,
  isOutage = false,
) {
  await fill(old)
  const copy = old.copy()
  await old.loseKubernetes(0)
  bucketOf(old).isDown = isOutage
  const original = await old.startCopy(copy)
  await write(original, 3)
  await whileRunning?.(original)
  await original.loseKubernetes(0)
  return { copy, original }
}

/** The copy gets the bucket, as if it were too recent to be told from the original. It must keep its own records. */
async function fork(old: RecoveryDrill, copy: ClusterCopy, hasSharedRecords = true): Promise<RecoveryDrill> {
  objectsOf(old).delete(ownerKey(CLUSTER_ID))
  const bucket = bucketOf(old)
  bucket.isDown = true
  const drill = await old.startCopy(copy)
  await write(drill, 5)
  bucket.isDown = false
  await drill.client.sleep(2 * SETTLE_MS)
  if (hasSharedRecords) await drill.verify()
  const localStarts = drill.brokers.map(
    ({ broker }) => broker?.replicas.partition('orders', 0)?.log.localLogStartOffset,
  )
  assert.deepEqual(localStarts, [3, 3, 3], 'a fork keeps its own records')
  assert.deepEqual(problemsOf(drill), ['LogMismatch'])
  return drill
}

/** The clone shortens retention and deletes the topic, and later it runs alone. */
async function clone(original: RecoveryDrill, hasMetadata: boolean): Promise<void> {
  await fill(original)
  const manifests = manifestsOf(original)
  const drill = await original.startCopy(original.copy(), hasMetadata)
  // The clone's metadata goes on naming the original's process of a broker that starts late.
  if (hasMetadata) drill.broker(2).crash(false)
  await drill.until('the Topic', () => drill.topic('orders'))
  await drill.store.patch('Topic', ORDERS, [{ op: 'add', path: '/spec/config/retention.ms', value: '100' }])
  await drill.client.sleep(2 * SETTLE_MS)
  if (hasMetadata) drill.broker(2).start()
  await drill.until(
    'a cluster without the lease is fenced',
    () => problemsOf(drill).filter((reason) => reason === 'Fenced').length === 3,
  )
  await drill.client.sleep(SETTLE_MS)
  await original.verify()
  assert.deepEqual(problemsOf(original), [])
  for (const node of [...original.brokers, ...drill.brokers]) node.crash(false)
  for (const node of drill.brokers) node.start()
  await drill.client.sleep(2 * SETTLE_MS)
  assert.deepEqual(manifestsOf(original), manifests, 'a clone changes no manifest')
  for (const node of original.brokers) node.start()
  await write(original, 1)
  await original.verify()
  assert.deepEqual(problemsOf(original), [])
}

async function expectFenced(drill: RecoveryDrill): Promise<void> {
  const objects = new Map(objectsOf(drill))
  await write(drill, 5)
  await drill.until('a cluster without the lease is fenced', () => problemsOf(drill).includes('Fenced'))
  await drill.verify()
  assert.deepEqual(objectsOf(drill), objects)
}

export const COPY_DRILLS = {
  /** Fences a copy from before a restart, which keeps its records. */
  async olderCopy(old) {
    const { copy } = await copyAndLose(old)
    const drill = await old.startCopy(copy)
    await expectFenced(drill)
  },

  /** Does so if one of its volumes is new. */
  async olderCopyWithNewVolume(old) {
    const { copy } = await copyAndLose(old)
    const drill = await old.startCopy({ ...copy, volumes: copy.volumes.with(2, new MemoryDisk()) })
    await expectFenced(drill)
  },

  /** Fences a snapshot of a cluster that ran on. */
  async olderSnapshot(old) {
    await fill(old)
    const copy = old.copy()
    await old.client.sleep(130_000)
    await old.loseKubernetes(0)
    await expectFenced(await old.startCopy(copy))
  },

  /** Continues at the remote end after a recovery from an older copy. */
  async recoveredCopy(old) {
    const { copy, original } = await copyAndLose(old)
    const drill = await old.startCopy(copy, false)
    drill.values('orders').splice(0, Infinity, ...original.values('orders'))
    await write(drill, 2)
    await drill.verify()
    assert.deepEqual(problemsOf(drill), [])
  },

  /** Keeps the records of a copy that has reused offsets and an epoch of the bucket. */
  async forkedCopy(old) {
    const drill = await fork(old, (await copyAndLose(old)).copy)
    const { leader } = (await drill.entries())['orders-0'] ?? assert.fail()
    const node = drill.broker((leader + 1) % 3)
    node.crash(true)
    node.loseDisk()
    node.start()
    await drill.client.sleep(SETTLE_MS)
    assert.equal(
      node.broker?.replicas.partition('orders', 0)?.log.nextOffset,
      0,
      'a new replica takes nothing of another history',
    )
  },

  /** Does so with a manifest of 0.3.0. */
  async forkedCopyWithOldManifest(old) {
    const { copy } = await copyAndLose(old)
    dropFingerprints(old)
    await fork(old, copy)
  },

  /** Does so if all objects of that manifest have expired. */
  async forkedCopyWithOldEmptyManifest(old) {
    const { copy } = await copyAndLose(old, expireAll)
    dropFingerprints(old)
    await fork(old, copy, false)
  },

  /** Does so although the manifest's log start is above them. */
  async forkedCopyOfExpiredRecords(old) {
    await fork(old, (await copyAndLose(old, expireAll)).copy, false)
  },

  /** Does so if that log start is above the remote end, after DeleteRecords. */
  async forkedCopyOfDeletedRecords(old) {
    await fork(old, (await copyAndLose(old, deleteAll, true)).copy, false)
  },

  /** Does so after the original has turned tiering off. */
  async forkedCopyOfUntieredTopic(old) {
    await fork(old, (await copyAndLose(old, turnOff)).copy, false)
  },

  /** Does so through a claim. */
  async forkedCopyOfEarlierEpoch(old) {
    await fork(old, (await copyAndLose(old, restartOften)).copy)
  },

  /** Does so through a claim, although the bucket no longer has those offsets. */
  async forkedCopyOfExpiredEpoch(old) {
    const { copy } = await copyAndLose(old, async (original) => {
      await write(original, 3)
      await restartOften(original)
      await expireAll(original)
    })
    await fork(old, copy, false)
  },

  /** The copy's last record is neither in the bucket nor past its own retention. */
  async recoveredCopyOfExpiredRecords(old) {
    await fill(old)
    await old.write('orders')
    const copy = old.copy()
    await write(old, 2)
    await expireAll(old)
    await old.loseKubernetes(0)
    const drill = await old.startCopy(copy, false)
    await write(drill, 1)
    assert.equal(
      drill.broker(0).broker?.replicas.partition('orders', 0)?.log.nextOffset,
      7,
      'a log that is only behind continues at the remote end',
    )
    assert.deepEqual(problemsOf(drill), [])
  },

  /** The cluster loses the bucket to a restored one between an upload and the write of its manifest. */
  async replacedDuringUpload(old) {
    await fill(old)
    const bucket = bucketOf(old)
    const upload = Promise.withResolvers<undefined>()
    let isHeld = false
    bucket.contents.before = (call, key) => {
      if (isHeld || call !== 'upload' || !key.endsWith('.log')) return undefined
      isHeld = true
      return upload.promise
    }
    await old.write('orders')
    await old.until('an upload', () => isHeld)
    const drill = await old.installAnother({ restoreFrom: CLUSTER_ID, recovery: {} })
    await old.until('a cluster without the lease is fenced', () => problemsOf(old).includes('Fenced'))
    await drill.loseKubernetes(SETTLE_MS)
    const swaps: string[] = []
    bucket.contents.before = (call, key) => {
      if (call === 'swap' && key.endsWith('/manifest')) swaps.push(key)
    }
    upload.resolve(undefined)
    await old.client.sleep(SETTLE_MS)
    assert.deepEqual(swaps, [], 'only the owner writes manifests')
  },

  /** Fences a clone beside the original, for good. */
  clonedMachines: (original) => clone(original, true),

  /** Fences a recovery from snapshots beside the original, for good. */
  clonedNamespace: (original) => clone(original, false),
} satisfies Record<string, (drill: RecoveryDrill) => Promise<void>>
