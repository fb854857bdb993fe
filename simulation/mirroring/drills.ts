/**
 * Arranges the failures that the rules of docs/design/mirroring.md prevent. After each drill, the run promotes the topic by force
 * unless the drill has promoted it, and audits it.
 */
import assert from 'node:assert/strict'
import { groupPartition } from '../../broker/coordinator/group/group-coordinator.ts'
import { clusterStateRef } from '../../crds/types/cluster-state.ts'
import { QUIET_MS } from '../../crds/types/mirror.ts'
import { LOCAL_NAMESPACE } from '../../crds/types/resource.ts'
import { FOLLOWING_GROUP, MOVING_GROUP } from './context.ts'
import type { Destination } from './destination.ts'
import { DrillCluster, TOPIC } from './drill-cluster.ts'
import { OLD_SOURCE_DRILLS } from './old-source.ts'
import type { SourcePartition } from './source-partition.ts'

const FIRST = { producerId: 7, producerEpoch: 0 }
const SECOND = { producerId: 8, producerEpoch: 0 }
const DELETE_RETENTION_MS = 8000
const COMPACTED = { 'cleanup.policy': 'compact' }
const EXPIRING = { ...COMPACTED, 'delete.retention.ms': String(DELETE_RETENTION_MS) }
/** Two copies of the group offsets, and their requests. */
const TWO_ROUNDS_MS = 12_000

/** The source loses its records from offset 2 on. */
async function diverge(
  drill: DrillCluster,
  after: (partition: SourcePartition) => Promise<void> | void,
): Promise<void> {
  const partition = drill.createTopic(COMPACTED)
  drill.write(partition, 'a', 'b', 'c', 'd')
  await drill.catchUp(partition)
  await drill.whileCutOff(async () => {
    partition.elect(1, 2)
    await after(partition)
    partition.replicate()
    partition.commit(FOLLOWING_GROUP, 3)
  })
  await drill.untilStopped('Diverged')
  await drill.untilGroupOffset(FOLLOWING_GROUP, -1)
  assert.equal(drill.leader?.highWatermark ?? 4, 4)
}

async function loseKubernetes(drill: DrillCluster): Promise<void> {
  const { world, brokers, operators, ledger } = drill.cluster
  await drill.client.sleep(1500)
  for (const node of operators) node.crash()
  for (const node of brokers) node.crash(true)
  ledger.storeWentBack()
  await world.store.wipe()
  const spec = { clusterId: 'new-id', brokers: brokers.length, config: {}, nextProducerId: 0 }
  await world.store.current?.create({ kind: 'ClusterState', metadata: clusterStateRef(LOCAL_NAMESPACE), spec })
  for (const node of [...operators, ...brokers]) node.start()
  await drill.until('the topic is recovered', () => drill.leader !== undefined)
  await drill.client.sleep(3000)
}

/** The source's cleaner removes what `write` appends before the copy has it. */
async function missExpiry(
  drill: DrillCluster,
  partition: SourcePartition,
  write: () => void,
  failsOver = false,
): Promise<void> {
  await drill.catchUp(partition)
  await drill.whileCutOff(async () => {
    write()
    drill.write(partition, 'last')
    for (let pass = 0; pass < 3; pass++) partition.compact(DELETE_RETENTION_MS)
    await drill.client.sleep(DELETE_RETENTION_MS + 1)
    partition.compact(DELETE_RETENTION_MS)
    if (failsOver) await drill.failOver()
  })
  await drill.until(
    'the copy goes on or stops',
    () => drill.copy.hasEnded || drill.copy.highWatermark === partition.committedOffset,
  )
}

/** The source's topic is replaced by one that is shorter at its start and longer at its end. */
async function replaceSource(drill: DrillCluster, replace: (old: SourcePartition) => SourcePartition): Promise<void> {
  const partition = drill.createTopic()
  drill.write(partition, 'a', 'b')
  await drill.catchUp(partition)
  await drill.whileCutOff(() => {
    const other = replace(partition)
    drill.write(other, 'c', 'd', 'e', 'f')
    other.deleteBefore(3)
    other.commit(FOLLOWING_GROUP, 1)
  })
  await drill.client.sleep(2 * TWO_ROUNDS_MS)
  assert.deepEqual([drill.leader?.log.logStartOffset, drill.leader?.highWatermark], [0, 2])
  await drill.untilGroupOffset(FOLLOWING_GROUP, -1)
}

const DRILLS = {
  ...OLD_SOURCE_DRILLS,

  /** M2 to M4 and M12: a commit marker lies behind an open transaction, and the local producer's id is in use. */
  async forcedPromotion(drill) {
    const partition = drill.createTopic()
    partition.write({ producer: await drill.destination.producer, keys: ['a'] })
    partition.write({ producer: FIRST, isTransactional: true, keys: ['b'] })
    partition.write({ producer: SECOND, isTransactional: true, keys: ['c'] })
    partition.endTransaction(FIRST, 'COMMIT')
    await drill.catchUp(partition)
    await drill.client.sleep(3000)
  },

  /** M12: the leader dies in the middle of sealing. */
  async interruptedSealing(drill) {
    const partition = drill.createTopic()
    for (const producer of [FIRST, SECOND]) partition.write({ producer, isTransactional: true, keys: ['a'] })
    await drill.catchUp(partition)
    await drill.destination.promote({ topic: TOPIC, mode: 'Forced', offsetGap: 100 })
    await drill.until('the leader appends markers', () => (drill.leader?.log.logEndOffset ?? 0) > 2, 2)
    await drill.failOver()
  },

  /** M12: the source takes records all through a forced promotion. */
  async busySource(drill) {
    const partition = drill.createTopic()
    drill.write(partition, 'a')
    await drill.catchUp(partition)
    await drill.destination.promote({ topic: TOPIC, mode: 'Forced' })
    await drill.until('the topic is sealing', () => drill.copy.mirror.state !== 'following', 2)
    await drill.until('the copy has an end', () => drill.copy.mirror.endOffset !== undefined, 1)
    while (drill.copy.mirror.state !== 'promoted') {
      drill.write(partition, 'b')
      await drill.client.sleep(2)
    }
  },

  /** M12: a leader whose followers lack its last batches is asked to seal, and dies. */
  async uncommittedSealing(drill) {
    const { world, brokers } = drill.cluster
    const partition = drill.createTopic()
    partition.write({ producer: FIRST, isTransactional: true, keys: ['a'] })
    await drill.catchUp(partition)
    const leader = brokers[drill.leader?.entry.leader ?? -1] ?? assert.fail('no leader')
    for (const { name } of brokers) world.network.cut(leader.name, name)
    drill.write(partition, 'b')
    await drill.destination.promote({ topic: TOPIC, mode: 'Forced' })
    await drill.client.sleep(1500)
    await drill.failOver()
    world.network.mendAll()
  },

  /** M20: a former leader returns with a batch past the end that its successor recorded, and is elected uncleanly. */
  async missedSealing(drill) {
    const { world, brokers } = drill.cluster
    const partition = drill.createTopic()
    partition.write({ producer: FIRST, isTransactional: true, keys: ['a'] })
    await drill.catchUp(partition)
    const former = brokers[drill.leader?.entry.leader ?? -1] ?? assert.fail('no leader')
    const others = brokers.filter((node) => node !== former)
    for (const { name } of others) world.network.cut(former.name, name)
    drill.write(partition, 'b')
    await drill.until('the leader has the batch', () => drill.leader?.log.flushedOffset === 2)
    await drill.whileCutOff(async () => {
      former.crash(false)
      await drill.destination.promote({ topic: TOPIC, mode: 'Forced', offsetGap: 100 })
      await drill.until('the copy has an end', () => drill.copy.mirror.endOffset === 1, 1)
    })
    for (const node of others) node.crash(false)
    former.start()
    await drill.electUncleanly()
    for (const node of others) node.start()
  },

  /** M20: a replica that was down during the promotion is elected uncleanly, without the abort marker and the gap. */
  async missedPromotion(drill) {
    const { brokers } = drill.cluster
    const partition = drill.createTopic()
    partition.write({ producer: FIRST, isTransactional: true, keys: ['a'] })
    await drill.catchUp(partition)
    const absent = brokers[drill.leader?.entry.replicas[2] ?? -1] ?? assert.fail('no follower')
    const others = brokers.filter((node) => node !== absent)
    absent.crash(false)
    await drill.destination.promote({ topic: TOPIC, mode: 'Forced', offsetGap: 100 })
    await drill.until('the topic is promoted', () => drill.copy.mirror.state === 'promoted', 1)
    for (const node of others) node.crash(false)
    absent.start()
    await drill.electUncleanly()
    for (const node of others) node.start()
  },

  /** M2: a CRC that is computed anew must not hide a wrong byte. */
  async corruptResponses(drill) {
    const partition = drill.createTopic()
    drill.write(partition, 'a')
    await drill.catchUp(partition)
    for (const broker of drill.cluster.source.brokers) broker.corruptionRate = 1
    partition.write({ producer: FIRST, keys: ['b'] })
    partition.replicate()
    await drill.client.sleep(2000)
    for (const broker of drill.cluster.source.brokers) broker.corruptionRate = 0
    await drill.catchUp(partition)
  },

  /** M5 */
  longerHistory: (drill) => diverge(drill, (partition) => drill.write(partition, 'e', 'f', 'g')),

  /** M5: only the end of the source's log shows it. */
  shorterHistory: (drill) => diverge(drill, (partition) => drill.write(partition, 'e')),

  /** M5: a new local leader has only the entry's epoch, since the source's cleaner has removed the batch that would differ. */
  historyAfterFailover: (drill) =>
    diverge(drill, async (partition) => {
      drill.write(partition, 'e', 'e', 'e')
      partition.compact(DELETE_RETENTION_MS)
      await drill.failOver()
    }),

  /** M5: only the last batch shows it. */
  historyAfterRecovery: (drill) =>
    diverge(drill, async (partition) => {
      drill.write(partition, 'e', 'f', 'g')
      await loseKubernetes(drill)
      await drill.destination.applyMirror()
    }),

  /** M5 and M10: the group's coordinator answers, with an offset of the other history, before the partition's leader does. */
  async uncheckedHistory(drill) {
    const { world, brokers, source } = drill.cluster
    const partition = drill.createTopic()
    drill.write(partition, 'a', 'b', 'c', 'd')
    await drill.catchUp(partition)
    const leaderId = (groupPartition(FOLLOWING_GROUP, source.brokers.length) + 1) % source.brokers.length
    for (const { name } of brokers) world.network.cut(source.brokers[leaderId]?.host ?? '', name)
    partition.elect(leaderId, 2)
    drill.write(partition, 'e')
    partition.replicate()
    partition.commit(FOLLOWING_GROUP, 3)
    await drill.client.sleep(5 * TWO_ROUNDS_MS)
    world.network.mendAll()
    await drill.untilStopped('Diverged')
    await drill.until(
      'no offset of another history is copied',
      async () => (await drill.clients.groupOffset(drill.client, FOLLOWING_GROUP)) === -1,
    )
  },

  /** M5: the last batch is the same in both histories. */
  resentBatch: (drill) =>
    diverge(drill, (partition) => {
      drill.write(partition, 'e')
      partition.resend(partition.lostHistories[0]?.at(-1) ?? assert.fail('nothing was lost'))
      drill.write(partition, 'f')
    }),

  /** M5: the source's cleaner has removed the batch that would differ. */
  compactedHistory: (drill) =>
    diverge(drill, (partition) => {
      drill.write(partition, 'e', 'e', 'e')
      partition.compact(DELETE_RETENTION_MS)
    }),

  /** M5: neither a deposed leader's shorter log nor a high watermark that went back is a divergence. */
  async cleanElections(drill) {
    const { source } = drill.cluster
    const partition = drill.createTopic()
    drill.write(partition, 'a')
    const deposed = partition.log
    partition.elect(1, 1)
    drill.write(partition, 'b', 'c', 'd')
    await drill.catchUp(partition)
    partition.elect(2, 4, { lagCount: 2 })
    await drill.client.sleep(3000)
    for (const { nodeId, staleLogs } of source.brokers) if (nodeId !== 2) staleLogs.set(partition, deposed)
    await drill.failOver()
    await drill.client.sleep(5000)
    for (const { staleLogs } of source.brokers) staleLogs.clear()
    drill.write(partition, 'e')
    await drill.catchUp(partition)
  },

  /** M6 */
  recreatedTopic: (drill) => replaceSource(drill, () => drill.createTopic()),

  /** M6: the address leads to a clone of the source, which has the same topic ids. */
  otherCluster: (drill) =>
    replaceSource(drill, (old) => {
      const { source } = drill.cluster
      source.clusterId = 'other-cluster'
      const topic = { ...drill.copy.sourceTopic, partitions: [] }
      source.topics.set(TOPIC, topic)
      const other = source.addPartition(topic)
      for (const batch of old.history) other.resend(batch)
      return other
    }),

  /** M7: the tombstone's batch is gone, and the local leader is new. */
  async missedTombstone(drill) {
    const partition = drill.createTopic(EXPIRING)
    drill.write(partition, 'a', 'b')
    await missExpiry(drill, partition, () => drill.write(partition, '-a'), true)
  },

  /** M7: the tombstone's batch is still there, so no offset is missing between batches. */
  async missedTombstoneInBatch(drill) {
    const partition = drill.createTopic(EXPIRING)
    drill.write(partition, 'a', 'b')
    await missExpiry(drill, partition, () => partition.write({ keys: ['-a', 'c'] }))
  },

  /** M7: the abort marker is gone, and the producer's next transaction commits. */
  async missedMarker(drill) {
    const partition = drill.createTopic(EXPIRING)
    partition.write({ producer: FIRST, isTransactional: true, keys: ['a'] })
    drill.write(partition, 'b')
    await missExpiry(drill, partition, () => {
      partition.endTransaction(FIRST, 'ABORT')
      partition.write({ producer: FIRST, isTransactional: true, keys: ['c'] })
      partition.endTransaction(FIRST, 'COMMIT')
    })
  },

  /** M7: a copy that is old, but has kept up, meets missing offsets after a failover. */
  async holesAfterFailover(drill) {
    const partition = drill.createTopic({ ...COMPACTED, 'delete.retention.ms': '40000' })
    drill.write(partition, 'a')
    await drill.catchUp(partition)
    await drill.client.sleep(45_000)
    await drill.whileCutOff(async () => {
      drill.write(partition, 'b', 'b', 'b')
      partition.compact(40_000)
      await drill.failOver()
    })
    await drill.catchUp(partition)
  },

  /** M8: the source deletes records that were not copied, among them the marker of a copied transaction. */
  async lostOffsets(drill) {
    const partition = drill.createTopic()
    for (const producer of [FIRST, SECOND]) partition.write({ producer, isTransactional: true, keys: ['a'] })
    await drill.catchUp(partition)
    await drill.whileCutOff(() => {
      partition.endTransaction(FIRST, 'ABORT')
      drill.write(partition, 'lost', 'lost')
      partition.write({ producer: SECOND, isTransactional: true, keys: ['b', 'c', 'd'] })
      partition.endTransaction(SECOND, 'COMMIT')
      partition.replicate()
      partition.deleteBefore(6)
    })
    await drill.catchUp(partition)
    await drill.failOver()
    await drill.client.sleep(TWO_ROUNDS_MS)
    assert.equal(drill.destination.statusOf(TOPIC)?.lostOffsets, 4, 'the status counts lost offsets')
    // The producer's next transaction holds back only its own records.
    const { logEndOffset } = partition.log
    partition.write({ producer: FIRST, isTransactional: true, keys: ['e'] })
    await drill.catchUp(partition)
    assert.equal(drill.leader?.log.lastStableOffset, logEndOffset, 'a transaction whose marker was lost is ended')
  },

  /** M12: the sealing leader has never seen an open transaction, because it got its log after the source deleted those records. */
  async deletedTransaction(drill) {
    const partition = drill.createTopic()
    partition.write({ producer: FIRST, isTransactional: true, keys: ['a'] })
    drill.write(partition, 'b', 'c')
    await drill.catchUp(partition)
    partition.deleteBefore(2)
    await drill.until('the log start follows', () => drill.leader?.log.logStartOffset === 2)
    const next = drill.cluster.brokers[drill.leader?.entry.replicas[1] ?? -1] ?? assert.fail('no follower')
    next.crash(false)
    next.loseDisk()
    next.start()
    await drill.until('the follower is back', () => next.broker !== undefined && drill.leader?.entry.isr.length === 3)
    await drill.failOver()
    await drill.promote({ mode: 'Forced' })
    // Before a replica that has seen it leads, and aborts it (M20).
    await drill.client.sleep(2000)
    for (const { broker } of drill.cluster.brokers) {
      const { log } = broker?.replicas.partition(TOPIC, 0) ?? {}
      assert.equal(log?.lastStableOffset, log?.highWatermark, 'a deleted transaction holds nothing back')
    }
  },

  /** M10: the source's groups are ahead of the copy, and one of them has moved. */
  async groupOffsets(drill) {
    const partition = drill.createTopic()
    const commit = (offset: number): void => {
      for (const group of [FOLLOWING_GROUP, MOVING_GROUP]) partition.commit(group, offset)
    }
    drill.write(partition, 'a', 'b')
    commit(1)
    await drill.catchUp(partition)
    await drill.untilGroupOffset(MOVING_GROUP, 1)
    await drill.clients.moveGroup(drill.client)
    partition.write({ keys: ['c', 'd'] })
    commit(3)
    await drill.untilGroupOffset(FOLLOWING_GROUP, 2)
    await drill.client.sleep(TWO_ROUNDS_MS)
    await drill.untilGroupOffset(MOVING_GROUP, 0)
  },

  /** M19: after the promotion, a group commits on the source, and at once resumes here. */
  async lateGroup(drill) {
    const partition = drill.createTopic()
    drill.write(partition, 'a', 'b', 'c')
    await drill.catchUp(partition)
    await drill.promote({ mode: 'Planned' })
    for (const offset of [1, 2, 3]) {
      partition.commit(FOLLOWING_GROUP, offset)
      assert.equal(
        await drill.clients.groupOffset(drill.client, FOLLOWING_GROUP, 'consumer'),
        offset,
        "a consumer gets its group's latest offset",
      )
    }
  },

  /** M19: the group's coordinator has just started, and has yet to list the Mirrors. */
  async lateGroupAfterRestart(drill) {
    const { brokers } = drill.cluster
    const partition = drill.createTopic()
    drill.write(partition, 'a', 'b')
    partition.commit(FOLLOWING_GROUP, 1)
    await drill.catchUp(partition)
    await drill.promote({ mode: 'Planned' })
    for (const node of brokers) {
      node.crash(false)
      node.storeLink.silentKind = 'Mirror'
      node.start()
    }
    partition.commit(FOLLOWING_GROUP, 2)
    await drill.client.sleep(TWO_ROUNDS_MS)
    await drill.untilGroupOffset(FOLLOWING_GROUP, 1)
    const offset = drill.clients.groupOffset(drill.client, FOLLOWING_GROUP, 'consumer')
    await drill.client.sleep(500)
    for (const node of brokers) node.storeLink.silentKind = undefined
    assert.equal(await offset, 2, "a consumer gets its group's latest offset")
  },

  /** M11: the last commit is part of a transaction that ends only after the partition is promoted. */
  async finalOffsets(drill) {
    const partition = drill.createTopic()
    drill.write(partition, 'a', 'b')
    partition.commit(FOLLOWING_GROUP, 1, true)
    await drill.catchUp(partition)
    await drill.promote({ mode: 'Planned' })
    void drill.client.sleep(TWO_ROUNDS_MS).then(() => partition.commit(FOLLOWING_GROUP, 2))
    await drill.until('the status says Promoted', () => drill.destination.isPromoted(TOPIC))
    assert.equal(
      await drill.clients.groupOffset(drill.client, FOLLOWING_GROUP),
      2,
      'a planned promotion has the final group offsets',
    )
  },

  /** M11: the reports say that the source is quiet, but it has one more record. */
  async lastRecord(drill) {
    const partition = drill.createTopic()
    drill.write(partition, 'a')
    await drill.catchUp(partition)
    await drill.client.sleep(QUIET_MS + 15_000)
    await drill.whileCutOff(async () => {
      drill.write(partition, 'b')
      await drill.destination.promote({ topic: TOPIC })
      await drill.client.sleep(8000)
    })
  },

  /** M11: a producer that writes rarely is still running when the promotion is requested. */
  async slowProducer(drill) {
    const partition = drill.createTopic()
    drill.write(partition, 'a')
    await drill.catchUp(partition)
    await drill.destination.promote({ topic: TOPIC })
    await drill.client.sleep(QUIET_MS - 5000)
    assert.equal(drill.copy.mirror.state, 'following', 'a planned promotion waits for a quiet source')
    drill.write(partition, 'b')
  },

  /** M11: the source's coordinator has yet to write a commit marker. */
  async openTransaction(drill) {
    const partition = drill.createTopic()
    partition.write({ producer: FIRST, isTransactional: true, keys: ['a'] })
    await drill.catchUp(partition)
    await drill.destination.promote({ topic: TOPIC })
    await drill.client.sleep(QUIET_MS + 15_000)
    assert.equal(drill.copy.mirror.state, 'following', 'a planned promotion waits for open transactions')
    partition.endTransaction(FIRST, 'COMMIT')
    partition.replicate()
  },

  /** M15: the cluster recovers from its volumes while the topic follows, and again once it is promoted. */
  async lostMetadata(drill) {
    const partition = drill.createTopic()
    partition.write({ producer: FIRST, isTransactional: true, keys: ['a'] })
    await drill.catchUp(partition)
    await loseKubernetes(drill)
    await drill.destination.applyMirror()
    drill.write(partition, 'b')
    await drill.catchUp(partition)
    await drill.promote({ mode: 'Forced' })
    await loseKubernetes(drill)
    drill.write(partition, 'c')
    await drill.destination.applyMirror()
  },
} satisfies Record<string, (drill: DrillCluster) => Promise<void>>

export type MirroringDrill = keyof typeof DRILLS
export const MIRRORING_DRILLS = Object.keys(DRILLS) as MirroringDrill[]

export function runMirroringDrill(drill: MirroringDrill, destination: Destination): Promise<void> {
  return DRILLS[drill](new DrillCluster(destination))
}
