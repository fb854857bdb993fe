/** The part of a replica's log that is in the bucket, as the log sees it. */
import type { Int64 } from '../../protocol/wire/int64.ts'
import type { LogConfig } from '../log/log-config.ts'
import type { ReadOptions, ReadResult, TimestampAndOffset } from '../log/log-types.ts'
import type { RemoteHistory, RemoteTier } from '../log/remote-tier.ts'
import type { UnifiedLog } from '../log/unified-log.ts'
import { differ, localFingerprintAt } from './fingerprint.ts'
import { matches, reachOf, type Manifest, type Trailer } from './manifest.ts'
import type { RemoteFolder, StoredManifest } from './remote-folder.ts'
import { RemoteReader, type RemoteReaderDependencies } from './remote-reader.ts'
import { ObjectStoreError } from './object-store.ts'

export interface RemoteLogDependencies extends Omit<RemoteReaderDependencies, 'refresh'> {
  /** Runs what a follower waits for, so that its failure is reported. */
  readonly watch: <T>(work: () => Promise<T>) => Promise<T>
  /** This cluster's lease on the bucket (B9). Without it, the manifest may be another cluster's. */
  readonly lease: { readonly isHeld: boolean; check(): Promise<void> }
  readonly isReadOnly?: boolean
}

export class RemoteLog implements RemoteTier {
  readonly folder: RemoteFolder
  /** Set by the leader. */
  pendingSinceMs: number | undefined
  readonly #log: UnifiedLog
  readonly #dependencies: RemoteLogDependencies
  #reader: RemoteReader | undefined
  #readUnder: LogConfig | undefined
  /** The last comparison of the log with a manifest's last batch. */
  #compared: { readonly key: string; readonly isSame: boolean } | undefined

  constructor(log: UnifiedLog, folder: RemoteFolder, dependencies: RemoteLogDependencies) {
    this.#log = log
    this.folder = folder
    this.#dependencies = dependencies
  }

  get endOffset(): number {
    const { manifest } = this.folder
    return manifest !== undefined && manifest.objectCount > 0 && this.#isVerified(manifest) ? manifest.endOffset : -1
  }

  get safeEndOffset(): number {
    if (this.#dependencies.isReadOnly === true) return -1
    const isKept = this.isManifestRead && this.folder.manifest?.isClosing !== true
    return isKept && this.#dependencies.lease.isHeld ? this.endOffset : -1
  }

  /** Whether it was read under the present config. Tiering may have been turned off and on since an earlier one (B10). */
  get isManifestRead(): boolean {
    return this.#readUnder === this.#log.config
  }

  get sizeBytes(): number {
    return this.folder.manifest?.sizeBytes ?? 0
  }

  get objectCount(): number {
    return this.folder.manifest?.objectCount ?? 0
  }

  /** Where the next upload begins. */
  get pendingOffset(): number {
    return Math.max(this.endOffset, this.#log.localLogStartOffset, this.folder.manifest?.logStartOffset ?? 0)
  }

  get pendingBytes(): number {
    return this.pendingSinceMs === undefined
      ? 0
      : this.#log.estimateBytesBetween(this.pendingOffset, this.#log.highWatermark)
  }

  get readFailure(): Error | undefined {
    return this.#reader?.failure
  }

  /** Reads the manifest. Of the two log starts, the higher one counts (B7). */
  async refresh(): Promise<StoredManifest> {
    const { config } = this.#log
    const manifest = await this.folder.refresh()
    this.#readUnder = config
    await this.followLogStart(manifest)
    return manifest
  }

  async followLogStart(manifest: Manifest): Promise<void> {
    const log = this.#log
    const { lease } = this.#dependencies
    const isBehind = Math.min(manifest.logStartOffset, log.highWatermark) > log.logStartOffset
    if (!isBehind || !lease.isHeld) return
    await lease.check()
    if ((await this.verify(manifest)) && log.remote === this)
      await log.deleteRecordsBefore(manifest.logStartOffset, 'the manifest in the bucket lists them as deleted')
  }

  /** Whether the log has come as far as the manifest, with the same records (B8). */
  async verify(manifest: Manifest): Promise<boolean> {
    const key = this.#keyOf(manifest)
    if (this.#compared?.key !== key && matches(this.#log, manifest))
      this.#compared = { key, isSame: !(await this.#differsAtEnd(manifest)) }
    return this.#isVerified(manifest)
  }

  /** The manifest needs no comparison with this log as it was at `cutCount`. */
  noteMatch(manifest: Manifest, cutCount: number): void {
    this.#compared = { key: this.#keyOf(manifest, cutCount), isSame: true }
  }

  async loadEndOffset(): Promise<number> {
    const manifest = await this.refresh()
    return (await this.verify(manifest)) ? manifest.endOffset : -1
  }

  read(startOffset: number, options: ReadOptions, done: (result: ReadResult) => void): void {
    this.#reads.read(startOffset, options, done)
  }

  isLoaded(offset: number): boolean {
    return this.#reader?.isLoaded(offset) === true
  }

  async offsetForTimestamp(timestamp: Int64, endOffset: number): Promise<TimestampAndOffset | undefined> {
    return await this.#reads.offsetForTimestamp(timestamp, endOffset)
  }

  async maxTimestamp(endOffset: number): Promise<number> {
    return await this.#reads.maxTimestamp(endOffset)
  }

  async historyFrom(offset: number, leaderEpoch: number): Promise<RemoteHistory> {
    const history = await this.#dependencies.watch(async () => {
      const manifest = await this.folder.refresh()
      await this.#dependencies.lease.check()
      if (manifest.writerEpoch > leaderEpoch) return undefined
      const trailer = await this.folder.lastTrailer(manifest)
      if (trailer === undefined || manifest.endOffset <= offset) {
        throw new ObjectStoreError(
          'ObjectMissing',
          `the manifest in ${this.folder.prefix} lists nothing from offset ${offset} on`,
        )
      }
      return historyOf(manifest, trailer)
    })
    if (history === undefined) throw new Error('the partition has a newer leader, which has written to the bucket')
    return history
  }

  /** Whether the volume has the last batch that the manifest reaches, and the bucket has another or knows none. */
  async #differsAtEnd(manifest: Manifest): Promise<boolean> {
    const offset = reachOf(manifest) - 1
    if (offset < this.#log.localLogStartOffset) return false
    const local = await localFingerprintAt(this.#log, offset)
    const uploaded = await this.folder.fingerprintAt(manifest, offset)
    // Above the remote end, the bucket has no copy to make up for a batch that compaction has changed (B13).
    return uploaded === undefined || (offset < manifest.endOffset ? differ(local, uploaded) : local !== uploaded)
  }

  #isVerified(manifest: Manifest): boolean {
    if (!matches(this.#log, manifest)) return false
    if (reachOf(manifest) <= this.#log.localLogStartOffset) return true
    return this.#compared?.key === this.#keyOf(manifest) && this.#compared.isSame
  }

  /** A comparison holds until the log is truncated, or the manifest has another end. */
  #keyOf(manifest: Manifest, cutCount = this.#log.cutCount): string {
    return `${cutCount} ${reachOf(manifest)} ${manifest.lastBatch?.fingerprint} ${manifest.lastDeleted?.crc}`
  }

  get #reads(): RemoteReader {
    return (this.#reader ??= new RemoteReader(this.#log, this.folder, {
      ...this.#dependencies,
      refresh: () => this.refresh(),
    }))
  }
}

export function historyOf({ logStartOffset, endOffset }: Manifest, { epochs, producers }: Trailer): RemoteHistory {
  return { logStartOffset, endOffset, epochs, producerSnapshot: Buffer.from(producers, 'base64') }
}
