/**
 * A broker's view of the cluster: topics, partitions, brokers, quotas and configs, kept from watches of the resource store.
 *
 * Place: the read side of metadata for all request handlers, and the source of assignments for the replica manager.
 * Invariants:
 * - An entry's `partitionEpoch` never goes back for one topic id: an older entry than the one known is ignored.
 * - An entry that is in two slices is obeyed where it was seen first (replication review 1.4), until it is gone there: after an
 *   outage slices are told of in any order.
 * - Partitions come from PartitionSlices alone; Topic resources add only what users configured.
 * - Listeners hear of a change after the whole view is consistent with it, and never re-entrantly.
 */
import { isDeepStrictEqual } from 'node:util'
import { endpointsOf, isFenced, isShuttingDown, rackOf, type Broker, type Endpoint } from '../../crds/types/broker.ts'
import type { ClientQuota } from '../../crds/types/client-quota.ts'
import type { ClusterState } from '../../crds/types/cluster-state.ts'
import type { GroupConfig } from '../../crds/types/group-config.ts'
import { parsePartitionKey, type PartitionEntry, type PartitionSlice } from '../../crds/types/partition-slice.ts'
import type { Kind, ResourceStore, Watch, WatchEvent } from '../../store/resource-store.ts'
import type { Topic } from '../../crds/types/topic.ts'
import { runningConfig } from '../../crds/rules/running-config.ts'
import type { Logger } from '../../common/logger.ts'
import type { Timers } from '../../common/timers.ts'
import { placedCount } from '../../crds/rules/recovery.ts'
import { TopicResources } from './topic-resources.ts'
import { DeletedTopics } from './deleted-topics.ts'
import { KnownTopic, type TopicImage } from './known-topic.ts'

export interface BrokerImage {
  readonly brokerId: number
  readonly endpoints: Readonly<Record<string, Endpoint>>
  readonly rack: string | undefined
  readonly isFenced: boolean
  /** Serves, until others lead what it leads. */
  readonly isShuttingDown: boolean
  readonly brokerEpoch: number
}

export type { TopicImage }

export interface MetadataDelta {
  /** Keys of entries that appeared, changed or vanished. */
  readonly partitions: ReadonlySet<string>
  /** Names of topics whose Topic resource appeared, changed or vanished, or whose deletion was recorded. */
  readonly topics: ReadonlySet<string>
  readonly brokersChanged: boolean
  /** The ClusterState resource changed. */
  readonly clusterChanged: boolean
  readonly quotasChanged: boolean
  /** Ids of groups whose configs changed. */
  readonly groups: ReadonlySet<string>
}

interface KnownEntry {
  readonly entry: PartitionEntry
  readonly slice: string
  readonly topicName: string
  readonly partition: number
}

export class MetadataCache {
  readonly #logger: Logger
  readonly #entries = new Map<string, KnownEntry>()
  readonly #sliceKeys = new Map<string, Set<string>>()
  /** By key: the last entry that was ignored since another slice has the key. */
  readonly #ignored = new Map<string, { readonly slice: string; readonly entry: PartitionEntry }>()
  readonly #topics = new Map<string, KnownTopic>()
  readonly #topicNamesById = new Map<string, string>()
  readonly #resources = new TopicResources()
  /** Names of the topics that gained or lost entries in the current event. */
  readonly #resized = new Set<string>()
  readonly #topicsByMetricName = new Map<string, string>()
  readonly #deleted = new DeletedTopics()
  readonly #brokers = new Map<number, Broker>()
  readonly #quotas = new Map<string, ClientQuota>()
  readonly #groupConfigs = new Map<string, GroupConfig>()
  readonly #listeners = new Set<(delta: MetadataDelta) => void>()
  readonly #watches: Watch[] = []
  readonly #unsynced = new Set<Kind>([
    'PartitionSlice',
    'Topic',
    'Broker',
    'ClusterState',
    'ClientQuota',
    'GroupConfig',
  ])
  readonly #synced = Promise.withResolvers<undefined>()
  #brokerImages: readonly BrokerImage[] | undefined
  #brokerImagesById: ReadonlyMap<number, BrokerImage> | undefined
  #sortedTopics: readonly TopicImage[] | undefined
  #cluster: ClusterState | undefined

  constructor(logger: Logger) {
    this.#logger = logger
  }

  /** Begins to watch; resolves once the first state of all kinds is known. */
  async start(store: ResourceStore): Promise<void> {
    this.#watches.push(
      store.watch('ClusterState', (event) => this.#onCluster(event)),
      store.watch('ClientQuota', (event) => this.#onQuotas(event)),
      store.watch('GroupConfig', (event) => this.#onGroupConfigs(event)),
      store.watch('Broker', (event) => this.#onBrokers(event)),
      store.watch('Topic', (event) => this.#onTopics(event)),
      store.watch('PartitionSlice', (event) => this.#onSlices(event)),
    )
    await this.#synced.promise
  }

  close(): void {
    for (const watch of this.#watches) watch.close()
    this.#listeners.clear()
  }

  /** Calls `listener` after each change; returns what ends that. */
  subscribe(listener: (delta: MetadataDelta) => void): () => void {
    this.#listeners.add(listener)
    return () => this.#listeners.delete(listener)
  }

  /** Resolves with true as soon as `condition` holds (checked now and after each change), or with false after `timeoutMs`. */
  async waitFor(condition: () => boolean, deadline?: { timers: Timers; timeoutMs: number }): Promise<boolean> {
    if (condition()) return true
    const held = Promise.withResolvers<boolean>()
    const unsubscribe = this.subscribe(() => {
      if (condition()) held.resolve(true)
    })
    const timer = deadline?.timers.schedule(deadline.timeoutMs, () => held.resolve(false))
    try {
      return await held.promise
    } finally {
      unsubscribe()
      timer?.cancel()
    }
  }

  /** A topic as clients may see it: with a partition count that it was given, and no gaps. */
  listedTopic(name: string): TopicImage | undefined {
    return this.#topics.get(name)?.listed
  }

  /** Every {@link listedTopic}, sorted by name. */
  listedTopics(): TopicImage[] {
    return this.topics().flatMap(({ name }) => this.listedTopic(name) ?? [])
  }

  /** The entries that are known, which may be any part of the topic's. Clients get {@link listedTopic} instead. */
  topic(name: string): TopicImage | undefined {
    return this.#topics.get(name)
  }

  topicNameById(topicId: string): string | undefined {
    return this.#topicNamesById.get(topicId)
  }

  /** All topics that have entries, sorted by name. */
  topics(): readonly TopicImage[] {
    return (this.#sortedTopics ??= [...this.#topics.values()].sort((a, b) => (a.name < b.name ? -1 : 1)))
  }

  /** Names of all topics that have entries, in no order. */
  topicNames(): Iterable<string> {
    return this.#topics.keys()
  }

  get topicCount(): number {
    return this.#topics.size
  }

  get partitionCount(): number {
    return this.#entries.size
  }

  partition(topicName: string, partition: number): PartitionEntry | undefined {
    return this.#topics.get(topicName)?.partitions.get(partition)
  }

  /** Keys of all entries. */
  keys(): Iterable<string> {
    return this.#entries.keys()
  }

  entry(key: string): PartitionEntry | undefined {
    return this.#entries.get(key)?.entry
  }

  /** Of the slices that hold an entry. */
  sliceNames(): Iterable<string> {
    return this.#sliceKeys.keys()
  }

  /** The slice that holds an entry. */
  sliceOf(key: string): string | undefined {
    return this.#entries.get(key)?.slice
  }

  /**
   * Takes the entries of a slice that was read, or that a patch answered, without waiting for the watch: only newer states of
   * entries that are known, since what is missing here may have been removed meanwhile.
   */
  learnEntries({ metadata, spec }: PartitionSlice): void {
    const changed = new Set<string>()
    for (const key in spec.entries) {
      const entry = spec.entries[key]
      const known = this.#entries.get(key)
      if (entry === undefined || known?.slice !== metadata.name || known.entry.topicId !== entry.topicId) continue
      this.#putEntry(key, entry, metadata.name, changed)
    }
    if (changed.size > 0) this.#changed('PartitionSlice', false, { partitions: changed })
  }

  /** The Topic resource of a Kafka topic name. */
  topicResource(name: string): Topic | undefined {
    return this.#resources.get(name)
  }

  topicResources(): Iterable<Topic> {
    return this.#resources.all()
  }

  /** Whether the Topic that has a topic's data was seen; {@link topicResource} may be another one of its name until then. */
  isOwnerKnown(name: string): boolean {
    const topicId = this.#resources.get(name)?.status?.topicId
    return topicId !== undefined && topicId === this.#topics.get(name)?.topicId
  }

  /** Whether a deletion record for this topic id was seen, now or earlier. */
  wasDeleted(topicId: string): boolean {
    return this.#deleted.wasRecorded(topicId)
  }

  /** Whether the logs of this topic id are to be erased: a deletion record is in force, and the topic has no entries. */
  isDeletionOrdered(topicId: string): boolean {
    return this.#deleted.records.has(topicId) && !this.#topicNamesById.has(topicId)
  }

  /** The topic ids for which {@link isDeletionOrdered} holds, sorted. */
  orderedDeletions(): string[] {
    return [...this.#deleted.records.keys()].filter((topicId) => this.isDeletionOrdered(topicId)).sort()
  }

  /** An existing topic whose name differs from `name` only in '.' against '_'. */
  topicNameColliding(name: string): string | undefined {
    const colliding = this.#topicsByMetricName.get(metricName(name))
    return colliding === name ? undefined : colliding
  }

  /** What users configured for a topic: dotted key to value. */
  topicConfig(name: string): Readonly<Record<string, string>> {
    const topic = this.#resources.get(name)
    return topic === undefined ? {} : runningConfig(topic)
  }

  /** What users configured for a consumer group: dotted key to value, checked when it was set. */
  groupConfig(groupId: string): Readonly<Record<string, string>> {
    return this.#groupConfigs.get(groupId)?.spec.config ?? {}
  }

  /** Ids of the groups that have configs of their own, sorted. */
  configuredGroups(): string[] {
    return [...this.#groupConfigs.keys()].sort()
  }

  get configuredGroupCount(): number {
    return this.#groupConfigs.size
  }

  /** All quotas of clients, in no order. */
  clientQuotas(): Iterable<ClientQuota> {
    return this.#quotas.values()
  }

  /** By the object name of the entity. */
  clientQuota(objectName: string): ClientQuota | undefined {
    return this.#quotas.get(objectName)
  }

  get clientQuotaCount(): number {
    return this.#quotas.size
  }

  /** The ClusterState resource; undefined until it exists. */
  get cluster(): ClusterState | undefined {
    return this.#cluster
  }

  /** All brokers that have ever registered, sorted by id. */
  brokers(): readonly BrokerImage[] {
    this.#brokerImages ??= [...this.#brokers.values()]
      .map((broker) => ({
        brokerId: broker.spec.brokerId,
        endpoints: endpointsOf(broker),
        rack: rackOf(broker),
        isFenced: isFenced(broker),
        isShuttingDown: isShuttingDown(broker),
        brokerEpoch: broker.status?.acknowledged?.brokerEpoch ?? -1,
      }))
      .sort((a, b) => a.brokerId - b.brokerId)
    return this.#brokerImages
  }

  /** As of now: a change of the brokers makes another map. */
  brokersById(): ReadonlyMap<number, BrokerImage> {
    return (this.#brokerImagesById ??= new Map(this.brokers().map((image) => [image.brokerId, image])))
  }

  /** Brokers that are alive and reachable at `listener`. */
  aliveBrokers(
    listener: string,
  ): { readonly brokerId: number; readonly endpoint: Endpoint; readonly rack: string | undefined }[] {
    const alive = []
    for (const { brokerId, endpoints, rack, isFenced } of this.brokers()) {
      const endpoint = endpoints[listener]
      if (!isFenced && endpoint !== undefined) alive.push({ brokerId, endpoint, rack })
    }
    return alive
  }

  brokerResource(brokerId: number): Broker | undefined {
    return this.#brokers.get(brokerId)
  }

  #onBrokers(event: WatchEvent<'Broker'>): void {
    if (event.type === 'sync') {
      this.#brokers.clear()
      for (const broker of event.items) this.#brokers.set(broker.spec.brokerId, broker)
    } else if (event.type === 'put') {
      const before = this.#brokers.get(event.object.spec.brokerId)
      this.#brokers.set(event.object.spec.brokerId, event.object)
      if (before !== undefined && isOnlyMirrorProgress(before, event.object)) return
    } else this.#brokers.delete(event.object.spec.brokerId)
    this.#brokerImages = undefined
    this.#brokerImagesById = undefined
    this.#changed('Broker', event.type === 'sync', { brokersChanged: true })
  }

  #onCluster(event: WatchEvent<'ClusterState'>): void {
    if (event.type === 'sync') this.#cluster = event.items[0]
    else if (event.type === 'put') this.#cluster = event.object
    const topics = this.#deleted.update(event.type === 'delete' ? undefined : this.#cluster)
    this.#changed('ClusterState', event.type === 'sync', { clusterChanged: true, topics })
  }

  #onQuotas(event: WatchEvent<'ClientQuota'>): void {
    if (event.type === 'sync') {
      this.#quotas.clear()
      for (const quota of event.items) this.#quotas.set(quota.metadata.name, quota)
    } else if (event.type === 'put') this.#quotas.set(event.object.metadata.name, event.object)
    else this.#quotas.delete(event.object.metadata.name)
    this.#changed('ClientQuota', event.type === 'sync', { quotasChanged: true })
  }

  #onGroupConfigs(event: WatchEvent<'GroupConfig'>): void {
    const groups = new Set<string>()
    const put = (config: GroupConfig): void => {
      this.#groupConfigs.set(config.spec.groupId, config)
      groups.add(config.spec.groupId)
    }
    if (event.type === 'sync') {
      for (const groupId of this.#groupConfigs.keys()) groups.add(groupId)
      this.#groupConfigs.clear()
      event.items.forEach(put)
    } else if (event.type === 'put') put(event.object)
    else {
      this.#groupConfigs.delete(event.object.spec.groupId)
      groups.add(event.object.spec.groupId)
    }
    this.#changed('GroupConfig', event.type === 'sync', { groups })
  }

  #onTopics(event: WatchEvent<'Topic'>): void {
    const names = this.#resources.apply(event)
    for (const name of names) {
      const { metadata, status } = this.#resources.get(name) ?? {}
      if (status?.topicId !== undefined && metadata?.deletionTimestamp === undefined)
        this.#deleted.forget(status.topicId)
    }
    this.#changed('Topic', event.type === 'sync', { topics: names })
  }

  #onSlices(event: WatchEvent<'PartitionSlice'>): void {
    const changed = new Set<string>()
    if (event.type === 'sync') {
      this.#ignored.clear()
      const listed = new Set(event.items.map((slice) => slice.metadata.name))
      for (const name of [...this.#sliceKeys.keys()]) if (!listed.has(name)) this.#replaceSlice(name, {}, changed)
      // Removals come first, so that an entry that moved to another slice while the watch was away is not seen twice.
      for (const slice of event.items) this.#removeMissing(slice, changed)
      for (const slice of event.items) this.#replaceSlice(slice.metadata.name, slice.spec.entries, changed)
    } else if (event.type === 'put') {
      this.#replaceSlice(event.object.metadata.name, event.object.spec.entries, changed)
    } else {
      this.#replaceSlice(event.object.metadata.name, {}, changed)
    }
    this.#changed('PartitionSlice', event.type === 'sync', { partitions: changed })
  }

  #removeMissing(slice: PartitionSlice, changed: Set<string>): void {
    for (const key of [...(this.#sliceKeys.get(slice.metadata.name) ?? [])]) {
      if (slice.spec.entries[key] === undefined) this.#dropEntry(key, slice.metadata.name, changed)
    }
  }

  #replaceSlice(slice: string, entries: Readonly<Record<string, PartitionEntry>>, changed: Set<string>): void {
    for (const [key, ignored] of this.#ignored) {
      if (ignored.slice === slice && entries[key] === undefined) this.#ignored.delete(key)
    }
    for (const key of [...(this.#sliceKeys.get(slice) ?? [])]) {
      if (entries[key] === undefined) this.#dropEntry(key, slice, changed)
    }
    for (const key in entries) {
      const entry = entries[key]
      if (entry !== undefined) this.#putEntry(key, entry, slice, changed)
    }
  }

  #putEntry(key: string, entry: PartitionEntry, slice: string, changed: Set<string>): void {
    const known = this.#entries.get(key)
    if (known !== undefined) {
      if (known.slice !== slice) {
        this.#logger.error({ key, obeyed: known.slice, ignored: slice }, 'a partition is listed in two PartitionSlices')
        this.#ignored.set(key, { slice, entry })
        return
      }
      if (known.entry.topicId === entry.topicId && known.entry.partitionEpoch >= entry.partitionEpoch) return
    }
    const parsed = parsePartitionKey(key)
    if (parsed === undefined) {
      this.#logger.error({ key, slice }, 'ignoring an entry whose key is not <topic>-<partition>')
      return
    }
    if (known !== undefined && known.entry.topicId !== entry.topicId) this.#removeEntry(key, slice, changed)
    this.#entries.set(key, { entry, slice, ...parsed })
    let keys = this.#sliceKeys.get(slice)
    if (keys === undefined) this.#sliceKeys.set(slice, (keys = new Set()))
    keys.add(key)
    changed.add(key)
    let topic = this.#topics.get(parsed.topicName)
    if (topic?.topicId !== entry.topicId) {
      // Entries of a deleted predecessor may still be in another slice; the newest topic id seen names the topic.
      if (topic !== undefined && known?.entry.topicId === entry.topicId) return
      topic = new KnownTopic(parsed.topicName, entry.topicId)
      this.#topics.set(parsed.topicName, topic)
      this.#sortedTopics = undefined
      this.#topicsByMetricName.set(metricName(parsed.topicName), parsed.topicName)
      this.#topicNamesById.set(entry.topicId, parsed.topicName)
    }
    if (!topic.partitions.has(parsed.partition)) this.#resized.add(topic.name)
    topic.set(parsed.partition, entry)
  }

  /** A slice has the key no more: another one may. */
  #dropEntry(key: string, slice: string, changed: Set<string>): void {
    this.#removeEntry(key, slice, changed)
    const other = this.#ignored.get(key)
    if (other === undefined) return
    this.#ignored.delete(key)
    this.#putEntry(key, other.entry, other.slice, changed)
  }

  #removeEntry(key: string, slice: string, changed: Set<string>): void {
    const known = this.#entries.get(key)
    if (known?.slice !== slice) return
    this.#entries.delete(key)
    const keys = this.#sliceKeys.get(slice)
    keys?.delete(key)
    if (keys?.size === 0) this.#sliceKeys.delete(slice)
    changed.add(key)
    const topic = this.#topics.get(known.topicName)
    if (topic?.topicId === known.entry.topicId) {
      topic.delete(known.partition)
      this.#resized.add(topic.name)
      if (topic.partitions.size === 0) {
        this.#topics.delete(known.topicName)
        this.#sortedTopics = undefined
        this.#topicsByMetricName.delete(metricName(known.topicName))
      }
    }
    if (this.#topics.get(known.topicName)?.topicId !== known.entry.topicId) {
      this.#topicNamesById.delete(known.entry.topicId)
    }
  }

  #updateListing(name: string, isStart: boolean): void {
    const topic = this.#topics.get(name)
    const owner = this.isOwnerKnown(name) ? this.#resources.get(name) : undefined
    if (owner !== undefined && this.#cluster !== undefined)
      topic?.notePlaced(placedCount(owner, this.#cluster), isStart)
    topic?.listComplete(owner?.status)
  }

  #changed(kind: Kind, isSync: boolean, delta: Partial<MetadataDelta>): void {
    const isStart = isSync && this.#unsynced.delete(kind) && this.#unsynced.size === 0
    if (isStart) this.#synced.resolve(undefined)
    if (this.#unsynced.size === 0) {
      for (const name of [...this.#resized, ...(delta.topics ?? [])]) this.#updateListing(name, isStart)
      this.#resized.clear()
    }
    const none = new Set<string>()
    const whole: MetadataDelta = {
      partitions: delta.partitions ?? none,
      topics: delta.topics ?? none,
      brokersChanged: delta.brokersChanged ?? false,
      clusterChanged: delta.clusterChanged ?? false,
      quotasChanged: delta.quotasChanged ?? false,
      groups: delta.groups ?? none,
    }
    if (isEmpty(whole)) return
    for (const listener of this.#listeners) listener(whole)
  }
}

/** That changes every few seconds, and would have every broker rewrite its metadata snapshot each time. */
function isOnlyMirrorProgress(before: Broker, after: Broker): boolean {
  const rest = ({ metadata, spec, status }: Broker) => [metadata.uid, spec, { ...status, mirrors: undefined }]
  return after.status?.mirrors !== undefined && isDeepStrictEqual(rest(before), rest(after))
}

function isEmpty({ partitions, topics, groups, ...flags }: MetadataDelta): boolean {
  if (partitions.size > 0 || topics.size > 0 || groups.size > 0) return false
  return !flags.brokersChanged && !flags.clusterChanged && !flags.quotasChanged
}

/** Metric names have '_' for '.', so two topics that differ only there can't be told apart. */
function metricName(topicName: string): string {
  return topicName.replaceAll('.', '_')
}
