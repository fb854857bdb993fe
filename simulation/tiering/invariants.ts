/** What must hold for tiered partitions at every moment, judged against a reference log that keeps everything. */
import * as recordBatch from '../../broker/protocol/records/record-batch.ts'
import type { Partition } from '../../broker/replication/partition.ts'
import type { UnifiedLog } from '../../broker/storage/log/unified-log.ts'
import { NO_TXN } from '../../broker/storage/producer/producer-state.ts'
import { releaseAll } from '../../common/block-pool.ts'
import { keyOf, type TopicPartition } from '../invariants.ts'
import type { TopicPlan } from '../topic-plan.ts'
import { valuesIn } from '../workload.ts'
import { BucketAudit } from './bucket-audit.ts'
import type { TieredCluster } from './context.ts'
import { ReferenceLog } from './reference-log.ts'

interface PartitionHistory {
  readonly topicName: string
  readonly reference: ReferenceLog
  /** The highest last stable offset and log end that any replica had. */
  stableOffset: number
  endOffset: number
  /** Records of this epoch or earlier ones may be lost from this offset on. */
  lost?: { readonly leaderEpoch: number; readonly offset: number }
}

/** No batch of the workload has more bytes per record. */
const MAX_RECORD_BYTES = 100
const READABLE = 'retained records are readable through every replica'

export class TieringInvariants {
  readonly cluster: TieredCluster
  readonly audit: BucketAudit
  /** By name: the topics that are checked, with the retention that they may apply. */
  readonly plans = new Map<string, TopicPlan>()
  readonly #histories = new Map<string, PartitionHistory>()
  readonly #disabled = new Set<string>()
  /** How far each log was compared with the reference; Infinity during a read. */
  readonly #compared = new WeakMap<UnifiedLog, number>()
  #wasClockWrong = false

  constructor(cluster: TieredCluster) {
    this.cluster = cluster
    this.audit = new BucketAudit(cluster, {
      beforeWrite: () => this.look(),
      stableOffset: (at) => this.#histories.get(keyOf(at))?.stableOffset ?? 0,
      sawBatches: (at, batches, source) => this.sawCommitted(at, batches, source),
      sawLogStart: (at, offset) => this.#checkLogStart(at, offset, 'the manifest'),
    })
  }

  look(): void {
    for (const { name, broker, process } of this.cluster.brokers) {
      this.#wasClockWrong ||= process.wallErrorMs !== 0
      if (process.isFrozen) continue
      for (const replica of broker?.replicas.partitions() ?? []) {
        if (this.plans.has(replica.topicName) && replica.isOnline) this.#lookAt(replica, name)
      }
    }
  }

  reference(replica: Partition): ReferenceLog {
    return this.#historyOf(replica).reference
  }

  /** Whether nothing has allowed the offset to be deleted. */
  isRetained(at: TopicPartition, offset: number): boolean {
    if (offset >= this.cluster.ledger.retainedFrom(at)) this.look()
    return offset >= this.cluster.ledger.retainedFrom(at)
  }

  /** From now on, what the topic has in the bucket may be deleted. */
  allowDisabling(topicName: string): void {
    this.#disabled.add(topicName)
  }

  /** An election may lose the records from the offset on. */
  mayLose(replica: Partition, fromOffset: number): void {
    const history = this.#historyOf(replica)
    history.lost = { leaderEpoch: replica.leaderEpoch, offset: fromOffset }
    history.reference.truncateTo(fromOffset)
    this.cluster.ledger.mayLose(replica, fromOffset)
  }

  sawCommitted(at: TopicPartition, batches: Buffer, source: string): void {
    const { ledger } = this.cluster
    const differsAt = this.#histories.get(keyOf(at))?.reference.add(batches)
    if (differsAt !== undefined) ledger.fail('both tiers hold the same log', `${keyOf(at)}@${differsAt} in ${source}`)
    for (const [offset, value] of valuesIn(batches)) ledger.read(at, offset, value)
  }

  #lookAt(replica: Partition, who: string): void {
    const { log, key } = replica
    const { ledger } = this.cluster
    const history = this.#historyOf(replica)
    history.stableOffset = Math.max(history.stableOffset, log.lastStableOffset)
    history.endOffset = Math.max(history.endOffset, log.nextOffset)
    this.#checkLogStart(replica, log.logStartOffset, who)
    const remoteEnd = this.audit.remoteEnd(replica)
    // The audit does not follow a deleted topic, to which a stale leader may still upload.
    const isDeleted = !this.cluster.probe.hasTopicId(replica.topicId)
    if (!isDeleted && log.localLogStartOffset > Math.max(remoteEnd, ledger.retainedFrom(replica))) {
      ledger.fail(
        READABLE,
        `${key} starts locally at ${log.localLogStartOffset} on ${who}; the bucket ends at ${remoteEnd}`,
      )
    }
    const { lost } = history
    const hasLostRecords = lost !== undefined && log.lastEpoch <= lost.leaderEpoch && log.nextOffset > lost.offset
    if (!hasLostRecords && (replica.isLeader || replica.followedLeader !== undefined)) this.#compare(replica, who)
  }

  /** A log start must have a reason: DeleteRecords, total retention, or tiering being turned off. */
  #checkLogStart(at: TopicPartition, offset: number, who: string): void {
    const { ledger } = this.cluster
    const history = this.#histories.get(keyOf(at))
    const retainedFrom = ledger.retainedFrom(at)
    if (offset <= retainedFrom || history === undefined) return
    const isDisabled = this.#disabled.has(history.topicName) && offset <= this.audit.remoteEnd(at)
    if (isDisabled || this.#isExpired(history, retainedFrom, offset)) ledger.deletionBegins(at, offset)
    else ledger.fail(READABLE, `${keyOf(at)} starts at ${offset} in ${who}, but is retained from ${retainedFrom}`)
  }

  #isExpired({ topicName, reference, endOffset }: PartitionHistory, fromOffset: number, toOffset: number): boolean {
    const { 'retention.ms': retentionMs, 'retention.bytes': retentionBytes } = this.plans.get(topicName)?.configs ?? {}
    if (Number(retentionMs) >= 0) {
      const oldestMs = Math.max(...this.cluster.brokers.map(({ process }) => process.wallMs())) - Number(retentionMs)
      const deleted = reference.between(fromOffset, toOffset)
      return this.#wasClockWrong || deleted.every(({ bytes }) => recordBatch.maxTimestamp(bytes, 0) <= oldestMs)
    }
    if (retentionBytes === undefined) return false
    // Retention also counts what is not committed, and may be replaced later.
    let keptBytes = MAX_RECORD_BYTES * Math.max(0, endOffset - reference.endOffset)
    for (const { bytes } of reference.between(toOffset, Infinity)) keptBytes += bytes.length
    return keptBytes >= 0.8 * Number(retentionBytes)
  }

  /** Reads what the replica has committed since the last time. */
  #compare(replica: Partition, who: string): void {
    const { log } = replica
    const compared = this.#compared.get(log) ?? Math.min(this.reference(replica).endOffset, log.highWatermark - 1)
    const offset = Math.max(compared, log.localLogStartOffset, log.logStartOffset)
    if (compared === Infinity) return
    if (offset >= log.highWatermark) {
      if (compared !== log.highWatermark) this.#checkProducers(replica, who)
      this.#compared.set(log, log.highWatermark)
      return
    }
    const { cutCount } = log
    const history = this.#historyOf(replica)
    const { lost } = history
    this.#compared.set(log, Infinity)
    log.read(offset, { maxBytes: 1 << 16, minOneMessage: true, upperBoundOffset: log.highWatermark }, (result) => {
      this.#compared.set(log, result.ok ? result.nextOffset : offset)
      if (!result.ok) return
      if (log.cutCount === cutCount && history.lost === lost)
        this.sawCommitted(replica, Buffer.concat(result.buffers), who)
      releaseAll(result.blocks)
      this.#checkProducers(replica, who)
    })
  }

  /** A replica may have forgotten a producer whose records were deleted, but what it knows must be current. */
  #checkProducers(replica: Partition, who: string): void {
    const { log, key } = replica
    const { ledger } = this.cluster
    if (log.nextOffset !== log.highWatermark || !(replica.isLeader || replica.followedLeader !== undefined)) return
    const retainedFrom = ledger.retainedFrom(replica)
    const reference = this.reference(replica)
    const whole = reference.producers(0, log.nextOffset)
    for (const [producerId, { last, txnFirstOffset }] of whole ??
      reference.producers(retainedFrom, log.nextOffset) ??
      []) {
      const entry = log.producerEntry(producerId)
      if (entry === undefined && last.baseOffset < retainedFrom) continue
      const isData = last.kind === 'plain' || last.kind === 'transactional'
      const isCurrent =
        entry?.producerEpoch === recordBatch.producerEpoch(last.bytes, 0) &&
        (entry.currentTxnFirstOffset === NO_TXN) === (txnFirstOffset === NO_TXN) &&
        (txnFirstOffset <= retainedFrom ||
          entry.currentTxnFirstOffset < retainedFrom ||
          entry.currentTxnFirstOffset === txnFirstOffset) &&
        (!isData || entry.lastSequence === recordBatch.lastSequence(last.bytes, 0))
      if (isCurrent) continue
      ledger.fail(
        'producer state matches an untiered log',
        `${key}@${log.nextOffset} on ${who}: producer ${producerId} is ${JSON.stringify(entry)} up to ${entry?.lastDataOffset}; its last batch is ${last.kind} at ${last.baseOffset}, open since ${txnFirstOffset}`,
      )
    }
  }

  #historyOf(replica: Partition): PartitionHistory {
    let history = this.#histories.get(keyOf(replica))
    if (history === undefined) {
      history = { topicName: replica.topicName, reference: new ReferenceLog(), stableOffset: 0, endOffset: 0 }
      this.#histories.set(keyOf(replica), history)
    }
    return history
  }
}
