/** The failures that rules J7 to J9 of docs/design/storage.md prevent. Afterwards, all replicas must have every acknowledged record. */
import assert from 'node:assert/strict'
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
    await drill.createTopic([0, 1, 2], TOPIC, { 'segment.ms': '1000' })
    for (let count = 0; count < 3; count++) {
      await drill.write()
      await drill.client.sleep(2000)
    }
    await restartAll(drill, () => drill.node(0).disk.flip(`${FOLDER}/${'0'.repeat(20)}.timeindex`, 2, 1))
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
  const parts = name === 'upload' ? (['tiered'] as const) : []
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
