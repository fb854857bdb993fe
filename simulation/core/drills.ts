/** Failures of the log, of replication and of the group coordinator that random runs meet only by luck. */
import assert from 'node:assert/strict'
import { GROUP_METADATA_TOPIC } from '../../crds/types/topic.ts'
import type { SimCluster } from '../cluster.ts'
import type { RunOptions, SimulationResult } from '../result.ts'
import { simulate } from '../simulation.ts'
import { DrillCluster, TOPIC } from './drill-cluster.ts'

/** Longer than the probe's interval, so that it sees what is written and not flushed. */
const SLOW_DISK_MS = 50
const RECOVERY_POINTS = '/data/recovery-point-offset-checkpoint'

const DRILLS = {
  /** Batches arrive while the only replica flushes earlier ones. */
  async slowLeader(drill) {
    await drill.createTopic([0])
    await drill.write()
    drill.node(0).diskDelayMs = SLOW_DISK_MS
    await Promise.all([0, 1, 2, 3].map((turn) => drill.client.sleep(turn * SLOW_DISK_MS).then(() => drill.send())))
  },

  /** A follower takes long to flush, while a new, busy partition joins an idle one in the fetcher of in-sync replicas. */
  async slowFollower(drill) {
    await drill.createTopic()
    await drill.write()
    drill.node(1).diskDelayMs = SLOW_DISK_MS
    for (const name of ['second', 'third']) {
      await drill.createTopic([0, 1, 2], name)
      await drill.write(10, name)
    }
  },

  /** A leader dies with records that no follower has, and returns after others have taken their offsets. */
  async unreplicatedTail(drill) {
    await drill.createTopic()
    await drill.write()
    await drill.stopFetches(1, 2)
    await drill.send()
    drill.node(0).crash(false)
    drill.resumeFetches()
    await drill.read()
    await drill.write(2)
  },

  /** A consumer reads while the leader alone has the last records. */
  async earlyRead(drill) {
    await drill.createTopic()
    await drill.write()
    await drill.stopFetches(1, 2)
    await drill.send()
    await drill.read()
  },

  /** The leader dies while the next replica in line is alive, but out of the ISR. */
  async laggingSuccessor(drill) {
    await drill.createTopic()
    await drill.leaveBehind(1)
    drill.node(0).crash(true)
    const leaderId = (): number | undefined => drill.cluster.ledger.leaderOf(`${TOPIC}-0`)
    await drill.until('an election', () => leaderId() !== 0)
    assert.equal(leaderId(), 2, 'the next leader is the replica that was in sync')
  },

  /** The store has a follower back in the ISR. It falls behind again before the leader hears of that. */
  async unheardExpansion(drill) {
    await drill.createTopic()
    await drill.leaveBehind(2)
    drill.node(0).storeLink.delayMs = 500
    drill.resumeFetches()
    await drill.untilInSync()
    drill.cluster.world.network.cut(drill.node(0).name, drill.node(2).name)
    await drill.send()
    await drill.client.sleep(1000)
  },

  /** All brokers lose power, and the leader returns first, with an empty disk. */
  async emptyLeader(drill) {
    await drill.createTopic()
    await drill.write()
    for (const brokerId of [1, 2]) drill.node(brokerId).crash(true)
    drill.replaceDisk(0)
    await drill.client.sleep(15_000)
  },

  /** An empty replica copies a log that starts inside a batch. */
  async startInsideBatch(drill) {
    await drill.createTopic()
    await drill.write(2)
    await drill.deleteRecords(1)
    drill.replaceDisk(2)
    await drill.write()
  },

  /** The power fails while the last records are only in the journal, whose files have been reused. */
  async journalOnly(drill) {
    await drill.createTopic([0])
    await drill.write(150)
    drill.powerCycle(0)
  },

  /** A broker restarts with producer snapshots only past the recovery point on its disk. A producer then retries an older batch. */
  async snapshotPastRecoveryPoint(drill) {
    await drill.createTopic([0])
    const batch = drill.batch(0)
    await drill.until('a partition takes records', () => drill.send(batch))
    const node = drill.node(0)
    const { log } = await drill.leader()
    await log.checkpoint()
    await drill.client.sleep(100)
    const recoveryPoints = (await node.disk.readFile(RECOVERY_POINTS)) ?? assert.fail('no recovery points')
    // Two more checkpoints remove the first snapshot, and the broker dies before it has stored their recovery points.
    for (let count = 0; count < 2; count++) {
      await drill.write()
      await log.checkpoint()
    }
    node.crash(false)
    await node.disk.replaceFile(RECOVERY_POINTS, recoveryPoints)
    node.start()
    await drill.until('a retry is acknowledged', () => drill.send(batch))
  },

  /** The power fails right after a commit, so that the next coordinator starts with an older high watermark. */
  async commitBeforePowerLoss(drill) {
    await drill.createTopic()
    await drill.until('a commit succeeds', () => commit(drill, 'readers'))
    drill.powerCycle(0, 1, 2)
    await checkCommit(drill, 'readers')
  },

  /** Groups commit while the brokers know only those partitions of the new offsets topic that came in its first slice. */
  async partialOffsetsTopic(drill) {
    const { brokers, world, workload } = drill.cluster
    const groups = ['a', 'b', 'c', 'd', 'e', 'f']
    await drill.createTopic()
    const watch = world.store.current?.watch('PartitionSlice', (event) => {
      if (event.type !== 'put' || !(`${GROUP_METADATA_TOPIC}-0` in event.object.spec.entries)) return
      for (const { storeLink } of brokers) storeLink.silentKind = 'PartitionSlice'
    })
    // This creates the topic. A client that remembers a coordinator commits without such a request.
    await drill.client.coordinator('first')
    for (const group of groups) {
      for (const { brokerId } of brokers) await workload.commitOnce(drill.client, brokerId, group, TOPIC, 1)
    }
    watch?.close()
    for (const { storeLink } of brokers) storeLink.silentKind = undefined
    await drill.client.sleep(3000)
    for (const group of groups) await checkCommit(drill, group)
  },
} satisfies Record<string, (drill: DrillCluster) => Promise<void>>

type CoreDrill = keyof typeof DRILLS
export const CORE_DRILLS = Object.keys(DRILLS) as CoreDrill[]

export function runCoreDrill(name: CoreDrill, options: RunOptions): Promise<SimulationResult> {
  const run = (cluster: SimCluster): Promise<void> => {
    const drill = new DrillCluster(cluster)
    return cluster.steps.complete(
      'the drill ends',
      DRILLS[name](drill).then(() => drill.verify()),
    )
  }
  const brokerConfigs = {
    'replica.lag.time.max.ms': '3000',
    ...(name === 'journalOnly' && { 'ottla.journal.bytes': String(2 ** 16) }),
  }
  return simulate({ ...options, brokers: 3, parts: [], drill: { run, brokerConfigs } })
}

/** Tries once. */
async function commit({ client, cluster }: DrillCluster, group: string): Promise<boolean | undefined> {
  const coordinator = await client.coordinator(group)
  return coordinator !== undefined && (await cluster.workload.commitOnce(client, coordinator, group, TOPIC, 1))
}

/** The ledger checks the first answer. */
async function checkCommit(drill: DrillCluster, group: string): Promise<void> {
  const { client, cluster } = drill
  await drill.until('a coordinator answers', async () => {
    const coordinator = await client.coordinator(group)
    return (
      coordinator !== undefined &&
      (await cluster.workload.fetchCommitted(client, coordinator, group, TOPIC)) !== undefined
    )
  })
}
