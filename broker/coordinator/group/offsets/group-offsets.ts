/** The committed offsets of one shard, by group, topic and partition. */
import type { GroupRecordOf } from '../records/group-record.ts'

/** As its record has it: there may be millions, and loading them is a good part of a broker's start. */
export type CommittedOffset = NonNullable<GroupRecordOf<'OffsetCommit'>['value']>

const NONE: ReadonlyMap<string, never> = new Map<string, never>()

export class GroupOffsets<T = CommittedOffset> {
  readonly #groups = new Map<string, Map<string, Map<number, T>>>()
  #count = 0

  /** Offsets in all. */
  get count(): number {
    return this.#count
  }

  groupIds(): Iterable<string> {
    return this.#groups.keys()
  }

  /** A group's offsets by topic; empty for an unknown group. */
  of(groupId: string): ReadonlyMap<string, ReadonlyMap<number, T>> {
    return this.#groups.get(groupId) ?? NONE
  }

  has(groupId: string): boolean {
    return this.#groups.has(groupId)
  }

  get(groupId: string, topicName: string, partition: number): T | undefined {
    return this.#groups.get(groupId)?.get(topicName)?.get(partition)
  }

  put(groupId: string, topicName: string, partition: number, offset: T): void {
    let topics = this.#groups.get(groupId)
    if (topics === undefined) this.#groups.set(groupId, (topics = new Map<string, Map<number, T>>()))
    let partitions = topics.get(topicName)
    if (partitions === undefined) topics.set(topicName, (partitions = new Map<number, T>()))
    if (!partitions.has(partition)) this.#count++
    partitions.set(partition, offset)
  }

  remove(groupId: string, topicName: string, partition: number): void {
    const topics = this.#groups.get(groupId)
    const partitions = topics?.get(topicName)
    if (topics === undefined || partitions === undefined || !partitions.delete(partition)) return
    this.#count--
    if (partitions.size > 0) return
    topics.delete(topicName)
    if (topics.size === 0) this.#groups.delete(groupId)
  }
}
