/**
 * What a run with every feature adds to theirs: share groups on mirrored and on compacted transactional topics. Such a group must get
 * what a `read_committed` consumer gets, before and after a promotion, from the disks and from the bucket.
 */
import { ErrorCode } from '../broker/protocol/error-codes.ts'
import { batchPositions } from '../broker/protocol/records/record-batch.ts'
import { decodeRecords } from '../broker/protocol/records/record.ts'
import { keyOf, type TopicPartition } from './invariants.ts'
import type { Copy } from './mirroring/copy.ts'
import type { MirroringRun } from './mirroring/mirroring-run.ts'
import type { CommittedLog, ShareContext } from './share/context.ts'
import type { ShareRun } from './share/share-run.ts'
import { fetch } from './transactions/apis.ts'
import { dropAborted } from './transactions/consumer.ts'
import { COMPACTED } from './transactions/context.ts'
import type { TransactionHistory } from './transactions/history.ts'

export class Mixing implements CommittedLog {
  readonly #context: ShareContext
  readonly #shares: ShareRun
  readonly #mirroring: MirroringRun
  /** By partition key. */
  readonly #offsets = new Map<string, Set<number>>()

  constructor(context: ShareContext, shares: ShareRun, mirroring: MirroringRun, transactions: TransactionHistory) {
    this.#context = context
    this.#shares = shares
    this.#mirroring = mirroring
    void shares.startGroup(COMPACTED, { transactions, log: this })
  }

  shareCopy(topicName: string): void {
    void this.#shares.startGroup(topicName, { log: this })
  }

  /** For a healed cluster whose transactions and promotions have ended. */
  async readAll(): Promise<void> {
    await this.#read(COMPACTED, 0, true)
    for (const { sourceTopic, partition, isCompacted } of this.#mirroring.copies)
      await this.#read(sourceTopic.name, partition, isCompacted)
  }

  offsets(at: TopicPartition): Set<number> {
    return this.#offsets.get(keyOf(at)) ?? new Set()
  }

  isAborted(at: TopicPartition, value: string): boolean {
    const copy = this.#copyOf(at)
    if (copy === undefined || copy.mayLackMarkers) return false
    const batches = [copy.source.history, ...copy.source.lostHistories].flat()
    const transaction = batches.find(({ records }) => records.some((record) => record.value === value))?.transaction
    return transaction !== undefined && transaction.outcome !== 'COMMIT'
  }

  offsetAfter(at: TopicPartition, offset: number): number {
    const { endOffset = Infinity, offsetGap = 0 } = this.#copyOf(at)?.mirror ?? {}
    return offset >= endOffset ? Math.max(offset + 1, endOffset + offsetGap) : offset + 1
  }

  /** Another replica may have compacted all but the last record of a key, and that too if it is a tombstone. */
  async #read(topic: string, partition: number, isCompacted: boolean): Promise<void> {
    const { probe, newClient } = this.#context
    const client = newClient()
    const offsets = new Map<string | number, number>()
    for (let offset = 0; ;) {
      const leader = await client.until('a leader', () => probe.leader(topic, partition))
      const fetchOffset = Math.max(offset, leader.log.logStartOffset)
      if (fetchOffset >= leader.log.nextOffset) {
        this.#offsets.set(keyOf(leader), new Set(offsets.values()))
        return
      }
      const topics = [{ topic, partitions: [{ partition, fetchOffset, partitionMaxBytes: 100_000 }] }]
      await client.call(leader.entry.leader, fetch, { isolationLevel: 1, topics }, ({ responses }) => {
        const found = responses[0]?.partitions[0]
        if (found?.errorCode !== ErrorCode.NONE || found.records === null) return
        const { records } = found
        const { values, endOffset } = dropAborted(records, found.abortedTransactions ?? [], fetchOffset)
        for (const record of [...batchPositions(records)].flatMap((position) => decodeRecords(records, position))) {
          if (!values.has(record.offset)) continue
          const key = isCompacted ? String(record.key) : record.offset
          if (record.value === null) offsets.delete(key)
          else offsets.set(key, record.offset)
        }
        offset = endOffset
      })
      await client.sleep(20)
    }
  }

  #copyOf(at: TopicPartition): Copy | undefined {
    return this.#mirroring.copies.find((copy) => keyOf(copy) === keyOf(at))
  }
}
