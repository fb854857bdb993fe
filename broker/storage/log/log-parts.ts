/** What a log is made of and what it needs from outside: shared by `UnifiedLog` and the modules that do parts of its work. */
import type { BlockPool } from '../../../common/block-pool.ts'
import type { Clock } from '../../../common/clock.ts'
import type { Logger } from '../../../common/logger.ts'
import type { Random } from '../../../common/random.ts'
import type { Journal } from '../write/journal/journal.ts'
import type { EarlyWrites } from '../write/early-writes.ts'
import type { FilePool } from '../segment/file-pool.ts'
import type { IndexCache } from '../segment/index-cache.ts'
import type { SegmentDamage } from '../segment/segment-damage.ts'
import type { TailCache } from '../write/tail-cache.ts'
import type { LeaderEpochFileCache } from './leader-epoch-cache.ts'
import type { LogConfig } from './log-config.ts'
import type { LogSegments } from '../segment/log-segments.ts'
import type { ProducerCounter, ProducerStateManager } from '../producer/producer-state-manager.ts'

/** What a log asks of the keeper of its data dir. */
export interface LogHost {
  /** Makes the recovery points of all logs durable as they are now. */
  persistRecoveryPoints(): Promise<void>
  /** Makes the log start offsets of all logs durable as they are now. */
  persistLogStartOffsets(): Promise<void>
  /** Makes the high watermarks of all logs durable as they are now. */
  persistHighWatermarks(): Promise<void>
  /** Makes durable up to where each log was compacted. */
  persistCleanerCheckpoints(): Promise<void>
  /** A recovery found that a log lacks what was durable; kept durably when it resolves. */
  logLost(topicPartition: string): Promise<void>
  /** A recovery point moved forward: its checkpoint is due, soon. */
  recoveryPointMoved(): void
}

/** What the parts of a log need from outside. */
export interface LogDependencies {
  readonly pool: FilePool
  readonly journal: Journal
  readonly earlyWrites: EarlyWrites
  readonly tailCache: TailCache
  readonly blocks: BlockPool
  readonly indexCache: IndexCache
  readonly producerCounter: ProducerCounter
  readonly clock: Clock
  readonly random: Random
  readonly logger: Logger
  /** Rate-limited: clients repeat a read that fails. */
  readonly readLogger: Logger
  readonly damage: SegmentDamage
  /** A checkpoint is made after so many bytes, to bound what a recovery reads. */
  readonly checkpointBytes: number
  /** A recovery writes a tail up to this again where it is, a longer one to a new file. */
  readonly rewriteInPlaceBytes: number
}

/** The files of a log, and what of them is in memory. */
export interface LogParts {
  readonly folder: string
  readonly segments: LogSegments
  readonly producers: ProducerStateManager
  readonly epochs: LeaderEpochFileCache
}

/** A log as the loader found it, or a new one. */
export interface LogState extends LogParts {
  readonly topicName: string
  readonly partitionIndex: number
  readonly topicId: string
  readonly config: LogConfig
  /** Whether the folder has the `TIERED_MARK`. */
  readonly isMarkedTiered: boolean
  readonly logStartOffset: number
  readonly logEndOffset: number
  readonly highWatermark: number
  readonly recoveryPoint: number
  /** How many bytes follow the recovery point. */
  readonly tailBytes: number
  /** The log was compacted up to here; undefined: never. */
  readonly cleanerCheckpoint: number | undefined
  /** Whether all files are known to be in the folder durably. */
  readonly isFolderSynced: boolean
  readonly lostBelowRecoveryPoint: OffsetRange | undefined
  readonly missing: MissingRecords | undefined
}

/** Segment files are gone in this range, though later ones are there (J10). */
export interface MissingRecords extends OffsetRange {
  /** Their index files, by which the next start can tell. */
  readonly indexFiles: readonly string[]
}

/** Offsets from `startOffset` (inclusive) to `endOffset` (exclusive). */
export interface OffsetRange {
  readonly startOffset: number
  readonly endOffset: number
}
