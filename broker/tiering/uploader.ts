/** Uploads the stable records of a partition in one leader epoch (B3). */
import { randomUuid } from '../../common/random.ts'
import type { UnifiedLog } from '../storage/log/unified-log.ts'
import { encodeDocument } from '../storage/remote/document.ts'
import { extentName, reachOf, type Manifest, type RemoteObject } from '../storage/remote/manifest.ts'
import { MAX_OBJECT_BYTES, ObjectBuilder } from '../storage/remote/object-builder.ts'
import type { StoredManifest } from '../storage/remote/remote-folder.ts'
import type { RemoteLog } from '../storage/remote/remote-log.ts'
import { Backlog } from './backlog.ts'
import type { ManifestWriter } from './manifest-writer.ts'
import { RoleEndedError, stepIntervalMs, type TieringContext } from './tiering-context.ts'

/** A manifest lists twice as many objects at most. */
const PAGE_OBJECTS = 128
const MAX_EPOCHS = 100

export class Uploader {
  readonly #log: UnifiedLog
  readonly #remote: RemoteLog
  readonly #writer: ManifestWriter
  readonly #context: TieringContext
  readonly #backlog: Backlog

  constructor(log: UnifiedLog, remote: RemoteLog, writer: ManifestWriter, context: TieringContext) {
    this.#log = log
    this.#remote = remote
    this.#writer = writer
    this.#context = context
    this.#backlog = new Backlog(log, context.clock)
  }

  /** Dates the records that wait. */
  async notePending(): Promise<void> {
    const remote = this.#remote
    const isUploading = this.#log.config.tiering === 'uploading'
    if (!isUploading) this.#backlog.pause()
    const sinceMs = isUploading ? await this.#backlog.update(remote.pendingOffset) : undefined
    if (this.#writer.isElected) remote.pendingSinceMs = sinceMs
  }

  get isDue(): boolean {
    const { pendingOffset, pendingBytes, pendingSinceMs } = this.#remote
    const config = this.#context.config()
    if (pendingSinceMs === undefined || pendingOffset >= this.#log.lastStableOffset) return false
    const nextStepMs = this.#context.clock.monotonicMs() + stepIntervalMs(config)
    return (
      pendingOffset < this.#log.activeBaseOffset ||
      pendingBytes >= MAX_OBJECT_BYTES ||
      this.#backlog.isInherited(pendingOffset) ||
      nextStepMs - pendingSinceMs >= config.get('ottla.remote.upload.interval.ms')
    )
  }

  /** Uploads one object, and then lists it. `base` has the log's start. */
  async upload(base: StoredManifest): Promise<void> {
    const { uploadSlots, checkWritable, throttleUpload, clock, random } = this.#context
    const { checkElected } = this.#writer
    const log = this.#log
    const { cutCount } = log
    const { store, prefix } = this.#remote.folder
    const baseOffset = reachOf(base)
    const name = extentName(baseOffset, base.revision, randomUuid(random), 'log')
    const builder = new ObjectBuilder(log, baseOffset, await this.#remote.lastTrailer(base), base.epochs)
    await checkWritable()
    try {
      await uploadSlots(() => {
        checkElected()
        const pace = async (bytes: number): Promise<void> => {
          await throttleUpload(bytes, checkElected)
          checkElected()
        }
        return store.upload(prefix + name, builder.chunks(pace))
      })
    } catch (error) {
      // DeleteRecords has overtaken the upload.
      throw log.logStartOffset > baseOffset ? new RoleEndedError() : error
    }
    const { endOffset, sizeBytes, trailerBytes, maxTimestamp } = builder
    const object = { name, baseOffset, endOffset, maxTimestamp, sizeBytes, trailerBytes, uploadedMs: clock.wallMs() }
    const written = await this.#writer.write(base, {
      ...(await this.#listWith(base, object)),
      endOffset,
      lastEpoch: builder.lastEpoch,
      lastBatch: { endOffset, fingerprint: builder.fingerprint },
      epochs: builder.epochs.slice(-MAX_EPOCHS),
      sizeBytes: base.sizeBytes + sizeBytes,
      objectCount: base.objectCount + 1,
    })
    this.#remote.noteMatch(written, cutCount)
    await this.notePending()
  }

  async #listWith(base: Manifest, object: RemoteObject): Promise<Pick<Manifest, 'pages' | 'objects'>> {
    const objects = [...base.objects, object]
    if (objects.length <= 2 * PAGE_OBJECTS) return { pages: base.pages, objects }
    const paged = objects.splice(0, PAGE_OBJECTS)
    const baseOffset = Math.min(...paged.map((each) => each.baseOffset))
    const page = {
      name: extentName(baseOffset, base.revision, randomUuid(this.#context.random), 'page'),
      baseOffset,
      endOffset: Math.max(...paged.map((each) => each.endOffset)),
      maxTimestamp: Math.max(...paged.map((each) => each.maxTimestamp)),
    }
    const { store, prefix } = this.#remote.folder
    await store.upload(prefix + page.name, [encodeDocument(paged)])
    return { pages: [...base.pages, page], objects }
  }
}
