/**
 * Measures how quickly Ottla is there on Kubernetes, and for how long a client waits when brokers go; prints a table:
 * `node e2e/kubernetes/speed.ts`.
 */
import type { LeaderClient } from '../bench/leader-client.ts'
import { median } from '../bench/matrix/statistics.ts'
import { untilRolled } from './lib/changes.ts'
import { untilWhole } from './lib/drill.ts'
import { runMeasurement, seconds, topic } from './lib/measurement.ts'
import { killContainer, leaderOf, leadingOperator, nodeOf, untilRestarted, type Victim } from './lib/victims.ts'
import { CLUSTER_NAME, type World } from './lib/world.ts'

const TOPIC = 'orders'
const PARTITIONS = 6
/** So many failures of a kind: the median counts. */
const REPETITIONS = 3

await runMeasurement(import.meta.filename, 'ottla-speed', async ({ world, client, row }) => {
  const firstMs = await untilTaken(world, client, 'first')
  row('`helm install` until the first acknowledged record', seconds(world.installMs + firstMs))
  row('`kubectl apply` of a Topic until it takes a record (median of 20)', seconds(await medianOfTopics(world, client)))
  const config = { 'min.insync.replicas': '2' }
  await world.objects.apply(topic(TOPIC, { partitions: PARTITIONS, replicas: 3, config }))
  const repeated = async (trouble: () => Promise<unknown>): Promise<string> => {
    const times: number[] = []
    for (let i = 0; i < REPETITIONS; i++) {
      await untilWhole(world)
      times.push(await longestWaitMs(world, client, trouble))
    }
    return seconds(median(times) ?? NaN)
  }
  const ofLeader = (end: (victim: Victim) => Promise<unknown>) => async (): Promise<void> => {
    const victim = await leaderOf(world, TOPIC)
    await untilRestarted(world, victim, () => end(victim))
  }
  const kill = ofLeader(({ pod }) => killContainer(world, pod))
  row("a leader's container is killed: the longest wait", await repeated(kill))
  const remove = ofLeader(({ pod }) => world.objects.kubectl(['delete', 'pod', pod.metadata.name]))
  row("a leader's pod is deleted: the longest wait", await repeated(remove))
  const restartAll = (): Promise<string> => world.objects.kubectl(['rollout', 'restart', `statefulset/${CLUSTER_NAME}`])
  const roll = (): Promise<void> => untilRolled(world, restartAll)
  row('all brokers restart, one after the other: the longest wait', await repeated(roll))
  row('a node loses its power: until others lead', seconds(await powerCutMs(world, client)))
})

/** Applies a Topic; how long it took until a record was acknowledged. */
async function untilTaken({ objects }: World, client: LeaderClient, name: string): Promise<number> {
  const startedMs = performance.now()
  await objects.apply(topic(name, { partitions: 1, replicas: 3 }))
  let hasBegun = false
  await client.longestWaitMs(name, 0, 0, () => {
    const isDone = hasBegun
    hasBegun = true
    return isDone
  })
  return performance.now() - startedMs
}

async function medianOfTopics(world: World, client: LeaderClient): Promise<number> {
  const times: number[] = []
  for (let i = 0; i < 20; i++) times.push(await untilTaken(world, client, `single-${i}`))
  return median(times) ?? NaN
}

/** For how long a client with a record for each partition had to wait for an acknowledgement, until all was well again. */
async function longestWaitMs(world: World, client: LeaderClient, trouble: () => Promise<unknown>): Promise<number> {
  let isOver = false
  const waits = Array.from({ length: PARTITIONS }, (_, index) => client.longestWaitMs(TOPIC, index, 0, () => isOver))
  try {
    await trouble()
    await untilWhole(world)
  } finally {
    isOver = true
  }
  return Math.max(...(await Promise.all(waits)))
}

/** Until each partition has taken a record from another leader. A client that waits for the dead one learns it by its own time-out. */
async function powerCutMs(world: World, client: LeaderClient): Promise<number> {
  await untilWhole(world)
  const operatorNode = nodeOf(await leadingOperator(world))
  const victim = await leaderOf(world, TOPIC, (node) => node !== operatorNode)
  const startedMs = performance.now()
  await world.kubernetes.killNode(victim.node)
  try {
    await client.untilTakenByOthers(TOPIC, PARTITIONS, victim.brokerId, (victim.brokerId + 1) % 3)
    return performance.now() - startedMs
  } finally {
    await world.kubernetes.startNode(victim.node)
  }
}
