/** Small logs with gaps, markers and deleted records, written by raw requests, and what a consumer must get from them. */
import * as recordBatch from '../../broker/protocol/records/record-batch.ts'
import { decodeRecords } from '../../broker/protocol/records/record.ts'
import { sleep, waitFor } from '../../common/testing/wait.ts'
import { batch, produceBody, type Session, TIMEOUT_MS, valuesOf } from '../differential/session.ts'
import type { ReadRequest } from './client.ts'

export const LATEST = -1
export const EARLIEST = -2
export const EARLIEST_LOCAL = -4

type Isolation = NonNullable<ReadRequest['isolation']>

interface LedgerRecord {
  readonly offset: number
  readonly key: string
  readonly value: string
  readonly writer: Producer | undefined
  state: 'committed' | 'aborted' | 'open'
}

type Producer = Awaited<ReturnType<Session['producer']>> & { baseSequence: number }

const SEGMENT_MS = 200
const COMPACTED = {
  'cleanup.policy': 'compact',
  'segment.ms': String(SEGMENT_MS),
  'min.cleanable.dirty.ratio': '0.001',
  'delete.retention.ms': '0',
}

/** One partition, and the records that it retains. */
export class Ledger {
  readonly topic: string
  /** Of the broker that has it now. */
  session: Session
  records: LedgerRecord[] = []
  hasTransactions = false

  constructor(session: Session, topic: string) {
    this.session = session
    this.topic = topic
  }

  async producer(transactionalName?: string): Promise<Producer> {
    const id = transactionalName === undefined ? null : `${this.topic}-${transactionalName}`
    return { ...(await this.session.producer(id)), baseSequence: 0 }
  }

  /** Writes one compressed batch, with a record for each letter of `keys`. */
  async write(keys: string, producer?: Producer): Promise<void> {
    const { session, topic } = this
    const transactionalId = producer?.transactionalId ?? null
    if (producer !== undefined && transactionalId !== null) {
      this.hasTransactions = true
      await waitFor('the previous transaction to end', TIMEOUT_MS, async () => {
        const response = await session.send('AddPartitionsToTxn', 3, {
          v3AndBelowTransactionalId: transactionalId,
          v3AndBelowProducerId: producer.producerId,
          v3AndBelowProducerEpoch: producer.producerEpoch,
          v3AndBelowTopics: [{ name: topic, partitions: [0] }],
        })
        return valuesOf(response, /errorCode$/i).every((code) => code === 0) || undefined
      })
    }
    const firstOffset = await this.offset(LATEST)
    const records = keys.split('').map((key, i) => {
      return { offset: firstOffset + i, key, value: `${key} at ${firstOffset + i}` }
    })
    const encoded = batch({
      records: records.map(({ key, value }) => ({ key, value, timestamp: Date.now() })),
      compression: 'gzip',
      isTransactional: transactionalId !== null,
      ...producer,
    })
    await session.require('Produce', 9, { ...produceBody(topic, encoded), transactionalId })
    if (producer !== undefined) producer.baseSequence += keys.length
    const state = transactionalId === null ? 'committed' : 'open'
    this.records.push(...records.map((record): LedgerRecord => ({ ...record, writer: producer, state })))
  }

  async end(producer: Producer, state: 'committed' | 'aborted'): Promise<void> {
    const markerOffset = await this.offset(LATEST)
    const { transactionalId, producerId, producerEpoch } = producer
    await this.session.require('EndTxn', 3, {
      transactionalId,
      producerId,
      producerEpoch,
      committed: state === 'committed',
    })
    await this.until('a marker', async () => (await this.offset(LATEST)) > markerOffset)
    for (const record of this.records) if (record.writer === producer && record.state === 'open') record.state = state
  }

  async deleteBefore(offset: number): Promise<void> {
    const topics = [{ name: this.topic, partitions: [{ partitionIndex: 0, offset }] }]
    await this.session.require('DeleteRecords', 2, { topics, timeoutMs: TIMEOUT_MS })
    this.records = this.records.filter((record) => record.offset >= offset)
  }

  /** Starts a segment with a record of the key `lastKey`, and waits until all before it is compacted. */
  async compact(lastKey: string): Promise<void> {
    await sleep(2 * SEGMENT_MS)
    const committed = this.records.filter(({ state }) => state === 'committed')
    this.records = committed.filter((record) => committed.findLast(({ key }) => key === record.key) === record)
    await this.write(lastKey)
    const expected = this.records.map(({ offset }) => offset).join()
    await this.until('compaction', async () => (await this.#storedOffsets()).join() === expected)
  }

  async alter(config: Readonly<Record<string, string>>): Promise<void> {
    const configs = Object.entries(config).map(([name, value]) => ({ name, value, configOperation: 0 }))
    const resources = [{ resourceType: 2, resourceName: this.topic, configs }]
    await this.session.require('IncrementalAlterConfigs', 1, { resources })
  }

  async offset(timestamp: number, isolation: Isolation = 'read_uncommitted'): Promise<number> {
    const topics = [{ name: this.topic, partitions: [{ partitionIndex: 0, timestamp }] }]
    const isolationLevel = isolation === 'read_committed' ? 1 : 0
    return waitFor(`an offset of ${this.topic}`, 60_000, async () => {
      const response = await this.session.send('ListOffsets', 8, { replicaId: -1, isolationLevel, topics })
      return valuesOf(response, /^errorCode$/)[0] === 0 ? Number(valuesOf(response, /^offset$/)[0]) : undefined
    })
  }

  async until(what: string, isDone: () => Promise<boolean>): Promise<void> {
    await waitFor(`${what} in ${this.topic}`, 90_000, async () => (await isDone()) || undefined, 100)
  }

  /** What a consumer must get, from the start on. */
  visible(isolation: Isolation): LedgerRecord[] {
    if (isolation === 'read_uncommitted') return this.records
    const stableOffset = this.records.find(({ state }) => state === 'open')?.offset ?? Infinity
    return this.records.filter(({ offset, state }) => state === 'committed' && offset < stableOffset)
  }

  /** The start, the middle of each run of offsets that give a consumer nothing, the offset after the last record, and the end. */
  async positions(isolation: Isolation): Promise<number[]> {
    const [startOffset, endOffset] = [await this.offset(EARLIEST), await this.offset(LATEST, isolation)]
    const positions = [startOffset]
    let gapOffset = startOffset
    for (const offset of [...this.visible(isolation).map((record) => record.offset), endOffset]) {
      if (offset === endOffset) positions.push(gapOffset)
      if (offset > gapOffset) positions.push(Math.floor((gapOffset + offset) / 2))
      gapOffset = offset + 1
    }
    return [...new Set([...positions, endOffset])]
  }

  async #storedOffsets(): Promise<number[]> {
    const offsets: number[] = []
    for (let fetchOffset = 0, endOffset = await this.offset(LATEST); fetchOffset < endOffset;) {
      const topics = [{ topic: this.topic, partitions: [{ partition: 0, fetchOffset, partitionMaxBytes: 100_000 }] }]
      const [bytes] = valuesOf(await this.session.require('Fetch', 12, { topics }), /^records$/) as [Buffer]
      for (const position of recordBatch.batchPositions(bytes)) {
        if (!recordBatch.isControlBatch(bytes, position))
          offsets.push(...[...decodeRecords(bytes, position)].map(({ offset }) => offset))
        fetchOffset = recordBatch.nextOffset(bytes, position)
      }
    }
    return offsets
  }
}

interface Shape {
  readonly config?: Readonly<Record<string, string>>
  readonly write: (log: Ledger) => Promise<void>
}

/** Two transactions that overlap, of which the first aborts; then one that commits, and one that aborts. */
async function writeTransactions(log: Ledger): Promise<void> {
  const [one, other] = [await log.producer('one'), await log.producer('other')]
  await log.write('abc', one)
  await log.write('ad', other)
  await log.write('e', one)
  await log.end(one, 'aborted')
  await log.end(other, 'committed')
  await log.write('df', one)
  await log.end(one, 'committed')
  await log.write('gh', other)
  await log.end(other, 'aborted')
}

export const SHAPES = {
  /** Gaps at the start, of whole batches, and at both ends of a batch; and an idempotent producer's last batch, which is empty. */
  compacted: {
    config: COMPACTED,
    write: async (log) => {
      for (const keys of ['ab', 'axb', 'ab']) await log.write(keys)
      await log.write('ab', await log.producer())
      await log.write('ab')
      await log.compact('y')
    },
  },
  /** The second compaction removes markers. */
  'compacted-transactions': {
    config: COMPACTED,
    write: async (log) => {
      await writeTransactions(log)
      await log.compact('x')
      await log.write('a')
      await log.compact('y')
    },
  },
  aborted: { write: writeTransactions },
  /** It starts inside a batch of an aborted transaction. */
  trimmed: {
    write: async (log) => {
      await writeTransactions(log)
      await log.write('ij')
      await log.deleteBefore(1)
    },
  },
  emptied: {
    write: async (log) => {
      await log.write('abc')
      await log.deleteBefore(3)
    },
  },
  /** A committed record follows the open transaction. */
  open: {
    write: async (log) => {
      await log.write('ab')
      await log.write('cd', await log.producer('one'))
      await log.write('e')
    },
  },
} satisfies Record<string, Shape>

export type ShapeName = keyof typeof SHAPES

export async function writeShape(session: Session, topic: string, name: ShapeName): Promise<Ledger> {
  const shape: Shape = SHAPES[name]
  await session.topic(topic, shape.config, 0)
  const log = new Ledger(session, topic)
  await shape.write(log)
  return log
}
