/** The consumer groups of a run: a classic one, one of the consumer protocol, and one that migrates between the two. */
import type { BrokerNode } from '../broker-node.ts'
import type { SimClient } from '../client.ts'
import type { PartRun, SimCluster } from '../cluster.ts'
import type { Steps } from '../steps.ts'
import { GROUP_IDS, PARTITIONS, TOPIC } from './application.ts'
import { SimGroup } from './group.ts'

const DRILL_ROUNDS = 6

/** What happens in each round, while members come and go. Random runs often have no coordinator for most of their time. */
const DRILLS = {
  churn: () => undefined,
  restartedCoordinators(node: BrokerNode) {
    node.crash(true)
    node.start()
  },
  /** It is replaced, and wakes up with the groups as they were. */
  pausedCoordinators({ process }: BrokerNode, client: SimClient) {
    process.freeze()
    client.process.schedule(9000, () => process.thaw())
  },
}

export const GROUP_DRILLS = Object.keys(DRILLS) as (keyof typeof DRILLS)[]

export class GroupsRun implements PartRun {
  readonly #cluster: SimCluster
  readonly #groups: readonly SimGroup[]

  constructor(cluster: SimCluster) {
    this.#cluster = cluster
    this.#groups = GROUP_IDS.map((groupId) => new SimGroup(groupId, cluster))
  }

  get summary(): string {
    const count = (what: 'holdingCount' | 'fencedCommitCount'): string =>
      this.#groups.map(({ history }) => history[what]).join('+')
    return `${count('holdingCount')} partitions owned, ${count('fencedCommitCount')} group commits fenced`
  }

  /** The first members join before the topic exists. */
  startWorkload({ admin, brokers, workload, newClient }: SimCluster): void {
    const replicas = Math.min(3, brokers.length)
    const plan = {
      name: TOPIC,
      partitions: PARTITIONS.length,
      replicas,
      minIsr: Math.ceil(replicas / 2),
      isCompacted: false,
    }
    void admin.createTopic(newClient(), plan)
    for (const partition of PARTITIONS)
      void workload.produce(newClient(), `${TOPIC}-${partition}`, plan, partition, false)
    for (const group of this.#groups) void group.run()
  }

  runDrill(name: keyof typeof DRILLS): Promise<void> {
    const { brokers, workload, steps, newClient } = this.#cluster
    const client = newClient()
    const run = async (): Promise<void> => {
      for (let round = 0; round < DRILL_ROUNDS; round++) {
        workload.isPaused = true
        await client.sleep(12_000)
        workload.isPaused = false
        await client.sleep(1000)
        const groupId = GROUP_IDS[round % GROUP_IDS.length] ?? GROUP_IDS[0]
        const node = brokers[await client.until('a group has a coordinator', () => client.coordinator(groupId))]
        if (node !== undefined) DRILLS[name](node, client)
      }
    }
    this.startWorkload(this.#cluster)
    return steps.complete('the drill ends', run())
  }

  heal(): void {
    for (const group of this.#groups) group.isHealed = true
  }

  async finish(steps: Steps): Promise<void> {
    for (const group of this.#groups) await steps.complete('a healed group settles', group.finish())
  }
}
