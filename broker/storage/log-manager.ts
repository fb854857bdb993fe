/**
 * All logs of a data dir: opens them at start, makes and deletes them, and sees to what they need regularly.
 *
 * Invariants:
 * - Nothing is reported before the clean-shutdown mark is durably gone.
 * - A log that `createLog` returned is durable with its folder and topic id.
 * - One failed write or fsync of any log takes the whole data dir offline: no log of it takes appends any more. A log
 *   that can't be opened at start fails alone: it can't be had, its folder and its checkpointed offsets stay as they are.
 * - The folder of an open log is deleted only by `deleteLog`, in two steps: renamed, and removed after `file.delete.delay.ms`. (Segments
 *   that retention deletes go at once; see `UnifiedLog`.)
 */
import { isNoSpace } from '../../common/disk.ts'
import { BlockPool } from '../../common/block-pool.ts'
import { forEachConcurrently } from '../../common/for-each-concurrently.ts'
import { invariant } from '../../common/invariant.ts'
import { rateLimitedLogger } from '../../common/rate-limited-logger.ts'
import { randomUuid } from '../../common/random.ts'
import { Coalesced } from './coalesced.ts'
import { JournalDirectory } from './write/journal/journal-directory.ts'
import { recoverJournal } from './recovery/journal-replay.ts'
import { Journal } from './write/journal/journal.ts'
import { FilePool } from './segment/file-pool.ts'
import { IndexCache } from './segment/index-cache.ts'
import { SegmentDamage, type DamagedSegmentError } from './segment/segment-damage.ts'
import type { LogConfig } from './log/log-config.ts'
import { checkpointFiles, LogDir, parseLogFolderName, writeFeatures, type OffsetCheckpoint } from './log-dir.ts'
import { folderSuffixOf, makeLogFolder, passingFolderName, type FolderSuffix } from './log-folders.ts'
import { loadLog, newLog, NoLogError } from './recovery/log-loader.ts'
import {
  defaultCleanerConfig,
  settingsOf,
  type LogManagerDependencies,
  type LogManagerListener,
  type LogManagerOptions,
  type LogManagerSettings,
} from './log-manager-options.ts'
import type { UnifiedLogDependencies } from './log/unified-log.ts'
import { LogCleaner, type CleanerStats } from './log-cleaner/log-cleaner.ts'
import { WorkerKernel } from './log-cleaner/worker-kernel.ts'
import { ProducerLimit } from './producer/producer-limit.ts'
import { LogTasks } from './log-tasks.ts'
import { LostLogs, type Losses } from './recovery/lost-logs.ts'
import { VolumeSequence } from './recovery/volume-sequence.ts'
import { EarlyWrites } from './write/early-writes.ts'
import { TailCache } from './write/tail-cache.ts'
import type { UnifiedLog } from './log/unified-log.ts'

const MAX_FREE_BLOCKS = 8
const DEFAULT_OPEN_FILES = 4096
/** Folders that are loaded at the same time. */
const CONCURRENT_LOADS = 64
const RECOVERY_POINTS_PER_WRITE = 100
/** With more logs, the file is rewritten once this share of them has moved. */
const MOVED_SHARE_PER_WRITE = 1 / 5
/** Bounds how long the journal is the only durable copy of a record. */
const JOURNAL_ROTATION_MS = 60_000

/** The offsets of one log that the data dir checkpoints. */
interface CheckpointedOffsets {
  readonly recoveryPoint: number
  readonly logStartOffset: number | undefined
  readonly highWatermark: number
  /** undefined: the log was never compacted. */
  readonly cleanerCheckpoint: number | undefined
}

/** A log that could not be opened. Its offsets stay in the checkpoints as they were found. */
interface FailedLog extends CheckpointedOffsets {
  readonly error: Error
}

export class LogManager {
  readonly producerLimit: ProducerLimit
  readonly #dependencies: LogManagerDependencies
  readonly #options: LogManagerOptions
  readonly #settings: LogManagerSettings
  readonly #listener: LogManagerListener
  readonly #logs = new Map<string, UnifiedLog>()
  /** Logs that are being made, deleted or set aside, by `topic-partition`. */
  readonly #changing = new Map<string, Promise<unknown>>()
  /** Folders that hold no log that could be opened, or one that was given up. */
  readonly #unreadable = new Set<string>()
  /** Logs that are there and could not be opened, by `topic-partition`. */
  readonly #failedLogs = new Map<string, FailedLog>()
  readonly #tasks: LogTasks
  readonly #cleaner: LogCleaner
  readonly #logDependencies: UnifiedLogDependencies
  readonly #pool: FilePool
  readonly #journalDirectory: JournalDirectory
  readonly #journal: Journal
  readonly #folderSync: Coalesced
  readonly #recoveryPoints: Coalesced
  readonly #logStartOffsets: Coalesced
  readonly #highWatermarks: Coalesced
  readonly #cleanerCheckpoints: Coalesced
  #dir: LogDir | undefined
  #lostLogs: LostLogs | undefined
  #sequence: VolumeSequence | undefined
  #failure: Error | undefined
  /** How many recovery points the running round of checkpoints has moved. */
  #round: { moved: number } | undefined
  #isBelowFloor = false
  #volume = { freeBytes: 0, totalBytes: 0 }
  #loading: { readonly found: number; loaded: number } | undefined
  #state: 'new' | 'open' | 'closed' = 'new'

  constructor(dependencies: LogManagerDependencies, options: LogManagerOptions, listener: LogManagerListener) {
    const { disk, clock, timers, random, logger } = dependencies
    this.#dependencies = dependencies
    this.#options = options
    this.#settings = settingsOf(options)
    this.#listener = listener
    this.#pool = new FilePool(disk, options.maxOpenFiles ?? disk.maxCachedFiles ?? DEFAULT_OPEN_FILES)
    this.#folderSync = new Coalesced(() => disk.syncFolder(options.folder))
    this.#recoveryPoints = new Coalesced(() => this.#writeCheckpoint('recoveryPoint'))
    this.#logStartOffsets = new Coalesced(() => this.#writeCheckpoint('logStartOffset'))
    this.#highWatermarks = new Coalesced(async () => {
      await this.#writeCheckpoint('highWatermark')
      await this.#sequence?.advance(this.#logs.values().reduce((sum, log) => sum + log.nextOffset, 0))
    })
    this.#cleanerCheckpoints = new Coalesced(() => this.#writeCheckpoint('cleanerCheckpoint'))
    this.#cleaner = new LogCleaner(
      {
        // Compaction would hide the gap from the next start.
        logs: () => this.#logs.values().filter((log) => log.missing === undefined),
        holds: (log) => this.#logs.get(log.topicPartition) === log,
        isServing: () => this.#state === 'open' && this.#failure === undefined,
        persistCheckpoints: () => this.#cleanerCheckpoints.run(),
      },
      {
        pool: this.#pool,
        kernel: options.cleanerKernel ?? new WorkerKernel(),
        clock,
        timers,
        random,
        logger,
        config: options.cleanerConfig ?? (() => defaultCleanerConfig),
        // Where producers are refused already, compaction may still make room.
        reservedBytes: options.freeSpaceFloorBytes / 2,
      },
    )
    this.#tasks = new LogTasks(
      {
        isServing: () => this.#state === 'open' && this.#failure === undefined,
        logs: () => this.#logs.values(),
        holds: (log) => this.#logs.get(log.topicPartition) === log,
        taskFailed: (error) => this.#goOffline(error),
        taskPostponed: (error) => this.#taskPostponed(error),
      },
      clock,
      timers,
    )
    const blocks = new BlockPool({ blockBytes: this.#settings.blockBytes, maxFreeBlocks: MAX_FREE_BLOCKS })
    const tailCache = new TailCache(blocks, this.#settings.tailCacheBytes, options.maxTailCacheBytes)
    this.#journalDirectory = new JournalDirectory(
      disk,
      options.folder,
      options.markVolume ?? ((levels) => writeFeatures(disk, options.folder, levels)),
    )
    this.#journal = new Journal({
      directory: this.#journalDirectory,
      tailCache,
      random,
      maxBytes: this.#settings.journalBytes,
      startAfterAppends: this.#settings.journalStartAfterAppends,
      onFailure: (error) => this.#goOffline(error),
    })
    this.producerLimit = new ProducerLimit({
      maxBytes: options.producerStateBytes ?? Infinity,
      states: () => this.#logs.values().map((log) => log.evictableProducers),
      clock,
      timers,
      logger: rateLimitedLogger(logger, timers),
    })
    const readLogger = rateLimitedLogger(logger, timers)
    this.#logDependencies = {
      producerCounter: this.producerLimit,
      journal: this.#journal,
      earlyWrites: new EarlyWrites(),
      pool: this.#pool,
      tailCache,
      blocks,
      readLogger,
      damage: new SegmentDamage(readLogger, clock),
      indexCache: new IndexCache(this.#settings.indexCacheBytes),
      clock,
      random,
      logger,
      listener: {
        onProgress: (log) => this.#listener.onProgress(log),
        onFailure: (log, error) => this.#onLogFailure(log, error),
      },
      host: {
        persistRecoveryPoints: () => this.#recoveryPoints.run(),
        persistLogStartOffsets: () => this.#logStartOffsets.run(),
        persistHighWatermarks: () => this.#highWatermarks.run(),
        persistCleanerCheckpoints: () => this.#cleanerCheckpoints.run(),
        logLost: (topicPartition) => this.#openLostLogs.add(topicPartition, false),
        recoveryPointMoved: () => this.#recoveryPointMoved(),
      },
      checkpointBytes: this.#settings.checkpointBytes,
      rewriteInPlaceBytes: this.#settings.rewriteInPlaceBytes,
    }
  }

  /** UUID of this data dir, minted at its first use. */
  get directoryId(): string {
    return this.#openDir.directoryId
  }

  /** The broker epoch that the clean-shutdown mark held, if the last stop was clean. */
  get cleanShutdownEpoch(): number | undefined {
    return this.#openDir.cleanShutdownEpoch
  }

  get folder(): string {
    return this.#options.folder
  }

  /** How many of the folders in the data dir are loaded, while they are. */
  get loading(): { readonly found: number; readonly loaded: number } | undefined {
    return this.#loading
  }

  /** Why no log takes appends any more. */
  get failure(): Error | undefined {
    return this.#failure
  }

  get isOffline(): boolean {
    return this.#failure !== undefined
  }

  /** Less space is free than the floor: producers are to be refused. */
  get isBelowFloor(): boolean {
    return this.#isBelowFloor
  }

  get journalBypasses(): ReadonlyMap<string, number> {
    return this.#journal.bypasses
  }

  /** The volume of the data dir, as it was seconds ago: whoever asks doesn't wait for a disk that hangs. */
  get volume(): { readonly freeBytes: number; readonly totalBytes: number } {
    return this.#volume
  }

  /** The largest producer id in any log; -1 without one. */
  get highestProducerId(): number {
    let highest = -1
    for (const log of this.#logs.values()) highest = Math.max(highest, log.highestProducerId)
    return highest
  }

  /** Segment files that are open. */
  get openFileCount(): number {
    return this.#pool.openCount
  }

  /** What the log cleaner has done and has to do. */
  get cleanerStats(): CleanerStats {
    return this.#cleaner.stats
  }

  /** Segments that were found damaged or unreadable since the start, and that are still there. */
  get damagedSegments(): readonly DamagedSegmentError[] {
    return this.#logDependencies.damage.current()
  }

  get logCount(): number {
    return this.#logs.size
  }

  logs(): IterableIterator<UnifiedLog> {
    return this.#logs.values()
  }

  /** Why logs that are there could not be opened, by `topic-partition`. */
  failedLogs(): ReadonlyMap<string, { readonly error: Error }> {
    return this.#failedLogs
  }

  getLog(topicName: string, partitionIndex: number): UnifiedLog | undefined {
    return this.#logs.get(`${topicName}-${partitionIndex}`)
  }

  /**
   * Takes the data dir and opens all logs in it. A log that can't be opened is left out, see {@link failedLogs}.
   *
   * @throws `DataDirError` with a sentence for a person when the data dir is in use, of another broker, or not writable.
   */
  async open(): Promise<void> {
    invariant(this.#state === 'new', 'a log manager opens once')
    const { disk, random, clock, logger } = this.#dependencies
    const { folder, clusterId, nodeId } = this.#options
    const startMs = clock.monotonicMs()
    const dir = await LogDir.open(disk, folder, { clusterId, nodeId }, random)
    this.#dir = dir
    try {
      this.#lostLogs = await LostLogs.open(disk, folder)
      this.#sequence = await VolumeSequence.open(disk, folder, dir.directoryId)
      await recoverJournal(this.#journalDirectory, this.#lostLogs, logger)
      await this.#loadAll(dir)
      this.#state = 'open'
      await this.#recoveryPoints.run()
      await this.#checkSpace()
    } catch (error) {
      this.#state = 'closed'
      dir.close()
      throw error
    }
    this.#startTasks()
    const isClean = dir.cleanShutdownEpoch !== undefined
    const elapsedMs = Math.round(clock.monotonicMs() - startMs)
    const failedLogs = this.#failedLogs.size
    logger.info({ folder, logs: this.#logs.size, failedLogs, isClean, elapsedMs }, 'opened the data directory')
  }

  /**
   * Returns the log, which is made durably if it isn't there.
   *
   * @throws when a log of another topic id has that name: the owner decides what becomes of that. Also when the log is
   * there and could not be opened at start.
   */
  async createLog(topicName: string, partitionIndex: number, topicId: string, config: LogConfig): Promise<UnifiedLog> {
    const key = `${topicName}-${partitionIndex}`
    invariant(parseLogFolderName(key)?.topicName === topicName, `${key} is no name of a partition`)
    return await this.#change(key, async () => {
      const existing = this.#logs.get(key)
      if (existing !== undefined) {
        if (existing.topicId === topicId) return existing
        throw new Error(`${key} already exists with the topic id ${existing.topicId} instead of ${topicId}`)
      }
      if (this.#failure !== undefined) throw this.#failure
      const failed = this.#failedLogs.get(key)
      if (failed !== undefined) throw failed.error
      const log = await this.#make(topicName, partitionIndex, topicId, config)
      this.#logs.set(key, log)
      return log
    })
  }

  /** Takes a log away for good: at once for everybody, from the disk after `file.delete.delay.ms`. False if there is none. */
  async deleteLog(topicName: string, partitionIndex: number, reason: string): Promise<boolean> {
    const log = this.getLog(topicName, partitionIndex)
    const delayMs = log?.config.fileDeleteDelayMs ?? 0
    const partition = `${topicName}-${partitionIndex}`
    const folder = await this.#moveAway(partition, '-delete')
    if (folder === undefined) return false
    const { topicId, logStartOffset, logEndOffset } = log ?? {}
    this.#dependencies.logger.info({ partition, topicId, logStartOffset, logEndOffset, reason }, 'deleted a replica')
    this.#tasks.later(delayMs, () => this.#removeFolder(folder))
    return true
  }

  /** Erases a directory that is set aside or could not be opened, at once. False if `name` is neither. */
  async deleteUnopened(name: string, reason: string): Promise<boolean> {
    return await this.#change(name, async () => {
      if (this.#failedLogs.delete(name)) this.#unreadable.add(name)
      const isSetAside = folderSuffixOf(name) === '-stray'
      if (!isSetAside) {
        if (!this.#unreadable.has(name)) return false
        for (const checkpoint of [
          this.#recoveryPoints,
          this.#logStartOffsets,
          this.#highWatermarks,
          this.#cleanerCheckpoints,
        ])
          await checkpoint.run()
      }
      // Renamed first, so that a crash cannot leave half a directory without its topic id.
      const path = this.#asidePath(isSetAside ? name.slice(0, name.lastIndexOf('.')) : name, '-delete')
      await this.#dependencies.disk.rename(`${this.folder}/${name}`, path)
      this.#unreadable.delete(name)
      await this.#folderSync.run()
      this.#dependencies.logger.info({ folder: name, reason }, 'deleted a replica')
      await this.#removeFolder(path)
      return true
    })
  }

  /** Waits for the creations, deletions and renames that are under way. */
  async whenChangesDone(): Promise<void> {
    await Promise.allSettled(this.#changing.values())
  }

  /** Takes a log away and keeps its folder under another name, until a person decides. */
  async setAside(topicName: string, partitionIndex: number): Promise<void> {
    await this.#moveAway(`${topicName}-${partitionIndex}`, '-stray')
  }

  /**
   * Makes everything durable, and states so with `brokerEpoch` unless something had failed. Gives the data dir back.
   *
   * A broker that was never acknowledged has no epoch, and has changed nothing: the mark of the stop before it holds on.
   */
  async close({ brokerEpoch }: { readonly brokerEpoch: number | undefined }): Promise<void> {
    if (this.#state !== 'open') return
    this.#state = 'closed'
    this.#tasks.stop()
    await this.#cleaner.stop()
    await Promise.allSettled(this.#changing.values())
    const dir = this.#openDir
    try {
      const errors: unknown[] = []
      await forEachConcurrently([...this.#logs.values()], CONCURRENT_LOADS, (log) =>
        // One log that can't be closed must not keep the others from it.
        log.close().catch((error: unknown) => errors.push(error)),
      )
      await this.#journal.close()
      if (this.#failure === undefined && errors.length > 0) throw errors[0]
      if (this.#failure === undefined) {
        await this.#recoveryPoints.run()
        await this.#logStartOffsets.run()
        await this.#highWatermarks.run()
        // Whoever could not be opened was not closed cleanly either.
        if (this.#failedLogs.size === 0) await dir.writeCleanMark(brokerEpoch ?? dir.cleanShutdownEpoch ?? -1)
      }
    } finally {
      dir.close()
    }
  }

  /** One round of retention over all logs: what the timer does. */
  async applyRetention(): Promise<void> {
    await this.#tasks.applyRetention()
  }

  /** Compacts the logs that are due: what the log cleaner does now and then. */
  async compact(): Promise<void> {
    await this.#cleaner.run()
  }

  /** Checkpoints all logs that changed. */
  async checkpointAll(): Promise<void> {
    await this.#tasks.checkpointAll()
  }

  /** Logs that have lost what was durable, and of which the operator does not know yet. */
  get losses(): Losses {
    return this.#openLostLogs.losses
  }

  /** These logs may lack records, or be missing. Durable when it resolves. */
  async noteLostTails(names: readonly string[]): Promise<void> {
    await this.#openLostLogs.addTails(names)
  }

  get sequence(): VolumeSequence {
    invariant(this.#sequence !== undefined, 'the log manager was opened')
    return this.#sequence
  }

  /** The operator knows of the losses. */
  async lossesAreKnown(): Promise<void> {
    await this.#openLostLogs.clear()
  }

  get #openLostLogs(): LostLogs {
    invariant(this.#lostLogs !== undefined, 'the log manager is open')
    return this.#lostLogs
  }

  get #openDir(): LogDir {
    invariant(this.#dir !== undefined, 'the log manager is open')
    return this.#dir
  }

  async #loadAll(dir: LogDir): Promise<void> {
    const { disk, logger } = this.#dependencies
    const recoveryPoints = await dir.readCheckpoint(checkpointFiles.recoveryPoint, logger)
    const logStartOffsets = await dir.readCheckpoint(checkpointFiles.logStartOffset, logger)
    const highWatermarks = await dir.readCheckpoint(checkpointFiles.highWatermark, logger)
    const cleanerCheckpoints = await dir.readCheckpoint(checkpointFiles.cleanerCheckpoint, logger)
    const offsetOf = (offsets: OffsetCheckpoint | undefined, name: string): number => offsets?.get(name) ?? 0
    const names = (await disk.list(dir.folder)).filter((entry) => entry.isFolder).map((entry) => entry.name)
    const loading = { found: names.length, loaded: 0 }
    this.#loading = loading
    await forEachConcurrently(names, CONCURRENT_LOADS, async (name) => {
      const suffix = folderSuffixOf(name)
      if (suffix === '-delete' || suffix === '-new') {
        await disk.removeFolder(`${dir.folder}/${name}`)
      } else if (suffix === undefined) {
        await this.#loadIfLog(name, recoveryPoints === undefined, {
          recoveryPoint: offsetOf(recoveryPoints, name),
          logStartOffset: logStartOffsets?.get(name),
          highWatermark: offsetOf(highWatermarks, name),
          cleanerCheckpoint: cleanerCheckpoints?.get(name),
        })
      }
      loading.loaded++
    })
    this.#loading = undefined
    const present = new Set(names)
    // A log with few records may have had no checkpoint yet.
    for (const name of new Set([...(recoveryPoints?.keys() ?? []), ...(highWatermarks?.keys() ?? [])])) {
      const recoveryPoint = offsetOf(recoveryPoints, name)
      if (Math.max(recoveryPoint, offsetOf(highWatermarks, name)) === 0 || present.has(name)) continue
      logger.error({ log: name, recoveryPoint }, 'the directory of a log is missing, with all its records')
      await this.#openLostLogs.add(name, true)
    }
  }

  /** Opens the log in a folder, if the folder's name is that of one. What is wrong with it concerns no other log. */
  async #loadIfLog(name: string, isRecoveryPointLost: boolean, offsets: CheckpointedOffsets): Promise<void> {
    const parsed = parseLogFolderName(name)
    if (parsed === undefined) return
    const { logger } = this.#dependencies
    const folder = `${this.#options.folder}/${name}`
    const { topicName, partitionIndex } = parsed
    try {
      const { logConfigOf, producerIdExpirationMs } = this.#options
      const isClean = this.#openDir.cleanShutdownEpoch !== undefined
      const config = logConfigOf(topicName)
      const input = {
        folder,
        topicName,
        partitionIndex,
        config,
        isClean,
        isRecoveryPointLost,
        producerIdExpirationMs,
        ...offsets,
      }
      const log = await loadLog(input, this.#logDependencies)
      this.#logs.set(name, log)
      // Only now can its producers be evicted.
      this.producerLimit.added(log.activeProducerCount)
      await this.producerLimit.whenEnforced()
    } catch (error) {
      const reason = error instanceof Error ? error.message : String(error)
      // What has a recovery point was a log: it must not be taken for an unfinished one, and replaced.
      if (error instanceof NoLogError && offsets.recoveryPoint === 0) {
        logger.warn({ folder, reason }, 'ignoring a directory that holds no log')
        this.#unreadable.add(name)
        return
      }
      logger.error({ folder, err: error }, 'a log could not be opened: it is offline until the broker is restarted')
      const failure = new Error(`the log in ${folder} could not be opened: ${reason}`, { cause: error })
      this.#failedLogs.set(name, { ...offsets, error: failure })
    }
  }

  async #make(topicName: string, partitionIndex: number, topicId: string, config: LogConfig): Promise<UnifiedLog> {
    const { disk } = this.#dependencies
    const { folder: dataDir, producerIdExpirationMs } = this.#options
    const key = `${topicName}-${partitionIndex}`
    if (this.#unreadable.has(key)) {
      await disk.rename(`${dataDir}/${key}`, this.#asidePath(key, '-stray'))
      this.#unreadable.delete(key)
    }
    const folder = await makeLogFolder(disk, dataDir, key, topicId)
    // Should the rest fail, the next try finds the folder in its way.
    this.#unreadable.add(key)
    await this.#folderSync.run()
    const input = { folder, topicName, partitionIndex, topicId, config, producerIdExpirationMs }
    const log = await newLog(input, this.#logDependencies)
    this.#unreadable.delete(key)
    return log
  }

  /**
   * Ends a log and renames its folder, durably. Returns the new path; undefined when there is no such log. Where there is no
   * room for that, the log stays, and the caller may try again.
   */
  async #moveAway(key: string, suffix: FolderSuffix): Promise<string | undefined> {
    return await this.#change(key, async () => {
      const log = this.#logs.get(key)
      if (log === undefined) return undefined
      this.#logs.delete(key)
      await this.#cleaner.abort(log)
      try {
        // The checkpoints forget the log first: one that is made anew under this name must not get its offsets.
        await this.#recoveryPoints.run()
        await this.#logStartOffsets.run()
        await this.#highWatermarks.run()
        if (log.cleanerCheckpoint !== undefined) await this.#cleanerCheckpoints.run()
      } catch (error) {
        this.#logs.set(key, log)
        throw error
      }
      await log.abandon()
      const folder = this.#asidePath(key, suffix)
      try {
        await this.#dependencies.disk.rename(log.folder, folder)
      } catch (error) {
        // It must not be in the way of the next log of this name.
        this.#unreadable.add(key)
        throw error
      }
      await this.#folderSync.run()
      return folder
    })
  }

  /** A path that no folder had before. */
  #asidePath(key: string, suffix: FolderSuffix): string {
    return `${this.#options.folder}/${passingFolderName(key, randomUuid(this.#dependencies.random), suffix)}`
  }

  /** Runs `change` after those of the same name that were asked for before. */
  async #change<T>(key: string, change: () => Promise<T>): Promise<T> {
    invariant(this.#state === 'open', 'the log manager is open')
    const before = this.#changing.get(key)
    const result = (async () => {
      await before?.catch(() => undefined)
      return await change()
    })()
    this.#changing.set(key, result)
    try {
      return await result
    } finally {
      if (this.#changing.get(key) === result) this.#changing.delete(key)
    }
  }

  async #writeCheckpoint(what: keyof CheckpointedOffsets): Promise<void> {
    if (this.#state === 'new') return
    const offsets: [string, number][] = []
    for (const [key, log] of [...this.#logs, ...this.#failedLogs]) {
      // A follower's high watermark may be ahead of its disk, which the next start would take for lost records.
      const isCapped = what === 'highWatermark' && 'flushedOffset' in log
      const offset = isCapped ? Math.min(log.highWatermark, log.flushedOffset) : log[what]
      // The next start is to find the same segments missing.
      const missing = what === 'logStartOffset' && 'missing' in log ? log.missing : undefined
      if (offset !== undefined) offsets.push([key, Math.min(offset, missing?.startOffset ?? offset)])
    }
    await this.#openDir.writeCheckpoint(checkpointFiles[what], offsets)
  }

  /** The file of recovery points lists all logs, so a round does not rewrite it for each of them. */
  async #checkpointRound(): Promise<void> {
    const round = (this.#round = { moved: 0 })
    try {
      await this.#tasks.checkpointLongestTails()
    } finally {
      this.#round = undefined
      if (round.moved > 0) this.#recoveryPointMoved()
    }
  }

  #recoveryPointMoved(): void {
    // While all logs are being loaded, the checkpoint that is on disk is the one to keep.
    if (this.#state !== 'open') return
    const perWrite = Math.max(RECOVERY_POINTS_PER_WRITE, Math.floor(this.#logs.size * MOVED_SHARE_PER_WRITE))
    if (this.#round !== undefined && ++this.#round.moved % perWrite !== 0) return
    this.#recoveryPoints.run().catch((error: unknown) => {
      // Without room on the disk the older checkpoint stands, which is still a good one.
      if (isNoSpace(error)) this.#taskPostponed(error)
      else this.#goOffline(error)
    })
  }

  #startTasks(): void {
    const { retentionCheckIntervalMs, recoveryPointIntervalMs, logStartIntervalMs } = this.#options
    const { highWatermarkIntervalMs, flushCheckIntervalMs, freeSpaceCheckIntervalMs } = this.#settings
    const tasks = this.#tasks
    tasks.every(retentionCheckIntervalMs, () => tasks.applyRetention())
    tasks.every(recoveryPointIntervalMs, () => this.#checkpointRound())
    tasks.every(logStartIntervalMs, () => this.#logStartOffsets.run())
    tasks.every(highWatermarkIntervalMs, () => this.#highWatermarks.run())
    tasks.every(flushCheckIntervalMs, () => tasks.flushByAge())
    tasks.every(flushCheckIntervalMs, () => this.#logDependencies.tailCache.writeIdle())
    tasks.every(JOURNAL_ROTATION_MS, () => {
      this.#journal.rotate()
      return Promise.resolve()
    })
    tasks.every(freeSpaceCheckIntervalMs, () => this.#checkSpace())
    this.#cleaner.start()
  }

  async #checkSpace(): Promise<void> {
    this.#volume = await this.#dependencies.disk.space(this.#options.folder)
    const { freeBytes, totalBytes } = this.#volume
    const spareBytes = freeBytes - this.#options.freeSpaceFloorBytes
    this.#journal.noteSpace(spareBytes, totalBytes)
    this.#logDependencies.tailCache.noteSpace(spareBytes)
    const isBelowFloor = freeBytes < this.#options.freeSpaceFloorBytes
    if (isBelowFloor === this.#isBelowFloor) return
    this.#isBelowFloor = isBelowFloor
    const fields = { folder: this.#options.folder, freeBytes, floorBytes: this.#options.freeSpaceFloorBytes }
    if (isBelowFloor)
      this.#dependencies.logger.warn(
        fields,
        'the disk is nearly full (ottla.disk.free.bytes.min), so produce requests are rejected; expand the volume or reduce retention',
      )
    else this.#dependencies.logger.info(fields, 'the disk has enough free space again')
    this.#listener.onBelowFloor?.(isBelowFloor)
  }

  async #removeFolder(folder: string): Promise<void> {
    await this.#dependencies.disk.removeFolder(folder)
    await this.#folderSync.run()
  }

  #taskPostponed(error: unknown): void {
    const { folder } = this.#options
    this.#dependencies.logger.warn({ folder, err: error }, 'no disk space for a checkpoint; retrying')
  }

  #onLogFailure(log: UnifiedLog, error: Error): void {
    this.#listener.onFailure(log, error)
    // A log that is deleted or loaded at the moment fails alone.
    if (this.#logs.get(log.topicPartition) === log) this.#goOffline(error)
  }

  #goOffline(cause: unknown): void {
    if (this.#failure !== undefined) return
    const reason = cause instanceof Error ? cause.message : String(cause)
    const failure = new Error(`the data directory ${this.#options.folder} is offline: ${reason}`, { cause })
    this.#failure = failure
    this.#dependencies.logger.error(
      { folder: this.#options.folder, err: cause },
      'the data directory is offline because a write or fsync failed; repair the disk and restart the broker',
    )
    this.#journal.fail(failure)
    for (const log of this.#logs.values()) log.fail(failure)
    this.#listener.onOffline?.(failure)
  }
}
