import type { Clock } from '../../../common/clock.ts'
import { forEachConcurrently } from '../../../common/for-each-concurrently.ts'
import type { Logger } from '../../../common/logger.ts'
import type { Random } from '../../../common/random.ts'
import type { Timers } from '../../../common/timers.ts'
import { annotationPointer } from '../../../store/annotations.ts'
import type { ClusterState } from '../../../crds/types/cluster-state.ts'
import type { LiveConfig } from '../../../config/live-config.ts'
import { targetOf } from '../../../crds/rules/replica-moves.ts'
import { refOf, type ObjectRef } from '../../../crds/types/resource.ts'
import type { PatchOperation, ResourceStore } from '../../../store/resource-store.ts'
import { setReplicas, testSpec } from '../../../store/topic-patches.ts'
import { TOPIC_FINALIZER, topicNameOf, type Topic, type TopicStatus } from '../../../crds/types/topic.ts'
import { REASSIGN_ANNOTATION } from '../../../crds/rules/topic-commands.ts'
import { BrokerFacts } from '../broker-facts.ts'
import type { Notice, Notices } from '../notices.ts'
import { pinPartitions } from './pinned-partitions.ts'
import { placedRecord } from './placement-guard.ts'
import { HANDOVERS_PER_PASS, outcomeOf, SliceEdits } from '../slice-edits.ts'
import type { SliceCache } from '../slice-cache.ts'
import type { LocatedEntry, SliceView } from '../slice-view.ts'
import type { StatusChange } from './status-writer.ts'
import { decideErasures, orderErasures, type TeardownCheck } from './topic-deletion.ts'
import { compatibilityPatch } from './topic-compatibility.ts'
import { addEdits } from './topic-edits.ts'
import { hasCommand, mayTakeEntries, ownEntries, recordOf, sameRecord } from './topic-entries.ts'
import { TopicPlanner, type TopicPlan } from './topic-planner.ts'
import { liveStatus, topicStatus } from './topic-status.ts'
import { retireTopic } from './topic-takeover.ts'
import { topicKey, type TopicView } from './topic-view.ts'
import type { Outcome } from '../work-queue.ts'

/**
 * Makes the slices' entries what the Topics want. Works on many topics at once, so that the entries of a thousand new
 * topics go in a few patches.
 *
 * The order that keeps it safe at every crash, and beside a second operator:
 *  1. Take the topics as watches have shown them, then read consistently all slices and the brokers; and all Topics, where one is
 *     to remove or to adopt entries, which may be those of another one.
 *  2. Put our finalizer on the Topic, so that its deletion is noticed. Record in `Topic.status`, testing the resourceVersion
 *     that was seen, the topic id (adopted from entries that exist under the name, else minted), which slice holds which
 *     partition, how many replicas the entries get, and whether they are tiered.
 *  3. Change entries, testing them, and add those that no slice has, testing `allocationEpoch`; but only for Topics that stood as
 *     they were after the slices had been read: a write of step 2 has shown that, or the Topic is read now.
 *  4. Say in `Topic.status` how it is.
 * A deletion: entries go, by topic id, only for a Topic that was read with our finalizer and a deletionTimestamp, and that
 * was deleted on purpose (`topic-deletion.ts`). When a consistent read shows none, the deletion is recorded for the brokers, and
 * then the finalizer goes. Recorded slices in which a partition was never born move on as well, so
 * that no birth lands after the deletion. That a Topic is absent says nothing: its entries are left alone.
 */
export interface TopicControllerOptions {
  readonly store: ResourceStore
  readonly slices: SliceCache
  readonly namespace: string
  readonly clock: Clock
  readonly timers: Timers
  readonly random: Random
  readonly logger: Logger
  readonly config: LiveConfig
  readonly notices?: Notices | undefined
  readonly findTeardown?: TeardownCheck | undefined
  /**
   * They also tell which places in slices are recorded, but not taken yet; a slice that gets too many refuses them, and others are
   * recorded.
   */
  readonly topics: TopicView
  /** The ClusterState as the watch shows it. */
  readonly state?: () => ClusterState | undefined
  /** Brokers that new partitions should avoid. */
  readonly nearlyFull?: () => readonly number[]
}

/** As the number of replicas that a topic's entries were last made for: they are on their way from one to another. */
const RESIZING = 0
/** More would only wait for the API server. */
const REQUESTS_AT_ONCE = 50

/** What writing a Topic needs and changes of its plan. */
type Writing = Pick<TopicPlan, 'key' | 'topic' | 'outcome' | 'isConfirmed'>

export class TopicController {
  readonly #options: TopicControllerOptions
  readonly #planner: TopicPlanner

  constructor(options: TopicControllerOptions) {
    this.#options = options
    this.#planner = new TopicPlanner({ ...options, warn: (plan, notice) => this.#tell(plan, notice) })
  }

  /** Looks at some topics, by `namespace/name`. */
  async process(keys: readonly string[]): Promise<ReadonlyMap<string, Outcome>> {
    const { store, slices, topics: seen } = this.#options
    const topics = await Promise.all(keys.map(async (key) => seen.get(key) ?? (await this.#read(key))))
    const view = await slices.read()
    const brokers = new BrokerFacts(await store.list('Broker'))
    // Watches of other namespaces may be late; and what was seen and can't be listed may only have become unreadable.
    const mustList = topics.some((topic) => topic !== undefined && mayTakeEntries(topic, view))
    const listed = mustList ? await store.list('Topic') : []
    const present = topics.filter((topic) => topic !== undefined)
    const plans = await this.#planner.plan(present, listed, view, brokers)
    await forEachConcurrently(plans, REQUESTS_AT_ONCE, (plan) => this.#hold(plan, brokers))
    await forEachConcurrently(plans, REQUESTS_AT_ONCE, (plan) => this.#takeOver(plan))
    await forEachConcurrently(plans, REQUESTS_AT_ONCE, (plan) => this.#record(plan))
    const deletion = { ...this.#options, warn: this.#tell.bind(this) }
    await decideErasures(plans, deletion)
    await this.#edit(plans, view, brokers)
    await orderErasures(plans, view, deletion)
    await forEachConcurrently(plans, REQUESTS_AT_ONCE, (plan) => this.#finish(plan, view, brokers))
    return new Map(plans.map((plan) => [plan.key, plan.outcome]))
  }

  async #read(key: string): Promise<Topic | undefined> {
    return await this.#options.store.get('Topic', parseKey(key))
  }

  /** Whether a topic, by what was seen, needs no more than {@link statusChange}. */
  isSettled(topic: Topic, view: SliceView, brokers: BrokerFacts): boolean {
    return this.#planner.isSettled(topic, view, brokers)
  }

  /** The status that a settled topic should get from the cached entries; undefined if it has that. */
  statusChange(topic: Topic, brokers: BrokerFacts): StatusChange | undefined {
    const { view } = this.#options.slices
    const status = liveStatus(topic, view.topic(topicNameOf(topic)), brokers, this.#now())
    return status === topic.status ? undefined : { topic, status }
  }

  async writeStatus({ topic, status }: StatusChange): Promise<Outcome> {
    const writing: Writing = { key: topicKey(topic), topic, outcome: 'done', isConfirmed: false }
    await this.#writeStatus(writing, status)
    return writing.outcome
  }

  #now(): string {
    return `${new Date(this.#options.clock.wallMs()).toISOString().slice(0, 19)}Z`
  }

  /** Step 2, first half: a Topic that a user has made has no finalizer yet. */
  async #hold(plan: TopicPlan, brokers: BrokerFacts): Promise<void> {
    const { metadata } = plan.topic
    const { finalizers = [] } = metadata
    if (plan.isDeletion || plan.outcome !== 'done') return
    const operations = compatibilityPatch(plan.topic, brokers)
    if (plan.problem === undefined && !finalizers.includes(TOPIC_FINALIZER)) {
      operations.push({ op: 'add', path: '/metadata/finalizers', value: [...finalizers, TOPIC_FINALIZER] })
    }
    if (operations.length === 0) return
    try {
      const held = await this.#options.store.patch('Topic', refOf(plan.topic), [
        { op: 'test', path: '/metadata/resourceVersion', value: metadata.resourceVersion },
        ...operations,
      ])
      this.#wrote(plan, held)
    } catch (error) {
      await this.#failed(plan, error)
    }
  }

  /** Ends the pass for a Topic that replaces another; a later pass adopts the entries. */
  async #takeOver(plan: TopicPlan): Promise<void> {
    const { replaces, topic } = plan
    if (replaces === undefined) return
    if (plan.outcome === 'done' && replaces.status?.topicId !== undefined) {
      // Otherwise the adopted entries would count as having the declared number of replicas.
      await this.#writeStatus(plan, { ...topic.status, replicationFactor: replaces.spec.replicas })
    }
    if (plan.outcome !== 'done') return
    try {
      await retireTopic(this.#options.store, replaces, topic)
      this.#options.logger.info({ topic: plan.topicName, resource: plan.key }, 'taking over an auto-created topic')
      plan.outcome = 'waiting'
    } catch (error) {
      plan.outcome = outcomeOf(error)
    }
  }

  /** Step 2. Nothing is added for a topic whose record did not get through. */
  async #record(plan: TopicPlan): Promise<void> {
    const { births, isResizing = false } = plan
    const { status, spec } = plan.topic
    const startsTiering = plan.isTiered === true && plan.topicId !== undefined && status?.tiered !== true
    if (plan.outcome !== 'done' || plan.isDeletion || (births.length === 0 && !isResizing && !startsTiering)) return
    // Another number may be asked for before all entries, or the status, have come to this one.
    const replicationFactor = isResizing ? RESIZING : (status?.replicationFactor ?? spec.replicas)
    const isKnown = status?.topicId === plan.topicId && sameRecord(status?.slices, plan.slices)
    if (isKnown && !startsTiering && (!isResizing || status?.replicationFactor === RESIZING)) return
    const tiering = plan.isTiered === true && { tiered: true, lastValidConfig: spec.config }
    const recorded = { ...status, ...tiering, topicId: plan.topicId, slices: plan.slices, replicationFactor }
    await this.#writeStatus(plan, recorded as TopicStatus)
  }

  /** Step 3. `view`, which came from a consistent read, learns how the slices are afterwards. */
  async #edit(plans: readonly TopicPlan[], view: SliceView, brokers: BrokerFacts): Promise<void> {
    const { slices: cache, timers } = this.#options
    await forEachConcurrently(plans, REQUESTS_AT_ONCE, (plan) => this.#confirm(plan, view))
    const edits = new SliceEdits()
    const touched = new Map<TopicPlan, Set<string>>()
    for (const plan of plans) {
      if (plan.outcome === 'done') touched.set(plan, addEdits(plan, view, edits))
    }
    const pace = { timers, brokers, maxSlices: HANDOVERS_PER_PASS }
    const outcomes = await cache.edit(edits, { decidedOn: view, pace })
    for (const [plan, slices] of touched) {
      for (const slice of slices) {
        const outcome = outcomes.get(slice)
        if (outcome !== undefined && outcome !== 'applied' && plan.outcome !== 'retry') plan.outcome = outcome
      }
    }
  }

  /**
   * What is changed needs a Topic that still stood as it was, with its record, after the slices had been read: a deletion that comes
   * later raises the `allocationEpoch` that births test, and one that was over by then would not.
   */
  async #confirm(plan: TopicPlan, view: SliceView): Promise<void> {
    if (plan.outcome !== 'done' || plan.isConfirmed) return
    if (plan.erasesData !== true && addEdits(plan, view, new SliceEdits()).size === 0) return
    plan.outcome = await this.#compare(plan)
    plan.isConfirmed = plan.outcome === 'done'
  }

  /** A write has shown that the Topic stood as it was known. */
  #wrote(plan: Writing, after: Topic): void {
    this.#options.topics.learn(plan.topic, after)
    plan.topic = after
    plan.isConfirmed = true
  }

  /** After a write that was refused the next look goes by what there is now, also before watches show it. */
  async #failed(plan: Writing, error: unknown): Promise<void> {
    plan.outcome = outcomeOf(error)
    if (plan.outcome === 'again') await this.#compare(plan)
  }

  /** Reads the Topic again; `done` where it is as it was seen. */
  async #compare({ key, topic }: Writing): Promise<Outcome> {
    try {
      const now = await this.#read(key)
      if (now?.metadata.resourceVersion === topic.metadata.resourceVersion) return 'done'
      if (now !== undefined) this.#options.topics.learn(topic, now)
      return 'again'
    } catch (error) {
      return outcomeOf(error)
    }
  }

  /** Step 4, and the end of a deletion. */
  async #finish(plan: TopicPlan, view: SliceView, brokers: BrokerFacts): Promise<void> {
    if (plan.outcome !== 'done') return
    const located = view.topic(plan.topicName)
    if (plan.isDeletion) {
      await this.#removeFinalizer(plan)
      return
    }
    const entries = ownEntries(located, plan.topicId, plan.topic.status)
    // An entry that another operator made between our reads is found the next time.
    if (plan.problem === undefined && entries.length < plan.topic.spec.partitions) plan.outcome = 'again'
    const isResized = plan.moves?.isResized(entries) ?? false
    // What has to wait, for a broker or for the end of another move, is tried again.
    if (plan.moves !== undefined && !isResized) plan.outcome = 'waiting'
    await this.#endCommands(plan, entries, isResized)
    const slices = plan.problem === undefined ? recordOf(entries) : plan.slices
    const replicationFactor = isResized ? plan.moves?.replicationFactor : plan.topic.status?.replicationFactor
    const placed = placedRecord(plan.topic, entries, this.#options.state?.())
    const facts = { topicId: plan.topicId, slices, placed, entries, problem: plan.problem, replicationFactor, brokers }
    const status = topicStatus(plan.topic, { ...facts, isConfigValid: plan.minIsr !== undefined }, this.#now())
    if (status === plan.topic.status) return
    if (plan.problem !== undefined) this.#tell(plan, plan.problem)
    const wanted = plan.outcome
    await this.#writeStatus(plan, status)
    if (plan.outcome === 'done') plan.outcome = wanted
  }

  #tell({ topic, topicName }: Pick<TopicPlan, 'topic' | 'topicName'>, { reason, message }: Omit<Notice, 'type'>): void {
    const { notices, logger } = this.#options
    if (notices !== undefined) notices.tell(topic, { type: 'Warning', reason, message })
    else logger.warn({ topic: topicName, reason, message }, 'topic is not ready')
  }

  async #writeStatus(plan: Writing, status: TopicStatus): Promise<void> {
    const { topic } = plan
    try {
      const written = await this.#options.store.patch(
        'Topic',
        refOf(topic),
        [
          { op: 'test', path: '/metadata/resourceVersion', value: topic.metadata.resourceVersion },
          { op: 'add', path: '/status', value: status },
        ],
        { subresource: 'status' },
      )
      this.#wrote(plan, written)
    } catch (error) {
      await this.#failed(plan, error)
    }
  }

  /**
   * The end of commands: each annotation goes as it was read, so that a newer command stays. When all partitions have another
   * number of replicas since, new ones are to have as many; but not while the number that is wanted is still to be reached.
   */
  async #endCommands(plan: TopicPlan, entries: readonly LocatedEntry[], isResized: boolean): Promise<void> {
    const names = plan.moves?.doneCommands(entries) ?? []
    if (hasCommand(plan.topic) && names.length === 0) plan.outcome = 'waiting'
    if (names.length === 0) return
    const operations = names.flatMap((name): PatchOperation[] => {
      const path = annotationPointer(name)
      return [
        { op: 'test', path, value: plan.topic.metadata.annotations?.[name] },
        { op: 'remove', path },
      ]
    })
    if (names.includes(REASSIGN_ANNOTATION)) operations.push(...pinPartitions(plan.topic, plan.moves?.reassigned ?? []))
    const { partitions, replicas } = plan.topic.spec
    const [count, ...others] = new Set(entries.map(({ entry }) => targetOf(entry).length))
    const isOther = count !== undefined && others.length === 0 && count !== replicas
    if (names.includes(REASSIGN_ANNOTATION) && isResized && isOther && entries.length === partitions) {
      operations.push(...testSpec(plan.topic), ...setReplicas(plan.topic, count))
    }
    try {
      this.#wrote(plan, await this.#options.store.patch('Topic', refOf(plan.topic), operations))
    } catch (error) {
      plan.outcome = outcomeOf(error)
    }
  }

  async #removeFinalizer(plan: TopicPlan): Promise<void> {
    const { topic } = plan
    const finalizers = topic.metadata.finalizers ?? []
    if (!finalizers.includes(TOPIC_FINALIZER)) return
    try {
      const released = await this.#options.store.patch('Topic', refOf(topic), [
        { op: 'test', path: '/metadata/uid', value: topic.metadata.uid },
        { op: 'test', path: '/metadata/finalizers', value: finalizers },
        {
          op: 'replace',
          path: '/metadata/finalizers',
          value: finalizers.filter((finalizer) => finalizer !== TOPIC_FINALIZER),
        },
      ])
      this.#wrote(plan, released)
      this.#options.logger.info(
        { topic: plan.topicName, topicId: plan.topicId, erasesData: plan.erasesData === true },
        'topic deleted',
      )
    } catch (error) {
      plan.outcome = outcomeOf(error)
    }
  }
}

function parseKey(key: string): ObjectRef {
  const slash = key.indexOf('/')
  return { namespace: key.slice(0, slash), name: key.slice(slash + 1) }
}
