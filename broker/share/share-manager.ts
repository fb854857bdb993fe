/** The share sessions of a broker and the share partitions that it leads. Loaded with the first share request, or for pending dead letters. */
import type { Timers } from '../../common/timers.ts'
import { ConfigError } from '../../config/config-def.ts'
import { shareGroupConfig, type ShareGroupConfig } from '../../config/group-configs.ts'
import type { LiveConfig } from '../../config/live-config.ts'
import { NO_LEADER } from '../../crds/types/partition-slice.ts'
import { PeerPool, type PeerPoolOptions } from '../peers/peer-pool.ts'
import { ErrorCode, KafkaError } from '../protocol/error-codes.ts'
import type { DeadLetterWriter } from '../protocol/messages/dead-letter-writer.ts'
import type { ClientSignal } from '../replication/fetch/client-signal.ts'
import { PartitionMap } from '../replication/fetch/partition-map.ts'
import type { Partition } from '../replication/partition.ts'
import type { ReplicaManager } from '../replication/replica-manager.ts'
import { parseAcknowledgements, type AcknowledgementBatch } from './acknowledgements.ts'
import { ConfigCheck, type ConfigCheckOptions } from './config-check.ts'
import { DeadLetters, type DeadLettersOptions } from './dead-letters.ts'
import { RecordState } from './delivery-state.ts'
import { ShareFetch, type ShareFetchParams, type ShareFetchResult } from './share-fetch.ts'
import { SharePartition } from './share-partition.ts'
import { MAX_SESSION_PARTITIONS, ShareSession, type SessionPartition } from './share-session.ts'
import { newShareCounts, type ShareCounts, type SharePartitionView } from './share-view.ts'
import { StateStore, type StateStoreOptions } from './state-store.ts'

export interface ShareManagerOptions extends PeerPoolOptions, StateStoreOptions, DeadLettersOptions {
  readonly store: ConfigCheckOptions['store']
  readonly replicas: ReplicaManager
  readonly configs: Pick<LiveConfig, 'subscribe'>
  readonly timers: Timers
}

/** What the client of a request may do. */
export interface TopicAccess {
  readonly mayRead: (topicName: string) => boolean
  /** Null without security. */
  readonly writer: DeadLetterWriter | null
}

export interface AcknowledgeResult {
  readonly errorCode: number
  readonly errorMessage?: string
}

interface Counted extends Pick<SharePartitionView, 'groupId' | 'topicName' | 'partition'> {
  readonly topicId: string
  readonly counts: ShareCounts
  share: SharePartition | undefined
}

/** Loaded share partitions, together with unloaded ones whose counts are kept. */
const MAX_SHARE_PARTITIONS = 10_000
const MAX_PARTITIONS_OF_ALL_SESSIONS = 500_000
const MAX_CACHED_CONFIGS = 4000
/** Enough that a write of state seldom waits behind dead letters. */
const MAX_CONNECTIONS_PER_PEER = 16

export class ShareManager {
  readonly #options: ShareManagerOptions
  readonly #pool: PeerPool
  readonly #store: StateStore
  readonly #deadLetters: DeadLetters
  readonly #configCheck: ConfigCheck
  readonly #sessions = new Map<string, { readonly session: ShareSession; readonly detach: () => void }>()
  /** By group id. */
  readonly #partitions = new Map<string, PartitionMap<Counted>>()
  /** Those that are not loaded, oldest first. */
  readonly #unloaded = new Set<Counted>()
  readonly #configs = new Map<string, ShareGroupConfig | undefined>()
  readonly #unsubscribe: (() => void)[]
  #partitionCount = 0
  #sessionPartitionCount = 0
  #isClosed = false

  constructor(options: ShareManagerOptions) {
    this.#options = options
    this.#pool = new PeerPool(options, MAX_CONNECTIONS_PER_PEER)
    this.#store = new StateStore(options, this.#pool)
    this.#deadLetters = new DeadLetters(options, this.#pool)
    this.#configCheck = new ConfigCheck(options)
    const clear = (): void => this.#configs.clear()
    this.#unsubscribe = [options.metadata.subscribe(clear), options.configs.subscribe(clear)]
  }

  get sessionCount(): number {
    return this.#sessions.size
  }

  /** The topics in which members may hold locks. */
  loadedTopics(): ReadonlySet<string> {
    const topicNames = new Set<string>()
    for (const { share, topicName } of this.#allCounted()) if (share !== undefined) topicNames.add(topicName)
    return topicNames
  }

  *views(): Generator<SharePartitionView, void> {
    for (const counted of this.#allCounted()) {
      const { share, topicId, ...view } = counted
      if (share === undefined && this.#options.metadata.topicNameById(topicId) === undefined) this.#forget(counted)
      else yield { ...view, inFlightCount: share?.state?.countOf(RecordState.Acquired) ?? 0 }
    }
  }

  /** Undefined if the group's GroupConfig was edited to something invalid: defaults could skip or lose records. */
  configOf(groupId: string): ShareGroupConfig | undefined {
    const { metadata, config, logger } = this.#options
    const cached = this.#configs.get(groupId)
    if (cached !== undefined || this.#configs.has(groupId)) return cached
    if (this.#configs.size >= MAX_CACHED_CONFIGS) this.#configs.clear()
    try {
      this.#configs.set(groupId, shareGroupConfig(metadata.groupConfig(groupId), config()))
    } catch (error) {
      if (!(error instanceof ConfigError)) throw error
      logger.error(
        { groupId, err: error },
        'a share group has an invalid config and gets no records; correct it with kafka-configs or in its GroupConfig',
      )
      this.#configs.set(groupId, undefined)
    }
    return this.#configs.get(groupId)
  }

  /** Replaces the member's session, if it has one; its locks stay. Undefined at the limit. */
  openSession(groupId: string, memberId: string, signal: ClientSignal): ShareSession | undefined {
    const key = sessionKey(groupId, memberId)
    this.#removeSession(key)
    if (this.#sessions.size >= this.#options.config().get('group.share.max.share.sessions')) return undefined
    const session = new ShareSession(groupId, memberId)
    const onClose = (): void => this.closeSession(session)
    this.#sessions.set(key, { session, detach: () => signal.offClose(onClose) })
    signal.onClose(onClose)
    return session
  }

  /** The session of a request that does not open one. Throws {@link KafkaError}. */
  continueSession(groupId: string, memberId: string, epoch: number): ShareSession {
    const session = this.#sessions.get(sessionKey(groupId, memberId))?.session
    if (session === undefined) throw new KafkaError(ErrorCode.SHARE_SESSION_NOT_FOUND)
    session.advance(epoch)
    return session
  }

  /** At the limit it closes the session, and throws {@link KafkaError}. */
  updateSession(session: ShareSession, update: () => void): void {
    if (session.isClosed) return
    this.#sessionPartitionCount -= session.size
    update()
    this.#sessionPartitionCount += session.size
    if (session.size <= MAX_SESSION_PARTITIONS && this.#sessionPartitionCount <= MAX_PARTITIONS_OF_ALL_SESSIONS) return
    this.closeSession(session)
    throw new KafkaError(
      ErrorCode.SHARE_SESSION_LIMIT_REACHED,
      `A share session may have ${MAX_SESSION_PARTITIONS} partitions, and all sessions of a broker ${MAX_PARTITIONS_OF_ALL_SESSIONS}. Subscribe to fewer topics, or run fewer consumers.`,
    )
  }

  /** Releases the member's records, also in partitions that the session no longer has (Q11). */
  closeSession({ groupId, memberId, isClosed }: ShareSession): void {
    if (isClosed) return
    this.#partitions.get(groupId)?.forEach(({ share }) => share?.expire(memberId))
    this.#removeSession(sessionKey(groupId, memberId))
  }

  /** Applies the acknowledgements before it returns, and resolves once they are committed. */
  async acknowledge(
    { groupId, memberId }: ShareSession,
    { topicId, partition }: Omit<SessionPartition, 'share'>,
    batches: readonly AcknowledgementBatch[],
    mayRenew: boolean,
    access: TopicAccess,
  ): Promise<AcknowledgeResult> {
    try {
      const acknowledgements = parseAcknowledgements(batches, mayRenew)
      const replica = this.#findLeader(topicId, partition, access)
      if (typeof replica === 'number') return { errorCode: replica }
      if (acknowledgements.length === 0) return { errorCode: ErrorCode.NONE }
      const share = this.#partitions.get(groupId)?.get(topicId, partition)?.share
      if (share === undefined) return { errorCode: ErrorCode.UNKNOWN_TOPIC_OR_PARTITION }
      const committed = share.acknowledge(memberId, acknowledgements)
      share.writer = access.writer
      return { errorCode: await committed }
    } catch (error) {
      if (!(error instanceof KafkaError)) throw error
      return { errorCode: error.code, errorMessage: error.message }
    }
  }

  fetch(session: ShareSession, params: Omit<ShareFetchParams, 'find'>, access: TopicAccess): Promise<ShareFetchResult> {
    const { replicas, clock, timers } = this.#options
    const find = (wanted: SessionPartition): SharePartition | number => this.#find(session, wanted, access)
    return new Promise((resolve) => {
      new ShareFetch(session, { ...params, find }, { budget: replicas.readBudget, clock, timers }, resolve).start()
    })
  }

  /** As the group's coordinator (Q18). */
  remindLeaders(groupId: string, partitions: readonly Omit<SessionPartition, 'share'>[]): void {
    const { metadata, brokerId } = this.#options
    const byLeader = Map.groupBy(
      partitions,
      ({ topicId, partition }) =>
        metadata.partition(metadata.topicNameById(topicId) ?? '', partition)?.leader ?? NO_LEADER,
    )
    for (const [leaderId, led] of byLeader) {
      if (leaderId !== brokerId) this.#store.remind(leaderId, groupId, led)
      else for (const { topicId, partition } of led) this.resumeDeadLetters(groupId, topicId, partition)
    }
  }

  /** Loads the partition if this broker leads it. It stays loaded until its dead letters are written (Q18). */
  resumeDeadLetters(groupId: string, topicId: string, partition: number): void {
    if (this.#partitions.get(groupId)?.get(topicId, partition)?.share !== undefined) return
    const replica = this.#findLeader(topicId, partition, { mayRead: () => true })
    const config = this.configOf(groupId)
    if (typeof replica !== 'number' && config !== undefined) this.#load(groupId, replica, config)?.loadWithoutReader()
  }

  /** Stores nothing more: the next leader redelivers what members hold. */
  close(): void {
    this.#isClosed = true
    for (const unsubscribe of this.#unsubscribe) unsubscribe()
    for (const { share } of this.#allCounted()) share?.close()
    for (const key of this.#sessions.keys()) this.#removeSession(key)
    this.#pool.close()
  }

  #removeSession(key: string): void {
    const found = this.#sessions.get(key)
    if (found === undefined) return
    this.#sessions.delete(key)
    this.#sessionPartitionCount -= found.session.size
    found.detach()
    found.session.close()
  }

  #findLeader(topicId: string, partition: number, access: Pick<TopicAccess, 'mayRead'>): Partition | number {
    const { metadata, replicas } = this.#options
    const topicName = metadata.topicNameById(topicId)
    if (topicName === undefined) return ErrorCode.UNKNOWN_TOPIC_ID
    if (!access.mayRead(topicName)) return ErrorCode.TOPIC_AUTHORIZATION_FAILED
    const replica = replicas.findLeader(topicName, partition, -1)
    if (typeof replica === 'number') return replica
    return replica.topicId === topicId && !this.#isClosed ? replica : ErrorCode.NOT_LEADER_OR_FOLLOWER
  }

  #find(session: ShareSession, wanted: SessionPartition, access: TopicAccess): SharePartition | number {
    const replica = this.#findLeader(wanted.topicId, wanted.partition, access)
    const before = wanted.share
    if (typeof replica === 'number' || before?.isClosed === true) {
      before?.removeReader(session)
      wanted.share = undefined
      if (typeof replica === 'number') return replica
      // State that was fenced is loaded again. A load that was refused is reported.
      if (before !== undefined && before.state === undefined) return ErrorCode.NOT_LEADER_OR_FOLLOWER
    }
    const config = this.configOf(session.groupId)
    if (config === undefined) return ErrorCode.UNKNOWN_SERVER_ERROR
    if (wanted.share === undefined) {
      wanted.share = this.#load(session.groupId, replica, config)
      if (wanted.share === undefined) return ErrorCode.UNKNOWN_SERVER_ERROR
      wanted.share.addReader(session)
    }
    wanted.share.writer = access.writer
    return wanted.share
  }

  /** Undefined at the limit. */
  #load(groupId: string, replica: Partition, config: ShareGroupConfig): SharePartition | undefined {
    const { clock, timers, logger } = this.#options
    const counted =
      this.#partitions.get(groupId)?.get(replica.topicId, replica.partition) ?? this.#add(groupId, replica)
    if (counted === undefined) return undefined
    this.#unloaded.delete(counted)
    return (counted.share ??= new SharePartition({
      ...{ groupId, replica, clock, timers, logger },
      config: () => (config = this.configOf(groupId) ?? config),
      checkConfig: async () => {
        const freshness = await this.#configCheck.freshnessOf(groupId)
        // While the config is invalid, the partition keeps an earlier one.
        return this.configOf(groupId) === undefined ? 'stale' : freshness
      },
      counts: counted.counts,
      store: this.#store,
      deadLetters: this.#deadLetters,
      onClosed: () => {
        counted.share = undefined
        if (Object.values(counted.counts).some((count) => count > 0)) this.#unloaded.add(counted)
        else this.#forget(counted)
      },
    }))
  }

  /** Undefined at the limit. */
  #add(groupId: string, { topicId, topicName, partition, key }: Partition): Counted | undefined {
    if (this.#partitionCount >= MAX_SHARE_PARTITIONS) {
      const [oldest] = this.#unloaded
      if (oldest === undefined) {
        this.#options.logger.warn(
          { groupId, partition: key, limit: MAX_SHARE_PARTITIONS },
          'refusing a share fetch: this broker is at its limit of share partitions; add brokers or stop unused share groups',
        )
        return undefined
      }
      this.#forget(oldest)
    }
    const counted = { groupId, topicId, topicName, partition, counts: newShareCounts(), share: undefined }
    const ofGroup = this.#partitions.get(groupId) ?? new PartitionMap<Counted>()
    ofGroup.add(topicId, partition, counted)
    this.#partitions.set(groupId, ofGroup)
    this.#partitionCount++
    return counted
  }

  #forget(counted: Counted): void {
    const ofGroup = this.#partitions.get(counted.groupId)
    ofGroup?.delete(counted.topicId, counted.partition)
    if (ofGroup?.size === 0) this.#partitions.delete(counted.groupId)
    this.#partitionCount--
    this.#unloaded.delete(counted)
  }

  *#allCounted(): Generator<Counted, void> {
    for (const ofGroup of this.#partitions.values()) yield* ofGroup.values()
  }
}

function sessionKey(groupId: string, memberId: string): string {
  return `${memberId.length}:${memberId}${groupId}`
}
