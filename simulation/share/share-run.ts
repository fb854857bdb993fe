/** The share groups of a run: a drill or the random workload, and the checks at the end. */
// Loaded ahead, since a first import takes real time.
import '../../broker/share/share-manager.ts'
import { randomInt } from '../../common/random.ts'
import { Admin } from '../admin.ts'
import { Steps } from '../steps.ts'
import type { TopicPlan } from '../topic-plan.ts'
import { INPUT } from '../transactions/context.ts'
import type { TransactionHistory } from '../transactions/history.ts'
import type { GroupPlan, ShareContext } from './context.ts'
import { deadLetterPlan, readDeadLetters } from './dead-letters.ts'
import { runShareDrill, type ShareDrill } from './drills.ts'
import { SimShareGroup } from './group.ts'

export class ShareRun {
  readonly #context: ShareContext
  readonly #steps: Steps
  readonly #groups: SimShareGroup[] = []
  #letterCount = 0

  constructor(context: ShareContext, hasFailed: () => boolean) {
    this.#context = context
    this.#steps = new Steps(context.world.network.scheduler, context.ledger, hasFailed)
  }

  get summary(): string {
    const sum = (name: 'delivered' | 'finished'): number =>
      this.#groups.reduce((total, { history }) => total + history.counts[name], 0)
    return `${sum('delivered')} shared deliveries, ${sum('finished')} finished, ${this.#letterCount} dead letters`
  }

  /** One group reads `topic`, and with `transactions` another one reads their input. A topic that is recreated gets no resets. */
  async startWorkload(
    topic: TopicPlan,
    isRecreated: boolean,
    transactions: TransactionHistory | undefined,
  ): Promise<void> {
    const { world, brokers, newClient } = this.#context
    const { random } = world
    const planOf = (topicName: string, isCompacted: boolean): GroupPlan => ({
      groupId: `share-${topicName}`,
      topicName,
      isCompacted,
      autoOffsetReset: random.next() < 0.3 ? 'latest' : 'earliest',
      lockMs: randomInt(random, 1000, 4000),
      deliveryLimit: randomInt(random, 2, 6),
    })
    const plans = [
      planOf(topic.name, topic.isCompacted),
      ...(transactions === undefined ? [] : [{ ...planOf(INPUT, false), transactions }]),
    ]
    this.#groups.push(...plans.map((plan) => new SimShareGroup(this.#context, plan)))
    await new Admin().createTopic(newClient(), deadLetterPlan(brokers.length))
    for (const group of this.#groups) {
      await group.configure()
      world.trace.add('shares', JSON.stringify({ ...group.plan, transactions: undefined }))
      group.startWorkers(randomInt(random, 2, 4))
      if (!isRecreated && random.next() < 0.4) void group.resetAtTimes()
    }
  }

  /** Afterwards a worker finishes what the drill has left. */
  async runDrill(drill: ShareDrill): Promise<void> {
    await this.#steps.complete(
      'the drill ends',
      runShareDrill(drill, this.#context, (group) => this.#groups.push(group)),
    )
    this.heal()
    for (const group of this.#groups) group.startWorkers(1)
  }

  heal(): void {
    for (const group of this.#groups) group.isCalm = true
  }

  /** For a healed cluster whose producers have stopped, and whose topics were read whole. */
  async finish(): Promise<void> {
    for (const group of this.#groups) await this.#steps.complete("a share group's lag reaches zero", group.untilNoLag())
    const checked = readDeadLetters(this.#context.newClient()).then((letters) => {
      this.#letterCount = letters.size
      for (const { plan, history } of this.#groups)
        history.checkPassed(
          (partition, offset) => letters.get(`${plan.groupId} ${partition} ${offset}`),
          (topicId) => this.#context.probe.hasTopicId(topicId),
        )
    })
    await this.#steps.complete('the dead letters can be read', checked)
  }
}
