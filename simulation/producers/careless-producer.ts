/** An idempotent producer that does what real ones do with their sequences: it retries late, counts anew, and reuses them. */
import assert from 'node:assert/strict'
import { ErrorCode } from '../../broker/protocol/error-codes.ts'
import { encodeBatch } from '../../broker/protocol/records/encode-batch.ts'
import { randomInt } from '../../common/random.ts'
import type { SimClient } from '../client.ts'
import type { Workload } from '../workload.ts'

export const TOPIC = 'sequences'

export interface SentBatch {
  readonly baseSequence: number
  readonly value: string
  readonly timestamp: number
}

export class CarelessProducer {
  readonly #client: SimClient
  readonly #workload: Workload
  readonly #producerId: number
  /** By offset; shared by the producers of the topic. */
  readonly #acknowledged: Map<number, SentBatch>
  #producerEpoch = 0
  /** By sequence, since each batch has one record. Without an offset once its sequence was used twice. */
  #sent: { readonly batch: SentBatch; offset: number | undefined }[] = []
  /** Serves as timestamp, so all of them are decades old. */
  #serial = 0

  constructor(client: SimClient, workload: Workload, producerId: number, acknowledged: Map<number, SentBatch>) {
    this.#client = client
    this.#workload = workload
    this.#producerId = producerId
    this.#acknowledged = acknowledged
  }

  async step(): Promise<void> {
    const { random } = this.#client
    const last = this.#sent.length - 1
    const choice = last < 1 ? 1 : random.next()
    if (choice < 0.15) await this.retry(randomInt(random, 0, last))
    else if (choice < 0.25) await this.retry(last, true)
    else if (choice < 0.3) await this.sendNew(last)
    else if (choice < 0.33) await this.sendNew(randomInt(random, 0, last))
    else if (choice < 0.38) await this.sendNew(0, this.#sent[0]?.batch.value)
    else await this.sendNew()
  }

  async sendNew(
    baseSequence: number = this.#sent.length,
    value = `${this.#producerId}-${this.#serial}`,
  ): Promise<void> {
    const batch = { baseSequence, value, timestamp: this.#serial++ }
    const offset = await this.#send(batch)
    if (offset === undefined) {
      assert.ok(baseSequence < this.#sent.length - 1, 'a producer that reuses at most its last sequence goes on')
      this.#producerEpoch++
      this.#sent = []
      return
    }
    assert.ok(!this.#acknowledged.has(offset), 'new records get a new offset')
    this.#acknowledged.set(offset, batch)
    this.#sent[baseSequence] = { batch, offset: baseSequence < this.#sent.length ? undefined : offset }
  }

  async retry(sequence: number, hasNewTimestamp = false): Promise<void> {
    const sent = this.#sent[sequence]
    if (sent?.offset === undefined) return
    const offset = await this.#send(hasNewTimestamp ? { ...sent.batch, timestamp: this.#serial++ } : sent.batch)
    assert.equal(offset, sent.offset, 'a retry gets its first offset')
  }

  /** Repeats the request until it has an offset, or is out of order. */
  async #send({ baseSequence, value, timestamp }: SentBatch): Promise<number | undefined> {
    const client = this.#client
    const producer = { producerId: this.#producerId, producerEpoch: this.#producerEpoch, baseSequence }
    const records = encodeBatch({ ...producer, records: [{ key: null, value, timestamp }] })
    for (;;) {
      const leader = (await client.topic(TOPIC))?.leaders.get(0)
      const answer = leader === undefined ? undefined : await this.#workload.append(client, leader, TOPIC, 0, records)
      if (answer?.errorCode === ErrorCode.NONE) return answer.baseOffset
      if (answer?.errorCode === ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER) return undefined
      await client.sleep(randomInt(client.random, 20, 300))
    }
  }
}
