/** Applies total retention to a partition in one leader epoch, and deletes the objects that its manifest does not list (B7). */
import { forEachConcurrently } from '../../common/for-each-concurrently.ts'
import type { Partition } from '../replication/partition.ts'
import type { LogConfig } from '../storage/log/log-config.ts'
import { ageMs, retentionReason, type RetentionCause } from '../storage/log/log-retention.ts'
import {
  NO_MANIFEST,
  reachOf,
  revisionOf,
  type Extent,
  type Manifest,
  type RemoteObject,
} from '../storage/remote/manifest.ts'
import type { RemoteFolder, StoredManifest } from '../storage/remote/remote-folder.ts'
import type { ManifestWriter } from './manifest-writer.ts'
import type { TieringContext } from './tiering-context.ts'
import { lowestLocalStart, needsBucket, startsOfReplicas } from './turn-off.ts'

/** An upload that was given up may still arrive, so a sweep is repeated: a day later with the default delay. */
const DELAYS_PER_SWEEP = 144
const MIN_SWEEP_INTERVAL_MS = 60_000
const MIN_SWEEP_SPAN_MS = 300_000
const CONCURRENT_DELETES = 8
const TURNED_OFF = 'tiering was turned off with remote.log.delete.on.disable=true'
const NO_RETENTION = { retentionMs: -1, retentionBytes: -1 }

export class RemoteRetention {
  readonly #partition: Partition
  readonly #folder: RemoteFolder
  readonly #writer: ManifestWriter
  readonly #context: TieringContext
  /** Names that left the manifest, with when they are to be deleted. The next leader's sweep finds what is left here. */
  readonly #dropped = new Map<string, number>()
  #sweepAtMs = Infinity
  /** The first sweep after this is the last. */
  #sweepUntilMs = 0
  /** Kept, since it may be listed in a page. */
  #oldest: { readonly manifest: Manifest; readonly object: RemoteObject | undefined } | undefined

  constructor(partition: Partition, folder: RemoteFolder, writer: ManifestWriter, context: TieringContext) {
    this.#partition = partition
    this.#folder = folder
    this.#writer = writer
    this.#context = context
    this.expectGarbage()
  }

  /** A write has failed, or another leader's may have. */
  expectGarbage(): void {
    this.#sweepAtMs = Math.min(this.#sweepAtMs, this.#dueMs(1))
    this.#sweepUntilMs = Math.max(this.#dueMs(DELAYS_PER_SWEEP), this.#context.clock.monotonicMs() + MIN_SWEEP_SPAN_MS)
  }

  /** Advances the log start past the objects that are too old or too many. */
  async expire(manifest: Manifest): Promise<void> {
    const { log } = this.#partition
    const { config } = log
    const { retentionMs, retentionBytes } = config.cleanupPolicy.delete ? config : NO_RETENTION
    const nowMs = this.#context.clock.wallMs()
    const pendingBytes = log.estimateBytesBetween(
      Math.max(manifest.endOffset, log.localLogStartOffset),
      log.highWatermark,
    )
    let excessBytes = retentionBytes < 0 ? -1 : manifest.sizeBytes + pendingBytes - retentionBytes
    let startOffset = log.logStartOffset
    const causes = new Set<RetentionCause>()
    for await (const { endOffset, sizeBytes, maxTimestamp, uploadedMs } of this.#oldestFirst(manifest)) {
      const isTooOld = retentionMs >= 0 && ageMs({ maxTimestamp, lastModifiedMs: uploadedMs }, nowMs) > retentionMs
      if (endOffset > startOffset && !isTooOld && excessBytes < sizeBytes) break
      if (endOffset > startOffset) causes.add(isTooOld ? 'ms' : 'bytes')
      excessBytes -= sizeBytes
      startOffset = Math.max(startOffset, endOffset)
    }
    if (startOffset > log.logStartOffset && (await this.#isCurrent(config)))
      await log.deleteRecordsBefore(startOffset, retentionReason(causes, { ms: retentionMs, bytes: retentionBytes }))
  }

  async *#oldestFirst(manifest: Manifest): AsyncGenerator<RemoteObject> {
    if (this.#oldest?.manifest !== manifest)
      this.#oldest = { manifest, object: (await this.#folder.objects(manifest, 0).next()).value ?? undefined }
    const { object } = this.#oldest
    if (object === undefined) return
    yield object
    yield* this.#folder.objects(manifest, object.endOffset)
  }

  /** Takes the next step after tiering was turned off: cuts the log, or empties the manifest (B10). */
  async turnOff(found: StoredManifest): Promise<StoredManifest> {
    const { log } = this.#partition
    const { config } = log
    const isEmpty = found.objectCount === 0 && reachOf(found) <= log.logStartOffset
    if (isEmpty && !needsBucket(log)) return found
    const base = found.isClosing === true ? found : await this.#writer.write(found, { isClosing: true })
    const starts = await startsOfReplicas(this.#partition, this.#context)
    if (starts === undefined) return base
    if (!starts.some(needsBucket)) return (await this.#isCurrent(config)) ? await this.#dropAll(base) : base
    const startOffset = lowestLocalStart(starts)
    if (startOffset > log.logStartOffset && (await this.#isCurrent(config)))
      await log.deleteRecordsBefore(startOffset, TURNED_OFF)
    return base
  }

  async #dropAll(base: StoredManifest): Promise<StoredManifest> {
    const { log } = this.#partition
    const { logStartOffset } = log
    const { endOffset, lastEpoch, sizeBytes, objectCount, pages, objects } = NO_MANIFEST
    const changes = { logStartOffset, endOffset, lastEpoch, sizeBytes, objectCount, pages, objects, isClosing: false }
    const lastDeleted = await log.lastDeleted(logStartOffset)
    const written = await this.#writer.write(base, { ...changes, epochs: [], lastBatch: undefined, lastDeleted })
    this.logDropped(base, written, TURNED_OFF)
    this.expectGarbage()
    return written
  }

  /** Whether consistent reads show that this replica leads, under `config`. */
  async #isCurrent(config: LogConfig): Promise<boolean> {
    if (!(await this.#context.isCurrent(this.#partition))) return false
    this.#writer.checkElected()
    return this.#partition.log.config === config
  }

  /** Brings the log start into the manifest, whatever has moved it. */
  async dropDeleted(base: StoredManifest): Promise<StoredManifest> {
    const { log } = this.#partition
    const { logStartOffset } = log
    if (logStartOffset <= base.logStartOffset) return base
    const isKept = ({ endOffset }: Extent): boolean => endOffset > logStartOffset
    const names = base.pages.filter((page) => !isKept(page)).map(({ name }) => name)
    let { sizeBytes, objectCount } = base
    for await (const object of this.#folder.objects(base, 0)) {
      if (isKept(object)) break
      names.push(object.name)
      sizeBytes -= object.sizeBytes
      objectCount--
    }
    const kept = { pages: base.pages.filter(isKept), objects: base.objects.filter(isKept) }
    const lastDeleted = logStartOffset > base.endOffset ? await log.lastDeleted(logStartOffset) : undefined
    const written = await this.#writer.write(base, { ...kept, logStartOffset, lastDeleted, sizeBytes, objectCount })
    this.logDropped(base, written, 'their records were deleted from the log')
    this.deleteLater(names)
    return written
  }

  /** Logs a write of the manifest that dropped its first objects, or all of them. */
  logDropped(before: Manifest, after: Manifest, reason: string): void {
    const objectCount = before.objectCount - after.objectCount
    if (objectCount === 0) return
    const lastOffset = (after.objectCount === 0 ? before.endOffset : after.logStartOffset) - 1
    const fields = {
      partition: this.#partition.key,
      firstOffset: before.logStartOffset,
      lastOffset,
      objectCount,
      reason,
    }
    this.#context.logger.info(fields, 'dropped objects from the manifest in the bucket')
  }

  /** For names that have left the manifest. */
  deleteLater(names: readonly string[]): void {
    for (const name of names) this.#dropped.set(name, this.#dueMs(1))
  }

  async deleteGarbage(manifest: StoredManifest): Promise<void> {
    const { clock, sweepSlots, checkWritable } = this.#context
    if (clock.monotonicMs() >= this.#sweepAtMs) await sweepSlots(() => this.#sweep(manifest))
    const nowMs = clock.monotonicMs()
    const due = [...this.#dropped].flatMap(([name, dueMs]) => (dueMs <= nowMs ? [name] : []))
    if (due.length === 0) return
    await checkWritable()
    await forEachConcurrently(due, CONCURRENT_DELETES, async (name) => {
      this.#writer.checkElected()
      await this.#folder.store.delete(this.#folder.prefix + name)
      this.#dropped.delete(name)
    })
    const fields = {
      partition: this.#partition.key,
      objectCount: due.length,
      reason: 'the manifest does not list them',
    }
    this.#context.logger.info(fields, 'deleted objects from the bucket')
  }

  /** Only the write after the revision in its name can list an object. If that write did not, none ever will. */
  async #sweep(manifest: StoredManifest): Promise<void> {
    this.#writer.checkElected()
    const { store, prefix } = this.#folder
    const listed = new Set(manifest.pages.map(({ name }) => name))
    for await (const { name } of this.#folder.objects(manifest, 0)) listed.add(name)
    let isUndecided = false
    for await (const key of store.list(prefix)) {
      const name = key.slice(prefix.length)
      const revision = revisionOf(name)
      if (revision === undefined || listed.has(name) || this.#dropped.has(name)) continue
      if (revision < manifest.revision) this.#dropped.set(name, 0)
      else isUndecided = true
    }
    // Uploads may be off, and then no other write would decide it.
    if (isUndecided) await this.#writer.write(manifest)
    const nowMs = this.#context.clock.monotonicMs()
    const repeatAtMs = Math.max(nowMs + MIN_SWEEP_INTERVAL_MS, this.#dueMs(DELAYS_PER_SWEEP))
    this.#sweepAtMs = isUndecided ? this.#dueMs(1) : nowMs < this.#sweepUntilMs ? repeatAtMs : Infinity
  }

  #dueMs(delays: number): number {
    return this.#context.clock.monotonicMs() + delays * this.#context.config().get('ottla.remote.delete.delay.ms')
  }
}
