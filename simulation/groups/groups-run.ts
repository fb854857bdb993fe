/** The consumer groups of a run: a classic one, one of the consumer protocol, and one that migrates between the two. */
import type { PartRun, SimCluster } from '../cluster.ts'
import type { Steps } from '../steps.ts'
import { GROUP_IDS, PARTITIONS, TOPIC } from './application.ts'
import { runGroupDrill, type GroupDrill } from './drills.ts'
import { SimGroup } from './group.ts'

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
  startWorkload(): void {
    this.#startProducers()
    for (const group of this.#groups) void group.run()
  }

  #startProducers(): void {
    const { admin, brokers, workload, newClient } = this.#cluster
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
  }

  runDrill(name: GroupDrill): Promise<void> {
    this.#startProducers()
    return this.#cluster.steps.complete('the drill ends', runGroupDrill(name, this.#cluster, this.#groups))
  }

  heal(): void {
    for (const group of this.#groups) group.isHealed = true
  }

  async finish(steps: Steps): Promise<void> {
    for (const group of this.#groups) await steps.complete('a healed group settles', group.finish())
  }
}
