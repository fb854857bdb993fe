/** The transactional part of a run: a drill or the random workload, and the checks during and after it. */
import type { PartRun, SimCluster } from '../cluster.ts'
import { TieringRun } from '../tiering/tiering-run.ts'
import type { TopicPlan } from '../topic-plan.ts'
import { randomInt } from '../../common/random.ts'
import type { Steps } from '../steps.ts'
import { audit } from './audit.ts'
import { topicPlans, type TransactionContext } from './context.ts'
import { runTransactionDrill, type TransactionDrill } from './drills.ts'
import { TransactionHistory } from './history.ts'
import { checkPartitions, findUnfinished } from './invariants.ts'
import { TransactionWorkload } from './workload.ts'

const CHECK_INTERVAL_MS = 100

export class TransactionRun implements PartRun {
  readonly #context: TransactionContext
  readonly #steps: Steps
  #workload: Promise<TransactionWorkload> | undefined

  constructor(cluster: SimCluster) {
    this.#context = { ...cluster, history: new TransactionHistory(cluster.ledger) }
    this.#steps = cluster.steps
    this.#checkPeriodically()
  }

  get history(): TransactionHistory {
    return this.#context.history
  }

  get summary(): string {
    const { committed, aborted } = this.#context.history.counts
    return `${committed} transactions committed, ${aborted} aborted`
  }

  startWorkload(cluster: SimCluster): void {
    const { brokers, world, admin, newClient } = cluster
    const createTopic = async (untiered: TopicPlan): Promise<void> => {
      const plan = untiered.isCompacted ? untiered : (cluster.part(TieringRun)?.tierWithoutLoss(untiered) ?? untiered)
      await admin.createTopic(newClient(), plan)
      if (cluster.hasMoves) void admin.administer(newClient(), plan, brokers.length)
      if (cluster.hasTrims && plan.isCompacted) void admin.trim(newClient(), plan, cluster.ledger, cluster.workload)
    }
    const plans = topicPlans(brokers.length, { 'delete.retention.ms': String(randomInt(world.random, 1000, 20_000)) })
    this.#workload = Promise.all(plans.map(createTopic)).then(() => {
      const workload = new TransactionWorkload(this.#context)
      workload.start()
      return workload
    })
  }

  runDrill(drill: TransactionDrill): Promise<void> {
    return this.#steps.complete('the drill ends', runTransactionDrill(drill, this.#context))
  }

  /** For a healed cluster whose other clients have stopped writing. */
  async finish(): Promise<void> {
    const context = this.#context
    const stopped = this.#workload?.then((workload) => workload.finish(context.newClient()))
    if (stopped !== undefined) await this.#steps.complete('a healed cluster commits transactions', stopped)
    await this.#steps.until('every transaction ends', () => findUnfinished(context))
    // A drill has few batches, so a fetch can start at each of them.
    const maxFetchBytes = stopped === undefined ? 1 : 2000
    await this.#steps.complete('replicas can be read and no offset stays pending', audit(context, maxFetchBytes))
  }

  #checkPeriodically(): void {
    checkPartitions(this.#context)
    this.#context.world.network.scheduler.schedule(CHECK_INTERVAL_MS, () => this.#checkPeriodically())
  }
}
