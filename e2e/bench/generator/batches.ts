/** Seeded JSON records, and record batches that are encoded and compressed before the clock starts. */
import type { CompressionType } from '../../../broker/protocol/compression/compression.ts'
import { encodeBatch } from '../../../broker/protocol/records/encode-batch.ts'
import { RECORD_BATCH_OVERHEAD } from '../../../broker/protocol/records/record-batch.ts'
import { SeededRandom } from '../../../common/random.ts'

export interface BatchShape {
  readonly recordBytes: number
  /** Before compression. */
  readonly batchBytes: number
  readonly codec: CompressionType
}

export interface Batches {
  readonly pool: readonly Buffer[]
  /** Uncompressed bytes of the record values in each batch. */
  readonly valueBytes: number
}

const POOL_SIZE = 31
const RECORD_OVERHEAD = 10
const EVENTS = ['page_view', 'add_to_cart', 'checkout', 'search', 'login', 'refund']
const REGIONS = ['eu-west', 'eu-north', 'us-east', 'us-west', 'ap-south']

/** JSON events with repeated keys and random values, cut to exactly `recordBytes`. */
export function jsonRecords(count: number, recordBytes: number): string[] {
  const random = new SeededRandom(recordBytes)
  const below = (limit: number): number => Math.floor(random.next() * limit)
  return Array.from({ length: count }, () => {
    let text = '['
    while (text.length < recordBytes) {
      const event = {
        id: below(2 ** 32).toString(16),
        event: EVENTS[below(EVENTS.length)],
        user: below(1e6),
        region: REGIONS[below(REGIONS.length)],
        amount: below(1e5) / 100,
        path: `/products/${below(5000)}`,
      }
      text += `${JSON.stringify(event)},`
    }
    return text.slice(0, recordBytes)
  })
}

export function createBatches({ recordBytes, batchBytes, codec }: BatchShape): Batches {
  const count = Math.max(1, Math.floor((batchBytes - RECORD_BATCH_OVERHEAD) / (recordBytes + RECORD_OVERHEAD)))
  const timestamp = Date.now()
  const records = jsonRecords(count * POOL_SIZE, recordBytes).map((value) => ({ timestamp, key: null, value }))
  const pool = Array.from({ length: POOL_SIZE }, (_, index) =>
    encodeBatch({ records: records.slice(index * count, (index + 1) * count), compression: codec }),
  )
  return { pool, valueBytes: count * recordBytes }
}
