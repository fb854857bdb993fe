/**
 * The entries of one topic id that a broker knows, and those of them that it lists to clients.
 *
 * A topic's entries are added and removed slice by slice, and arrive in any order. A producer hashes keys by the number of
 * partitions that it is told, and keeps it for minutes. So the listed partitions are always 0 to n - 1, where n is a count that
 * the topic was given (docs/design/placement.md).
 */
import { NO_LEADER, type PartitionEntry } from '../../crds/types/partition-slice.ts'
import type { TopicStatus } from '../../crds/types/topic.ts'

export interface TopicImage {
  readonly name: string
  readonly topicId: string
  /** By partition index. */
  readonly partitions: ReadonlyMap<number, PartitionEntry>
}

/** Stands in for a listed partition whose entry is gone: the topic is being deleted, or a slice was lost. */
const MISSING_ENTRY: Omit<PartitionEntry, 'topicId'> = {
  replicas: [],
  brokerEpochs: [],
  leader: NO_LEADER,
  leaderEpoch: -1,
  isr: [],
  elr: [],
  minIsr: 1,
  partitionEpoch: -1,
}

export class KnownTopic implements TopicImage {
  readonly name: string
  readonly topicId: string
  readonly partitions = new Map<number, PartitionEntry>()
  #listedCount = 0
  #placedCount = 0
  /** Built at its first use after a change. */
  #listed: TopicImage | undefined

  constructor(name: string, topicId: string) {
    this.name = name
    this.topicId = topicId
  }

  /** The topic as clients see it; undefined until its first partitions are complete. */
  get listed(): TopicImage | undefined {
    return this.#listedCount === 0 ? undefined : (this.#listed ??= this.#listedImage())
  }

  set(partition: number, entry: PartitionEntry): void {
    if (this.#listed !== this || !this.partitions.has(partition)) this.#listed = undefined
    this.partitions.set(partition, entry)
  }

  delete(partition: number): void {
    this.#listed = undefined
    this.partitions.delete(partition)
  }

  /** Lists each set of partitions that were added together, once all of them are known. `status` is that of the topic's own Topic. */
  listComplete(status: TopicStatus | undefined): void {
    let inferredCount: number | undefined
    for (let count = this.#listedCount + 1; this.partitions.has(count - 1); count++) {
      const wanted = this.partitions.get(count - 1)?.partitionCount ?? (inferredCount ??= this.#inferCount(status))
      if (count >= wanted) this.#list(count)
    }
  }

  /**
   * Takes the operator's count of the partitions that have had entries. A broker that starts lists them all, even if some entries
   * were lost since. The count goes back only if a restore of etcd undoes a growth, and the listing follows once the entries have.
   */
  notePlaced(count: number, isStart: boolean): void {
    const isComplete = count >= (this.partitions.get(count - 1)?.partitionCount ?? 0)
    const isUndone = count < this.#placedCount && count === this.partitions.size
    if (isComplete && (isStart || isUndone)) this.#list(count)
    if (isUndone || count > this.#placedCount) this.#placedCount = count
  }

  #list(count: number): void {
    this.#listedCount = count
    this.#listed = undefined
  }

  /** Entries from before 0.9.0 have no `partitionCount`, but the operator records their slices before it adds them. */
  #inferCount(status: TopicStatus | undefined): number {
    let count = Object.values(status?.slices ?? {}).flat().length
    for (const [partition, { partitionCount }] of this.partitions) {
      if (partitionCount === undefined) count = Math.max(count, partition + 1)
    }
    return count
  }

  #listedImage(): TopicImage {
    const { name, topicId, partitions } = this
    const indexes = Array.from({ length: this.#listedCount }, (_, index) => index)
    if (partitions.size === indexes.length && indexes.every((index) => partitions.has(index))) return this
    const missing = { ...MISSING_ENTRY, topicId }
    return { name, topicId, partitions: new Map(indexes.map((index) => [index, partitions.get(index) ?? missing])) }
  }
}
