import { memoized } from '../../common/memoized.ts'
import { parsePartitionKey, type PartitionEntry, type PartitionSlice } from '../../crds/types/partition-slice.ts'
import { jsonEqual } from '../../store/local/json-value.ts'
import type { KeyedEntry } from '../planner/placement.ts'

/** An entry and where it stands. */
export interface LocatedEntry {
  readonly key: string
  readonly partition: number
  readonly slice: string
  readonly entry: PartitionEntry
}

interface TopicIndex {
  /** Only the view that has this token may change the index. */
  readonly owner: symbol
  /** By slice: an entry may stand, wrongly, in two slices. */
  readonly bySlice: Map<string, readonly LocatedEntry[]>
  sorted?: readonly LocatedEntry[] | undefined
}

/** The entries of all slices, indexed by topic. `SliceCache` keeps one up to date. */
export class SliceView {
  #slices = new Map<string, PartitionSlice>()
  #topics = new Map<string, TopicIndex>()
  #token = Symbol()
  #keyed: readonly KeyedEntry[] | undefined

  static of(slices: readonly PartitionSlice[]): SliceView {
    const view = new SliceView()
    for (const slice of slices) view.put(slice)
    return view
  }

  /** A view that changes independently of this one. They share each topic's index until one of them changes it. */
  copy(): SliceView {
    const copy = new SliceView()
    copy.#slices = new Map(this.#slices)
    copy.#topics = new Map(this.#topics)
    copy.#keyed = this.#keyed
    this.#token = Symbol()
    return copy
  }

  put(slice: PartitionSlice): void {
    this.set(slice.metadata.name, slice)
  }

  /** Replaces or removes a slice. Returns the names of the topics whose entries changed. */
  set(name: string, slice: PartitionSlice | undefined): string[] {
    const before = locate(this.#slices.get(name))
    const after = locate(slice)
    if (slice === undefined) this.#slices.delete(name)
    else this.#slices.set(name, slice)
    this.#keyed = undefined
    const changed: string[] = []
    for (const topicName of new Set([...before.keys(), ...after.keys()])) {
      const located = after.get(topicName)
      if (!areSame(before.get(topicName), located)) changed.push(topicName)
      // Also if nothing changed, so that the index keeps no older version of the slice alive.
      this.#index(topicName, name, located)
    }
    return changed
  }

  get sliceCount(): number {
    return this.#slices.size
  }

  slice(name: string): PartitionSlice | undefined {
    return this.#slices.get(name)
  }

  slices(): IterableIterator<PartitionSlice> {
    return this.#slices.values()
  }

  topicNames(): Iterable<string> {
    return this.#topics.keys()
  }

  /** The entries under a topic's name, whatever their topic id, by partition and slice. */
  topic(topicName: string): readonly LocatedEntry[] {
    const index = this.#topics.get(topicName)
    if (index === undefined) return []
    if (index.sorted !== undefined) return index.sorted
    const all: LocatedEntry[] = []
    for (const located of index.bySlice.values()) all.push(...located)
    return (index.sorted = all.sort((a, b) => a.partition - b.partition || (a.slice < b.slice ? -1 : 1)))
  }

  /** All entries but those whose key stands, wrongly, in two slices: that is the topic controller's business. */
  unambiguous(): readonly KeyedEntry[] {
    if (this.#keyed !== undefined) return this.#keyed
    const found: KeyedEntry[] = []
    for (const topicName of this.#topics.keys()) {
      this.topic(topicName).forEach(({ key, partition, entry, slice }, index, all) => {
        if (all[index - 1]?.partition !== partition && all[index + 1]?.partition !== partition)
          found.push([key, entry, slice])
      })
    }
    return (this.#keyed = found)
  }

  #index(topicName: string, slice: string, located: readonly LocatedEntry[] | undefined): void {
    let index = this.#topics.get(topicName)
    if (index?.owner !== this.#token) {
      index = { owner: this.#token, bySlice: new Map(index?.bySlice) }
      this.#topics.set(topicName, index)
    }
    index.sorted = undefined
    if (located === undefined) index.bySlice.delete(slice)
    else index.bySlice.set(slice, located)
    if (index.bySlice.size === 0) this.#topics.delete(topicName)
  }
}

/** The brokers that have a replica in a slice. */
export const brokersOf = memoized((slice: PartitionSlice): ReadonlySet<number> => {
  const brokers = new Set<number>()
  for (const { replicas } of Object.values(slice.spec.entries)) for (const brokerId of replicas) brokers.add(brokerId)
  return brokers
})

/** The entries of a slice by topic name. */
function locate(slice: PartitionSlice | undefined): Map<string, LocatedEntry[]> {
  const topics = new Map<string, LocatedEntry[]>()
  if (slice === undefined) return topics
  for (const [key, entry] of Object.entries(slice.spec.entries)) {
    const parsed = parsePartitionKey(key)
    if (parsed === undefined) continue
    const located = { key, partition: parsed.partition, slice: slice.metadata.name, entry }
    if (topics.get(parsed.topicName)?.push(located) === undefined) topics.set(parsed.topicName, [located])
  }
  return topics
}

function areSame(before: readonly LocatedEntry[] = [], after: readonly LocatedEntry[] = []): boolean {
  return (
    before.length === after.length &&
    before.every(({ key, entry }, index) => key === after[index]?.key && jsonEqual(entry, after[index].entry))
  )
}
