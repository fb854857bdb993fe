/** All that uses the cluster while it has faults, each with the ledger of what it was promised. */
import { isDeepStrictEqual } from 'node:util'
import { waitFor } from '../../common/testing/wait.ts'
import { describeTopic, endOffsets } from '../bench/generator/topic.ts'
import { KeyedLedger } from '../crash/keyed-ledger.ts'
import { KeyedLoad } from '../crash/keyed-load.ts'
import { partitionName } from '../crash/ledger.ts'
import { allTopics, Load, type LoadTarget } from '../crash/load.ts'
import { Programs } from '../crash/programs.ts'
import { compareLogs } from '../crash/read-back.ts'
import { Transfers } from '../crash/transfers.ts'
import { valueOf } from '../crash/value.ts'
import type { InteropClient } from '../interop/client.ts'
import type { JavaClients } from '../kafka/java-clients.ts'
import { GroupReads } from '../kubernetes/lib/group-reads.ts'
import type { BrokerProcess } from '../lib/broker.ts'
import type { Administrator } from './administrator.ts'
import { Migrations } from './migrations.ts'
import { DISABLED_TOPIC, RETAINED_TOPIC } from './topics.ts'

/** Of the crash suite's rates. The final checks read every record, here and on the peer. */
const PACE = 0.5
/** How long after all is well again clients may take to go on. */
const RECOVERY_MS = 60_000
const FINISH_MS = 120_000
const GROUP = 'readers'
const groupTopics = allTopics.filter(({ topic }) => topic !== DISABLED_TOPIC && topic !== RETAINED_TOPIC)

interface Setting extends LoadTarget {
  readonly javaClients: JavaClients
  readonly java: InteropClient
  readonly admin: Administrator
  /** Another cluster. It mirrors this one's topics, and is the source of its Mirror. */
  readonly peer: BrokerProcess
  /** Of any broker. */
  readonly dataFolder: string
  readonly seed: number
}

export class Loads {
  readonly migrations: Migrations
  /** Where {@link DISABLED_TOPIC} ended after its tiering was last turned off. No later record may be deleted. */
  disabledEnd = 0
  readonly #setting: Setting
  readonly #producers: Load
  readonly #transfers: Transfers
  readonly #keys = new KeyedLedger(valueOf)
  readonly #keyed: KeyedLoad
  readonly #groupReads = new GroupReads(GROUP)
  readonly #group = new Programs()
  readonly #violations: string[] = []

  constructor(setting: Setting) {
    const { tools, clients, bootstrap, seed } = setting
    this.#setting = setting
    this.migrations = new Migrations(setting, setting.admin, setting.peer)
    this.#producers = new Load(setting, PACE)
    this.#transfers = new Transfers(setting.javaClients, bootstrap, seed)
    this.#keyed = new KeyedLoad(clients, setting, setting.java, this.#keys, seed)
    const args = [bootstrap, GROUP, seed % 2 === 0 ? 'classic' : 'consumer', ...groupTopics.map(({ topic }) => topic)]
    this.#group.running.set(
      'the consumer group',
      tools.start('group-reader', args, (line) => this.#groupReads.add(line)),
    )
  }

  get violations(): string[] {
    const ledgers = [this.#setting.ledger, this.#transfers, this.#keys, this.#groupReads, this.migrations.ledger]
    return [...ledgers.flatMap(({ violations }) => violations), ...this.#violations]
  }

  async untilAcknowledged(): Promise<void> {
    const { ledger } = this.#setting
    const before = ledger.acknowledgedCount
    await this.#until('producers to get acknowledgements again', () => ledger.acknowledgedCount > before)
  }

  untilCommitted(): Promise<void> {
    return this.#transfers.waitForCommits()
  }

  /** Lets the producers deliver what they have, and the consumers read it. */
  async finish(): Promise<void> {
    await Promise.all([
      this.#producers.finish(FINISH_MS),
      this.#transfers.finish(),
      this.#keyed.finish(FINISH_MS),
      this.migrations.finish(),
    ])
    const { admin, peer } = this.#setting
    for (const { topic } of allTopics) {
      const ends = await admin.endOffsets(topic)
      await admin.persist(`the peer's copy of ${topic}`, async () =>
        isDeepStrictEqual(await endOffsets(await describeTopic(peer, topic)), ends),
      )
      if (!groupTopics.some((each) => each.topic === topic)) continue
      await this.#until(`the consumer group to commit all of ${topic}`, () =>
        ends.entries().every(([partition, end]) => this.#groupReads.committed(partitionName(topic, partition)) === end),
      )
    }
    await this.#group.finish(FINISH_MS)
  }

  /** Reads everything, here and on the peer. */
  async check(): Promise<void> {
    const { tools, ledger, peer } = this.#setting
    for (const [where, { bootstrap }] of Object.entries({ 'the cluster': this.#setting, "the peer's copy": peer })) {
      const known = ledger.violations.length
      const { bounds, recordCount } = await compareLogs(
        (args, onLine) => tools.start('log-reader', [bootstrap, ...args], onLine),
        allTopics,
        ledger,
      )
      for (const [name, [start]] of bounds) {
        const allowed = name.startsWith(RETAINED_TOPIC)
          ? Infinity
          : name.startsWith(DISABLED_TOPIC)
            ? this.disabledEnd
            : 0
        if (start > allowed) ledger.violations.push(`${name} lost its records from ${allowed} to ${start}`)
      }
      console.log(`read back from ${where}: ${recordCount} records, ${ledger.violations.length - known} violations`)
    }
    this.#violations.push(...(await this.migrations.check()))
    console.log(`acknowledged: ${ledger.acknowledgedCount} records; seen by the follower: ${ledger.seenCount}`)
    console.log(`keys: ${this.#keys.acknowledgedCount} records acknowledged, ${this.#keyed.counts.left} left`)
    console.log(this.#transfers.describe())
  }

  killAll(): void {
    for (const load of [this.#producers, this.#transfers, this.#keyed, this.#group, this.migrations]) load.killAll()
  }

  async #until(what: string, holds: () => boolean): Promise<void> {
    await waitFor(what, RECOVERY_MS, () => {
      const dead =
        this.#producers.findDead() ?? this.#keyed.findDead() ?? this.#group.findDead() ?? this.migrations.findDead()
      if (dead !== undefined) throw new Error(dead)
      return holds() || undefined
    })
  }
}
