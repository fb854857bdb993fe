/** Every volume has a snapshot of the whole cluster, and they differ little. This keeps one copy of their equal parts. */
import type { Pause } from '../../../common/pause.ts'
import type { MetadataSnapshot, SavedTopic, VolumeContents } from '../../../crds/types/volume-contents.ts'
import { jsonEqual } from '../../../store/local/json-value.ts'

/** Each is compared with the next snapshot's. */
const MAX_COPIES = 4

export class SnapshotPool {
  /** By topic id: its latest distinct copies. */
  readonly #topics = new Map<string, SavedTopic[]>()
  #rest: Omit<MetadataSnapshot, 'topics'> | undefined

  /** Returns an equal volume. Takes over `volume`, which must be freshly parsed. */
  async share(volume: VolumeContents, pause: Pause): Promise<VolumeContents> {
    const { snapshot, backup } = volume
    if (snapshot !== undefined) return { ...volume, snapshot: await this.#share(snapshot, pause) }
    if (backup === undefined || 'problem' in backup) return volume
    return { ...volume, backup: { ...backup, snapshot: await this.#share(backup.snapshot, pause) } }
  }

  async #share({ topics, ...rest }: MetadataSnapshot, pause: Pause): Promise<MetadataSnapshot> {
    const shared: SavedTopic[] = []
    for (const topic of topics) {
      await pause()
      const copies = this.#topics.get(topic.topicId) ?? []
      const equal = copies.findLast((copy) => withPartsOf(copy, topic) === copy)
      if (equal === undefined) this.#topics.set(topic.topicId, [...copies, topic].slice(-MAX_COPIES))
      shared.push(equal ?? topic)
    }
    this.#rest = withPartsOf(this.#rest, rest)
    return { ...this.#rest, topics: shared }
  }
}

/** Returns `known` if the two are equal as JSON. Otherwise returns `value`, after replacing its members by equal ones of `known`. */
function withPartsOf<T>(known: unknown, value: T): T {
  if (known === value || !isObject(known) || !isObject(value)) return value
  // Lists are short, or the same everywhere.
  if (Array.isArray(known) || Array.isArray(value)) return jsonEqual(known, value) ? (known as T) : value
  const members: Record<string, unknown> = value
  const keys = Object.keys(members)
  let isEqual = keys.length === Object.keys(known).length
  for (const key of keys) {
    const [member, other] = [members[key], known[key]]
    if (member === other) continue
    if (Object.hasOwn(known, key) && withPartsOf(other, member) === other) members[key] = other
    else isEqual = false
  }
  return isEqual ? (known as T) : value
}

function isObject(value: unknown): value is Record<string, unknown> {
  return typeof value === 'object' && value !== null
}
