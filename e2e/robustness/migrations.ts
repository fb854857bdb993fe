/**
 * One topic after the other moves here from another cluster: it is written there, mirrored and tiered here, promoted, and then
 * written here. A share group works on it all along. A producer's name tells the workers what to do with its records.
 */
import { asError } from '../../common/as-error.ts'
import { waitFor } from '../../common/testing/wait.ts'
import type { Promotion } from '../../crds/types/mirror.ts'
import { LOCAL_NAMESPACE } from '../../crds/types/resource.ts'
import { createTopic, endOffsets, openTopic } from '../bench/generator/topic.ts'
import type { Address } from '../bench/wire-client.ts'
import { Ledger, partitionName } from '../crash/ledger.ts'
import { type LoadTarget, startProducer } from '../crash/load.ts'
import { Programs } from '../crash/programs.ts'
import { compareLogs } from '../crash/read-back.ts'
import { valueOf } from '../crash/value.ts'
import { parseBootstrap } from '../lib/bootstrap.ts'
import type { BrokerProcess } from '../lib/broker.ts'
import { ShareGroup } from '../lib/share-group.ts'
import { Ledger as ShareLedger } from '../queues/ledger.ts'
import { bySource, enableDeadLetters, readTopic } from '../queues/topics.ts'
import type { Administrator } from './administrator.ts'
import { BROKER_COUNT } from './cluster.ts'
import { TIERED } from './topics.ts'

const MIRROR = { namespace: LOCAL_NAMESPACE, name: 'peer' }
const GROUP = 'workers'
const PARTITIONS = 2
const DELIVERY_LIMIT = 5
const OFFSET_GAP = 1_000_000
const FINISH_MS = 120_000

export class Migrations {
  /** Apart from the other producers', whose progress shows that the cluster works. */
  readonly ledger = new Ledger()
  readonly #target: LoadTarget
  readonly #admin: Administrator
  readonly #source: BrokerProcess
  readonly #producers = new Programs()
  readonly #workers = new Programs()
  /** By topic. The last one is in use. */
  readonly #shareLedgers = new Map<string, ShareLedger>()
  readonly #promotions: Promotion[] = []
  #deadLetters = ''
  #isBusy = false
  #failure: string | undefined

  constructor(target: LoadTarget, admin: Administrator, source: BrokerProcess) {
    this.#target = { ...target, ledger: this.ledger }
    this.#admin = admin
    this.#source = source
  }

  get #topic(): string {
    return `jobs-${this.#shareLedgers.size}`
  }

  get #isPromoted(): boolean {
    return this.#promotions.length === this.#shareLedgers.size
  }

  /** For a cluster without faults. */
  async start(): Promise<void> {
    const [address] = parseBootstrap(this.#target.bootstrap)
    const group = new ShareGroup(address, GROUP, '')
    await group.configure({ 'share.auto.offset.reset': 'earliest' })
    this.#deadLetters = await enableDeadLetters(address, group, BROKER_COUNT)
    await this.#admin.configure(this.#deadLetters, TIERED)
    const source = { bootstrapServers: [this.#source.bootstrap], tls: false }
    await this.#admin.store.create({
      kind: 'Mirror',
      metadata: MIRROR,
      spec: { source, topics: ['jobs-*'], config: TIERED },
    })
    this.advance('Forced')
    await this.#untilIdle()
  }

  /** Begins the promotion or, after one, the next topic, unless the last step is still under way. Other faults go on meanwhile. */
  advance(mode: 'Planned' | 'Forced'): void {
    if (this.#isBusy) return
    this.#isBusy = true
    void (this.#isPromoted ? this.#drain().then(() => this.#begin()) : this.#promote(mode))
      .catch((error: unknown) => (this.#failure = asError(error).stack))
      .finally(() => (this.#isBusy = false))
  }

  findDead(): string | undefined {
    return this.#failure ?? this.#producers.findDead() ?? this.#workers.findDead()
  }

  /** Promotes the last topic, and lets the workers finish it. */
  async finish(): Promise<void> {
    await this.#untilIdle()
    if (!this.#isPromoted) this.advance('Forced')
    await this.#untilIdle()
    await this.#drain()
  }

  /** Compares the topics with the ledger, and returns the share group's violations. */
  async check(): Promise<string[]> {
    const { tools, bootstrap, ledger } = this.#target
    const topics = [...this.#shareLedgers.keys()].map((topic) => ({ topic, partitions: PARTITIONS }))
    const { logs, bounds } = await compareLogs(
      (args, onLine) => tools.start('log-reader', [bootstrap, ...args], onLine),
      topics,
      ledger,
    )
    const letters = await readTopic(tools, parseBootstrap(bootstrap)[0], this.#deadLetters)
    const modes = this.#promotions.map(({ mode }) => mode).join(', ')
    console.log(`promotions: ${modes}; dead letters: ${letters.length}`)
    const trimmed = [...bounds].flatMap(([name, [start]]) =>
      start > 0 ? `${name} lost its records below ${start}` : [],
    )
    const violations = [...this.#shareLedgers].flatMap(([topic, shareLedger]) => {
      const records = new Map<string, string>()
      for (let partition = 0; partition < PARTITIONS; partition++) {
        for (const [offset, { producer, sequence }] of logs.get(partitionName(topic, partition)) ?? [])
          records.set(`${partition}:${offset}`, valueOf(producer, sequence))
      }
      const own = bySource(letters.filter(({ headers }) => headers['__dlq.errors.topic'] === topic))
      return shareLedger
        .violations(records, own, DELIVERY_LIMIT)
        .map((text) => `${topic}: ${text.replace(/ [a-z]{20,}\)/, ')')}`)
    })
    return [...trimmed, ...violations]
  }

  killAll(): void {
    this.#producers.killAll()
    this.#workers.killAll()
  }

  async #begin(): Promise<void> {
    const { tools, bootstrap } = this.#target
    const shareLedger = new ShareLedger()
    this.#shareLedgers.set(`jobs-${this.#shareLedgers.size + 1}`, shareLedger)
    await createTopic(this.#source, this.#topic, PARTITIONS, 1)
    this.#produce(this.#source.bootstrap, 'flaky', 'invalid')
    // The workers would create a topic that is missing.
    await this.#untilState('Following')
    const workers = tools.start('share-workers', [bootstrap, GROUP, this.#topic, '3'], (line) => shareLedger.add(line))
    this.#workers.running.set('the share group', workers)
  }

  async #promote(mode: 'Planned' | 'Forced'): Promise<void> {
    const topic = this.#topic
    await this.#producers.finish(FINISH_MS)
    if (mode === 'Forced') {
      // Without lag it may lose nothing.
      const ends = await endOffsets(await openTopic(this.#source, topic))
      const hasCaughtUp = async (): Promise<boolean> =>
        (await this.#admin.endOffsets(topic)).entries().every(([partition, end]) => end === ends.get(partition))
      await this.#admin.persist(`the copy of ${topic}`, hasCaughtUp, Infinity)
      for (const [partition, end] of ends) this.ledger.allowGap(partitionName(topic, partition), end, end + OFFSET_GAP)
    }
    this.#promotions.push({ topic, mode, ...(mode === 'Forced' && { offsetGap: OFFSET_GAP }) })
    const operation = { op: 'add', path: '/spec/promote', value: this.#promotions } as const
    await this.#admin.persist('the store', () => this.#admin.store.patch('Mirror', MIRROR, [operation]))
    await this.#untilState('Promoted')
    this.#produce(this.#target.bootstrap, 'ok', 'failing')
    const promotedEnds = await this.#admin.endOffsets(topic)
    const isWritten = async (): Promise<boolean> =>
      (await this.#admin.endOffsets(topic))
        .entries()
        .every(([partition, end]) => end > (promotedEnds.get(partition) ?? 0))
    await this.#admin.persist(`writes to ${topic}`, isWritten, Infinity)
  }

  async #drain(): Promise<void> {
    if (this.#shareLedgers.size === 0) return
    await this.#producers.finish(FINISH_MS)
    const isDone = async (broker: Address): Promise<boolean> =>
      (await new ShareGroup(broker, GROUP, this.#topic).lag()) === 0
    await this.#admin.persist(`the workers to finish ${this.#topic}`, isDone, 2 * FINISH_MS)
    this.#workers.killAll()
  }

  #produce(bootstrap: string, frequent: string, rare: string): void {
    for (const [name, perSecond] of [
      [frequent, 15],
      [rare, 1],
    ] as const) {
      const producer = { name, program: 'librdkafka', isIdempotent: true, codec: 'lz4', perSecond } as const
      const topics = [{ topic: this.#topic, partitions: PARTITIONS }]
      this.#producers.running.set(name, startProducer({ ...this.#target, bootstrap }, producer, topics))
    }
  }

  /** Faults may hold it up for as long as they go on. */
  async #untilState(wanted: string): Promise<void> {
    const hasState = async (): Promise<boolean> => {
      const { topics = [] } = (await this.#admin.store.get('Mirror', MIRROR))?.status ?? {}
      return topics.some(({ name, state }) => name === this.#topic && state === wanted)
    }
    await this.#admin.persist(`${this.#topic} to be ${wanted}`, hasState, Infinity)
  }

  async #untilIdle(): Promise<void> {
    await waitFor(`the migration of ${this.#topic} to go on`, FINISH_MS, () => {
      const dead = this.findDead()
      if (dead !== undefined) throw new Error(dead)
      return this.#isBusy ? undefined : true
    })
  }
}
