/**
 * What a run with every feature adds to theirs: share groups on mirrored and on compacted transactional topics. Such a group must get
 * what a `read_committed` consumer gets, before and after a promotion, from the disks and from the bucket.
 */
import { ErrorCode } from '../broker/protocol/error-codes.ts'
import { batchPositions } from '../broker/protocol/records/record-batch.ts'
import { decodeRecords } from '../broker/protocol/records/record.ts'
import { invariant } from '../common/invariant.ts'
import { INTERNAL_TOPICS } from '../crds/types/topic.ts'
import type { PartRun, SimCluster } from './cluster.ts'
import { keyOf, type TopicPartition } from './invariants.ts'
import type { Copy } from './mirroring/copy.ts'
import { MirroringRun } from './mirroring/mirroring-run.ts'
import type { CommittedLog } from './share/context.ts'
import { deadLetterPlan } from './share/dead-letters.ts'
import { ShareRun } from './share/share-run.ts'
import type { Steps } from './steps.ts'
import { fetch } from './transactions/apis.ts'
import { dropAborted } from './transactions/consumer.ts'
import { COMPACTED, COORDINATOR_PARTITIONS } from './transactions/context.ts'
import { TransactionRun } from './transactions/transaction-run.ts'

export class Mixing implements PartRun, CommittedLog {
  readonly #context: SimCluster
  /** By partition key. */
  readonly #offsets = new Map<string, Set<number>>()

  constructor(cluster: SimCluster) {
    this.#context = cluster
  }

  /** Also moves the partitions in which coordinators and share groups keep their state. */
  startWorkload({ part, admin, brokers, hasMoves, newClient }: SimCluster): void {
    const shares = part(ShareRun)
    const transactions = part(TransactionRun)?.history
    invariant(shares !== undefined && transactions !== undefined, 'a mixed run has share groups and transactions')
    shares.startGroup(COMPACTED, { transactions, log: this })
    this.#mirroring.onTopic = (name) => shares.startGroup(name, { log: this })
    const letters = deadLetterPlan(brokers.length)
    const internal = [...INTERNAL_TOPICS].map((name) => ({ ...letters, name, partitions: COORDINATOR_PARTITIONS }))
    for (const plan of hasMoves ? [letters, ...internal] : []) void admin.administer(newClient(), plan, brokers.length)
  }

  /** For a healed cluster whose transactions and promotions have ended. */
  finish(steps: Steps): Promise<void> {
    return steps.complete('shared topics can be read', this.#readAll())
  }

  get #mirroring(): MirroringRun {
    const mirroring = this.#context.part(MirroringRun)
    invariant(mirroring !== undefined, 'a mixed run has a Mirror')
    return mirroring
  }

  async #readAll(): Promise<void> {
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
