/** The share groups of a run: a drill or the random workload, and the checks at the end. */
// Loaded ahead, since a first import takes real time.
import '../../broker/share/share-manager.ts'
import { randomInt } from '../../common/random.ts'
import { Admin } from '../admin.ts'
import type { PartRun, SimCluster } from '../cluster.ts'
import type { Steps } from '../steps.ts'
import { INPUT } from '../transactions/context.ts'
import { TransactionRun } from '../transactions/transaction-run.ts'
import type { GroupPlan, ShareContext } from './context.ts'
import { deadLetterPlan, readDeadLetters } from './dead-letters.ts'
import { runShareDrill, type ShareDrill } from './drills.ts'
import { SimShareGroup } from './group.ts'

export class ShareRun implements PartRun {
  readonly #context: ShareContext
  readonly #steps: Steps
  readonly #groups: SimShareGroup[] = []
  #lettersCreated: Promise<void> | undefined
  #letterCount = 0
  #isHealed = false

  constructor(cluster: SimCluster) {
    this.#context = cluster
    this.#steps = cluster.steps
  }

  get summary(): string {
    const sum = (name: 'delivered' | 'finished'): number =>
      this.#groups.reduce((total, { history }) => total + history.counts[name], 0)
    return `${sum('delivered')} shared deliveries, ${sum('finished')} finished, ${this.#letterCount} dead letters`
  }

  /** One group reads the first topic, and another one the input of any transactions. A topic that is recreated gets no resets. */
  startWorkload({ topics: [topic], hasDeletions, part }: SimCluster): void {
    if (topic !== undefined) void this.#start(this.#drawPlan(topic.name, topic.isCompacted), !hasDeletions)
    const transactions = part(TransactionRun)?.history
    if (transactions !== undefined) this.startGroup(INPUT, { transactions })
  }

  /** One more `read_committed` group. */
  startGroup(topicName: string, checks: Pick<GroupPlan, 'transactions' | 'log'>): void {
    void this.#start({ ...this.#drawPlan(topicName, false), ...checks }, true)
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

  async #start(plan: GroupPlan, mayReset: boolean): Promise<void> {
    const { brokers, newClient, world } = this.#context
    const { trace, random } = world
    const group = new SimShareGroup(this.#context, plan)
    group.isCalm = this.#isHealed
    this.#groups.push(group)
    await (this.#lettersCreated ??= new Admin().createTopic(newClient(), deadLetterPlan(brokers.length)))
    await group.configure()
    trace.add('shares', JSON.stringify({ ...group.plan, transactions: undefined }))
    group.startWorkers(randomInt(random, 2, 4))
    if (mayReset && random.next() < 0.4) void group.resetAtTimes()
  }
}
