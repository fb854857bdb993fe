/**
 * How long producers stand still when the broker that leads 1,000 partitions dies, and when it hands them over. Three brokers,
 * each a process of its own, replication factor 3, min.insync.replicas 2, acks=all. Not measured of Kafka, which does not
 * tell when it judges a broker dead.
 */
import { join } from 'node:path'
import { createTopicsApi } from '../../broker/protocol/messages/19-create-topics.ts'
import { electLeadersApi } from '../../broker/protocol/messages/43-elect-leaders.ts'
import { isFenced } from '../../crds/types/broker.ts'
import { parseBootstrap } from '../lib/bootstrap.ts'
import { sleep, waitFor } from '../../common/testing/wait.ts'
import { Cluster } from '../robustness/cluster.ts'
import { RemoteStore } from '../robustness/remote-store.ts'
import { brokerConfig, isOttla } from './contestants.ts'
import { LeaderClient } from './leader-client.ts'
import { processCpuSeconds } from './machine.ts'
import type { Measured, Metric, Outcome } from './measure.ts'
import type { Bench } from './parts.ts'

const PARTITIONS = 1000
/** That are written to all along while leaders move. */
const WATCHED_PARTITIONS = 20
const TOPIC = 'failover'
/** Its leaders are spread, and it is written to before each measurement. */
const WARM_UP_TOPIC = 'warm-up'
const WARM_UP_PARTITIONS = 60
const WARM_UP_MS = 3000
/** It leads all partitions. */
const VICTIM = 0

const failedOver: Metric = { name: 'until all partitions took a record', unit: 'ms', better: 'lower' }
const stall: Metric = { name: 'longest wait for an acknowledgement', unit: 'ms', better: 'lower' }

type Metrics = Outcome['metrics']

interface Replicated extends Measured {
  readonly cluster: Cluster
  readonly client: LeaderClient
  /** Has connections of its own: a broker answers in order, so that records would wait for the end of an election. */
  readonly admin: LeaderClient
  /** CPU seconds of victims that have ended, which the recorder can't see any more. */
  endedCpuSeconds: number
}

export async function failover({ options, recorder, folder }: Bench): Promise<void> {
  for (const name of options.contestants.filter(isOttla)) {
    const cluster = await Cluster.start(join(folder, `${name}-failover`), brokerConfig[name], false)
    const addresses = parseBootstrap(cluster.bootstrap)
    const client = new LeaderClient(addresses)
    const admin = new LeaderClient(addresses)
    const members = [...cluster.brokers, cluster.operator, cluster.store]
    const contestant: Replicated = {
      name,
      cluster,
      client,
      admin,
      endedCpuSeconds: 0,
      get pids() {
        return members.filter(({ isRunning }) => isRunning).map(({ pid }) => pid)
      },
    }
    try {
      await createTopics(contestant)
      const { rounds } = options
      const what = `the leader of ${PARTITIONS} partitions`
      await recorder.inTurn('failover', `${what} dies`, rounds, [contestant], counted(measureDeath))
      await recorder.inTurn('failover', `${what} stops in order`, rounds, [contestant], counted(measureStop))
      await recorder.inTurn('failover', `${what} gets them back`, rounds, [contestant], counted(measureElection))
    } finally {
      await Promise.all([client.close(), admin.close()])
      await cluster.abandon()
    }
  }
}

async function createTopics({ admin }: Replicated): Promise<void> {
  const assigned = (count: number, replicasOf: (index: number) => number[]): object[] =>
    Array.from({ length: count }, (_, partitionIndex) => ({ partitionIndex, brokerIds: replicasOf(partitionIndex) }))
  const configs = [{ name: 'min.insync.replicas', value: '2' }]
  const shared = { numPartitions: -1, replicationFactor: -1, configs }
  const followedBy = (index: number): number[] => (index % 2 === 0 ? [VICTIM, 1, 2] : [VICTIM, 2, 1])
  const spread = (index: number): number[] => [index % 3, (index + 1) % 3, (index + 2) % 3]
  const { topics } = await admin.call(1, createTopicsApi, 7, {
    topics: [
      { ...shared, name: TOPIC, assignments: assigned(PARTITIONS, followedBy) },
      { ...shared, name: WARM_UP_TOPIC, assignments: assigned(WARM_UP_PARTITIONS, spread) },
    ],
    timeoutMs: 60_000,
  })
  const refused = topics.find(({ errorCode }) => errorCode !== 0)
  if (refused !== undefined) throw new Error(`the topic was refused: ${refused.errorMessage ?? ''}`)
}

/** Every broker leads, follows and serves for a while: a process that has just begun runs the same code much slower. */
async function warmUp({ client, admin }: Replicated): Promise<void> {
  await electPreferred(admin, WARM_UP_TOPIC, (index) => index % 3)
  const led = [0, 1, 2].map((leader) =>
    Array.from({ length: WARM_UP_PARTITIONS / 3 }, (_, index) => index * 3 + leader),
  )
  const endMs = performance.now() + WARM_UP_MS
  await Promise.all(
    led.map(async (indexes, leader) => {
      while (performance.now() < endMs) await client.append(leader, WARM_UP_TOPIC, indexes)
    }),
  )
}

/** All brokers run, all replicas are in sync, the victim leads everything, and every partition has taken a record. */
async function prepare(contestant: Replicated): Promise<void> {
  const { client, admin, cluster } = contestant
  await cluster.heal()
  await waitFor('all replicas to be in sync', 120_000, async () => {
    const partitions = await admin.partitions(1, TOPIC)
    return partitions.length === PARTITIONS && partitions.every(({ isr }) => isr.length === 3) ? true : undefined
  })
  await warmUp(contestant)
  await electPreferred(admin, TOPIC, () => VICTIM)
  const all = Array.from({ length: PARTITIONS }, (_, index) => index)
  await client.appendToAll(VICTIM, TOPIC, all)
  await sleep(2000)
}

async function electPreferred(
  admin: LeaderClient,
  topic: string,
  preferredOf: (index: number) => number,
): Promise<void> {
  const count = topic === TOPIC ? PARTITIONS : WARM_UP_PARTITIONS
  await admin.call(1, electLeadersApi, 2, {
    electionType: 0,
    topicPartitions: [{ topic, partitions: Array.from({ length: count }, (_, index) => index) }],
    timeoutMs: 60_000,
  })
  await waitFor('the preferred leader to lead', 60_000, async () => {
    const partitions = await admin.partitions(1, topic)
    return partitions.every(({ leader, index }) => leader === preferredOf(index)) ? true : undefined
  })
}

async function measureDeath(contestant: Replicated): Promise<Metrics> {
  const { client, cluster } = contestant
  await prepare(contestant)
  const store = new RemoteStore(cluster.storePort)
  const judged = Promise.withResolvers<number>()
  let hasDied = false
  store.watch('Broker', (event) => {
    if (event.type !== 'put' || event.object.spec.brokerId !== VICTIM) return
    if (hasDied && isFenced(event.object)) judged.resolve(performance.now())
  })
  hasDied = true
  const diedMs = performance.now()
  await endVictim(contestant, 'kill')
  // To ask for leaders before there are any would only take time from those who make them.
  const judgedMs = await judged.promise
  const firstMs = await client.untilTakenByOthers(TOPIC, PARTITIONS, VICTIM, 1)
  const endMs = performance.now()
  store.close()
  return [
    { name: 'from its death to the verdict', unit: 'ms', better: 'lower', value: judgedMs - diedMs },
    { name: 'from the verdict to the first record', unit: 'ms', better: 'lower', value: firstMs - judgedMs },
    { ...failedOver, value: endMs - judgedMs },
  ]
}

async function measureStop(contestant: Replicated): Promise<Metrics> {
  await prepare(contestant)
  return await measureStall(contestant, VICTIM, () => endVictim(contestant, 'stop'))
}

async function measureElection(contestant: Replicated): Promise<Metrics> {
  await prepare(contestant)
  const { admin, cluster } = contestant
  await endVictim(contestant, 'stop')
  await cluster.brokers[VICTIM]?.start()
  await waitFor('all replicas to be in sync', 120_000, async () => {
    return (await admin.partitions(1, TOPIC)).every(({ isr }) => isr.length === 3) ? true : undefined
  })
  await warmUp(contestant)
  return await measureStall(contestant, 1, () => electPreferred(admin, TOPIC, () => VICTIM))
}

/** Writes to some partitions while leaders move. */
async function measureStall({ client }: Replicated, leader: number, move: () => Promise<unknown>): Promise<Metrics> {
  let isDone = false
  const waits = Array.from({ length: WATCHED_PARTITIONS }, (_, i) =>
    client.longestWaitMs(TOPIC, Math.floor((i * PARTITIONS) / WATCHED_PARTITIONS), leader, () => isDone),
  )
  await sleep(1000)
  await move()
  await sleep(1000)
  isDone = true
  return [{ ...stall, value: Math.max(...(await Promise.all(waits))) }]
}

async function endVictim(contestant: Replicated, how: 'kill' | 'stop'): Promise<void> {
  const victim = contestant.cluster.brokers[VICTIM]
  if (victim === undefined) return
  contestant.endedCpuSeconds += processCpuSeconds(victim.pid)
  await victim[how]()
}

/** With the CPU seconds that are the measurement's own, of this process too, so that they don't count as other work. */
function counted(measure: (contestant: Replicated) => Promise<Metrics>): (contestant: Replicated) => Promise<Outcome> {
  return async (contestant) => {
    const before = process.cpuUsage()
    const endedBefore = contestant.endedCpuSeconds
    const metrics = await measure(contestant)
    const { user, system } = process.cpuUsage(before)
    return { metrics, toolCpuSeconds: (user + system) / 1e6 + contestant.endedCpuSeconds - endedBefore }
  }
}
