/**
 * Which slice a new entry goes to. Pure and deterministic.
 *
 * A broker's death costs one write for each slice that names it, whether that changes one entry or all. So:
 *  1. The entries of a slice have one preferred leader, which is in its name, and one set of brokers.
 *  2. The first slices of each leader are shared: they may name more brokers, in a small cluster all of them. A few partitions
 *     therefore take few slices, and can still be spread evenly.
 *  3. Room in a slice is used for entries that add no broker to it, however many it names.
 * Nothing but cost depends on this. Moves and explicit assignments may mix a slice, and those of older releases are mixed.
 */
import { MAX_ENTRIES_PER_SLICE } from '../../crds/types/partition-slice.ts'

/** How many slices a leader fills at once. More spread each topic better, and leave more room unused. */
export const OPEN_SLICES = 3
/** About so many slices of a cluster are shared, and at least one of each leader. */
const SHARED_SLICES = 30
/** Divided by the number of brokers: how many a shared slice may name. Up to 16 brokers, that is all of them. */
const SHARED_WIDTH_BUDGET = 256
const MIN_SHARED_WIDTH = 5

export interface SliceContent {
  readonly name: string
  /** Places taken, including those that are recorded for entries that do not exist yet. */
  readonly size: number
  /** The replicas of its entries. */
  readonly assignments: readonly (readonly number[])[]
}

export interface PackedSlice {
  readonly name: string
  /** Undefined for a name of another form. Such a slice gets only the entries that are recorded for it. */
  readonly leader: number | undefined
  readonly size: number
  /** Not kept for a slice that was full from the start. */
  readonly brokers: ReadonlySet<number>
  /** The highest of its entries; 0 without any. */
  readonly replicationFactor: number
  readonly isShared: boolean
}

interface Slice extends PackedSlice {
  size: number
  readonly brokers: Set<number>
  replicationFactor: number
}

export class SlicePacker {
  readonly #brokerCount: number
  readonly #slices = new Map<string, Slice>()
  /** By leader: its slices that are neither empty nor full. */
  readonly #open = new Map<number, Slice[]>()
  /** By leader: the ordinal below which no slice is empty. */
  readonly #firstEmpty = new Map<number, number>()

  /** `brokerCount`: of those that take new replicas. */
  constructor(slices: Iterable<SliceContent>, brokerCount: number) {
    this.#brokerCount = brokerCount
    for (const { name, size, assignments } of slices) {
      const slice = this.#slice(name)
      this.#grow(slice, size)
      if (assignments.length >= MAX_ENTRIES_PER_SLICE) continue
      for (const replicas of assignments) this.#include(slice, replicas)
    }
  }

  get(name: string): PackedSlice {
    return this.#slice(name)
  }

  /** The leader's slices that are neither empty nor full. */
  open(leader: number): readonly PackedSlice[] {
    return this.#open.get(leader) ?? []
  }

  /** The leader's first slice that is empty or does not exist. */
  empty(leader: number): PackedSlice {
    for (let ordinal = this.#firstEmpty.get(leader) ?? 0; ; ordinal++) {
      const slice = this.#slice(sliceName(leader, ordinal))
      if (slice.size > 0) continue
      this.#firstEmpty.set(leader, ordinal)
      return slice
    }
  }

  /** Whether the slice may get an entry with any followers. Otherwise they should be brokers that it names already. */
  takesAnyFollowers(slice: PackedSlice, replicationFactor: number): boolean {
    if (slice.brokers.size === 0) return true
    const width = slice.isShared ? Math.max(MIN_SHARED_WIDTH, SHARED_WIDTH_BUDGET / this.#brokerCount) : 0
    return width >= this.#brokerCount || slice.brokers.size + replicationFactor - 1 <= width
  }

  /** Takes a place in the slice. */
  add(name: string, replicas: readonly number[]): void {
    this.#grow(this.#slice(name), 1)
    this.fill(name, replicas)
  }

  /** Uses a place that was recorded. */
  fill(name: string, replicas: readonly number[]): void {
    this.#include(this.#slice(name), replicas)
  }

  /** Takes a place for an entry whose replicas are given, and returns its slice's name. */
  allocate(replicas: readonly number[]): string {
    const [leader = 0] = replicas
    const open = this.open(leader)
    const added = (slice: PackedSlice): number =>
      this.takesAnyFollowers(slice, replicas.length) ? 0 : replicas.filter((id) => !slice.brokers.has(id)).length
    const [best] = open.toSorted((a, b) => added(a) - added(b))
    const { name } = best !== undefined && (added(best) === 0 || open.length > OPEN_SLICES) ? best : this.empty(leader)
    this.add(name, replicas)
    return name
  }

  #slice(name: string): Slice {
    let slice = this.#slices.get(name)
    if (slice === undefined) {
      const [leader, ordinal = Infinity] = /^broker-(\d+)-(\d+)$/.exec(name)?.slice(1).map(Number) ?? []
      const isShared = ordinal * this.#brokerCount < SHARED_SLICES
      slice = { name, leader, isShared, size: 0, brokers: new Set(), replicationFactor: 0 }
      this.#slices.set(name, slice)
    }
    return slice
  }

  #grow(slice: Slice, places: number): void {
    const wasOpen = isOpen(slice)
    slice.size += places
    if (slice.leader === undefined || isOpen(slice) === wasOpen) return
    const open = this.#open.get(slice.leader) ?? []
    this.#open.set(slice.leader, wasOpen ? open.filter((other) => other !== slice) : [...open, slice])
  }

  #include(slice: Slice, replicas: readonly number[]): void {
    for (const brokerId of replicas) slice.brokers.add(brokerId)
    slice.replicationFactor = Math.max(slice.replicationFactor, replicas.length)
  }
}

function isOpen({ size }: PackedSlice): boolean {
  return size > 0 && size < MAX_ENTRIES_PER_SLICE
}

/** Whether a slice is so small a part of each broker and topic that moves can keep its entries together, and still spread both. */
export function movesWholeSlices(replicaCount: number, brokerCount: number): boolean {
  return brokerCount >= 12 && replicaCount / brokerCount >= 16 * MAX_ENTRIES_PER_SLICE
}

export function sliceName(preferredLeader: number, ordinal: number): string {
  return `broker-${preferredLeader}-${ordinal}`
}
