/** Changes the objects of a backup, each time with one write of its manifest (K2, K3). */
import { sleep } from '../../../common/timers.ts'
import type { UnifiedLog } from '../../storage/log/unified-log.ts'
import { NO_MANIFEST, reachOf, type Manifest, type RemoteObject } from '../../storage/remote/manifest.ts'
import { CompactedError, ObjectBuilder } from '../../storage/remote/object-builder.ts'
import { isObjectStoreError } from '../../storage/remote/object-store.ts'
import type { RemoteFolder, StoredManifest } from '../../storage/remote/remote-folder.ts'
import type { ManifestWriter } from '../manifest-writer.ts'
import { endOf, ObjectUpload } from '../object-upload.ts'
import type { RemoteRetention } from '../remote-retention.ts'
import type { TieringContext } from '../tiering-context.ts'
import type { Rewrite } from './rewrite-policy.ts'

interface Update {
  readonly changes: Partial<Manifest>
  /** The objects and pages that are no longer listed. */
  readonly dropped: readonly { readonly name: string }[]
}

const RETRY_DELAYS_MS = [250, 1000, 4000]
const EMPTY = { ...NO_MANIFEST, epochs: [], lastBatch: undefined, lastDeleted: undefined, compactedEndOffset: 0 }

export class BackupWriter {
  readonly #log: UnifiedLog
  readonly #folder: RemoteFolder
  readonly #manifests: ManifestWriter
  readonly #retention: RemoteRetention
  readonly #context: TieringContext
  readonly #upload: ObjectUpload

  constructor(
    log: UnifiedLog,
    folder: RemoteFolder,
    manifests: ManifestWriter,
    retention: RemoteRetention,
    context: TieringContext,
  ) {
    this.#log = log
    this.#folder = folder
    this.#manifests = manifests
    this.#retention = retention
    this.#context = context
    this.#upload = new ObjectUpload(log, folder, manifests, context)
  }

  /** `base` has the log's start. */
  async write(kind: Rewrite | 'append', base: StoredManifest): Promise<StoredManifest> {
    const { checkWritable, backupSlots } = this.#context
    await checkWritable()
    return await this.#commit(base, await backupSlots(() => this.#log.withCompactionLock(() => this.#send(kind, base))))
  }

  async clear(base: StoredManifest): Promise<StoredManifest> {
    const written = await this.#commit(base, { changes: EMPTY, dropped: [] })
    this.#retention.logDropped(base, written, 'the topic is no longer backed up')
    // A sweep needs no page, and so works on a damaged backup too.
    this.#retention.expectGarbage()
    return written
  }

  async #commit(base: StoredManifest, { changes, dropped }: Update): Promise<StoredManifest> {
    const written = await this.#manifests.write(base, { ...changes, isRestoring: false })
    this.#retention.deleteLater(dropped.map(({ name }) => name))
    return written
  }

  async #send(kind: Rewrite | 'append', base: Manifest): Promise<Update> {
    try {
      if (kind !== 'copy') return await (kind === 'append' ? this.#append(base) : this.#trim(base))
    } catch (error) {
      if (!(error instanceof CompactedError)) throw error
    }
    return await this.#copy(base)
  }

  async #append(base: Manifest): Promise<Update> {
    const previous = await this.#folder.lastTrailer(base)
    const builder = new ObjectBuilder(this.#log, reachOf(base), previous, base.epochs, { mustBeIntact: true })
    const listing = await this.#upload.list(base, [await this.#upload.send(builder, base.revision)], base.revision)
    const rewrittenMs = base.rewrittenMs ?? this.#context.clock.wallMs()
    return { changes: { ...listing, ...endOf(builder), rewrittenMs }, dropped: [] }
  }

  async #trim(base: Manifest): Promise<Update> {
    const [first, ...kept] = await this.#folder.allObjects(base)
    if (first === undefined || kept.length === 0) return await this.#copy(base)
    const rewrittenMs = this.#context.clock.wallMs()
    const { objects } = await this.#sendUpTo(first.endOffset, base, true)
    const listing = await this.#upload.list(NO_MANIFEST, [...objects, ...kept], base.revision)
    return { changes: { ...listing, rewrittenMs }, dropped: [first, ...base.pages] }
  }

  async #copy(base: Manifest): Promise<Update> {
    const rewrittenMs = this.#context.clock.wallMs()
    const dropped = [...(await this.#folder.allObjects(base)), ...base.pages]
    const { objects, end } = await this.#sendUpTo(this.#log.lastStableOffset, base, false)
    const listing = await this.#upload.list(NO_MANIFEST, objects, base.revision)
    return { changes: { ...listing, ...end, rewrittenMs }, dropped }
  }

  /** From the manifest's log start, which is below `endOffset`. */
  async #sendUpTo(
    endOffset: number,
    { logStartOffset, revision }: Manifest,
    mustBeIntact: boolean,
  ): Promise<{ objects: RemoteObject[]; end: Partial<Manifest> }> {
    const objects: RemoteObject[] = []
    let compactedEndOffset = 0
    let last: ObjectBuilder | undefined
    do {
      const { endOffset: baseOffset = logStartOffset, trailer, epochs }: Partial<ObjectBuilder> = last ?? {}
      last = await this.#retrying(async () => {
        const builder = new ObjectBuilder(this.#log, baseOffset, trailer, epochs, { endOffset, mustBeIntact })
        objects.push(await this.#upload.send(builder, revision))
        return builder
      })
      compactedEndOffset = Math.max(compactedEndOffset, last.compactedEndOffset)
    } while (last.endOffset < endOffset)
    return { objects, end: { ...endOf(last), compactedEndOffset } }
  }

  /** A copy of thousands of requests would never end if each failure began it again. */
  async #retrying<T>(upload: () => Promise<T>): Promise<T> {
    for (const delayMs of RETRY_DELAYS_MS) {
      try {
        return await upload()
      } catch (error) {
        if (!isObjectStoreError(error, 'Unavailable') && !isObjectStoreError(error, 'Throttled')) throw error
        this.#retention.expectGarbage()
        await sleep(this.#context.timers, delayMs)
      }
    }
    return await upload()
  }
}
