/**
 * The copy of one partition during one local leadership: decides what may be appended (M5, M7, M8). It only ever appends, and
 * moves the log start. A method that throws a SourceError has the copy resumed later, from `resume`.
 */
import {
  hasTopicId,
  STOP_MESSAGES,
  STOP_REMEDY,
  type MirroredFrom,
  type MirrorProblem,
  type PartitionMirror,
  type StopReason,
} from '../../../crds/types/mirror.ts'
import { SourceError } from '../../peers/source-error.ts'
import { ErrorCode } from '../../protocol/error-codes.ts'
import { startsWithLegacyMessage } from '../../protocol/records/legacy-messages.ts'
import * as recordBatch from '../../protocol/records/record-batch.ts'
import type { Leadership, Partition } from '../../replication/partition.ts'
import type { EpochEndOffset } from '../../storage/log/log-types.ts'
import type { MirrorContext } from '../mirror-context.ts'
import { CopyProgress } from './copy-progress.ts'
import { isAnotherBatch, readLastHeader } from './last-batch.ts'
import { uncountedLoss } from './lost-offsets.ts'
import { abortAndFill, isFiller, openTransactions } from './own-batches.ts'
import { RecordCheck } from './record-check.ts'
import { checkBatches, type Continuation, continuation, malformed } from './source-batches.ts'

/** What the source's leader says of its log. */
export interface SourceLog {
  readonly logStartOffset: number
  readonly highWatermark: number
}

const MIN_RECORD_INTERVAL_MS = 10_000

export class PartitionCopy {
  readonly partition: Partition
  readonly leadership: Leadership
  readonly from: MirroredFrom
  readonly progress = new CopyProgress()
  /** The highest leader epoch of the source that was seen. */
  sourceLeaderEpoch: number
  readonly #context: Pick<MirrorContext, 'clock' | 'logger'>
  /** The header of the last batch, until the source has confirmed it. */
  #unconfirmed: Buffer | undefined
  readonly #check: RecordCheck
  #sourceStartOffset = 0
  /** When this leadership began. */
  readonly #lostBefore: number
  /** Of the last batch that was fetched in this leadership. */
  #last: Continuation['last']
  /** The source's leader epoch in which the copy has last resumed. */
  #resumedEpoch = -1
  #stopped: StopReason | undefined
  /** Wall clock. The source cannot have removed a tombstone that the copy needs within `delete.retention.ms` of it. */
  #completeMs: number

  constructor(context: Pick<MirrorContext, 'clock' | 'logger'>, leadership: Leadership, from: MirroredFrom) {
    this.#context = context
    this.partition = leadership.partition
    this.leadership = leadership
    this.from = from
    this.#check = new RecordCheck(this.partition, hasTopicId(from), context.clock, () => this.#stop('Diverged'))
    this.sourceLeaderEpoch = this.#recordedEpoch
    this.#stopped = this.partition.entry.mirror?.stopped
    this.#lostBefore = this.partition.entry.mirror?.lostOffsets ?? 0
    this.#completeMs = this.partition.entry.mirror?.caughtUpMs ?? context.clock.wallMs()
  }

  /** Why the copy has ended for good, if it has. */
  get stopped(): MirrorProblem | undefined {
    return this.#stopped && this.#problem(this.#stopped)
  }

  /** In this leadership. */
  get lostOffsets(): number {
    return Math.max(0, (this.partition.entry.mirror?.lostOffsets ?? 0) - this.#lostBefore)
  }

  /** The source's leader epoch about whose end {@link resume} has to be told (KIP-320); -1 if none is known. */
  get epochToCheck(): number {
    return this.#last?.epoch ?? this.#recordedEpoch
  }

  /** Undefined while the copy has to wait for the log or the store. */
  get fetchOffset(): number | undefined {
    const { log, entry } = this.partition
    if (log.config.cleanupPolicy.compact && entry.mirror?.caughtUpMs === undefined) return undefined
    if (this.#stopped !== undefined || this.#recordedEpoch < this.sourceLeaderEpoch) return undefined
    if (this.#unconfirmed !== undefined) return recordBatch.lastOffset(this.#unconfirmed, 0)
    if (this.#check.isPending) return this.#check.fetchOffset
    if (this.#sourceStartOffset <= log.nextOffset) return log.nextOffset
    if (uncountedLoss(this.partition, this.#sourceStartOffset) !== undefined) return undefined
    // Open transactions are about to be aborted, which no reader of their records may see.
    return this.#isEmpty ? this.#sourceStartOffset : undefined
  }

  /** Before fetching from a leader, which is never an earlier one than those that the copy has followed. */
  async resume(source: SourceLog, epochEnd: EpochEndOffset | undefined): Promise<void> {
    const { log } = this.partition
    // The recorded epoch may have had no records, and then the source answers for an earlier one.
    const last = this.#last ?? { epoch: -1, endOffset: log.nextOffset }
    if (epochEnd !== undefined && epochEnd.endOffset >= 0) {
      if (epochEnd.leaderEpoch < last.epoch || epochEnd.endOffset < last.endOffset) throw this.#stop('Diverged')
    }
    if (source.highWatermark < log.nextOffset) throw this.#stop('Diverged')
    const header = await readLastHeader(log)
    if (this.#stopped !== undefined) return
    const isAtSource = header !== undefined && recordBatch.lastOffset(header, 0) >= source.logStartOffset
    this.#unconfirmed = isAtSource ? header : undefined
    this.#note(source)
    if (!hasTopicId(this.from) || this.#check.isPending) this.#check.begin(source.logStartOffset)
    this.#resumedEpoch = this.sourceLeaderEpoch
    this.updateEntry()
    this.followLogStart()
  }

  /** Takes the source's response to {@link fetchOffset}, asked for at `sentMs`. Returns whether that appended anything. */
  take(source: SourceLog, records: Buffer, sentMs: number): boolean {
    const { log, leaderEpoch, stats, key } = this.partition
    const fetchOffset = this.fetchOffset ?? Infinity
    if (source.highWatermark < log.nextOffset) {
      throw new SourceError('SourceUnreachable', `the source's leader of ${key} is behind the copy; retrying`)
    }
    if (this.#isConfirmed && this.#check.isLapsed) {
      this.progress.sourceEndsAt(source.highWatermark, this.#context.clock.monotonicMs())
      if (records.length === 0 && source.highWatermark > fetchOffset) return false
      if (!this.#check.isRepeated(records)) {
        this.#check.begin(source.logStartOffset)
        if (this.#check.isPending) return false
      }
    }
    this.#note(source)
    const batches = checkBatches(records, log.nextOffset, source.highWatermark, `${key} at offset ${fetchOffset}`)
    if (batches.length === 0 && recordBatch.batchEnd(records, 0) >= 0 && fetchOffset < source.highWatermark) {
      throw malformed(`a batch beyond the high watermark of ${key}`)
    }
    if (this.#unconfirmed !== undefined) {
      if (batches.length === 0) return false
      if (startsWithLegacyMessage(records)) this.#check.begin(source.logStartOffset)
      else if (isAnotherBatch(this.#unconfirmed, batches)) throw this.#stop('Diverged')
      this.#unconfirmed = undefined
    }
    if (this.#check.isPending) {
      this.#check.take(batches, source.logStartOffset, sentMs)
      return false
    }
    this.#check.renew(sentMs)
    const skip = fetchOffset > log.nextOffset ? this.#skip(fetchOffset, source, batches) : undefined
    const next = continuation(batches, skip?.endOffset ?? this.#appendOffset(batches), leaderEpoch)
    if (next === undefined) throw this.#stop('Diverged')
    this.#updateCompleteMs()
    if (next.hasMissingOffsets && this.#mayHaveMissedTombstones) throw this.#stop('Stale')
    const parts = [...(skip?.batches ?? []), ...next.parts]
    if (parts.length > 0) stats.bytesIn += this.#append(parts)
    stats.recordsIn += next.recordCount
    this.#last = next.last ?? this.#last
    return parts.length > 0
  }

  /** The source answered a request that named this partition and was sent at `sentMs`. */
  observed(sentMs: number): void {
    if (!this.#isConfirmed) return
    if (this.#check.isLapsed) {
      // A copy that is behind waits for records first, or checks could use up a throttle.
      if (this.progress.sourceEndOffset <= this.partition.log.nextOffset) this.#check.begin(this.#sourceStartOffset)
      return
    }
    this.#check.renew(sentMs)
    this.progress.observed(sentMs, this.partition.highWatermark)
    this.leadership.confirmedSourceEpoch = this.sourceLeaderEpoch
  }

  /** Without a topic id, the leader vouches for the copy only while the source answers its fetches (M23). */
  expireConfirmation(isFetching: boolean): void {
    if (hasTopicId(this.from) || (isFetching && this.#isConfirmed && !this.#check.isLapsed)) return
    this.leadership.confirmedSourceEpoch = -Infinity
  }

  followLogStart(): void {
    const { log, key } = this.partition
    const offset = Math.min(this.#sourceStartOffset, log.highWatermark)
    if (!this.#isConfirmed || this.#stopped !== undefined || offset <= log.logStartOffset) return
    if (this.leadership.end !== undefined) return
    log.deleteRecordsBefore(offset, 'the source of the Mirror deleted them').catch((error: unknown) => {
      this.#context.logger.warn(
        { partition: key, err: error },
        'could not delete the records that the source has deleted; retrying',
      )
    })
  }

  /** Brings what a successor has to know into the entry. */
  updateEntry(): void {
    const { partition } = this
    const { mirror } = partition.entry
    if (mirror === undefined || mirror.stopped !== undefined) return
    const caughtUpMs = this.#renewedCaughtUpMs(mirror)
    const changes = {
      ...(this.#stopped !== undefined && { stopped: this.#stopped }),
      ...(this.#resumedEpoch > this.#recordedEpoch && { sourceEpoch: this.#resumedEpoch }),
      ...(caughtUpMs !== undefined && { caughtUpMs }),
      ...(this.progress.sourceEndOffset >= 0 &&
        !this.#check.isPending &&
        uncountedLoss(partition, this.#sourceStartOffset)),
    }
    if (Object.keys(changes).length > 0) partition.proposeChange({ mirror: { ...mirror, ...changes } })
  }

  /** Undefined if the entry's will do. */
  #renewedCaughtUpMs(mirror: PartitionMirror): number | undefined {
    const { cleanupPolicy, deleteRetentionMs } = this.partition.log.config
    if (!cleanupPolicy.compact) return undefined
    this.#updateCompleteMs()
    const ageMs = this.#completeMs - (mirror.caughtUpMs ?? -Infinity)
    return ageMs < Math.max(deleteRetentionMs / 8, MIN_RECORD_INTERVAL_MS) ? undefined : Math.floor(this.#completeMs)
  }

  get #recordedEpoch(): number {
    return this.partition.entry.mirror?.sourceEpoch ?? -1
  }

  get #isConfirmed(): boolean {
    return this.#unconfirmed === undefined && !this.#check.isPending
  }

  get #isEmpty(): boolean {
    return this.partition.log.logStartOffset >= this.partition.log.nextOffset
  }

  get #mayHaveMissedTombstones(): boolean {
    const { cleanupPolicy, deleteRetentionMs } = this.partition.log.config
    return cleanupPolicy.compact && this.#context.clock.wallMs() - this.#completeMs > deleteRetentionMs
  }

  #updateCompleteMs(): void {
    const { clock } = this.#context
    const ageMs = this.#isEmpty ? 0 : clock.monotonicMs() - (this.progress.caughtUpMs ?? -Infinity)
    this.#completeMs = Math.max(this.#completeMs, clock.wallMs() - ageMs)
  }

  #note({ logStartOffset, highWatermark }: SourceLog): void {
    if (logStartOffset > highWatermark)
      throw malformed(`a high watermark below the log start offset of ${this.partition.key}`)
    this.#sourceStartOffset = logStartOffset
    this.progress.sourceEndsAt(highWatermark, this.#context.clock.monotonicMs())
  }

  /** What takes the offsets that the source deleted before they were copied. The markers among them are lost too (M8). */
  #skip(startOffset: number, source: SourceLog, batches: Buffer): { batches: Buffer[]; endOffset: number } | undefined {
    const { log, leaderEpoch } = this.partition
    if (batches.length === 0 && source.highWatermark > startOffset) return undefined
    const firstOffset = batches.length === 0 ? startOffset : recordBatch.baseOffset(batches, 0)
    const endOffset = Math.min(firstOffset, startOffset)
    if (endOffset <= log.nextOffset) return undefined
    if (openTransactions(log).length > endOffset - log.nextOffset) throw this.#stop('Stale')
    return { batches: abortAndFill(log, endOffset, leaderEpoch, this.#context.clock.wallMs()), endOffset }
  }

  /** A log that was started anew at the source's log start, as by a restore, may begin inside a batch. It takes that one whole. */
  #appendOffset(batches: Buffer): number {
    const { nextOffset, sizeBytes } = this.partition.log
    const isFirst = sizeBytes === 0 && this.#isEmpty && nextOffset <= this.#sourceStartOffset && batches.length > 0
    if (!isFirst || isFiller(batches, 0) || recordBatch.nextOffset(batches, 0) <= nextOffset) return nextOffset
    return Math.min(nextOffset, recordBatch.baseOffset(batches, 0))
  }

  #append(parts: readonly Buffer[]): number {
    const { log, leaderEpoch } = this.partition
    const records = parts.length === 1 && parts[0] !== undefined ? parts[0] : Buffer.concat(parts)
    const outcome = log.appendAsFollower(records, leaderEpoch, true)
    if (!outcome.ok && outcome.errorCode === ErrorCode.KAFKA_STORAGE_ERROR) {
      const message = `${this.partition.key} cannot be written on this cluster: check its leader's volume and log`
      throw new SourceError('PartitionOffline', message)
    }
    if (!outcome.ok || outcome.info.sizeBytes < records.length) {
      throw malformed(`a batch that the log of ${this.partition.key} refuses, at offset ${log.nextOffset}`)
    }
    return records.length
  }

  #stop(reason: StopReason): SourceError {
    this.#stopped = reason
    const { key, log } = this.partition
    this.#context.logger.error(
      { partition: key, reason, endOffset: log.nextOffset },
      `a mirrored partition has stopped: ${STOP_MESSAGES[reason]}. ${STOP_REMEDY}`,
    )
    return new SourceError(reason, this.#problem(reason).message)
  }

  #problem(reason: StopReason): MirrorProblem {
    return { reason, message: `${this.partition.key}: ${STOP_MESSAGES[reason]}. ${STOP_REMEDY}` }
  }
}
