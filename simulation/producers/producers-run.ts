/** Producers that reset and reuse their sequences, and the drills of producer state. */
import assert from 'node:assert/strict'
import { FIRST_MIRRORED_PRODUCER_ID } from '../../broker/protocol/producer-ids.ts'
import { randomInt } from '../../common/random.ts'
import type { SimClient } from '../client.ts'
import type { PartRun, SimCluster } from '../cluster.ts'
import type { Steps } from '../steps.ts'
import { CarelessProducer, type SentBatch, TOPIC } from './careless-producer.ts'

const EXPIRY_MS = 240_000
export const PRODUCER_DRILLS = ['reusedSequences', 'expiryAfterRestart', 'madeUpId'] as const
export const PRODUCER_DRILL_CONFIGS: Readonly<Record<string, string>> = {
  'producer.id.expiration.ms': String(EXPIRY_MS),
  'log.retention.check.interval.ms': '500',
}

export class ProducersRun implements PartRun {
  readonly #cluster: SimCluster
  readonly #client: SimClient
  readonly #acknowledged = new Map<number, SentBatch>()
  #workload: Promise<unknown> | undefined
  #isHealed = false

  constructor(cluster: SimCluster) {
    this.#cluster = cluster
    this.#client = cluster.newClient()
  }

  get summary(): string {
    return `${this.#acknowledged.size} records of careless producers`
  }

  startWorkload(): void {
    this.#workload = this.#createTopic().then(() => Promise.all([this.#produce(), this.#produce()]))
    // `settle` reports the failure.
    this.#workload.catch(() => undefined)
  }

  heal(): void {
    this.#isHealed = true
  }

  async settle(steps: Steps): Promise<void> {
    await steps.complete('careless producers finish', this.#readAll())
  }

  async runDrill(name: (typeof PRODUCER_DRILLS)[number]): Promise<void> {
    await this.#cluster.steps.complete(
      'the drill ends',
      this.#createTopic().then(() => this[name]()),
    )
  }

  async reusedSequences(): Promise<void> {
    const producer = await this.#newProducer()
    for (let step = 0; step < 200; step++) await producer.step()
  }

  async expiryAfterRestart(): Promise<void> {
    const producer = await this.#newProducer()
    await producer.sendNew()
    await this.#restartBrokers()
    await producer.retry(0)
    const isForgotten = (): boolean =>
      this.#cluster.brokers.every(({ broker }) => broker?.logs.producerLimit.count === 0)
    await this.#client.until('a restart does not renew idle producers', isForgotten, { patienceMs: EXPIRY_MS / 6 })
  }

  async madeUpId(): Promise<void> {
    await (await this.#newProducer(FIRST_MIRRORED_PRODUCER_ID - 1)).sendNew()
    await this.#restartBrokers()
    const { producerId } = await this.#cluster.workload.producerId(this.#client)
    assert.ok(producerId < FIRST_MIRRORED_PRODUCER_ID, 'no mirrored producer id is handed out')
  }

  async #restartBrokers(): Promise<void> {
    for (const node of this.#cluster.brokers) await new Promise<void>((resolve) => node.stop(resolve))
    for (const node of this.#cluster.brokers) node.start()
    await this.#client.untilSeen(() => this.#cluster.probe.leader(TOPIC, 0) !== undefined)
  }

  async #createTopic(): Promise<void> {
    const replicas = Math.min(3, this.#cluster.brokers.length)
    const plan = { name: TOPIC, partitions: 1, replicas, minIsr: Math.ceil(replicas / 2), isCompacted: false }
    await this.#cluster.admin.createTopic(this.#client, { ...plan, configs: { 'retention.ms': '-1' } })
  }

  async #newProducer(madeUpId?: number): Promise<CarelessProducer> {
    const { workload, newClient } = this.#cluster
    const client = newClient()
    const producerId = madeUpId ?? (await workload.producerId(client)).producerId
    return new CarelessProducer(client, workload, producerId, this.#acknowledged)
  }

  async #produce(): Promise<void> {
    const producer = await this.#newProducer()
    while (!this.#isHealed) {
      await producer.step()
      await this.#client.sleep(randomInt(this.#client.random, 2, 400))
    }
  }

  async #readAll(): Promise<void> {
    await this.#workload
    let stored = new Map<number, string>()
    for (const [offset, { value }] of this.#acknowledged) {
      if (!stored.has(offset))
        stored = await this.#client.until('acknowledged records stay', () => this.#readAt(offset))
      assert.equal(stored.get(offset), value, 'acknowledged records stay')
    }
  }

  async #readAt(offset: number): Promise<Map<number, string> | undefined> {
    const topic = await this.#client.topic(TOPIC)
    const read = topic && (await this.#cluster.workload.fetch(this.#client, topic, 0, offset, 100))
    return read?.records.has(offset) === true ? read.records : undefined
  }
}
