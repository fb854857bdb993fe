/** The tiered part of a run: a drill or the random workload, and the checks during and after it. */
import { invariant } from '../../common/invariant.ts'
import { randomInt } from '../../common/random.ts'
import type { PartRun, SimCluster } from '../cluster.ts'
import type { Steps } from '../steps.ts'
import type { TopicPlan } from '../topic-plan.ts'
import type { TieredCluster } from './context.ts'
import { runTieringDrill, type TieringDrill } from './drills.ts'
import { TieringInvariants } from './invariants.ts'
import { drawTieredTopic } from './plan.ts'
import { fetchFrom, reread, switchTiering } from './workload.ts'

export class TieringRun implements PartRun {
  readonly invariants: TieringInvariants
  readonly #cluster: TieredCluster
  readonly #steps: Steps
  /** Tiering is no longer turned on or off. */
  #isDone = false

  constructor(cluster: SimCluster) {
    const { bucket } = cluster.world
    invariant(bucket !== undefined, 'a tiered run has a bucket')
    this.#cluster = { ...cluster, bucket }
    this.invariants = new TieringInvariants(this.#cluster)
    this.#steps = cluster.steps
  }

  get summary(): string {
    return `${this.invariants.audit.objectCount} objects tiered`
  }

  startWorkload({ topics }: SimCluster): void {
    for (const plan of topics) this.startClients(plan, true)
  }

  look(): void {
    this.invariants.look()
  }

  heal(): void {
    this.#isDone = true
  }

  /** Starts the clients of a topic that has yet to be created. Without `mayLose`, it keeps all its records. */
  startClients(plan: TopicPlan, mayLose: boolean): void {
    const { newClient, world } = this.#cluster
    this.invariants.plans.set(plan.name, plan)
    for (let index = 0; index < plan.partitions; index++) void reread(newClient(), this.invariants, plan.name, index)
    void switchTiering(newClient(), this.invariants, plan, mayLose && world.random.next() < 0.25, () => this.#isDone)
  }

  /** Tiers a topic whose clients depend on all its records. */
  tierWithoutLoss(plan: TopicPlan): TopicPlan {
    const tiered = drawTieredTopic(this.#cluster.world.random, plan, false)
    this.startClients(tiered, false)
    return tiered
  }

  runDrill(drill: TieringDrill): Promise<void> {
    return this.#steps.complete('the drill ends', runTieringDrill(drill, this.invariants), 600_000)
  }

  /** For a healed cluster whose clients have stopped writing. */
  async finish(): Promise<void> {
    await this.#steps.until('upload lag and garbage reach zero', () => this.#findUnfinished())
    await this.#steps.complete('every replica can be read from its start', this.#readAll())
  }

  #findUnfinished(): string | undefined {
    const { probe, bucket } = this.#cluster
    const { plans, audit } = this.invariants
    if (bucket.hasLateWrites) return 'writes are on their way'
    const [missing] = probe.whatIsMissing([...plans.values()])
    if (missing !== undefined) return missing
    for (const { name, partitions } of plans.values()) {
      for (let index = 0; index < partitions; index++) {
        const leader = probe.leader(name, index)
        if (leader === undefined) return `${name}-${index} has no leader`
        const remoteEnd = Math.max(audit.remoteEnd(leader), leader.log.logStartOffset)
        if (leader.log.config.tiering === 'uploading' && remoteEnd < leader.log.nextOffset) {
          return `${leader.key} ends at ${leader.log.nextOffset}, and in the bucket at ${remoteEnd}`
        }
        if (leader.log.config.tiering === 'deleting' && audit.remoteEnd(leader) > leader.log.logStartOffset)
          return `${leader.key} is still in the bucket`
        const garbage = audit.findGarbage(leader, leader.log.logStartOffset)
        if (garbage !== undefined) return `${garbage} is garbage`
      }
    }
    return undefined
  }

  async #readAll(): Promise<void> {
    const { brokers, probe, newClient } = this.#cluster
    const reads = [...this.invariants.plans.values()].flatMap(({ name, partitions }) =>
      Array.from({ length: partitions }, (_, index) =>
        (probe.leader(name, index)?.entry.replicas ?? []).map(async (brokerId) => {
          const client = newClient()
          for (let offset = 0; ;) {
            const replica = brokers[brokerId]?.broker?.replicas.partition(name, index)
            if (replica === undefined) return
            offset = Math.max(offset, replica.log.logStartOffset)
            if (offset >= replica.highWatermark) return
            const next = await fetchFrom(client, this.invariants, brokerId, replica, offset)
            if (next === undefined) await client.sleep(randomInt(client.random, 100, 500))
            else offset = next
          }
        }),
      ),
    )
    await Promise.all(reads.flat())
  }
}
