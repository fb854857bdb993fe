/**
 * The failures that the rules of docs/design/tiered-storage.md exist for, each arranged step by step. The invariants of a tiered
 * run hold throughout, and at the end every replica must serve the expected records.
 */
import assert from 'node:assert/strict'
import { ErrorCode } from '../../broker/protocol/error-codes.ts'
import { snapshotFileName } from '../../broker/storage/producer/producer-snapshot.ts'
import { decodeDocument, encodeDocument } from '../../broker/storage/remote/document.ts'
import type { Manifest } from '../../broker/storage/remote/manifest.ts'
import { randomInt } from '../../common/random.ts'
import type { DiskOperation } from '../../common/testing/memory-disk.ts'
import type { BrokerNode } from '../broker-node.ts'
import type { BucketRequest } from './bucket.ts'
import { DrillCluster, TOPIC } from './drill-cluster.ts'
import type { TieringInvariants } from './invariants.ts'

const DRILLS = {
  outage,
  lateWrites,
  stoppedUploads,
  newReplica,
  returningReplica,
  gap,
  missedDeletion,
  missedDeletionWithOldManifest,
  uncleanAfterDeletion,
  divergedAfterDeletion,
  overtakenUpload,
  fullDisk,
  missingSnapshot,
  manyObjects,
  uncleanElection,
  lostMarkers,
  divergedLeader,
  deposedUploader,
  lostOnlyReplica,
  lostUnflushedRecords,
  interruptedFollower,
  interruptedLeader,
  storeRollback,
  recoveryBehindRemoteEnd,
  staleRetention,
  turnedOffWithShortFollower,
  turnedOffWithShortLeader,
  turnedOffAndOn,
  turnedOnWhileClosing,
  turnedOffUnheard,
  restartsWithinInterval,
  lagInOutage,
  idlePartition,
}
export type TieringDrill = keyof typeof DRILLS
export const TIERING_DRILLS = Object.keys(DRILLS) as TieringDrill[]

const UNCLEAN = { 'unclean.leader.election.enable': 'true' }

/** Needs three brokers. */
export async function runTieringDrill(drill: TieringDrill, invariants: TieringInvariants): Promise<void> {
  const cluster = new DrillCluster(invariants)
  await DRILLS[drill](cluster)
  cluster.startAll()
  await cluster.write()
  await cluster.verify()
}

/**
 * Leaves a committed and an aborted transaction open at the remote end, with their markers behind it. `beforeMarkers` runs once
 * their records are replicated. Returns the step that lets the upload go on.
 */
async function straddleRemoteEnd(
  cluster: DrillCluster,
  beforeMarkers?: () => Promise<void>,
): Promise<() => Promise<void>> {
  const commit = await cluster.beginTransaction('commit')
  const abort = await cluster.beginTransaction('abort')
  await cluster.write(1)
  const release = await cluster.beginTransaction('abort')
  await beforeMarkers?.()
  await commit()
  await abort()
  await cluster.untilUploaded()
  return release
}

/** Without the bucket, brokers still take records, fail over, rejoin and start. */
async function outage(cluster: DrillCluster): Promise<void> {
  await cluster.createTopic([0, 1, 2])
  await cluster.write()
  await cluster.untilOffloaded()
  cluster.bucket.isDown = true
  await cluster.write()
  await cluster.fail(0)
  await cluster.write()
  cluster.startAll()
  await cluster.untilInSync()
  for (const brokerId of [0, 1, 2]) cluster.node(brokerId).crash(true)
  cluster.startAll()
  await cluster.write()
  await cluster.untilInSync()
  assert.equal(typeof (await cluster.fetch(0, 3)), 'object', 'local records are served')
  await cluster.until('a remote read fails', async () => {
    const outcome = await cluster.fetch(0, 0)
    assert.notEqual(outcome, ErrorCode.OFFSET_OUT_OF_RANGE)
    return outcome === ErrorCode.KAFKA_STORAGE_ERROR
  })
  cluster.bucket.isDown = false
}

/** B1, B7: writes take effect after their sender has given up on them, before or after its next steps. */
async function lateWrites(cluster: DrillCluster): Promise<void> {
  await cluster.createTopic([0, 1, 2])
  for (const call of ['swap', 'upload'] as const) {
    for (const isOvertaken of [false, true]) {
      const held = cluster.hold(call)
      await cluster.write(1)
      const write = await held
      if (isOvertaken) {
        await cluster.write(1)
        await cluster.untilOffloaded()
      } else {
        // It arrives just before the write that replaces it.
        await cluster.hold(call)
      }
      await write.land()
      await cluster.untilUploaded()
    }
  }
}

/** B1: uploads are turned off while the write that lists an object is on its way, so no later upload decides its fate. */
async function stoppedUploads(cluster: DrillCluster): Promise<void> {
  await cluster.createTopic([0], { 'local.retention.ms': '-2' })
  for (const lands of [true, false]) {
    await cluster.setConfig('remote.log.copy.disable', 'false')
    await cluster.write(1)
    await cluster.untilUploaded()
    await cluster.sleep(100)
    const held = cluster.hold('swap')
    await cluster.write(1)
    const write = await held
    await cluster.setConfig('remote.log.copy.disable', 'true')
    await cluster.sleep(3000)
    if (lands) await write.land()
  }
}

/** B3, B6: a replica with an empty disk copies only the tail, and then leads. */
async function newReplica(cluster: DrillCluster): Promise<void> {
  await cluster.createTopic([0, 1, 2], { 'local.retention.ms': '-2' })
  await cluster.write()
  const release = await straddleRemoteEnd(cluster)
  await cluster.fail(1)
  cluster.wipe(1)
  await cluster.untilInSync()
  assert.equal(cluster.replica(1)?.log.localLogStartOffset, await cluster.remoteEnd())
  await cluster.fail(0)
  await release()
}

/** A replica moves away and back while the broker's cache still has what it had downloaded. */
async function returningReplica(cluster: DrillCluster): Promise<void> {
  await cluster.createTopic([0, 1], { 'segment.ms': '3000' })
  await cluster.write()
  await cluster.sleep(3000)
  await cluster.write(1)
  await cluster.until('broker 1 drops a segment', () => (cluster.replica(1)?.log.localLogStartOffset ?? 0) > 0)
  await cluster.fetch(1, 0, 1)
  await cluster.reassign([0, 2])
  await cluster.reassign([0, 1])
}

/** B3: records are deleted before their upload, and with them the marker of a transaction that is open at the remote end. */
async function gap(cluster: DrillCluster): Promise<void> {
  await cluster.createTopic([0, 1, 2])
  const release = await straddleRemoteEnd(cluster)
  cluster.bucket.isDown = true
  await release()
  await cluster.write()
  await cluster.deleteRecords((await cluster.leader()).highWatermark - 1)
  cluster.bucket.isDown = false
  await cluster.untilOffloaded()
  await cluster.fail(1)
  cluster.wipe(1)
}

/** Ends an outage of the bucket with a log start above the remote end, and returns that. 0.4.0 wrote no CRC for it. */
async function deleteAboveRemoteEnd(cluster: DrillCluster, hasCrc = true): Promise<number> {
  const { highWatermark } = await cluster.leader()
  await cluster.deleteRecords(highWatermark)
  cluster.bucket.isDown = false
  const { objects } = cluster.bucket.contents
  await cluster.until('the manifest has the log start', () =>
    [...objects].some(([key, content]) => {
      if (!key.endsWith('/manifest')) return false
      const { lastDeleted, ...manifest } = decodeDocument(content, key) as Manifest
      if (manifest.logStartOffset !== highWatermark) return false
      if (!hasCrc) objects.set(key, encodeDocument(manifest))
      return true
    }),
  )
  return highWatermark
}

/** The last replica is down while records that it has, and the bucket lacks, are deleted. Returns the log start. */
async function missDeletion(cluster: DrillCluster, replicas: number[], hasCrc: boolean): Promise<number> {
  await cluster.createTopic(replicas, replicas.length > 2 ? UNCLEAN : {})
  await cluster.write()
  await cluster.untilUploaded()
  cluster.bucket.isDown = true
  await cluster.write()
  // It checkpoints its high watermark.
  await cluster.sleep(7000)
  await cluster.fail(replicas.length - 1)
  return await deleteAboveRemoteEnd(cluster, hasCrc)
}

async function untilLeaderStartsAt(cluster: DrillCluster, brokerId: number, offset: number): Promise<void> {
  await cluster.until('the deleted records stay deleted', async () => {
    const { entry, log } = await cluster.leader()
    return entry.leader === brokerId && log.logStartOffset === offset
  })
}

/** B13: an eligible leader learns of a deletion from the bucket alone. */
async function missedDeletion(cluster: DrillCluster): Promise<void> {
  const offset = await missDeletion(cluster, [0, 1], true)
  cluster.node(0).crash(true)
  cluster.node(1).start()
  await untilLeaderStartsAt(cluster, 1, offset)
}

/** B13: without a CRC, it learns of it from the replica that deleted. */
async function missedDeletionWithOldManifest(cluster: DrillCluster): Promise<void> {
  const offset = await missDeletion(cluster, [0, 1], false)
  cluster.node(0).crash(true)
  cluster.node(1).start()
  await cluster.until('a failover', async () => (await cluster.leader()).entry.leader === 1)
  cluster.startAll()
  await untilLeaderStartsAt(cluster, 1, offset)
}

/** B13: an unclean leader needs no CRC. */
async function uncleanAfterDeletion(cluster: DrillCluster): Promise<void> {
  const offset = await missDeletion(cluster, [0, 1, 2], false)
  await electStaleReplica(cluster, offset)
  await untilLeaderStartsAt(cluster, 2, offset)
}

/** B3: records are deleted during their upload, and the log forgets their epochs and aborts. */
async function overtakenUpload(cluster: DrillCluster): Promise<void> {
  await cluster.createTopic([0])
  await cluster.write(1)
  await cluster.untilOffloaded()
  cluster.bucket.isDown = true
  await cluster.write(1)
  const abort = await cluster.beginTransaction('abort')
  await cluster.write(2)
  await cluster.sleep(1500)
  const { highWatermark } = await cluster.leader()
  cluster.bucket.isDown = false
  await cluster.nextRequest('upload')
  await cluster.deleteRecords(highWatermark)
  await abort()
}

/** B4: segments that were never uploaded go below a log start that a full disk cannot record, and then the broker dies. */
async function fullDisk(cluster: DrillCluster): Promise<void> {
  await cluster.createTopic([0])
  await cluster.write()
  await cluster.untilOffloaded()
  cluster.bucket.isDown = true
  await cluster.write()
  await cluster.sleep(1500)
  const node = cluster.node(0)
  const { log } = await cluster.leader()
  node.isDiskFull = true
  await assert.rejects(cluster.deleteRecords(log.highWatermark), { code: 'ENOSPC' })
  await cluster.until('the deletion frees space', () => log.sizeBytes === 0)
  await cluster.sleep(100)
  node.crash(true)
  node.isDiskFull = false
  cluster.bucket.isDown = false
}

/** B4: the producer snapshot of a roll was not written, and later the log is truncated to there. */
async function missingSnapshot(cluster: DrillCluster): Promise<void> {
  await cluster.createTopic([0, 1, 2])
  const { disk, name } = cluster.node(0)
  await cluster.write()
  const leader = await cluster.leader()
  const endOffset = leader.highWatermark
  const snapshot = `${leader.log.folder}/${snapshotFileName(endOffset)}`
  disk.setFault(({ operation, path }) => (operation === 'writev' && path.startsWith(snapshot) ? 'ENOSPC' : undefined))
  const { network } = cluster.world
  for (const brokerId of [1, 2]) network.cut(cluster.node(brokerId).name, name)
  await cluster.sleep(1000)
  await cluster.write(1, 1)
  await cluster.sleep(1000)
  await cluster.fail(0)
  cluster.mayLose(leader, endOffset)
  network.mendAll()
}

/** The oldest entries of the manifest move to pages, and some of those are deleted. */
async function manyObjects(cluster: DrillCluster): Promise<void> {
  await cluster.createTopic([0], { 'segment.ms': '10000' })
  await cluster.setTaskInterval(20)
  while (cluster.invariants.audit.objectCount < 300) {
    await cluster.write(1)
    await cluster.untilUploaded()
  }
  await cluster.setTaskInterval(200)
  cluster.node(0).crash(true)
  cluster.startAll()
  await cluster.write(1)
  await cluster.verify()
  await cluster.deleteRecords(randomInt(cluster.world.random, 1, 290))
}

/** Brokers 0 and 1 die, and broker 2, which is out of sync, comes back alone. */
async function electStaleReplica(cluster: DrillCluster, losesFrom?: number): Promise<void> {
  const leader = await cluster.leader()
  for (const brokerId of [0, 1]) cluster.node(brokerId).crash(true)
  cluster.mayLose(leader, losesFrom)
  cluster.node(2).start()
  await cluster.until('an unclean election', async () => (await cluster.leader()).entry.leader === 2)
}

/** B5: the new leader's log ends before the remote end, where transactions are open. */
async function uncleanElection(cluster: DrillCluster): Promise<void> {
  await cluster.createTopic([0, 1, 2], UNCLEAN)
  await cluster.write()
  await cluster.fail(2)
  await straddleRemoteEnd(cluster)
  await cluster.write()
  await electStaleReplica(cluster)
  await cluster.write(3, 1)
  cluster.startAll()
  await cluster.untilOffloaded()
  // A partial read keeps a range and loads the next, so that one response has the transactions and their new markers.
  for (const offset of cluster.expected.keys()) {
    await cluster.fetch(2, offset, 1)
    await cluster.sleep(300)
    await cluster.fetch(2, offset, 10_000)
  }
}

/** B5: the new leader has all that the bucket has, but not the markers that the bucket knows of. */
async function lostMarkers(cluster: DrillCluster): Promise<void> {
  await cluster.createTopic([0, 1, 2], { ...UNCLEAN, 'local.retention.ms': '-2' })
  let endOffset = 0
  const release = await straddleRemoteEnd(cluster, async () => {
    endOffset = (await cluster.leader()).highWatermark
    await cluster.fail(2)
  })
  await electStaleReplica(cluster, endOffset)
  cluster.startAll()
  await release()
}

/** B4, B5: the new leader is longer than the bucket, with records that were never committed. */
async function divergedLeader(cluster: DrillCluster): Promise<void> {
  await diverge(cluster)
  await cluster.write()
  await cluster.untilOffloaded()
  await electStaleReplica(cluster)
}

/** B13: the same where the committed records were deleted before their upload. */
async function divergedAfterDeletion(cluster: DrillCluster): Promise<void> {
  await diverge(cluster)
  cluster.bucket.isDown = true
  await cluster.write()
  const offset = await deleteAboveRemoteEnd(cluster)
  await electStaleReplica(cluster, offset)
  await untilLeaderStartsAt(cluster, 2, offset)
}

/** Leaves broker 2 down, with eight records that the others lack. */
async function diverge(cluster: DrillCluster): Promise<void> {
  await cluster.createTopic([2, 0, 1], UNCLEAN)
  await cluster.write()
  const { network } = cluster.world
  for (const brokerId of [0, 1]) network.cut(cluster.node(brokerId).name, cluster.node(2).name)
  await cluster.sleep(700)
  const leader = await cluster.leader()
  const { highWatermark } = leader
  await cluster.write(8, 1)
  await cluster.fail(2)
  cluster.mayLose(leader, highWatermark)
  network.mendAll()
}

/** B2: a leader that does not know of an unclean election goes on uploading what the new leader has replaced. */
async function deposedUploader(cluster: DrillCluster): Promise<void> {
  await cluster.createTopic([0, 1, 2], UNCLEAN)
  // With every other seed there is no manifest yet.
  if (cluster.world.random.next() < 0.5) await cluster.write()
  await cluster.untilUploaded()
  await cluster.fail(2)
  const deposed = cluster.node(0)
  const held = cluster.hold('swap')
  await cluster.write(1)
  const write = await held
  cluster.bucket.cutOff.add(deposed.name)
  await cluster.write()
  deposed.storeLink.isCut = true
  cluster.node(1).crash(true)
  cluster.mayLose(await cluster.leader())
  cluster.node(2).start()
  await cluster.until('an unclean election', async () => (await cluster.leader()).entry.leader === 2)
  await write.land()
  cluster.bucket.cutOff.clear()
  await cluster.sleep(11_000)
  await cluster.write(2, 1)
  deposed.storeLink.isCut = false
}

/** B5: the only replica loses its disk. */
async function lostOnlyReplica(cluster: DrillCluster): Promise<void> {
  await cluster.createTopic([0], UNCLEAN)
  await cluster.write()
  await straddleRemoteEnd(cluster)
  cluster.mayLose(await cluster.leader())
  cluster.bucket.isDown = true
  cluster.wipe(0)
  const written = cluster.write(1)
  await cluster.sleep(15_000)
  cluster.bucket.isDown = false
  await written
}

/** B5: with relaxed flushing, one replica or all three lose records that are in the bucket already. */
async function lostUnflushedRecords(cluster: DrillCluster): Promise<void> {
  const assignment = cluster.world.random.next() < 0.5 ? [0] : [0, 1, 2]
  await cluster.createTopic(assignment, { 'flush.messages': '1000', 'segment.ms': '600000' })
  for (let round = 0; round < 2; round++) {
    await cluster.write(10)
    await cluster.untilUploaded()
    for (const brokerId of assignment) cluster.node(brokerId).crash(true)
    cluster.startAll()
  }
}

/** B6: a follower that is behind the leader's local start crashes at each step of starting at the remote end. */
async function interruptedFollower(cluster: DrillCluster): Promise<void> {
  await cluster.createTopic([0, 1, 2])
  await atEachStep(cluster, cluster.node(2), async () => {
    await cluster.write(1)
    await cluster.fail(2)
    await cluster.write(1)
    await cluster.untilOffloaded()
    if (cluster.world.random.next() < 0.3) cluster.node(2).loseDisk()
  })
}

/** B5, B6: the same for a leader, which also has transactions to end. */
async function interruptedLeader(cluster: DrillCluster): Promise<void> {
  await cluster.createTopic([0], UNCLEAN)
  await atEachStep(cluster, cluster.node(0), async () => {
    await straddleRemoteEnd(cluster)
    cluster.mayLose(await cluster.leader())
    cluster.node(0).crash(true)
    cluster.node(0).loseDisk()
  })
}

const CHANGES: readonly DiskOperation[] = ['writev', 'datasync', 'truncate', 'rename', 'remove', 'syncFolder']
/** A run crashes at every fifth step, from a random one on. */
const STEP_STRIDE = 5

/** `fallBehind` leaves the broker down. It then starts, reads a trailer, and crashes some disk changes later. */
async function atEachStep(cluster: DrillCluster, node: BrokerNode, fallBehind: () => Promise<void>): Promise<void> {
  const { random, network } = cluster.world
  for (let step = randomInt(random, 0, STEP_STRIDE - 1); ; step += STEP_STRIDE) {
    await fallBehind()
    const { process, disk, brokerId } = node
    let stepsLeft = step
    const onRequest = ({ sender, call }: BucketRequest): void => {
      if (sender !== node.name || call !== 'read') return
      disk.setFault(({ operation, path }) => {
        if (CHANGES.includes(operation) && isOfTopic(path) && stepsLeft-- === 0) {
          network.scheduler.schedule(0, () => node.crash(random.next() < 0.5))
        }
        return undefined
      })
    }
    cluster.bucket.requestListeners.add(onRequest)
    node.start()
    await cluster.until('a crash or a start at the remote end', () => {
      const replica = cluster.replica(brokerId)
      const isServing = replica?.isLeader === true || replica?.entry.isr.includes(brokerId) === true
      return process.isDead || (isServing && stepsLeft < step)
    })
    cluster.bucket.requestListeners.delete(onRequest)
    disk.setFault(undefined)
    if (!process.isDead) return
    node.start()
    await cluster.write(1)
    await cluster.verify()
  }
}

/** Its own files, and the checkpoints that all logs share. */
function isOfTopic(path: string): boolean {
  return path.includes(TOPIC) || path.includes('checkpoint')
}

/** Raises the leader epoch beyond what the restarts after a rollback reach. */
async function failOverOften(cluster: DrillCluster): Promise<void> {
  for (let failovers = 0; failovers < 4; failovers++) {
    const { leader, leaderEpoch } = (await cluster.leader()).entry
    cluster.node(leader).crash(false)
    cluster.node(leader).start()
    await cluster.until('a failover', async () => {
      const { entry } = await cluster.leader()
      return entry.leaderEpoch > leaderEpoch && entry.isr.includes(leader) && entry.isr.length > 1
    })
  }
}

async function rollBackStore(cluster: DrillCluster): Promise<void> {
  for (const brokerId of [0, 1, 2]) cluster.node(brokerId).crash(false)
  cluster.invariants.cluster.ledger.storeWentBack()
  await cluster.world.store.restore()
}

/** B2: the store goes back, and only the manifest shows the later epochs, because they have no records. */
async function storeRollback(cluster: DrillCluster): Promise<void> {
  await cluster.createTopic([0, 1, 2])
  await cluster.write()
  await cluster.untilUploaded()
  cluster.world.store.backUp()
  cluster.bucket.isDown = true
  await cluster.write()
  await failOverOften(cluster)
  cluster.bucket.isDown = false
  await cluster.untilOffloaded()
  await rollBackStore(cluster)
}

/** B2, B5: the store goes back to an ISR whose only surviving disk is behind the remote end. */
async function recoveryBehindRemoteEnd(cluster: DrillCluster): Promise<void> {
  await cluster.createTopic([0, 1, 2])
  await cluster.write()
  cluster.world.store.backUp()
  await cluster.fail(2)
  await failOverOften(cluster)
  await cluster.write()
  await cluster.untilOffloaded()
  const remoteEnd = await cluster.remoteEnd()
  await rollBackStore(cluster)
  for (const brokerId of [0, 1]) cluster.node(brokerId).loseDisk()
  cluster.startAll()
  await cluster.until('a recovery', async () => (await cluster.leader()).log.nextOffset === remoteEnd)
}

/** B7: retention was raised, which the brokers' watches have not delivered. */
async function staleRetention(cluster: DrillCluster): Promise<void> {
  await cluster.createTopic([0, 1, 2], { 'retention.ms': '10000' })
  await cluster.write()
  await cluster.untilOffloaded()
  const links = [0, 1, 2].map((brokerId) => cluster.node(brokerId).storeLink)
  for (const link of links) link.silentKind = 'Topic'
  await cluster.setConfig('retention.ms', '-1')
  await cluster.sleep(12_000)
  for (const link of links) link.silentKind = undefined
}

async function turnOff(cluster: DrillCluster): Promise<void> {
  cluster.invariants.allowDisabling(TOPIC)
  await cluster.setConfig('remote.log.delete.on.disable', 'true')
  await cluster.setConfig('remote.storage.enable', 'false')
}

function untilNoObjects(cluster: DrillCluster): Promise<boolean> {
  const { objects } = cluster.bucket.contents
  return cluster.until('the objects go', () => !objects.keys().some((key) => key.endsWith('.log')))
}

/** Broker 1 starts at the remote end, in the middle of two transactions. The others have every record. */
async function shortenReplica(cluster: DrillCluster): Promise<void> {
  await cluster.createTopic([0, 1, 2], { 'local.retention.ms': '-2' })
  await cluster.write()
  await (
    await cluster.beginTransaction('abort')
  )()
  const release = await straddleRemoteEnd(cluster)
  await cluster.fail(1)
  cluster.wipe(1)
  await cluster.untilInSync()
  assert.equal(cluster.replica(1)?.log.localLogStartOffset, await cluster.remoteEnd())
  await release()
}

/** B10: the replica that lacks the old records crashes while it copies them, and later leads. */
async function turnedOffWithShortFollower(cluster: DrillCluster): Promise<void> {
  await shortenReplica(cluster)
  cluster.bucket.cutOff.add(cluster.node(1).name)
  await turnOff(cluster)
  await cluster.sleep(2000)
  cluster.bucket.cutOff.clear()
  await cluster.nextRequest('read')
  await cluster.sleep(randomInt(cluster.world.random, 0, 200))
  cluster.node(1).crash(true)
  cluster.startAll()
  await untilNoObjects(cluster)
  await cluster.fail(0)
  await cluster.sleep(2000)
  assert.equal((await cluster.leader()).log.logStartOffset, 0)
}

/** B10: the leader lacks the old records, and one of the replicas that have them is down. */
async function turnedOffWithShortLeader(cluster: DrillCluster): Promise<void> {
  await shortenReplica(cluster)
  await cluster.fail(0)
  await turnOff(cluster)
  await cluster.sleep(2000)
  cluster.startAll()
  await untilNoObjects(cluster)
  assert.equal((await cluster.leader()).log.logStartOffset, 0, 'turning tiering off keeps what any replica has')
}

/** B10: a follower remembers a manifest whose objects are gone, when local retention applies again. */
async function turnedOffAndOn(cluster: DrillCluster): Promise<void> {
  await cluster.createTopic([0, 1, 2], { 'local.retention.ms': '-2' })
  await cluster.write()
  await cluster.sleep(3000)
  await turnOff(cluster)
  await untilNoObjects(cluster)
  cluster.bucket.isDown = true
  await cluster.setConfig('remote.storage.enable', 'true')
  await cluster.setConfig('local.retention.ms', '100')
  await cluster.sleep(3000)
  cluster.bucket.isDown = false
  await cluster.untilOffloaded()
}

/** B10: tiering is turned on again while the write that empties the manifest is on its way. */
async function turnedOnWhileClosing(cluster: DrillCluster): Promise<void> {
  await cluster.createTopic([0, 1, 2], { 'local.retention.ms': '-2' })
  await cluster.write()
  await cluster.fail(2)
  await turnOff(cluster)
  await cluster.sleep(1000)
  const held = cluster.hold('swap')
  cluster.startAll()
  const write = await held
  cluster.bucket.cutOff.add(write.sender)
  await cluster.setConfig('remote.storage.enable', 'true')
  await cluster.setConfig('local.retention.ms', '100')
  await cluster.sleep(3000)
  await write.land()
  cluster.bucket.cutOff.clear()
  await cluster.untilOffloaded()
}

/** B10: a follower has not heard that tiering is off, and goes on dropping segments. */
async function turnedOffUnheard(cluster: DrillCluster): Promise<void> {
  await cluster.createTopic([0, 1, 2], { 'local.retention.ms': '8000' })
  await cluster.write()
  await cluster.sleep(3000)
  cluster.node(1).storeLink.silentKind = 'Topic'
  await turnOff(cluster)
  await cluster.sleep(8000)
  cluster.node(1).storeLink.silentKind = undefined
  await untilNoObjects(cluster)
  assert.equal((await cluster.leader()).log.logStartOffset, 0)
}

/** B11: a record is uploaded within the interval, whether its leader stays or changes more often than that. */
async function restartsWithinInterval(cluster: DrillCluster): Promise<void> {
  await cluster.setBrokerConfig('ottla.remote.upload.interval.ms', 8000)
  await cluster.setTaskInterval(30_000)
  await cluster.createTopic([0, 1, 2], { 'segment.ms': '600000', 'local.retention.ms': '-2' })
  await cluster.sleep(5000)
  await cluster.write(1)
  await cluster.sleep(8000)
  assert.equal(await cluster.remoteEnd(), 1, 'a record is uploaded within the interval')
  await cluster.write(1)
  await cluster.sleep(3000)
  const node = cluster.node((await cluster.leader()).entry.leader)
  await new Promise<void>((stopped) => node.stop(stopped))
  await cluster.sleep(4000)
  assert.equal(await cluster.remoteEnd(), 2, 'restarts do not delay an upload')
}

/** B11: the lag is the age of the oldest record that waits, behind an open transaction and after a failover. */
async function lagInOutage(cluster: DrillCluster): Promise<void> {
  const assertLag = async (sinceMs: number): Promise<void> => {
    const { entry, log } = await cluster.leader()
    const lagMs = cluster.node(entry.leader).process.monotonicMs() - (log.remote?.pendingSinceMs ?? NaN)
    const ageMs = cluster.client.process.wallMs() - sinceMs
    assert.ok(
      Math.abs(lagMs - ageMs) < 1500,
      `the lag is the age of the oldest waiting record\n${lagMs} ms, not ${ageMs}`,
    )
  }
  await cluster.createTopic([0, 1, 2], { 'segment.ms': '600000', 'local.retention.ms': '-2' })
  const commit = await cluster.beginTransaction('commit')
  const abort = await cluster.beginTransaction('abort')
  const sinceMs = cluster.client.process.wallMs()
  await cluster.sleep(4000)
  await commit()
  await cluster.untilUploaded()
  await assertLag(sinceMs)
  await cluster.fail(0)
  await cluster.sleep(1000)
  await assertLag(sinceMs)
  await abort()
}

/** B12: also where followers wait for an upload that is not due. */
async function idlePartition(cluster: DrillCluster): Promise<void> {
  await cluster.setBrokerConfig('ottla.remote.delete.delay.ms', 600_000)
  await cluster.createTopic([0, 1, 2])
  const { topicId } = await cluster.leader()
  let requests = 0
  cluster.bucket.requestListeners.add(({ key }) => void (requests += Number(key.includes(topicId))))
  const countRequests = async (): Promise<number> => {
    await cluster.sleep(4000)
    requests = 0
    await cluster.sleep(8000)
    return requests
  }
  await cluster.write()
  await cluster.untilOffloaded()
  assert.equal(await countRequests(), 0)
  const commit = await cluster.beginTransaction('commit')
  assert.ok((await countRequests()) <= 4, `an idle partition makes few requests\n${requests} requests`)
  await commit()
}
