/**
 * What a run with every feature adds to theirs: share groups on mirrored and on compacted transactional topics. Such a group must get
 * what a `read_committed` consumer gets, before and after a promotion, from the disks and from the bucket.
 */
import { ErrorCode } from '../broker/protocol/error-codes.ts'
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
  readonly #topicNames = new Set([COMPACTED])
  /** By partition key. */
  readonly #offsets = new Map<string, Set<number>>()

  constructor(context: ShareContext, shares: ShareRun, mirroring: MirroringRun, transactions: TransactionHistory) {
    this.#context = context
    this.#shares = shares
    this.#mirroring = mirroring
    void shares.startGroup(COMPACTED, { transactions, log: this })
  }

  shareCopy(topicName: string): void {
    this.#topicNames.add(topicName)
    void this.#shares.startGroup(topicName, { log: this })
  }

  /** For a healed cluster whose transactions and promotions have ended. */
  async readAll(): Promise<void> {
    const { probe, newClient } = this.#context
    const client = newClient()
    for (const topic of this.#topicNames) {
      const count =
        topic === COMPACTED ? 1 : this.#mirroring.copies.filter(({ sourceTopic }) => sourceTopic.name === topic).length
      for (let partition = 0; partition < count; partition++) {
        const offsets = new Set<number>()
        for (let offset = 0; ;) {
          const leader = await client.until('a leader', () => probe.leader(topic, partition))
          this.#offsets.set(keyOf(leader), offsets)
          const fetchOffset = Math.max(offset, leader.log.logStartOffset)
          if (fetchOffset >= leader.log.nextOffset) break
          const topics = [{ topic, partitions: [{ partition, fetchOffset, partitionMaxBytes: 100_000 }] }]
          const read = await client.call(leader.entry.leader, fetch, { isolationLevel: 1, topics }, ({ responses }) => {
            const found = responses[0]?.partitions[0]
            if (found?.errorCode !== ErrorCode.NONE) return undefined
            return dropAborted(found.records ?? Buffer.alloc(0), found.abortedTransactions ?? [], fetchOffset)
          })
          for (const each of read?.values.keys() ?? []) offsets.add(each)
          offset = read?.endOffset ?? offset
          await client.sleep(20)
        }
      }
    }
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

  #copyOf(at: TopicPartition): Copy | undefined {
    return this.#mirroring.copies.find((copy) => keyOf(copy) === keyOf(at))
  }
}
