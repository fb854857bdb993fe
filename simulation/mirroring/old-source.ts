/** Drills with a source that has no topic ids (M21 to M24). */
import assert from 'node:assert/strict'
import { RECREATION_MS } from '../../broker/mirror/source-metadata.ts'
import { randomInt } from '../../common/random.ts'
import { FaultPlan } from '../faults.ts'
import { FOLLOWING_GROUP } from './context.ts'
import { TOPIC, type DrillCluster } from './drill-cluster.ts'
import { MirrorFaults } from './faults.ts'
import type { SourcePartition } from './source-partition.ts'
import { SourceWorkload } from './source-workload.ts'

const COMPACTED = { 'cleanup.policy': 'compact' }
const SHORT_RETENTION = { 'retention.ms': '1' }
/** With room for clocks that drift. */
const LAPSE_MS = RECREATION_MS + 1000
/** Of the discovery. */
const TWO_PASSES_MS = 22_000

/** Kafka 2.1 has the keys a to d in message format 1, and so has the copy. */
async function copied(drill: DrillCluster, configs = {}): Promise<SourcePartition> {
  const { source } = drill.cluster
  source.runRelease('2.1')
  source.legacyCompression = 'gzip'
  const partition = drill.createTopic(configs)
  drill.write(partition, 'a', 'b', 'c', 'd')
  await drill.catchUp(partition)
  return partition
}

/** No fetch is answered for a while, but none fails. */
async function whileFetchesHang(drill: DrillCluster, steps: () => Promise<void> | void): Promise<void> {
  const { brokers } = drill.cluster.source
  for (const broker of brokers) broker.holdsFetches = true
  await drill.client.sleep(LAPSE_MS)
  await steps()
  for (const broker of brokers) {
    broker.holdsFetches = false
    broker.wake()
  }
}

/** With the same leader and epoch, and a longer log. */
function recreate(drill: DrillCluster): SourcePartition {
  const successor = drill.createTopic(SHORT_RETENTION)
  drill.write(successor, 'a', 'b', 'c', 'd', 'e', 'f')
  successor.commit(FOLLOWING_GROUP, 1)
  return successor
}

function assertKeepsRecords({ cluster }: DrillCluster): void {
  for (const { broker } of cluster.brokers)
    assert.notEqual(
      broker?.metadata.topicResource(TOPIC)?.spec.config['retention.ms'],
      '1',
      "a copy takes no configs from its source's successor",
    )
}

/** Within what M21 and M22 promise to detect. */
async function recreateAtRandom(drill: DrillCluster, workload: SourceWorkload): Promise<void> {
  const { source, world } = drill.cluster
  const { random } = world
  const copies = drill.destination.copiesOf(TOPIC)
  const withRecords = copies.filter((copy) => copy.highWatermark > copy.source.log.logStartOffset)
  if (withRecords.length < workload.partitions.length) return
  workload.stop(false)
  workload.stopGroups()
  const refill = (): void => {
    world.trace.add('source', `recreates ${TOPIC}`)
    const { partitions } = source.createTopic(TOPIC, randomInt(random, 1, 3), SHORT_RETENTION)
    for (const [index, successor] of partitions.entries()) {
      const { leaderId = 0, leaderEpoch = 0, logEndOffset = 0 } = copies[index]?.source.log ?? {}
      if (random.next() < 0.8) while (successor.log.leaderEpoch < leaderEpoch) successor.elect(leaderId, 0)
      const endOffset = logEndOffset + randomInt(random, -3, 20)
      while (successor.log.logEndOffset < endOffset) workload.write(successor)
      successor.replicate()
      successor.commit(FOLLOWING_GROUP, 1)
      if (random.next() < 0.3) successor.compact(0)
      const startOffset = random.next() < 0.5 ? logEndOffset + 1 : (copies[index]?.highWatermark ?? 0) - 1
      if (random.next() < 0.4 && startOffset <= endOffset) successor.deleteBefore(startOffset)
    }
  }
  const kind = random.next()
  if (kind < 0.5) await whileFetchesHang(drill, refill)
  else {
    if (kind < 0.75) source.topics.delete(TOPIC)
    else source.createTopic(TOPIC, 1, SHORT_RETENTION)
    await drill.client.sleep(LAPSE_MS)
    refill()
  }
}

async function upgrade(drill: DrillCluster): Promise<void> {
  const { source, world } = drill.cluster
  for (const broker of source.brokers) {
    await drill.client.sleep(randomInt(world.random, 100, 4000))
    world.trace.add(broker.host, 'is upgraded')
    broker.kill()
    world.oldSources?.delete(broker.host)
    broker.start()
  }
}

export const OLD_SOURCE_DRILLS = {
  /** The random workload and faults of both sides, for a short time. */
  async oldSource(drill) {
    const { cluster, destination, client } = drill
    const { source, world } = cluster
    const { random } = world
    source.runRelease(random.next() < 0.5 ? '2.1' : '2.8')
    source.legacyCompression = (['none', 'gzip', undefined] as const)[randomInt(random, 0, 2)]
    const workload = new SourceWorkload(source, random, TOPIC)
    void workload.run(cluster.newClient())
    await destination.applyMirror()
    await drill.until('the copy begins', () => destination.clients.length > 0)
    const sourceFaults = new MirrorFaults(cluster, [workload])
    const without = { hasRestores: false, isFlushRelaxed: false, hasOlderDisks: false }
    const faults = new FaultPlan({ ...cluster, ...without, restoreStore: () => assert.fail('no restores') })
    void sourceFaults.run(3000)
    faults.start()
    if (random.next() < 0.25) void upgrade(drill)
    await client.sleep(randomInt(random, 2000, 10_000))
    if (random.next() < 0.4) source.legacyCompression = undefined
    const kind = random.next()
    if (kind < 0.4) await recreateAtRandom(drill, workload)
    else if (kind < 0.6) await whileFetchesHang(drill, () => undefined)
    await client.sleep(4000)
    faults.heal()
    sourceFaults.heal()
    if (workload.isStopped) await client.sleep(8000)
    workload.stop(false)
    workload.stopGroups()
    assertKeepsRecords(drill)
  },

  /** M21: the topic is recreated at once, and the fetch fails. */
  async recreatedWithoutId(drill) {
    await copied(drill)
    const { source } = drill.cluster
    for (const broker of source.brokers) broker.kill()
    // In the new format, and without a batch where the copy's last one is.
    source.legacyCompression = undefined
    const successor = drill.createTopic()
    drill.write(successor, 'a', 'b', 'c', 'd', 'd')
    successor.compact(0)
    for (const broker of source.brokers) broker.start()
    await drill.untilStopped('Diverged')
  },

  /** M21: the successor starts past the end of the copy. */
  async nothingToCompare(drill) {
    await copied(drill)
    await whileFetchesHang(drill, () => recreate(drill).deleteBefore(5))
    await drill.untilStopped('Diverged')
  },

  /** M22 and M23: the topic is recreated between two fetches, and its configs and offsets are read first. */
  async recreatedBetweenFetches(drill) {
    await copied(drill)
    await whileFetchesHang(drill, async () => {
      recreate(drill).deleteBefore(2)
      await drill.client.sleep(TWO_PASSES_MS)
    })
    await drill.untilStopped('Diverged')
    assertKeepsRecords(drill)
  },

  /** M21 to M23: none of these ends a copy. */
  async sameTopicWithoutId(drill) {
    const { source } = drill.cluster
    const partition = await copied(drill, COMPACTED)
    await whileFetchesHang(drill, () => {
      drill.write(partition, 'd', 'e')
      partition.compact(0)
    })
    await drill.catchUp(partition)
    partition.elect(1, partition.committedOffset, { lagCount: 2 })
    await drill.client.sleep(3000)
    partition.replicate()
    await whileFetchesHang(drill, () => partition.deleteBefore(partition.committedOffset))
    await upgrade(drill)
    source.addPartition(drill.copy.sourceTopic)
    drill.write(partition, 'f')
    await drill.catchUp(partition)
    await drill.until('the new partition is copied', () => drill.destination.clients.length === 2)
  },

  /** M24: an unclean election in a log without leader epochs, on a source with topic ids. */
  async divergedOldFormat(drill) {
    drill.cluster.source.legacyCompression = 'none'
    const partition = drill.createTopic()
    drill.write(partition, 'a', 'b')
    await drill.catchUp(partition)
    partition.elect(1, 1)
    drill.write(partition, 'b', 'c')
    await drill.untilStopped('Diverged')
  },
} satisfies Record<string, (drill: DrillCluster) => Promise<void>>
