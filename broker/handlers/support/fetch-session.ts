/**
 * Incremental fetch sessions (KIP-227): a client names its partitions once, later only what changed, and hears only of
 * partitions that have news. A session belongs to the principal that opened it; its epoch orders the requests.
 *
 * The cache is bounded. When it is full, a session that was not used for a while makes room, else the new client goes
 * without one, which it can't tell from a broker that knows no sessions. For a replica any client makes room: without a session
 * it would be told everything again and again, and never wait.
 */
import type { Clock } from '../../../common/clock.ts'
import { randomInt, type Random } from '../../../common/random.ts'
import { ErrorCode } from '../../protocol/error-codes.ts'
import type { FetchRequest } from '../../protocol/messages/01-fetch.ts'
import { FetchSource } from '../../replication/fetch/fetch-source.ts'

export const NO_SESSION_ID = 0
const INITIAL_EPOCH = 0
const FINAL_EPOCH = -1
const MAX_INT32 = 0x7fffffff
/** Partitions of all sessions together: far above what clients need, and a bound on what they can have remembered. */
const MAX_PARTITIONS = 250_000
/** Replicas have at least so many sessions, also where clients are to have fewer, or none. */
const MIN_REPLICA_SESSIONS = 1000
/** A session that was used within this time keeps its place in a full cache. */
const MIN_EVICTION_MS = 120_000

export type SessionRequest = Pick<FetchRequest, 'sessionId' | 'sessionEpoch' | 'topics' | 'forgottenTopicsData'>

/** The partitions that one request reads. Without a session the source serves only that request. */
export interface FetchPlan {
  readonly sessionId: number
  readonly source: FetchSource
}

interface FetchSession extends FetchPlan {
  readonly user: string
  readonly isFollower: boolean
  epoch: number
  lastUsedMs: number
}

export class FetchSessionCache {
  readonly #sessions = new Map<number, FetchSession>()
  /** Of all sessions. */
  #partitionCount = 0
  readonly #maxSessions: number
  readonly #maxPartitions: number
  readonly #clock: Clock
  readonly #random: Random

  constructor(maxSessions: number, clock: Clock, random: Random, maxPartitions = MAX_PARTITIONS) {
    this.#maxSessions = maxSessions
    this.#maxPartitions = maxPartitions
    this.#clock = clock
    this.#random = random
  }

  get size(): number {
    return this.#sessions.size
  }

  get partitionCount(): number {
    return this.#partitionCount
  }

  /** The plan for a request, or the session error that answers it. `isFollower`: a replica fetches, not a client. */
  plan(request: SessionRequest, usesTopicIds: boolean, isFollower = false, user = ''): FetchPlan | number {
    const { sessionId, sessionEpoch } = request
    if (sessionEpoch === FINAL_EPOCH || sessionEpoch === INITIAL_EPOCH) {
      if (this.#sessions.get(sessionId)?.user === user) this.#remove(sessionId)
      const source = new FetchSource(usesTopicIds)
      namePartitions(source, request)
      const session = sessionEpoch === INITIAL_EPOCH ? this.#create(source, isFollower, user) : undefined
      return session ?? { sessionId: NO_SESSION_ID, source }
    }
    const session = this.#sessions.get(sessionId)
    if (session?.user !== user || isFollower !== session.isFollower) return ErrorCode.FETCH_SESSION_ID_NOT_FOUND
    const { source } = session
    if (session.epoch !== sessionEpoch) return ErrorCode.INVALID_FETCH_SESSION_EPOCH
    if (source.usesTopicIds !== usesTopicIds) return ErrorCode.FETCH_SESSION_TOPIC_ID_ERROR
    session.epoch = nextEpoch(sessionEpoch)
    session.lastUsedMs = this.#clock.monotonicMs()
    // The most recently used is last, so that eviction looks at the first.
    this.#sessions.delete(sessionId)
    this.#sessions.set(sessionId, session)
    const partitionsBefore = source.size
    namePartitions(source, request)
    for (const { topic, topicId, partitions } of request.forgottenTopicsData)
      for (const partition of partitions) source.forget(usesTopicIds ? topicId : topic, partition)
    this.#partitionCount += source.size - partitionsBefore
    if (source.size === 0 && !isFollower) {
      this.#remove(sessionId)
      return { sessionId: NO_SESSION_ID, source: new FetchSource(usesTopicIds) }
    }
    if (source.size > partitionsBefore && !this.#makeRoom({ sessions: 0, partitions: 0 }, isFollower)) {
      // The client starts anew, and may have to go without a session.
      this.#remove(sessionId)
      return ErrorCode.FETCH_SESSION_ID_NOT_FOUND
    }
    return session
  }

  /** Whether the session has taken a later request while this incremental one waited. */
  isOvertaken({ sessionId, sessionEpoch }: SessionRequest): boolean {
    const session = sessionEpoch > INITIAL_EPOCH ? this.#sessions.get(sessionId) : undefined
    return session !== undefined && session.epoch !== nextEpoch(sessionEpoch)
  }

  /** For a client that is not told of the session that was made for it. */
  forget(sessionId: number): void {
    this.#remove(sessionId)
  }

  #create(source: FetchSource, isFollower: boolean, user: string): FetchSession | undefined {
    if (!this.#makeRoom({ sessions: 1, partitions: source.size }, isFollower)) return undefined
    let sessionId = 0
    while (sessionId === 0 || this.#sessions.has(sessionId)) sessionId = randomInt(this.#random, 1, MAX_INT32)
    const session = { sessionId, source, user, isFollower, epoch: 1, lastUsedMs: this.#clock.monotonicMs() }
    this.#sessions.set(sessionId, session)
    this.#partitionCount += source.size
    return session
  }

  #remove(id: number): void {
    const source = this.#sessions.get(id)?.source
    source?.close()
    this.#partitionCount -= source?.size ?? 0
    this.#sessions.delete(id)
  }

  /** Returns whether there is room for so much more. */
  #makeRoom(needed: { readonly sessions: number; readonly partitions: number }, isFollower: boolean): boolean {
    const maxSessions = isFollower ? Math.max(this.#maxSessions, MIN_REPLICA_SESSIONS) : this.#maxSessions
    const isFull = (): boolean =>
      this.#sessions.size + needed.sessions > maxSessions ||
      this.#partitionCount + needed.partitions > this.#maxPartitions
    for (const [id, session] of this.#sessions) {
      if (!isFull()) return true
      const isIdle = this.#clock.monotonicMs() - session.lastUsedMs >= MIN_EVICTION_MS
      if (isIdle || (isFollower && !session.isFollower)) this.#remove(id)
      else if (!isFollower) return false
    }
    return !isFull()
  }
}

function nextEpoch(epoch: number): number {
  return epoch === MAX_INT32 ? 1 : epoch + 1
}

/** Of a partition that is named twice the last mention counts, as in Kafka. */
function namePartitions(source: FetchSource, { topics }: SessionRequest): void {
  for (const { topic, topicId, partitions } of topics) {
    for (const asked of partitions) {
      const wanted = source.name(source.usesTopicIds ? topicId : topic, asked.partition)
      wanted.fetchOffset = asked.fetchOffset
      wanted.maxBytes = asked.partitionMaxBytes
      wanted.currentLeaderEpoch = Math.max(-1, asked.currentLeaderEpoch)
      wanted.lastFetchedEpoch = asked.lastFetchedEpoch
      wanted.followerLogStartOffset = asked.logStartOffset
      source.maxPartitionBytes = Math.max(source.maxPartitionBytes, asked.partitionMaxBytes)
    }
  }
}
