/**
 * The write-ahead journal of a data directory: one synchronous write makes the appends of all logs durable. The rules are in
 * docs/design/storage.md.
 *
 * A log can always fsync its own segment instead. `bypass-reason.ts` decides when it does.
 *
 * One frame is in flight; what arrives meanwhile forms the next. Beside it runs one maintenance task: start, retirement of a
 * generation, or stop. A full disk stops the journal. Any other error fails it, and its files stay for the next start.
 */
import { type BypassReason, BYPASS_REASONS, bypassReason, type JournalFacts, type LogFacts } from './bypass-reason.ts'
import { asError } from '../../../../common/as-error.ts'
import { isNoSpace, type DiskFile } from '../../../../common/disk.ts'
import { forEachConcurrently } from '../../../../common/for-each-concurrently.ts'
import { randomUuid, type Random } from '../../../../common/random.ts'
import { runSoon } from '../../../../common/run-soon.ts'
import { writeFully } from '../../../../common/disk-calls.ts'
import { DATA_FILES, type JournalDirectory } from './journal-directory.ts'
import { FrameBuilder } from './journal-frame.ts'
import type { TailCache } from '../tail-cache.ts'

/** A log's writer, as the journal sees it. Pending appends have gone neither into a frame nor to an fsync of their segment. */
export interface JournaledLog extends LogFacts {
  readonly key: Buffer
  /** Kept by the journal: the log is in its queue for a frame. */
  isQueued: boolean
  /** Shows the appends to readers. */
  publish(): void
  addPendingTo(frame: FrameBuilder): void
  /** That frame is durable. */
  onJournaled(): void
  /** Starts to write and fsync all appends in their segments. */
  bypassJournal(): void
  /** Resolves once the segments durably hold everything that went into a frame. */
  syncJournaled(): Promise<void>
}

export interface JournalOptions {
  readonly directory: JournalDirectory
  readonly tailCache: TailCache
  readonly random: Random
  /** Of both files together; 0 disables the journal. */
  readonly maxBytes: number
  /** A broker with fewer appends than this creates no journal. */
  readonly startAfterAppends: number
  readonly onFailure: (error: Error) => void
}

interface Generation {
  readonly id: string
  readonly fileName: string
  readonly file: DiskFile
  readonly logs: Set<JournaledLog>
  sizeBytes: number
}

interface Revocation {
  readonly log: JournaledLog
  readonly maxBaseOffset: number
  readonly done: (isWritten: boolean) => void
}

/** Concurrent fsyncs share the device's cache flushes. Fewer than the pool's default of 16 threads, so that frames get one. */
const CONCURRENT_SYNCS = 14
/** The share of a file that may fill before the other file's retirement has made any progress. */
const HEAD_START = 1 / 2
const MAX_VOLUME_SHARE = 1 / 16
/** Room that must be left above the free space floor for appends that are acknowledged but not in their segments. */
const HEADROOM_BYTES = 64 * 1024 * 1024

export class Journal implements JournalFacts {
  readonly bypasses = new Map(BYPASS_REASONS.map((reason) => [reason, 0]))
  readonly #options: JournalOptions
  readonly #ready: JournaledLog[] = []
  readonly #revocations: Revocation[] = []
  #unpublished: JournaledLog[] = []
  /** The generations whose files are open, oldest first. */
  #generations: Generation[] = []
  /** Takes the frames; undefined unless the journal is running. */
  #current: Generation | undefined
  #state: 'stopped' | 'started' | 'stopping' = 'stopped'
  #failure: Error | undefined
  #frame: FrameBuilder | undefined
  #sequence = 0
  #writing: Promise<void> | undefined
  #maintenance: Promise<void> = Promise.resolve()
  #isTurnDue = false
  #isClosed = false
  #hasRoom = false
  #fileBytes = 0
  #bypassedAppends = 0
  /** The share of the older generation's logs that are fsynced; undefined unless it is being retired. */
  #retiredShare: number | undefined

  constructor(options: JournalOptions) {
    this.#options = options
  }

  get status(): JournalFacts['status'] {
    if (this.#current !== undefined) return 'running'
    return this.#options.maxBytes === 0 ? 'disabled' : this.#hasRoom ? 'not_started' : 'low_space'
  }

  get hasRevocations(): boolean {
    return this.#revocations.length > 0
  }

  get hasWriteBacklog(): boolean {
    return this.#options.tailCache.isBacklogged
  }

  /** Whether the journal takes the log's latest append. Starts the journal once it has refused enough of them. */
  admit(log: JournaledLog): boolean {
    const reason = this.#decide('append', log)
    if (reason === undefined) return true
    const canStart = reason === 'not_started' && this.#state === 'stopped' && !this.#isClosed
    if (canStart && ++this.#bypassedAppends >= this.#options.startAfterAppends) {
      this.#state = 'started'
      this.#maintain(() => this.#start())
    }
    return false
  }

  /** Publishes and commits the log's pending appends, together with those of the other partitions of the request. */
  schedule(log: JournaledLog): void {
    if (!log.isQueued) this.#ready.push(log)
    log.isQueued = true
    this.#unpublished.push(log)
    this.#scheduleTurn()
  }

  /** Whether a replay may write to the log's segments. */
  holds(log: JournaledLog): boolean {
    return this.#generations.some(({ logs }) => logs.has(log))
  }

  /** Fsyncs the log, and durably cancels its entries for segments up to `maxBaseOffset`, which must take no appends meanwhile. */
  async revoke(log: JournaledLog, maxBaseOffset: number): Promise<void> {
    await log.syncJournaled()
    // Damage to the last frame looks like a torn write, so a revocation goes into two frames.
    for (let copies = 0; copies < 2 && this.holds(log); copies++) {
      const isWritten = await new Promise<boolean>((done) => {
        this.#revocations.push({ log, maxBaseOffset, done })
        this.#scheduleTurn()
      })
      // The journal is stopping, which cancels all entries.
      if (!isWritten) await this.#maintenance
      if (this.#failure !== undefined) throw this.#failure
    }
    if (maxBaseOffset === Infinity) for (const { logs } of this.#generations) logs.delete(log)
  }

  /** `spareBytes`: free space above the floor. On a nearly full volume the journal stops and gives its space back. */
  noteSpace(spareBytes: number, totalBytes: number): void {
    const maxBytes = Math.min(this.#options.maxBytes, totalBytes * MAX_VOLUME_SHARE)
    this.#fileBytes = maxBytes / DATA_FILES.length
    this.#hasRoom = maxBytes > 0 && spareBytes > maxBytes + 2 * HEADROOM_BYTES
    if (spareBytes < HEADROOM_BYTES) this.#stop()
  }

  /** Switches to the other file, if it is free, and retires the entries of this one in the background. */
  rotate(): void {
    const [old, next] = this.#generations
    if (old === undefined || next === undefined || old !== this.#current || old.sizeBytes === 0) return
    const firstSequence = this.#sequence
    this.#current = next
    this.#retiredShare = 0
    this.#maintain(async () => {
      await this.#syncLogsOf(old, (share) => this.#noteRetired(share))
      const generations = [next, this.#newGeneration(old.fileName, old.file)]
      await this.#options.directory.writeManifest({ firstSequence, generations })
      this.#generations = generations
      this.#noteRetired(undefined)
    })
  }

  /** Completes the segments and removes the journal, unless it has failed. */
  async close(): Promise<void> {
    this.#isClosed = true
    this.#stop()
    await this.#maintenance
    await this.#writing
    for (const { file } of this.#generations.splice(0)) await file.close()
  }

  fail(error: Error): void {
    if (this.#failure !== undefined) return
    this.#failure = error
    this.#current = undefined
    this.#options.onFailure(error)
  }

  #scheduleTurn(): void {
    if (this.#isTurnDue) return
    this.#isTurnDue = true
    runSoon(this.#turn)
  }

  readonly #turn = (): void => {
    this.#isTurnDue = false
    this.#commit()
    const logs = this.#unpublished
    this.#unpublished = []
    for (const log of logs) log.publish()
    this.#options.tailCache.enforceBudget()
  }

  #commit(): void {
    if (this.#writing !== undefined) return
    if ((this.#current?.sizeBytes ?? 0) >= this.#fileBytes) this.rotate()
    const generation = this.#current
    let kept = 0
    for (const log of this.#ready) {
      const isReady = log.readyBytes > 0
      log.isQueued = isReady && this.#decide('commit', log) === undefined
      if (log.isQueued) this.#ready[kept++] = log
      else if (isReady) log.bypassJournal()
    }
    this.#ready.length = kept
    if (generation === undefined) for (const { done } of this.#revocations.splice(0)) done(false)
    else if ((kept > 0 && !this.isAheadOfRetirement) || this.hasRevocations) this.#writeFrame(generation)
  }

  /**
   * A file fills no faster than the other one retires, so that appends wait for a few fsyncs at a time. Bypassing a full journal
   * instead would cost an fsync per append, and slow the retirement further.
   */
  get isAheadOfRetirement(): boolean {
    if (this.#current === undefined || this.#retiredShare === undefined) return false
    return this.#current.sizeBytes >= this.#fileBytes * (HEAD_START + (1 - HEAD_START) * this.#retiredShare)
  }

  #noteRetired(share: number | undefined): void {
    this.#retiredShare = share
    if (!this.isAheadOfRetirement) this.#scheduleTurn()
  }

  #decide(at: 'append' | 'commit', log: JournaledLog): BypassReason | undefined {
    const reason = bypassReason(at, log, this)
    if (reason !== undefined) this.bypasses.set(reason, (this.bypasses.get(reason) ?? 0) + 1)
    return reason
  }

  #writeFrame(generation: Generation): void {
    const frame = (this.#frame ??= new FrameBuilder(this.#options.directory.disk))
    const revocations: Revocation[] = []
    for (const revocation of this.#revocations) {
      if (!frame.hasRoomFor(revocation.log.key, 0)) break
      frame.revoke(revocation.log.key, revocation.maxBaseOffset)
      revocations.push(revocation)
    }
    this.#revocations.splice(0, revocations.length)
    let count = 0
    for (const log of this.#ready) {
      if (!frame.hasRoomFor(log.key, log.readyBytes)) break
      log.isQueued = false
      log.addPendingTo(frame)
      generation.logs.add(log)
      count++
    }
    const logs = this.#ready.splice(0, count)
    const bytes = frame.finish(generation.id, this.#sequence++)
    this.#writing = writeFully(generation.file, [bytes], generation.sizeBytes).then(
      () => this.#frameEnded(logs, revocations, true),
      (error: unknown) => {
        this.#handleError(error)
        this.#frameEnded(logs, revocations, false)
      },
    )
    generation.sizeBytes += bytes.length
  }

  #frameEnded(logs: readonly JournaledLog[], revocations: readonly Revocation[], isWritten: boolean): void {
    this.#writing = undefined
    this.#scheduleTurn()
    for (const log of logs) {
      if (isWritten) log.onJournaled()
      else log.bypassJournal()
    }
    for (const { done } of revocations) done(isWritten)
  }

  async #start(): Promise<void> {
    const { directory } = this.#options
    await directory.create()
    for (const name of DATA_FILES) {
      const file = await directory.disk.open(`${directory.path}/${name}`, 'create-durable')
      this.#generations.push(this.#newGeneration(name, file))
    }
    await directory.disk.syncFolder(directory.path)
    await directory.writeManifest({ firstSequence: this.#sequence, generations: this.#generations })
    this.#retiredShare = undefined
    if (this.#state === 'started' && this.#failure === undefined) this.#current = this.#generations[0]
  }

  #stop(): void {
    if (this.#state !== 'started') return
    this.#state = 'stopping'
    this.#current = undefined
    // Appends may be waiting for a retirement.
    this.#scheduleTurn()
    this.#maintain(async () => {
      try {
        for (const generation of this.#generations) await this.#syncLogsOf(generation)
        await this.#options.directory.remove()
      } catch (error) {
        // Also for a full disk: the entries are still in force, and nothing can revoke them.
        this.fail(asError(error))
        return
      }
      for (const { file } of this.#generations.splice(0)) await file.close()
      this.#bypassedAppends = 0
      this.#state = 'stopped'
    })
  }

  async #syncLogsOf(generation: Generation, onProgress?: (share: number) => void): Promise<void> {
    await this.#writing
    const logs = [...generation.logs]
    let synced = 0
    await forEachConcurrently(logs, CONCURRENT_SYNCS, async (log) => {
      await log.syncJournaled()
      onProgress?.(++synced / logs.length)
    })
  }

  #newGeneration(fileName: string, file: DiskFile): Generation {
    return { id: randomUuid(this.#options.random), fileName, file, logs: new Set(), sizeBytes: 0 }
  }

  #maintain(task: () => Promise<void>): void {
    this.#maintenance = this.#maintenance
      .then(() => (this.#failure === undefined ? task() : undefined))
      .catch((error: unknown) => this.#handleError(error))
  }

  #handleError(error: unknown): void {
    this.#hasRoom = false
    if (isNoSpace(error)) this.#stop()
    else this.fail(asError(error))
  }
}
