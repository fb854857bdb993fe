/** The failures that rules J7 to J10 of docs/design/storage.md prevent. Afterwards, all replicas must have every acknowledged record. */
import assert from 'node:assert/strict'
import { TIERED_MARK } from '../../broker/storage/log/remote-tier.ts'
import { segmentFileName } from '../../broker/storage/segment/log-segment.ts'
import { GROUP_METADATA_TOPIC } from '../../crds/types/topic.ts'
import type { BrokerNode } from '../broker-node.ts'
import type { SimCluster } from '../cluster.ts'
import { DrillCluster, TOPIC } from '../core/drill-cluster.ts'
import type { RunOptions, SimulationResult } from '../result.ts'
import { simulate } from '../simulation.ts'
import { TIERING_DRILL_CONFIGS } from '../tiering/drill-cluster.ts'
import { TieringRun } from '../tiering/tiering-run.ts'
import {
  BASE_OFFSET_BYTE,
  batchesOfLog,
  flip,
  isNamed,
  LEADER_EPOCH_BYTE,
  NAMES_DAMAGE,
  type StoredBatch,
} from './stored-batches.ts'

const FOLDER = `/data/${TOPIC}-0`

const DRILLS = {
  loweredOffset: (drill) => catchUpOverDamage(drill, BASE_OFFSET_BYTE, 4),
  raisedOffset: (drill) => catchUpOverDamage(drill, BASE_OFFSET_BYTE, 1),
  wrongEpoch: (drill) => catchUpOverDamage(drill, LEADER_EPOCH_BYTE, 1),

  /** The bucket returns after a batch that waits for its upload was damaged outside the CRC. */
  async upload(drill) {
    const bucket = drill.cluster.world.bucket ?? assert.fail('no bucket')
    const plan = { name: TOPIC, partitions: 1, replicas: 3, minIsr: 2, isCompacted: false }
    drill.cluster.part(TieringRun)?.invariants.plans.set(TOPIC, plan)
    await drill.createTopic([0, 1, 2], TOPIC, { 'remote.storage.enable': 'true' })
    await drill.write()
    bucket.isDown = true
    await drill.write(3)
    const batch = batchOf(drill.node(0), 2)
    await restartAll(drill)
    flip(drill.node(0), batch, LEADER_EPOCH_BYTE, 1)
    bucket.isDown = false
    const uploadedEnd = async (): Promise<number> => (await drill.leader()).log.remote?.endOffset ?? 0
    await drill.client.sleep(15_000)
    assert.ok((await uploadedEnd()) <= batch.offset, 'a damaged batch is not uploaded')
    assert.ok(isNamed(drill.node(0), batch), NAMES_DAMAGE)
    await rebuildReplica(drill.node(0))
    await drill.until('another replica uploads', async () => (await uploadedEnd()) > batch.offset)
  },

  /** A committed offset changes on the disk of the only coordinator. */
  async committedOffset(drill) {
    const { client, cluster } = drill
    const offset = 0x77_77_77
    const coordinator = await drill.until('a group has a coordinator', () => client.coordinator('readers'))
    for (const name of [TOPIC, 'second']) {
      await drill.createTopic([0, 1, 2], name)
      await drill.until('a commit succeeds', () =>
        cluster.workload.commitOnce(client, coordinator, 'readers', name, offset),
      )
    }
    const node = drill.node(coordinator)
    const logs = [...(node.broker?.logs.logs() ?? [])].filter(({ topicName }) => topicName === GROUP_METADATA_TOPIC)
    const batch = logs.flatMap((log) => batchesOfLog(node, log))[0] ?? assert.fail('no commit')
    await node.broker?.logs.checkpointAll()
    await client.sleep(100)
    await restartAll(drill, () => flip(node, batch, batch.bytes.indexOf(offset.toString(16), 0, 'hex'), 1))
    await cluster.workload.fetchCommitted(client, coordinator, 'readers', TOPIC)
    assert.ok(isNamed(node, batch), NAMES_DAMAGE)
  },

  /** All brokers lose power, and the first to return has damage in records that no checkpoint covers yet. */
  async recentRecords(drill) {
    await drill.createTopic()
    await drill.write(3)
    const batch = batchOf(drill.node(0), 1)
    await restartAll(drill, () => flip(drill.node(0), batch, batch.bytes.length - 2, 1))
  },

  /** A follower returns with a last batch of a far higher epoch. The others have gone on meanwhile. */
  async raisedLastEpoch(drill) {
    await drill.createTopic()
    await drill.write(2)
    // The high watermark is checkpointed by then.
    await drill.client.sleep(7000)
    const node = drill.node(2)
    flip(node, batchOf(node, -1), LEADER_EPOCH_BYTE, 64)
    node.crash(true)
    await drill.write()
    node.start()
    await drill.untilInSync()
  },

  /** The leader's checkpoint says 9 instead of 1. */
  async logStart(drill) {
    const path = '/data/log-start-offset-checkpoint'
    await drill.createTopic()
    await drill.write(4)
    await drill.deleteRecords(1)
    await restartAll(drill, () => {
      const { disk } = drill.node(0)
      disk.flip(path, String(disk.peek(path)).indexOf(' 0 1\n') + 3, 8)
    })
  },

  /** The leader's first segment looks decades old. */
  async timeIndex(drill) {
    await writeSegments(drill)
    await restartAll(drill, () => drill.node(0).disk.flip(`${FOLDER}/${'0'.repeat(20)}.timeindex`, 2, 1))
  },

  firstSegment: (drill) => loseSegment(drill, 0),
  middleSegment: (drill) => loseSegment(drill, 3),

  /** The only intact replica has lost its place in the ISR too, so the logs are compared. */
  async comparedSegments(drill) {
    await writeSegments(drill)
    for (const brokerId of [0, 1]) await removeSegment(drill.node(brokerId), 0)
    await drill.node(2).broker?.logs.noteLostTails([`${TOPIC}-0`])
    await restartAll(drill)
  },

  onlyReplica: (drill) => removeEverywhere(drill, [0]),
  allReplicas: (drill) => removeEverywhere(drill, [0, 1, 2]),

  /** The only replica of a tiered log loses the file that lets it begin below its first segment. */
  async tieredMark(drill) {
    const plan = { name: TOPIC, partitions: 1, replicas: 1, minIsr: 1, isCompacted: false }
    drill.cluster.part(TieringRun)?.invariants.plans.set(TOPIC, plan)
    await writeSegments(drill, [0], { 'remote.storage.enable': 'true', 'local.retention.ms': '1000' })
    await drill.until('local segments go', async () => (await drill.leader()).log.localLogStartOffset > 0)
    await removeFile(drill.node(0), TIERED_MARK)
    await restartAll(drill)
  },
} satisfies Record<string, (drill: DrillCluster) => Promise<void>>

type DamageDrill = keyof typeof DRILLS
export const DAMAGE_DRILLS = Object.keys(DRILLS) as DamageDrill[]

const BROKER_CONFIGS = {
  ...TIERING_DRILL_CONFIGS,
  'replica.lag.time.max.ms': '3000',
  // A follower gets one batch at a time, so it cannot compare them.
  'replica.fetch.max.bytes': '1',
  // A replay would repair the damage.
  'ottla.journal.bytes': '0',
  'offsets.topic.replication.factor': '1',
}

export function runDamageDrill(name: DamageDrill, options: RunOptions): Promise<SimulationResult> {
  const run = (cluster: SimCluster): Promise<void> => {
    const drill = new DrillCluster(cluster)
    return cluster.steps.complete(
      'the drill ends',
      DRILLS[name](drill).then(() => drill.verify()),
    )
  }
  const parts = name === 'upload' || name === 'tieredMark' ? (['tiered'] as const) : []
  return simulate({ ...options, brokers: 3, parts, drill: { run, brokerConfigs: BROKER_CONFIGS } })
}

/** The next batch that a follower needs, at offset 6, is damaged on the leader. */
async function catchUpOverDamage(drill: DrillCluster, byte: number, mask: number): Promise<void> {
  await drill.createTopic()
  await drill.write(2)
  await drill.leaveBehind(2)
  const batch = batchOf(drill.node(0), 2)
  await restartAll(drill)
  flip(drill.node(0), batch, byte, mask)
  drill.resumeFetches()
  await drill.client.sleep(3000)
  const copy = drill.node(2).broker?.logs.getLog(TOPIC, 0)
  assert.ok(copy?.nextOffset === batch.offset && copy.appendedBytes === 0, 'a damaged batch is not replicated')
  assert.ok(isNamed(drill.node(0), batch), NAMES_DAMAGE)
  await rebuildReplica(drill.node(0))
}

/** They begin at offsets 0, 3 and 6. */
async function writeSegments(
  drill: DrillCluster,
  assignment = [0, 1, 2],
  configs: Record<string, string> = {},
): Promise<void> {
  await drill.createTopic(assignment, TOPIC, { 'segment.ms': '1000', ...configs })
  for (let count = 0; count < 3; count++) {
    await drill.write()
    await drill.client.sleep(2000)
  }
}

/** The leader loses a segment, and restarts again before it could fetch. */
async function loseSegment(drill: DrillCluster, baseOffset: number): Promise<void> {
  const node = drill.node(0)
  await writeSegments(drill)
  await removeSegment(node, baseOffset)
  await drill.stopFetches(0)
  await restartAll(drill)
  await drill.read()
  await new Promise<void>((resolve) => node.stop(resolve))
  node.start()
  drill.resumeFetches()
  await drill.untilInSync()
  assert.equal(batchesOfLog(node, node.broker?.logs.getLog(TOPIC, 0)).length, 3, 'a replica in the ISR is whole')
}

/** Someone makes room by hand on running brokers. One of them restarts before the others. */
async function removeEverywhere(drill: DrillCluster, assignment: number[]): Promise<void> {
  await writeSegments(drill, assignment)
  drill.cluster.ledger.deletionBegins(await drill.leader(), 3)
  // No broker has the file open afterwards.
  await restartAll(drill)
  await drill.untilInSync()
  for (const brokerId of assignment) await removeSegment(drill.node(brokerId), 0)
  drill.powerCycle(0)
  await drill.client.sleep(15_000)
  assert.equal(drill.node(0).broker?.logs.getLog(TOPIC, 0)?.nextOffset, 9, 'a log that cannot be copied again stays')
  await restartAll(drill)
  await drill.write()
}

function removeSegment(node: BrokerNode, baseOffset: number): Promise<void> {
  return removeFile(node, segmentFileName(baseOffset, '.log'))
}

async function removeFile({ disk }: BrokerNode, name: string): Promise<void> {
  assert.ok(disk.peek(`${FOLDER}/${name}`), `no file ${name}`)
  await disk.remove(`${FOLDER}/${name}`)
  await disk.syncFolder(FOLDER)
}

function batchOf(node: BrokerNode, index: number): StoredBatch {
  return batchesOfLog(node, node.broker?.logs.getLog(TOPIC, 0)).at(index) ?? assert.fail(`no batch ${index}`)
}

/** Broker 0 returns first, so it leads if it may. Nothing is left in memory. */
async function restartAll({ cluster: { brokers }, client }: DrillCluster, whileDown?: () => void): Promise<void> {
  for (const node of brokers) node.crash(true)
  whileDown?.()
  for (const node of brokers) {
    node.start()
    await client.untilSeen(() => node.broker !== undefined)
  }
}

/** The remedy that the manual gives. */
async function rebuildReplica(node: BrokerNode): Promise<void> {
  await new Promise<void>((resolve) => node.stop(resolve))
  await node.disk.removeFolder(FOLDER)
  node.start()
}
