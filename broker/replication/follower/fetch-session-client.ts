/**
 * A follower's side of an incremental fetch session (KIP-227): says what changed since the last request, and begins anew
 * where the leader does not know the session. One request is under way at a time.
 */
import { ErrorCode } from '../../protocol/error-codes.ts'
import type { FetchRequestInput } from '../../protocol/messages/01-fetch.ts'
import { PartitionMap } from '../fetch/partition-map.ts'

/** What is asked of one partition, as it stands in a request. */
export interface PartitionFetch {
  readonly partition: number
  readonly fetchOffset: number
  readonly currentLeaderEpoch: number
  readonly lastFetchedEpoch: number
  readonly logStartOffset: number
  readonly partitionMaxBytes: number
}

/** A partition's place in the session. It lasts while it has a state, or the leader remembers the partition. */
export interface SessionEntry<State> {
  readonly topicId: string
  readonly partition: number
  /** The fetcher's own; undefined once it does not follow the partition any more. */
  state: State | undefined
  /** What the last request asked for; a new session is told all of it. */
  asked: PartitionFetch | undefined
}

export interface SessionRequest {
  readonly sessionId: number
  readonly sessionEpoch: number
  readonly topics: NonNullable<FetchRequestInput['topics']>
  readonly forgottenTopicsData: NonNullable<FetchRequestInput['forgottenTopicsData']>
}

const NO_SESSION = 0
const MAX_INT32 = 0x7fffffff

export class FetchSessionClient<State> {
  #sessionId = NO_SESSION
  #nextEpoch = 0
  readonly #entries = new PartitionMap<SessionEntry<State>>()
  /** Those of which the next request may have to ask something else than the last one did. */
  readonly #changed = new Set<SessionEntry<State>>()
  #size = 0

  /** How many partitions the last request asked for. */
  get size(): number {
    return this.#size
  }

  find(topicId: string, partition: number): SessionEntry<State> | undefined {
    return this.#entries.get(topicId, partition)
  }

  /** Finds an entry, or makes it. */
  entryOf(topicId: string, partition: number): SessionEntry<State> {
    let entry = this.find(topicId, partition)
    if (entry === undefined)
      this.#entries.add(topicId, partition, (entry = { topicId, partition, state: undefined, asked: undefined }))
    return entry
  }

  changed(entry: SessionEntry<State>): void {
    this.#changed.add(entry)
  }

  /**
   * The request that takes up what changed since the last one. There is none while nothing is wanted and the leader knows
   * that. `fetchOf`: what to ask of a partition; undefined leaves it out.
   */
  next(fetchOf: (state: State) => PartitionFetch | undefined): SessionRequest | undefined {
    const topics = new Map<string, { topicId: string; partitions: PartitionFetch[] }>()
    let forgotten: Map<string, { topicId: string; partitions: number[] }> | undefined
    const isNew = this.#nextEpoch === 0
    for (const entry of this.#changed) {
      const { topicId, partition, state, asked: before } = entry
      const fetch = state === undefined ? undefined : fetchOf(state)
      entry.asked = fetch
      if (state === undefined) this.#entries.delete(topicId, partition)
      if (fetch !== undefined) {
        if (before === undefined) this.#size++
        if (!isNew && !isSame(before, fetch)) grouped(topics, topicId).push(fetch)
      } else if (before !== undefined) {
        this.#size--
        if (!isNew)
          grouped((forgotten ??= new Map<string, { topicId: string; partitions: number[] }>()), topicId).push(partition)
      }
    }
    this.#changed.clear()
    if (isNew) {
      this.#entries.forEach(({ topicId, asked }) => {
        if (asked !== undefined) grouped(topics, topicId).push(asked)
      })
    }
    if (this.#size === 0 && forgotten === undefined) return undefined
    return {
      sessionId: this.#sessionId,
      sessionEpoch: this.#nextEpoch,
      topics: [...topics.values()],
      forgottenTopicsData: forgotten === undefined ? [] : [...forgotten.values()],
    }
  }

  /** The leader answered; returns whether the session goes on, or is to begin anew with the next request. */
  answered(errorCode: number, sessionId: number): boolean {
    if (errorCode !== ErrorCode.NONE || sessionId === NO_SESSION) {
      this.reset()
      return errorCode === ErrorCode.NONE
    }
    this.#sessionId = sessionId
    this.#nextEpoch = this.#nextEpoch === MAX_INT32 ? 1 : this.#nextEpoch + 1
    return true
  }

  /** Nobody knows what the leader knows. */
  reset(): void {
    this.#sessionId = NO_SESSION
    this.#nextEpoch = 0
  }
}

function grouped<T>(topics: Map<string, { topicId: string; partitions: T[] }>, topicId: string): T[] {
  let topic = topics.get(topicId)
  if (topic === undefined) topics.set(topicId, (topic = { topicId, partitions: [] }))
  return topic.partitions
}

function isSame(a: PartitionFetch | undefined, b: PartitionFetch): boolean {
  return (
    a !== undefined &&
    a.fetchOffset === b.fetchOffset &&
    a.currentLeaderEpoch === b.currentLeaderEpoch &&
    a.lastFetchedEpoch === b.lastFetchedEpoch &&
    a.logStartOffset === b.logStartOffset &&
    a.partitionMaxBytes === b.partitionMaxBytes
  )
}
