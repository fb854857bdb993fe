/** Random transactional clients: writers, a consume-transform-produce loop, zombies of both, and readers of any replica. */
import { MAX_CLIENT_EPOCH } from '../../broker/coordinator/transaction/transitions.ts'
import { randomInt } from '../../common/random.ts'
import type { SimClient } from '../client.ts'
import type { InterceptedRequest } from '../network.ts'
import { SimConsumer } from './consumer.ts'
import { COMPACTED, INPUT, OUTPUT, TOPICS, type TransactionContext } from './context.ts'
import { shardOf } from './invariants.ts'
import { SimProducer, type ProducerOptions } from './producer.ts'

const MAX_LATE_MS = 4000

/** One round of the loop, up to the end of its transaction. */
export async function transform(consumer: SimConsumer, producer: SimProducer): Promise<boolean> {
  const { values, endOffset } = await consumer.poll()
  const outputs = [...values.values()].map((source) => ({ source }))
  return (outputs.length === 0 || (await producer.send(OUTPUT, outputs))) && (await producer.sendOffset(endOffset))
}

export class TransactionWorkload {
  readonly #context: TransactionContext
  readonly #clients: SimClient[] = []
  /** The transactional ids that have not committed since `finish` was called. */
  readonly #awaited = new Set<string>()
  readonly #producers: ProducerOptions[]
  #isFinishing = false

  constructor(context: TransactionContext) {
    const newClient = (): SimClient => {
      const client = context.newClient()
      this.#clients.push(client)
      return client
    }
    this.#context = { ...context, newClient }
    this.#producers = ['writer-a', 'writer-b', 'loop'].map((transactionalId) => ({
      transactionalId,
      version: this.#chance(0.5) ? 1 : 2,
      timeoutMs: this.#between(2000, 10_000),
      hasRivals: this.#chance(0.3),
    }))
  }

  start(): void {
    const { network, trace } = this.#context.world
    trace.add('transactions', JSON.stringify(this.#producers))
    const lateRate = this.#chance(0.3) ? 0 : 0.06
    network.interceptor = (request) => {
      if (this.#isFinishing || !this.#mayBeLate(request) || !this.#chance(lateRate)) return false
      request.fail()
      network.scheduler.schedule(this.#between(0, this.#chance(0.5) ? 200 : MAX_LATE_MS), () => {
        trace.add(request.from, `a late ${request.name} reaches ${request.to}`)
        void request.deliver()
      })
      return true
    }
    for (const options of this.#producers) {
      void this.#produce(options, 5000)
      if (options.hasRivals === true) void this.#produce({ ...options, version: this.#chance(0.5) ? 1 : 2 }, 20_000)
    }
    for (const topic of TOPICS) void this.#consume(topic)
  }

  /** Waits for one more commit of each transactional id, then kills the clients, whatever they have open. */
  async finish(observer: SimClient): Promise<void> {
    this.#isFinishing = true
    for (const { transactionalId } of this.#producers) this.#awaited.add(transactionalId)
    await observer.sleep(MAX_LATE_MS + 500)
    while (this.#awaited.size > 0) await observer.sleep(100)
    for (const { process } of this.#clients) process.kill()
    await observer.sleep(500)
  }

  async #produce(options: ProducerOptions, maxGapMs: number): Promise<void> {
    const { transactionalId, version, timeoutMs } = options
    const producer = new SimProducer(this.#context, options)
    const consumer = transactionalId === 'loop' ? new SimConsumer(this.#context) : undefined
    const { client } = producer
    await producer.init()
    if (options.hasRivals !== true && this.#chance(0.5)) await this.#skipEpochs(producer)
    for (let isReady = true; ;) {
      if (this.#chance(0.6)) await client.sleep(this.#between(0, maxGapMs))
      if (!isReady) await producer.init(this.#chance(0.5))
      producer.begin()
      const isWritten = await (consumer === undefined ? this.#write(producer) : transform(consumer, producer))
      // Left to time out.
      if (this.#isFinishing && !this.#awaited.has(transactionalId) && timeoutMs < 4000) return
      if (!this.#isFinishing && this.#chance(0.4))
        await client.sleep(this.#between(0, this.#chance(0.1) ? 2 * timeoutMs : 1500))
      if (!isWritten) isReady = version === 2 && (await producer.abort())
      else if (!this.#isFinishing && this.#chance(0.3)) isReady = this.#chance(0.8) && (await producer.abort())
      else if (!this.#isFinishing && this.#chance(0.15)) {
        if (this.#chance(0.5)) await producer.commit()
        await client.sleep(this.#between(0, 2000))
        await producer.resumeCommit()
        isReady = false
      } else {
        isReady = await producer.commit()
        if (isReady) this.#awaited.delete(transactionalId)
      }
    }
  }

  async #write(producer: SimProducer): Promise<boolean> {
    const sends = Array.from({ length: this.#between(1, 3) }, () => {
      if (this.#chance(0.4)) return producer.send(INPUT, this.#chance(0.5) ? [{}] : [{}, {}])
      return producer.send(COMPACTED, [this.#chance(0.2) ? {} : { key: String(this.#between(0, 3)) }])
    })
    return (await Promise.all(sends)).every(Boolean)
  }

  async #consume(topic: string): Promise<void> {
    const consumer = new SimConsumer(this.#context)
    for (let offset = 0; ;) {
      await consumer.client.sleep(this.#between(1, 1500))
      const read = await consumer.fetch(consumer.client.anyBroker(), topic, offset, this.#between(1, 4000))
      offset = this.#chance(0.15) ? this.#between(0, offset) : (read?.endOffset ?? offset)
    }
  }

  /** Stands in for 32,000 InitProducerId requests: raises the epoch in memory, and has one more request write it. */
  async #skipEpochs(producer: SimProducer): Promise<void> {
    const { transactionalId } = producer.identity
    const shard = shardOf(this.#context, transactionalId)
    const current = shard?.transactions.get(transactionalId)
    if (current === undefined) return
    shard?.replay(
      { transactionalId, metadata: { ...current, producerEpoch: MAX_CLIENT_EPOCH - this.#between(1, 8) } },
      -1,
    )
    await producer.init()
  }

  #mayBeLate({ name, body }: InterceptedRequest): boolean {
    if (name.includes('Txn')) return true
    const producer =
      'transactionalId' in body && this.#producers.find((each) => each.transactionalId === body.transactionalId)
    if (producer === false || producer === undefined) return false
    // A late InitProducerId is a rival.
    return name === 'ProduceRequest' || producer.hasRivals === true
  }

  #chance(probability: number): boolean {
    return this.#context.world.random.next() < probability
  }

  #between(min: number, max: number): number {
    return randomInt(this.#context.world.random, min, max)
  }
}
