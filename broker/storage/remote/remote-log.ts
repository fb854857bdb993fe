/** The part of a replica's log that is in the bucket, as the log sees it. */
import type { Int64 } from '../../protocol/wire/int64.ts'
import type { ReadOptions, ReadResult, TimestampAndOffset } from '../log/log-types.ts'
import type { RemoteHistory, RemoteTier } from '../log/remote-tier.ts'
import type { UnifiedLog } from '../log/unified-log.ts'
import { matches, type Manifest, type Trailer } from './manifest.ts'
import type { RemoteFolder, StoredManifest } from './remote-folder.ts'
import { RemoteReader, type RemoteReaderDependencies } from './remote-reader.ts'
import { ObjectStoreError } from './object-store.ts'

export interface RemoteLogDependencies extends Omit<RemoteReaderDependencies, 'refresh'> {
  /** Runs what a follower waits for, so that its failure is reported. */
  readonly watch: <T>(work: () => Promise<T>) => Promise<T>
}

export class RemoteLog implements RemoteTier {
  readonly folder: RemoteFolder
  /** Set by the leader. */
  pendingSinceMs: number | undefined
  readonly #log: UnifiedLog
  readonly #dependencies: RemoteLogDependencies
  #reader: RemoteReader | undefined

  constructor(log: UnifiedLog, folder: RemoteFolder, dependencies: RemoteLogDependencies) {
    this.#log = log
    this.folder = folder
    this.#dependencies = dependencies
  }

  get endOffset(): number {
    const { manifest } = this.folder
    return manifest !== undefined && manifest.objectCount > 0 && matches(this.#log, manifest) ? manifest.endOffset : -1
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
    const manifest = await this.folder.refresh()
    await this.followLogStart(manifest)
    return manifest
  }

  async followLogStart(manifest: Manifest): Promise<void> {
    const log = this.#log
    const isBehind = Math.min(manifest.logStartOffset, log.highWatermark) > log.logStartOffset
    if (isBehind && log.remote === this && matches(log, manifest))
      await log.deleteRecordsBefore(manifest.logStartOffset)
  }

  async loadEndOffset(): Promise<number> {
    await this.refresh()
    return this.endOffset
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
      if (manifest.writerEpoch > leaderEpoch) return undefined
      const trailer = await this.lastTrailer(manifest)
      if (trailer === undefined || manifest.endOffset <= offset) {
        throw new ObjectStoreError(
          'ObjectMissing',
          `the manifest in ${this.folder.prefix} lists nothing from offset ${offset} on`,
        )
      }
      return historyOf(manifest, trailer)
    })
    if (history === undefined) throw new Error('a later leader has written the manifest')
    return history
  }

  /** Of the object at the remote end; undefined if all are deleted. */
  async lastTrailer({ objects }: Manifest): Promise<Trailer | undefined> {
    const last = objects.at(-1)
    return last && (await this.folder.trailer(last))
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
