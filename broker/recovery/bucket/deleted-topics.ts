/** Marks deleted topics in the bucket, and erases their objects (docs/design/recovery.md, V21). */
import { isDrill } from '../../../crds/types/cluster-state.ts'
import type { BackupContext } from './backup-context.ts'
import { encodeObject, getObject, listMarkers, markerPrefix } from './backup-objects.ts'
import { currentState } from './metadata-backup.ts'

/** An upload that was under way may finish long after the deletion. */
const MARKER_LIFE_MS = 7 * 24 * 3600_000
const SWEEP_INTERVAL_MS = 3600_000

export class DeletedTopics {
  readonly #context: BackupContext
  /** The current deletion records that this broker has marked. */
  readonly #marked = new Set<string>()
  /** Monotonic times, by topic id. */
  #sweptAtMs = new Map<string, number>()

  constructor(context: BackupContext) {
    this.#context = context
  }

  isUnmarked(topicId: string): boolean {
    if (isDrill(this.#context.state.spec)) return false
    const tiered = this.#context.metadata.cluster?.spec.deletions?.tiered
    return tiered?.includes(topicId) === true && !this.#marked.has(topicId)
  }

  /** Errors: ObjectStoreError. */
  async mark(): Promise<void> {
    const { bucket, clusterId, metadata, clock } = this.#context
    for (const topicId of this.#marked) if (!metadata.isDeletionOrdered(topicId)) this.#marked.delete(topicId)
    for (const topicId of metadata.orderedDeletions().filter((id) => this.isUnmarked(id))) {
      const key = markerPrefix(clusterId) + topicId
      await this.#context.checkWritable()
      await bucket.upload(key, [encodeObject(key, { deletedAtMs: clock.wallMs() })])
      this.#marked.add(topicId)
    }
  }

  /** `savedAtMs`: when the last backup began; a marker stays until one has taken note of it. Errors: ObjectStoreError, StoreError. */
  async sweep(savedAtMs: number): Promise<void> {
    const { bucket, clusterId, store, clock, logger } = this.#context
    const marked = await listMarkers(bucket, clusterId)
    this.#sweptAtMs = new Map(marked.map((id) => [id, this.#sweptAtMs.get(id) ?? -Infinity]))
    const due = marked.filter((id) => clock.monotonicMs() - (this.#sweptAtMs.get(id) ?? 0) >= SWEEP_INTERVAL_MS)
    if (due.length === 0) return
    // A marker is written after the entries are removed, so entries that are read after it have come back.
    const slices = await store.list('PartitionSlice')
    if ((await currentState(this.#context)) === undefined) return
    const inUse = new Set(slices.flatMap(({ spec }) => Object.values(spec.entries).map(({ topicId }) => topicId)))
    for (const topicId of due) {
      const key = markerPrefix(clusterId) + topicId
      if (inUse.has(topicId)) {
        await this.#delete(key)
        continue
      }
      let objectCount = 0
      for await (const object of bucket.list(`${clusterId}/${topicId}/`)) {
        await this.#delete(object)
        objectCount++
      }
      if (objectCount > 0)
        logger.info({ topicId, objectCount, reason: 'the topic was deleted' }, 'deleted objects from the bucket')
      this.#sweptAtMs.set(topicId, clock.monotonicMs())
      const { value } = await getObject<{ deletedAtMs: number }>(bucket, key, true)
      if (savedAtMs - (value?.deletedAtMs ?? savedAtMs) >= MARKER_LIFE_MS) await this.#delete(key)
    }
  }

  async #delete(key: string): Promise<void> {
    await this.#context.checkWritable()
    await this.#context.bucket.delete(key)
  }
}
