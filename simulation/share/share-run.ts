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
  #lettersCreated: Promise<void> | undefined
  #letterCount = 0
  #isHealed = false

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
    const { brokers, newClient } = this.#context
    const plans = [
      this.#drawPlan(topic.name, topic.isCompacted),
      ...(transactions === undefined ? [] : [{ ...this.#drawPlan(INPUT, false), transactions }]),
    ]
    const groups = plans.map((plan) => this.#addGroup(plan))
    await (this.#lettersCreated = new Admin().createTopic(newClient(), deadLetterPlan(brokers.length)))
    for (const group of groups) await this.#start(group, !isRecreated)
  }

  /** One more `read_committed` group, after `startWorkload`. */
  async startGroup(topicName: string, checks: Pick<GroupPlan, 'transactions' | 'log'>): Promise<void> {
    const group = this.#addGroup({ ...this.#drawPlan(topicName, false), ...checks })
    await this.#lettersCreated
    await this.#start(group, true)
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
    this.#isHealed = true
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

  #drawPlan(topicName: string, isCompacted: boolean): GroupPlan {
    const { random } = this.#context.world
    return {
      groupId: `share-${topicName}`,
      topicName,
      isCompacted,
      autoOffsetReset: random.next() < 0.3 ? 'latest' : 'earliest',
      lockMs: randomInt(random, 1000, 4000),
      deliveryLimit: randomInt(random, 2, 6),
    }
  }

  #addGroup(plan: GroupPlan): SimShareGroup {
    const group = new SimShareGroup(this.#context, plan)
    group.isCalm = this.#isHealed
    this.#groups.push(group)
    return group
  }

  async #start(group: SimShareGroup, mayReset: boolean): Promise<void> {
    const { trace, random } = this.#context.world
    await group.configure()
    trace.add('shares', JSON.stringify({ ...group.plan, transactions: undefined }))
    group.startWorkers(randomInt(random, 2, 4))
    if (mayReset && random.next() < 0.4) void group.resetAtTimes()
  }
}
