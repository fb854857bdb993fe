/** A topic of one partition whose records follow from their offsets, so that any read can be checked. */
import assert from 'node:assert/strict'
import { waitFor } from '../../common/testing/wait.ts'
import type { DescribedTopic, InteropClient } from '../interop/client.ts'
import { bytesToText } from '../interop/kcat.ts'

export const BROKER_CONFIG = {
  'remote.log.manager.task.interval.ms': '200',
  'ottla.remote.delete.delay.ms': '500',
  'log.retention.check.interval.ms': '200',
}
export const SMALL_SEGMENTS = { 'segment.bytes': '1048576', 'retention.ms': '-1' }
export const TIERED = { ...SMALL_SEGMENTS, 'remote.storage.enable': 'true', 'local.retention.bytes': '1' }
/** Three records fill a segment. */
export const VALUE_BYTES = 300_000
/** ListOffsets' timestamp for the first offset on the volume. */
export const EARLIEST_LOCAL = -4

export function until(what: string, isDone: () => Promise<boolean> | boolean): Promise<unknown> {
  return waitFor(what, 90_000, async () => (await isDone()) || undefined, 100)
}

export function timestampOf(offset: number): number {
  return 1_700_000_000_000 + 1000 * offset
}

export class TieredTopic {
  readonly name: string
  readonly #admin: InteropClient
  endOffset = 0

  private constructor(admin: InteropClient, name: string) {
    this.#admin = admin
    this.name = name
  }

  static async create(admin: InteropClient, name: string, config: Record<string, string>): Promise<TieredTopic> {
    await admin.call('createTopic', { topic: name, partitions: 1, config })
    return new TieredTopic(admin, name)
  }

  async write(count: number): Promise<void> {
    const offsets = Array.from({ length: count }, (_, index) => this.endOffset + index)
    const records = offsets.map((offset) => ({
      key: null,
      value: this.#valueOf(offset).toString('base64'),
      headers: [],
      timestamp: timestampOf(offset),
    }))
    const request = { topic: this.name, partition: 0, codec: 'none', idempotent: true, records } as const
    assert.deepEqual(await this.#admin.write(request), offsets)
    this.endOffset += count
  }

  /** The clients have no reset policy, so OFFSET_OUT_OF_RANGE fails the read. */
  async assertReads(
    client: InteropClient,
    offset: number,
    endOffset = this.endOffset,
    timeoutMs = 20_000,
  ): Promise<void> {
    const count = endOffset - offset
    const records = await client.read({ topic: this.name, partition: 0, offset, count, timeoutMs })
    assert.deepEqual(
      records.slice(0, count).map((record) => [record.offset, record.timestamp, record.value]),
      Array.from({ length: count }, (_, index) => offset + index).map((each) => [
        each,
        timestampOf(each),
        bytesToText(this.#valueOf(each)),
      ]),
    )
  }

  async offsetAt(at: number | 'earliest' | 'maxTimestamp', client = this.#admin): Promise<number> {
    return (await client.call<{ offset: number }>('listOffset', { topic: this.name, partition: 0, at })).offset
  }

  /** Until the leader has only the last segment on its volume. */
  untilOffloaded(): Promise<unknown> {
    return until(
      `${this.name} to be offloaded`,
      async () => (await this.offsetAt(EARLIEST_LOCAL)) >= this.endOffset - 3,
    )
  }

  alter(key: string, value: string): Promise<unknown> {
    return this.#admin.call('alterConfig', { topic: this.name, key, value })
  }

  describe(): Promise<DescribedTopic> {
    return this.#admin.call('describeTopic', { topic: this.name })
  }

  #valueOf(offset: number): Buffer {
    return Buffer.alloc(VALUE_BYTES, `${this.name} ${offset} `)
  }
}
