import type { Clock } from '../../common/clock.ts'
import type { Logger } from '../../common/logger.ts'
import type { PeriodicTask } from '../../common/periodic-task.ts'
import type { Random } from '../../common/random.ts'
import type { TimerHandle, Timers } from '../../common/timers.ts'
import type { Broker, BrokerStatus } from '../../crds/types/broker.ts'
import type { ClusterBalance } from '../../crds/types/cluster-balance.ts'
import { configLayersOf, type ClusterState } from '../../crds/types/cluster-state.ts'
import { LiveConfig } from '../../config/live-config.ts'
import type { BrokerConfig } from '../../config/resolve.ts'
import type { Mirror } from '../../crds/types/mirror.ts'
import { NO_LEADER, type PartitionSlice } from '../../crds/types/partition-slice.ts'
import type { Kind, Kinds, ResourceStore, WatchEvent } from '../../store/resource-store.ts'
import { topicNameOf, type Topic } from '../../crds/types/topic.ts'
import { BrokerController } from './brokers/broker-controller.ts'
import { BrokerFacts } from './broker-facts.ts'
import { deletionPruner } from './topics/deletion-records.ts'
import { isMirroringFinalized, isTieringFinalized } from '../../crds/rules/features.ts'
import { logEntryChanges } from '../../store/entry-changes.ts'
import { featuresToFinalize } from '../planner/features.ts'
import { finalizeFeatures } from './brokers/feature-controller.ts'
import { internalTopicControllers } from './topics/internal-topic-controller.ts'
import { leaderBalanceController } from './brokers/leader-balance-controller.ts'
import { LivenessController, type NodeCheck } from './brokers/liveness-controller.ts'
import { MoveController } from './moves/move-controller.ts'
import type { MovePolicy } from './moves/move-policy.ts'
import { reconcileMirrors } from './mirrors/mirror-controller.ts'
import type { Notices } from './notices.ts'
import { periodicController } from './periodic-controller.ts'
import { RecoveryController } from './recovery/recovery-controller.ts'
import { SettlementController } from './settlement-controller.ts'
import { SliceCache } from './slice-cache.ts'
import type { SliceView } from './slice-view.ts'
import { LeaderEvents } from './topics/leader-events.ts'
import { StatusWriter, type StatusChange } from './topics/status-writer.ts'
import { TopicController } from './topics/topic-controller.ts'
import type { TeardownCheck } from './topics/topic-deletion.ts'
import { topicKey, TopicView } from './topics/topic-view.ts'
import { WorkQueue, type Outcome, type WorkObserver } from './work-queue.ts'

/**
 * Runs the controllers: watches notice work and put its key into a queue; the controllers decide as R7 says. Nothing is
 * done before every watch has shown the whole state. Two managers may run on one store at once; one that stands by follows
 * all that the other does, so that it can go on from there at once.
 */
export interface ControllerOptions {
  readonly store: ResourceStore
  readonly clock: Clock
  readonly timers: Timers
  readonly logger: Logger
  readonly random: Random
  /** Gives the defaults of what topics do not set, together with what the Cluster sets for all brokers. */
  readonly config: BrokerConfig
  readonly observer?: WorkObserver | undefined
  /** Told of Topics that can't be as they are wanted. */
  readonly notices?: Notices | undefined
  readonly findTeardown?: TeardownCheck | undefined
  readonly movePolicy?: () => MovePolicy
  readonly onBalanceChange?: (balance: ClusterBalance | undefined) => void
  /** Absent where brokers have no nodes. */
  readonly isNodeReady?: NodeCheck
  /** For sharing with others. The controllers feed it from their watch. */
  readonly slices?: SliceCache
}

export interface Controllers {
  /** See `LivenessController.processEnded`. Errors: StoreError. */
  processEnded(brokerId: number, isOf: (status: BrokerStatus) => boolean): Promise<void>
  /** Stops, and waits for what is under way. */
  close(): Promise<void>
}

export interface StandbyControllers extends Controllers {
  /** Begins to write. */
  lead(): void
  /** What the Cluster sets for all brokers has changed; its values are valid. What is read at the start only stays. */
  configure(staticBroker: Readonly<Record<string, string>>): void
}

export function startControllers(options: ControllerOptions): Controllers {
  const controllers = standByControllers(options)
  controllers.lead()
  return controllers
}

/** As {@link startControllers}, but nothing is written before `lead` is called. */
export function standByControllers(options: ControllerOptions): StandbyControllers {
  return new ControllerManager(options)
}

/** The key of all entries together: the only one in their queue. */
const ENTRIES = 'entries'
/** In the brokers' queue. */
const FEATURES = 'features'
const RECOVERY = 'recovery'
const MIRRORS = 'mirrors'
/** Volume reports are polled, since they exist too rarely to be worth a watch. */
const RECOVERY_POLL_MS = 2000
/** Partitions stall while an election waits for its retry. */
const ELECTION_BACKOFF_MS = 2000
/**
 * A batch of topics begins with a read of all slices' versions, so it grows with their number, which keeps the cost per topic
 * level. Beyond its least size, it is also bounded by the partitions that one turn of the event loop can place.
 */
const TOPIC_BATCH = { min: 50, max: 500, slicesPerTopic: 3, maxPartitions: 5000 }
const RECHECK_INTERVAL_MS = 30_000
/**
 * How long changes of entries are collected before their topics are looked at: the status tells of them, and nobody's
 * failover is to wait for that.
 */
const TOPIC_DELAY_MS = 250
/** Likewise for Mirrors, on which every broker keeps reporting. */
const MIRROR_DELAY_MS = 500

class ControllerManager implements StandbyControllers {
  readonly #topicController: TopicController
  readonly #brokerController: BrokerController
  readonly #settlementController: SettlementController
  readonly #livenessController: LivenessController
  /** The controllers that poll. */
  readonly #periodicTasks: readonly PeriodicTask[]
  readonly #recheck: PeriodicTask
  readonly #statusWriter: StatusWriter
  readonly #topicQueue: WorkQueue
  readonly #brokerQueue: WorkQueue
  /** Of its own: a failover does not wait for the acknowledgement of another broker, which may take long, or fail. */
  readonly #entryQueue: WorkQueue
  readonly #recoveryQueue: WorkQueue
  readonly #mirrorQueue: WorkQueue
  readonly #watches: { close(): void }[] = []
  readonly #synced = new Set<Kind>()
  readonly #topics = new TopicView()
  readonly #brokers = new Map<string, Broker>()
  readonly #mirrors = new Map<string, Mirror>()
  readonly #slices: SliceCache
  readonly #config: LiveConfig
  readonly #timers: Timers
  /** Keys of topics whose entries changed. */
  readonly #touchedTopics = new Set<string>()
  #topicTimer: TimerHandle | undefined
  #mirrorTimer: TimerHandle | undefined
  #facts = new BrokerFacts([])
  #state: ClusterState | undefined
  #balance: ClusterBalance | undefined
  #isLeading = false

  constructor(options: ControllerOptions) {
    const { store, timers, random, logger, observer, notices } = options
    this.#timers = timers
    this.#config = new LiveConfig(options.config, logger)
    this.#slices = options.slices ?? new SliceCache(store)
    this.#slices.subscribe((_name, slice, topicNames) => this.#onSlice(slice, topicNames))
    const leaderEvents = notices && new LeaderEvents({ ...options, notices, topics: this.#topics })
    this.#slices.onWritten((written) => {
      logEntryChanges(logger, written)
      leaderEvents?.add(written)
    })
    const shared = { ...options, slices: this.#slices, config: this.#config, namespace: options.store.namespace }
    this.#brokerController = new BrokerController(shared)
    this.#settlementController = new SettlementController(shared)
    this.#livenessController = new LivenessController({
      ...shared,
      sessionTimeoutMs: options.config.get('broker.session.timeout.ms'),
      onVerdict: () => {
        if (this.#isActing()) this.#entryQueue.add(ENTRIES)
      },
    })
    const brokers = (): Broker[] => [...this.#brokers.values()]
    const views = {
      topics: this.#topics,
      brokers: () => this.#facts,
      isActing: () => this.#isActing(),
    }
    const moves = new MoveController({ ...shared, ...views, balance: () => this.#balance })
    this.#topicController = new TopicController({
      ...shared,
      topics: this.#topics,
      state: () => this.#state,
      nearlyFull: () => moves.nearlyFull,
    })
    const warn = (err: Error): void => logger.warn({ err }, 'could not check the slices against the store; retrying')
    this.#recheck = periodicController(timers, RECHECK_INTERVAL_MS, () => this.#recheckSlices(), warn)
    this.#periodicTasks = [
      this.#recheck,
      leaderBalanceController(shared),
      moves.task,
      ...(leaderEvents === undefined ? [] : [leaderEvents.task]),
      ...internalTopicControllers({ ...shared, ...views }),
      deletionPruner({ ...shared, watched: () => ({ state: this.#state, brokers: brokers() }) }),
    ]
    const ofQueues = { timers, random, logger, observer }
    this.#statusWriter = new StatusWriter({
      ...shared,
      changeOf: (key) => this.#statusChangeOf(key),
      write: (change) => this.#topicController.writeStatus(change),
      shouldYield: () => this.#entryQueue.isBusy || this.#brokerQueue.isBusy,
    })
    this.#topicQueue = new WorkQueue({
      name: 'topics',
      maxBatch: (due) => this.#topicBatchSize(due),
      // Each batch reads all slices, and writes to some.
      restsBy: options.clock,
      process: (keys) => this.#processTopics(keys),
      ...ofQueues,
    })
    this.#brokerQueue = new WorkQueue({
      name: 'brokers',
      process: async (keys) => {
        // First, so that the brokers of a new cluster start with its features.
        const features = keys.includes(FEATURES)
          ? [[FEATURES, await finalizeFeatures(shared, this.#mirrors.size > 0)] as const]
          : []
        return new Map([...features, ...(await this.#processBrokers(keys.filter((key) => key !== FEATURES)))])
      },
      ...ofQueues,
    })
    this.#entryQueue = new WorkQueue({
      name: 'entries',
      maxBackoffMs: ELECTION_BACKOFF_MS,
      process: async () => new Map([[ENTRIES, await this.#settlementController.settle()]]),
      ...ofQueues,
    })
    const recovery = new RecoveryController(shared)
    this.#recoveryQueue = new WorkQueue({
      name: RECOVERY,
      process: async () => new Map([[RECOVERY, await recovery.reconcile()]]),
      maxBackoffMs: RECOVERY_POLL_MS,
      ...ofQueues,
    })
    this.#mirrorQueue = new WorkQueue({
      name: MIRRORS,
      process: async () => {
        if (!this.#isActing()) return new Map()
        const mirrors = [...this.#mirrors.values()]
        const view = { mirrors, brokers: brokers(), topics: [...this.#topics.values()], slices: this.#slices.view }
        return new Map([[MIRRORS, await reconcileMirrors(shared, view, this.#state)]])
      },
      ...ofQueues,
    })
    this.#config.subscribe(() => {
      this.#checkFeatures()
      for (const key of this.#topics.keys()) this.#lookAtTopic(key)
    })
    this.#watches.push(
      store.watch('ClusterState', (event) => this.#onCluster(event)),
      store.watch('Topic', (event) => this.#onTopics(event)),
      store.watch('Broker', (event) => this.#onBrokers(event)),
      store.watch('PartitionSlice', (event) => {
        this.#slices.apply(event)
        this.#onSynced('PartitionSlice')
      }),
      store.watch('Mirror', (event) => this.#onMirrors(event)),
      store.watch('ClusterBalance', (event) => {
        this.#balance = soleObjectOf(event)
        options.onBalanceChange?.(this.#balance)
      }),
    )
    this.#livenessController.start()
  }

  lead(): void {
    this.#isLeading = true
    this.#livenessController.lead()
    for (const task of this.#periodicTasks) task.start()
    this.#lookAtAll()
  }

  configure(staticBroker: Readonly<Record<string, string>>): void {
    this.#config.updateStatic(staticBroker)
  }

  async processEnded(brokerId: number, isOf: (status: BrokerStatus) => boolean): Promise<void> {
    await this.#livenessController.processEnded(brokerId, isOf)
  }

  async close(): Promise<void> {
    // Requests under way still change the cache.
    this.#isLeading = false
    for (const watch of this.#watches) watch.close()
    this.#topicTimer?.cancel()
    this.#mirrorTimer?.cancel()
    await Promise.all([
      this.#statusWriter.close(),
      this.#topicQueue.close(),
      this.#brokerQueue.close(),
      this.#entryQueue.close(),
      this.#recoveryQueue.close(),
      this.#mirrorQueue.close(),
      this.#livenessController.close(),
      ...this.#periodicTasks.map((task) => task.close()),
    ])
  }

  #onCluster(event: WatchEvent<'ClusterState'>): void {
    const cluster = soleObjectOf(event)
    const before = this.#state
    this.#state = cluster
    if (event.type !== 'delete') this.#config.update(configLayersOf(cluster))
    const startsTiering = isTieringFinalized(cluster) && !isTieringFinalized(before)
    if (startsTiering || recoveryStageOf(cluster) !== recoveryStageOf(before)) this.#lookAtAll()
    this.#checkFeatures()
    this.#lookAtMirrors()
    this.#onSynced('ClusterState')
  }

  #onTopics(event: WatchEvent<'Topic'>): void {
    for (const key of this.#topics.apply(event)) this.#lookAtTopic(key)
    this.#lookAtMirrors()
    this.#onSynced('Topic')
  }

  #onBrokers(event: WatchEvent<'Broker'>): void {
    const before = this.#facts
    const changed = applyTo(this.#brokers, event)
    this.#facts = new BrokerFacts([...this.#brokers.values()])
    for (const key of changed) this.#lookAtBroker(this.#brokers.get(key)?.spec.brokerId)
    if (this.#isActing() && !this.#settlementController.knows(this.#facts)) this.#entryQueue.add(ENTRIES)
    // Where no broker was to be had, one may be now.
    if (this.#facts.fingerprint() !== before.fingerprint()) {
      for (const topic of this.#topics.values())
        if (!isReady(topic, this.#slices.view)) this.#lookAtTopic(topicKey(topic))
    }
    if (this.#facts.problemFingerprint() !== before.problemFingerprint()) {
      for (const key of this.#topics.keys()) this.#lookAtTopic(key)
    }
    this.#checkFeatures()
    this.#lookAtMirrors()
    this.#onSynced('Broker')
  }

  #onSlice(slice: PartitionSlice | undefined, topicNames: readonly string[]): void {
    if (!this.#isActing()) return
    for (const topicName of topicNames) {
      for (const topic of this.#topics.named(topicName)) this.#touchedTopics.add(topicKey(topic))
    }
    this.#topicTimer ??= this.#timers.schedule(TOPIC_DELAY_MS, () => {
      this.#topicTimer = undefined
      for (const key of this.#touchedTopics) this.#lookAtTopic(key)
      this.#touchedTopics.clear()
    })
    // The watched Brokers may be behind those of the last pass, and catching up with them starts no other.
    const settlement = this.#settlementController
    if (slice !== undefined && !(settlement.knows(this.#facts) && settlement.isSettled(slice, this.#facts)))
      this.#entryQueue.add(ENTRIES)
    this.#lookAtMirrors()
  }

  /** A watch may have died in silence. Errors: StoreError. */
  async #recheckSlices(): Promise<void> {
    if (!this.#isActing()) return
    // A pass reads the Brokers, and what this read finds sets off another.
    this.#entryQueue.add(ENTRIES)
    await this.#slices.read()
  }

  /** The other controllers do not wait for this watch: after an upgrade, its CRD may be missing. */
  #onMirrors(event: WatchEvent<'Mirror'>): void {
    applyTo(this.#mirrors, event)
    this.#checkFeatures()
    this.#lookAtMirrors()
  }

  #lookAtMirrors(): void {
    if (!this.#isActing() || (this.#mirrors.size === 0 && !isMirroringFinalized(this.#state))) return
    this.#mirrorTimer ??= this.#timers.schedule(MIRROR_DELAY_MS, () => {
      this.#mirrorTimer = undefined
      this.#mirrorQueue.add(MIRRORS)
    })
  }

  #lookAtTopic(key: string): void {
    if (this.#isActing() && this.#topics.has(key)) this.#topicQueue.add(key)
  }

  #lookAtBroker(brokerId: number | undefined): void {
    if (this.#isActing() && brokerId !== undefined) this.#brokerQueue.add(String(brokerId))
  }

  #checkFeatures(): void {
    if (!this.#isActing() || this.#state === undefined) return
    const mayFinalize = this.#config.current.get('ottla.features.finalize')
    if (featuresToFinalize(this.#state, [...this.#brokers.values()], mayFinalize, this.#mirrors.size > 0) !== undefined)
      this.#brokerQueue.add(FEATURES)
  }

  #isActing(): boolean {
    return this.#isLeading && this.#synced.size === 4 && this.#state?.spec.recovery === undefined
  }

  #onSynced(kind: Kind): void {
    if (this.#synced.has(kind)) return
    this.#synced.add(kind)
    this.#lookAtAll()
  }

  #lookAtAll(): void {
    const { recovery, lastRecoveryId } = this.#state?.spec ?? {}
    if (this.#isLeading && (recovery ?? lastRecoveryId) !== undefined) this.#recoveryQueue.add(RECOVERY)
    if (!this.#isActing()) return
    for (const key of this.#topics.keys()) this.#lookAtTopic(key)
    this.#checkFeatures()
    for (const broker of this.#brokers.values()) this.#lookAtBroker(broker.spec.brokerId)
    this.#entryQueue.add(ENTRIES)
    // The last leader's writes may not have reached the cache.
    this.#recheck.runNow()
    this.#lookAtMirrors()
  }

  #topicBatchSize(due: Iterable<string>): number {
    const { min, max, slicesPerTopic, maxPartitions } = TOPIC_BATCH
    const limit = Math.min(max, Math.floor(this.#slices.view.sliceCount / slicesPerTopic))
    let [count, partitions] = [0, 0]
    for (const key of due) {
      partitions += this.#topics.get(key)?.spec.partitions ?? 0
      if (partitions > maxPartitions) return Math.max(min, count)
      if (++count >= limit) break
    }
    return Math.max(min, limit)
  }

  async #processTopics(keys: readonly string[]): Promise<ReadonlyMap<string, Outcome>> {
    if (!this.#isActing()) return new Map()
    const due: string[] = []
    for (const key of keys) {
      const topic = this.#topics.get(key)
      if (topic === undefined) continue
      if (this.#topicController.isSettled(topic, this.#slices.view, this.#facts)) this.#statusWriter.add(key)
      else due.push(key)
    }
    return due.length === 0 ? new Map() : await this.#topicController.process(due)
  }

  #statusChangeOf(key: string): StatusChange | undefined {
    const topic = this.#topics.get(key)
    if (topic === undefined || !this.#isActing()) return undefined
    if (this.#topicController.isSettled(topic, this.#slices.view, this.#facts))
      return this.#topicController.statusChange(topic, this.#facts)
    this.#topicQueue.add(key)
    return undefined
  }

  async #processBrokers(keys: readonly string[]): Promise<ReadonlyMap<string, Outcome>> {
    const due = keys.filter((key) => !this.#brokerController.isSettled(Number(key), this.#facts))
    return due.length === 0 ? new Map() : await this.#brokerController.process(due)
  }
}

/** Changes when a recovery begins or ends. */
function recoveryStageOf(state: ClusterState | undefined): string | undefined {
  return state?.spec.recovery === undefined ? state?.spec.lastRecoveryId : RECOVERY
}

function soleObjectOf<K extends Kind>(event: WatchEvent<K>): Kinds[K] | undefined {
  return event.type === 'sync' ? event.items[0] : event.type === 'put' ? event.object : undefined
}

/** Takes an event into a map by name; returns the names of those that changed. */
function applyTo<K extends Kind>(objects: Map<string, Kinds[K]>, event: WatchEvent<K>): Iterable<string> {
  if (event.type === 'sync') {
    const names = new Set(objects.keys())
    objects.clear()
    for (const object of event.items) {
      objects.set(object.metadata.name, object)
      names.add(object.metadata.name)
    }
    return names
  }
  const { name } = event.object.metadata
  if (event.type === 'put') objects.set(name, event.object)
  else objects.delete(name)
  return [name]
}

/** The status may lag behind the entries, and an unclean election must not wait for it. */
function isReady(topic: Topic, slices: SliceView): boolean {
  return (
    topic.status?.conditions?.some(({ type, status }) => type === 'Ready' && status === 'True') === true &&
    slices.topic(topicNameOf(topic)).every(({ entry }) => entry.leader !== NO_LEADER)
  )
}
