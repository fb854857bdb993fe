/** All that uses the broker while it is being killed, each with the ledger of what it was promised. */
import { SeededRandom } from '../../common/random.ts'
import type { InteropClient } from '../interop/client.ts'
import type { InstalledClients } from '../interop/install-clients.ts'
import type { JavaClients } from '../kafka/java-clients.ts'
import type { KafkaTools } from '../kafka/tools.ts'
import type { BrokerProcess } from '../lib/broker.ts'
import { Committers } from './committers.ts'
import { GroupChurn } from './group-churn.ts'
import { KeyedLedger } from './keyed-ledger.ts'
import { KeyedLoad } from './keyed-load.ts'
import { Ledger } from './ledger.ts'
import { Load } from './load.ts'
import { OffsetLedger } from './offset-ledger.ts'
import { TopicChurn } from './topic-churn.ts'
import { Transfers } from './transfers.ts'
import { valueOf } from './value.ts'

/** How long producers may take to deliver what they have when the kills are over. */
const finishTimeoutMs = 120_000

export class Loads {
  /** Of the records of the topics that are not compacted. */
  readonly ledger = new Ledger()
  readonly #offsets = new OffsetLedger()
  readonly #keys = new KeyedLedger(valueOf)
  readonly #producers: Load
  readonly #committers: Committers
  readonly #keyed: KeyedLoad
  readonly #churn: TopicChurn
  readonly #groups: GroupChurn
  readonly #transfers: Transfers

  constructor(
    tools: KafkaTools,
    clients: InstalledClients,
    javaClients: JavaClients,
    broker: BrokerProcess,
    admin: InteropClient,
    seed: number,
  ) {
    this.#producers = new Load({ tools, clients, bootstrap: broker.bootstrap, ledger: this.ledger })
    this.#committers = new Committers(clients, broker, this.#offsets, seed + 2)
    this.#keyed = new KeyedLoad(clients, broker, admin, this.#keys, seed + 10)
    this.#churn = new TopicChurn(admin, new SeededRandom(seed + 1))
    this.#churn.start()
    this.#groups = new GroupChurn(broker, seed + 20)
    this.#groups.start()
    this.#transfers = new Transfers(javaClients, broker.bootstrap, seed + 30)
  }

  get violations(): string[] {
    const ledgers = [this.ledger, this.#offsets, this.#keys, this.#groups, this.#churn, this.#transfers]
    return ledgers.flatMap(({ violations }) => violations)
  }

  get deletedTopics(): ReadonlySet<string> {
    return this.#churn.deletedTopics
  }

  hasCommitsInFlight(): boolean {
    return this.#offsets.inFlightCount > 0
  }

  isRebalancing(): boolean {
    return this.#groups.isRebalancing
  }

  /** A sentence about a program that has ended although nobody told it to. */
  findDead(): string | undefined {
    return this.#producers.findDead() ?? this.#committers.findDead() ?? this.#keyed.findDead()
  }

  /** `thoroughly`: also what takes long. */
  async checkAfterRestart(thoroughly: boolean): Promise<void> {
    this.#churn.noteRestart()
    await Promise.all([this.#committers.check(), this.#groups.settle(), this.#transfers.waitForCommits()])
    if (thoroughly) await this.#keyed.check()
  }

  /** Lets all of them deliver what they have, ends them, and compares for the last time. */
  async finish(): Promise<void> {
    await this.#groups.settle()
    await this.#groups.stop()
    await Promise.all([
      this.#producers.finish(finishTimeoutMs),
      this.#committers.finish(finishTimeoutMs),
      this.#keyed.finish(finishTimeoutMs),
      this.#transfers.finish(),
    ])
    await this.#churn.stop()
  }

  async killAll(): Promise<void> {
    this.#churn.abandon()
    this.#producers.killAll()
    this.#committers.killAll()
    this.#keyed.killAll()
    this.#transfers.killAll()
    await this.#groups.stop()
  }

  /** What was done, in lines. */
  describe(): string {
    const { ledger } = this
    return [
      `acknowledged: ${ledger.acknowledgedCount} records; seen by the follower: ${ledger.seenCount}`,
      `offsets: ${JSON.stringify(this.#offsets.counts)}`,
      `keys: ${this.#keys.acknowledgedCount} records acknowledged, ${JSON.stringify(this.#keyed.counts)}`,
      `groups: ${this.#groups.describe()}`,
      `topics: ${JSON.stringify(this.#churn.counts)}`,
      this.#transfers.describe(),
    ].join('\n')
  }
}
