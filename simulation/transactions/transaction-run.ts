/** The transactional part of a run: a drill or the random workload, and the checks during and after it. */
import type { TopicPlan } from '../topic-plan.ts'
import { randomInt } from '../../common/random.ts'
import { Steps } from '../steps.ts'
import { audit } from './audit.ts'
import { topicPlans, type TransactionContext } from './context.ts'
import { runTransactionDrill, type TransactionDrill } from './drills.ts'
import { TransactionHistory } from './history.ts'
import { checkPartitions, findUnfinished } from './invariants.ts'
import { TransactionWorkload } from './workload.ts'

const CHECK_INTERVAL_MS = 100

export class TransactionRun {
  readonly #context: TransactionContext
  readonly #steps: Steps
  #workload: Promise<TransactionWorkload> | undefined

  constructor(cluster: Omit<TransactionContext, 'history'>, hasFailed: () => boolean) {
    this.#context = { ...cluster, history: new TransactionHistory(cluster.ledger) }
    this.#steps = new Steps(cluster.world.network.scheduler, cluster.ledger, hasFailed)
    this.#checkPeriodically()
  }

  get history(): TransactionHistory {
    return this.#context.history
  }

  get summary(): string {
    const { committed, aborted } = this.#context.history.counts
    return `${committed} transactions committed, ${aborted} aborted`
  }

  startWorkload(createTopic: (plan: TopicPlan) => Promise<void>): void {
    const { brokers, world } = this.#context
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
