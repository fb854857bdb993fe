/** Opens the folder of one partition: after a clean stop it reads the end of the log, after an unclean one it recovers. */
import type { DiskEntry } from '../../../common/disk.ts'
import {
  CorruptEpochCheckpointError,
  LEADER_EPOCH_CHECKPOINT,
  LeaderEpochFileCache,
  type EpochEntry,
} from '../log/leader-epoch-cache.ts'
import type { LogConfig } from '../log/log-config.ts'
import { recoverLog, RECOVERY_SUFFIX, type RecoveredLog } from './log-recovery.ts'
import { LogSegment } from '../segment/log-segment.ts'
import { LogSegments } from '../segment/log-segments.ts'
import { beginSegmentFile } from '../log/log-truncation.ts'
import * as recordBatch from '../../protocol/records/record-batch.ts'
import { ProducerStateManager, type ProducerStateManagerOptions } from '../producer/producer-state-manager.ts'
import { replayProducers } from '../producer/replay-producers.ts'
import { scanSegment } from '../segment/segment-scan.ts'
import { deletedBefore } from '../log/log-retention.ts'
import { allMissing, missingMiddle, missingStart } from './missing-segments.ts'
import { orphanedIndexes, recoverSwaps } from '../segment/segment-swap.ts'
import type { OffsetRange } from '../log/log-parts.ts'
import { TIERED_MARK } from '../log/remote-tier.ts'
import { loadTransactionIndexes } from './transaction-indexes.ts'
import { UnifiedLog, type UnifiedLogDependencies } from '../log/unified-log.ts'

/** A longer tail is worth a checkpoint before the log is served. */
const CHECKPOINT_AT_ONCE_BYTES = 1024 * 1024

export const PARTITION_METADATA = 'partition.metadata'

export interface LoadInput {
  readonly folder: string
  readonly topicName: string
  readonly partitionIndex: number
  readonly config: LogConfig
  /** Whether the last stop of the data dir was clean. */
  readonly isClean: boolean
  /** Its checkpoint is missing or damaged. Nothing then tells compaction's gaps from an interrupted write, so all segments stay. */
  readonly isRecoveryPointLost: boolean
  /** From the checkpoints of the data dir; 0 where they have none. */
  readonly recoveryPoint: number
  readonly highWatermark: number
  /** Undefined where the checkpoint has none. */
  readonly logStartOffset: number | undefined
  /** The log was compacted up to here; undefined: never. */
  readonly cleanerCheckpoint?: number | undefined
  readonly producerIdExpirationMs: number
}

/** The folder holds no log that could be opened: its making was never finished, or somebody meddled with it. */
export class NoLogError extends Error {
  override readonly name = 'NoLogError'
}

export async function loadLog(input: LoadInput, dependencies: UnifiedLogDependencies): Promise<UnifiedLog> {
  const { folder, topicName, partitionIndex, config } = input
  const { disk } = dependencies.pool
  let entries = await disk.list(folder)
  const hasSwapped = await recoverSwaps(
    disk,
    folder,
    entries.map((entry) => entry.name),
  )
  if (hasSwapped) entries = await disk.list(folder)
  const topicId = await readTopicId(input, dependencies)
  const names = new Set(entries.map((entry) => entry.name))
  const found = await findSegments(folder, entries, names, dependencies)
  const isMarkedTiered = names.has(TIERED_MARK)
  const firstBaseOffset = found[0]?.baseOffset ?? 0
  const logStartOffset = Math.max(input.logStartOffset ?? 0, isMarkedTiered ? 0 : firstBaseOffset)
  // The epochs of tiered records are in no segment, and were durable before the first one was.
  const recoveryPoint = isMarkedTiered ? Math.max(input.recoveryPoint, firstBaseOffset) : input.recoveryPoint
  const durable = { startOffset: logStartOffset, endOffset: recoveryPoint }
  const gaps = await missingMiddle(names, found, durable, config.indexIntervalBytes)
  await removeLeftovers(input, entries, names, gaps, dependencies)
  const present = await dropSegmentsBelow(folder, found, logStartOffset, dependencies)
  const epochs = await openEpochs(folder, names, present, dependencies)
  const knownEpochs = epochs.entries()
  const missing = allMissing(missingStart(names, input.logStartOffset, knownEpochs[0], logStartOffset), gaps)
  if (missing !== undefined) await reportMissing(input, missing, dependencies)
  const clean = input.isClean ? await readEnd(present, input) : undefined
  const end = clean ?? (await recover({ ...input, recoveryPoint }, present, epochs, dependencies))
  dependencies.damage.forgetRemoved()

  const lostBelowRecoveryPoint = lossOf(input, logStartOffset, end)
  if (lostBelowRecoveryPoint !== undefined) {
    reportLoss(input, lostBelowRecoveryPoint, end, dependencies)
    // Before anything moves the recovery point on disk, by which the next start could tell.
    await dependencies.host.logLost(`${topicName}-${partitionIndex}`)
  }
  let { segments, logEndOffset } = end
  if (segments.length === 0 || logEndOffset < logStartOffset) {
    segments = [await startAnew(folder, segments, logStartOffset, dependencies)]
    logEndOffset = logStartOffset
  }
  epochs.truncateFromEnd(logEndOffset)
  epochs.followLogStart(Math.min(logStartOffset, missing?.startOffset ?? Infinity))
  if (logEndOffset === logStartOffset) {
    // Nothing else tells in which epoch the records were written that were all deleted.
    const last = knownEpochs.findLast(({ startOffset }) => startOffset <= logEndOffset)
    if (last !== undefined) epochs.assign(last.epoch, logEndOffset)
  }
  const list = new LogSegments(segments)
  // Deleted records tell of producers for as long as they are there.
  const producersFrom = list.first.baseOffset
  const trustedEnd =
    clean === undefined ? Math.min(Math.max(input.recoveryPoint, producersFrom), logEndOffset) : logEndOffset
  await loadTransactionIndexes(segments, names, { trustedEnd, isClean: clean !== undefined }, dependencies)
  const producers = await openProducers(input, names, list, producersFrom, logEndOffset, trustedEnd, dependencies)
  list.active.file.closeIfIdle()
  const log = new UnifiedLog(
    {
      topicName,
      partitionIndex,
      topicId,
      folder,
      config,
      segments: list,
      producers,
      epochs,
      isMarkedTiered,
      logStartOffset,
      logEndOffset,
      highWatermark: Math.min(input.highWatermark, confirmedEnd(end, epochs.latestEntry(), knownEpochs)),
      recoveryPoint: Math.min(trustedEnd, logEndOffset),
      tailBytes: end.checkedBytes,
      // What follows the end of the log will be new, whatever was there once.
      cleanerCheckpoint:
        input.cleanerCheckpoint === undefined ? undefined : Math.min(input.cleanerCheckpoint, logEndOffset),
      // The process that ended may have made a segment file and not got to the sync of the folder.
      isFolderSynced: clean !== undefined,
      lostBelowRecoveryPoint,
      missing,
    },
    dependencies,
  )
  // What was recovered is on disk; with its indexes and producer state there too, the next start need not look at it. For
  // a short tail that can wait for the checkpoints of every day: thousands of logs may have one.
  if (log.needsCheckpoint && (input.isRecoveryPointLost || end.checkedBytes > CHECKPOINT_AT_ONCE_BYTES))
    await log.checkpoint()
  return log
}

/** The log in a folder that was just made for it: empty, from offset 0 on. */
export async function newLog(
  input: Pick<LoadInput, 'folder' | 'topicName' | 'partitionIndex' | 'config' | 'producerIdExpirationMs'> & {
    readonly topicId: string
  },
  dependencies: UnifiedLogDependencies,
): Promise<UnifiedLog> {
  const { pool, clock } = dependencies
  const { folder, topicName, partitionIndex, topicId, config } = input
  const nowMs = clock.wallMs()
  const segment = LogSegment.existing(pool, folder, 0, 0, { createdMs: nowMs, modifiedMs: nowMs })
  segment.assumeNoIndexes(false)
  segment.noteNoIndexFiles()
  return new UnifiedLog(
    {
      topicName,
      partitionIndex,
      topicId,
      folder,
      config,
      segments: new LogSegments([segment]),
      producers: await ProducerStateManager.open(producerStateOptions(input, dependencies), []),
      epochs: new LeaderEpochFileCache(pool.disk, folder),
      isMarkedTiered: false,
      logStartOffset: 0,
      logEndOffset: 0,
      highWatermark: 0,
      recoveryPoint: 0,
      tailBytes: 0,
      cleanerCheckpoint: undefined,
      isFolderSynced: true,
      lostBelowRecoveryPoint: undefined,
      missing: undefined,
    },
    dependencies,
  )
}

export function formatPartitionMetadata(topicId: string): string {
  return `version: 0\ntopic_id: ${topicId}`
}

/** The topic id; undefined if the file is missing or malformed. */
export function parsePartitionMetadata(content: Buffer | undefined): string | undefined {
  return /^version: 0\ntopic_id: ([A-Za-z0-9_-]{22})\n?$/.exec(content?.toString('latin1') ?? '')?.[1]
}

async function readTopicId(input: LoadInput, { pool }: UnifiedLogDependencies): Promise<string> {
  const topicId = parsePartitionMetadata(await pool.disk.readFile(`${input.folder}/${PARTITION_METADATA}`))
  if (topicId === undefined) throw new NoLogError(`${input.folder}/${PARTITION_METADATA} is missing or malformed`)
  return topicId
}

/** Removes what no restart needs: temporary files, files marked as deleted, indexes without a segment. */
async function removeLeftovers(
  { folder, logStartOffset = 0 }: LoadInput,
  entries: readonly DiskEntry[],
  names: ReadonlySet<string>,
  gaps: readonly OffsetRange[],
  { pool }: UnifiedLogDependencies,
): Promise<void> {
  const orphans = orphanedIndexes(names)
  for (const { startOffset } of gaps) orphans.delete(startOffset)
  let hasRemoved = false
  for (const { name, isFolder } of entries) {
    if (isFolder || deletedBefore(name) > logStartOffset) continue
    const isOrphan = orphans.get(Number(name.slice(0, 20)))?.includes(name) === true
    if (!isOrphan && !name.endsWith('.deleted') && !name.endsWith('.tmp') && !name.endsWith(RECOVERY_SUFFIX)) continue
    await pool.disk.remove(`${folder}/${name}`)
    hasRemoved = true
  }
  if (hasRemoved) await pool.disk.syncFolder(folder)
}

async function findSegments(
  folder: string,
  entries: readonly DiskEntry[],
  names: ReadonlySet<string>,
  { pool }: UnifiedLogDependencies,
): Promise<LogSegment[]> {
  const segments: LogSegment[] = []
  for (const { name, isFolder } of entries) {
    if (isFolder || !/^\d{20}\.log$/.test(name)) continue
    const stat = await pool.disk.stat(`${folder}/${name}`)
    if (stat === undefined) continue
    const baseOffset = Number(name.slice(0, 20))
    const segment = LogSegment.existing(pool, folder, baseOffset, stat.sizeBytes, stat)
    const stem = name.slice(0, 20)
    if (!names.has(`${stem}.index`) && !names.has(`${stem}.timeindex`)) segment.noteNoIndexFiles()
    segments.push(segment)
  }
  return segments.sort((a, b) => a.baseOffset - b.baseOffset)
}

/** A deletion that a crash interrupted goes on: the log start offset was made durable before it began. */
async function dropSegmentsBelow(
  folder: string,
  segments: LogSegment[],
  logStartOffset: number,
  { pool }: UnifiedLogDependencies,
): Promise<LogSegment[]> {
  let count = 0
  while (count + 1 < segments.length && (segments[count + 1]?.baseOffset ?? Infinity) <= logStartOffset) count++
  if (count === 0) return segments
  for (const segment of segments.slice(0, count)) await segment.remove()
  await pool.disk.syncFolder(folder)
  return segments.slice(count)
}

/** The end of a log that was closed cleanly; undefined if it does not look like that. */
async function readEnd(
  segments: LogSegment[],
  { config, recoveryPoint }: LoadInput,
): Promise<RecoveredLog | undefined> {
  const active = segments.at(-1)
  if (active === undefined) return undefined
  // A clean stop leaves the recovery point at the end of the log.
  const endOffset = recoveryPoint > 0 ? recoveryPoint : undefined
  const { isComplete, nextOffset: logEndOffset } = await active.restore(Infinity, config.indexIntervalBytes, endOffset)
  return isComplete ? { segments, logEndOffset, checkedBytes: 0, gap: undefined, removedSegments: [] } : undefined
}

async function recover(
  input: LoadInput,
  segments: LogSegment[],
  epochs: LeaderEpochFileCache,
  dependencies: UnifiedLogDependencies,
): Promise<RecoveredLog> {
  const { pool, logger } = dependencies
  const topicPartition = `${input.topicName}-${input.partitionIndex}`
  if (input.isClean) logger.warn({ topicPartition }, 'the end of the log does not match its clean shutdown')
  epochs.truncateFromEnd(input.recoveryPoint)
  return await recoverLog({
    pool,
    folder: input.folder,
    topicPartition,
    segments,
    recoveryPoint: input.recoveryPoint,
    highWatermark: input.highWatermark > (input.logStartOffset ?? 0) ? input.highWatermark : 0,
    indexIntervalBytes: input.config.indexIntervalBytes,
    epochs,
    rewriteInPlaceBytes: dependencies.rewriteInPlaceBytes,
    // Compaction leaves gaps on purpose; a broker loads its logs before it knows their topics' policies.
    mayHaveGaps: input.config.cleanupPolicy.compact || input.cleanerCheckpoint !== undefined,
    durableOffset: input.isClean || input.isRecoveryPointLost ? Infinity : (input.cleanerCheckpoint ?? 0),
    logger,
    reportDamage: (error) => dependencies.damage.report(topicPartition, error),
    reportLoss: () => dependencies.host.logLost(topicPartition),
  })
}

/**
 * An epoch that only the last batch knows of may be a flipped bit. That batch stays, but must not count as committed: the log
 * would outrank the intact replicas, and refuse to follow them (R19).
 */
function confirmedEnd(end: RecoveredLog, latest: EpochEntry | undefined, checkpointed: readonly EpochEntry[]): number {
  const isNew = latest !== undefined && latest.epoch > (checkpointed.at(-1)?.epoch ?? 0)
  return isNew && latest.startOffset === end.lastBaseOffset ? latest.startOffset : end.logEndOffset
}

/**
 * What the disk no longer has though it was durable once: everything below the recovery point was fsynced before that was
 * written, and it is lowered before a truncation begins.
 */
function lossOf(input: LoadInput, logStartOffset: number, end: RecoveredLog): OffsetRange | undefined {
  if (end.gap !== undefined) return end.gap
  const startOffset = Math.max(end.segments.length === 0 ? 0 : end.logEndOffset, logStartOffset)
  // What counted as committed here was flushed, where nothing counts before.
  const isFlushed = input.config.flushMessages <= 1
  const endOffset = isFlushed ? Math.max(input.recoveryPoint, input.highWatermark) : input.recoveryPoint
  return startOffset < endOffset ? { startOffset, endOffset } : undefined
}

function reportLoss(
  { topicName, partitionIndex, folder, recoveryPoint }: LoadInput,
  { startOffset, endOffset }: OffsetRange,
  { logEndOffset, removedSegments }: RecoveredLog,
  { logger }: UnifiedLogDependencies,
): void {
  const topicPartition = `${topicName}-${partitionIndex}`
  const lost = `offsets ${startOffset} to ${endOffset - 1} of ${topicPartition} are gone`
  logger.error(
    { topicPartition, folder, startOffset, endOffset, recoveryPoint, logEndOffset, removedSegments },
    `${lost}: the disk lost them after an fsync. Check the disk; the log continues with the remaining records`,
  )
}

async function reportMissing(
  { topicName, partitionIndex, folder }: LoadInput,
  { startOffset, endOffset }: OffsetRange,
  { logger, host }: UnifiedLogDependencies,
): Promise<void> {
  const topicPartition = `${topicName}-${partitionIndex}`
  logger.error(
    { topicPartition, folder, startOffset, endOffset },
    `segment files are missing for offsets ${startOffset} to ${endOffset - 1} of ${topicPartition}; the replica is rebuilt if another has them`,
  )
  await host.logLost(topicPartition)
}

/** An empty log that starts at `offset`, in place of what there is. */
async function startAnew(
  folder: string,
  segments: readonly LogSegment[],
  offset: number,
  { pool, clock }: UnifiedLogDependencies,
): Promise<LogSegment> {
  for (const segment of [...segments].reverse()) {
    await segment.remove()
    await pool.disk.syncFolder(folder)
  }
  return await beginSegmentFile(folder, offset, clock.wallMs(), pool)
}

async function openEpochs(
  folder: string,
  names: ReadonlySet<string>,
  segments: readonly LogSegment[],
  { pool, logger }: UnifiedLogDependencies,
): Promise<LeaderEpochFileCache> {
  if (!names.has(LEADER_EPOCH_CHECKPOINT)) return new LeaderEpochFileCache(pool.disk, folder)
  try {
    return await LeaderEpochFileCache.open(pool.disk, folder)
  } catch (error) {
    if (!(error instanceof CorruptEpochCheckpointError)) throw error
    logger.warn({ folder, reason: error.message }, 'rebuilding the leader epoch checkpoint from the log')
    const epochs = new LeaderEpochFileCache(pool.disk, folder)
    for (const segment of segments) await noteEpochs(segment, epochs)
    return epochs
  }
}

async function noteEpochs(segment: LogSegment, epochs: LeaderEpochFileCache): Promise<void> {
  await segment.withFile((file) =>
    scanSegment(file, {
      fromPosition: 0,
      endPosition: segment.writtenBytes,
      verifyCrc: false,
      visit: (buffer, position) => {
        const leaderEpoch = recordBatch.partitionLeaderEpoch(buffer, position)
        if (leaderEpoch >= 0) epochs.assign(leaderEpoch, recordBatch.baseOffset(buffer, position))
        return true
      },
    }),
  )
}

/** The producer state at the log's end: from the last snapshot at or before `trustedEnd`, and the batches since. */
async function openProducers(
  input: LoadInput,
  names: ReadonlySet<string>,
  segments: LogSegments,
  logStartOffset: number,
  logEndOffset: number,
  trustedEnd: number,
  dependencies: UnifiedLogDependencies,
): Promise<ProducerStateManager> {
  const producers = await ProducerStateManager.open(producerStateOptions(input, dependencies), names)
  // Also one past what is trusted, which is about to be deleted: it tells that producers had written.
  const hadSnapshot = producers.lacksSnapshot || producers.snapshotOffsets().some((offset) => offset >= logStartOffset)
  await producers.truncateAndReload(logStartOffset, trustedEnd)
  // No snapshot was ever due: until there, no producer had written.
  if (!hadSnapshot) producers.advanceTo(trustedEnd)
  await replayProducers(producers, segments, logEndOffset, input.config.indexIntervalBytes)
  return producers
}

function producerStateOptions(
  input: Pick<LoadInput, 'folder' | 'topicName' | 'partitionIndex' | 'producerIdExpirationMs'>,
  { pool, clock, logger, producerCounter }: UnifiedLogDependencies,
): ProducerStateManagerOptions {
  return {
    topicPartition: `${input.topicName}-${input.partitionIndex}`,
    disk: pool.disk,
    folder: input.folder,
    clock,
    logger,
    producerIdExpirationMs: input.producerIdExpirationMs,
    counter: producerCounter,
  }
}
