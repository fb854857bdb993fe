import type { Clock } from '../../common/clock.ts'
import type { Logger } from '../../common/logger.ts'
import { randomUuid, type Random } from '../../common/random.ts'
import type { Timers } from '../../common/timers.ts'
import { annotationPointer } from '../../store/annotations.ts'
import { ConfigError } from '../../crds/config/config-def.ts'
import type { LiveConfig } from '../../crds/config/live-config.ts'
import { withInSyncReplicas } from '../../crds/in-sync-replicas.ts'
import { FENCED_EPOCH, NO_LEADER, partitionKey, type PartitionEntry } from '../../crds/partition-slice.ts'
import { targetOf } from '../../crds/replica-moves.ts'
import { refOf, type ObjectRef } from '../../crds/resource.ts'
import type { PatchOperation, ResourceStore } from '../../store/resource-store.ts'
import {
  TOPIC_FINALIZER,
  topicNameOf,
  topicObjectName,
  topicsByName,
  type Topic,
  type TopicStatus,
} from '../../crds/topic.ts'
import { ELECT_ANNOTATION, REASSIGN_ANNOTATION } from '../../crds/topic-commands.ts'
import { loadOf, placePartitions, type PlacementLoad } from '../planner/placement.ts'
import { electUncleanly } from '../planner/recovery.ts'
import { SlicePacker } from '../planner/slice-packing.ts'
import { BrokerFacts } from './broker-facts.ts'
import type { Notice, Notices } from './notices.ts'
import { tellOfRecoveries } from './recovery-log.ts'
import { HANDOVERS_PER_PASS, outcomeOf, SliceEdits } from './slice-edits.ts'
import { SliceView, type LocatedEntry } from './slice-view.ts'
import { planMoves, type TopicMoves } from './topic-moves.ts'
import { topicStatus, type TopicProblem } from './topic-status.ts'
import { topicKey, type TopicView } from './topic-view.ts'
import type { Outcome } from './work-queue.ts'

/**
 * Makes the slices' entries what the Topics want. Works on many topics at once, so that the entries of a thousand new
 * topics go in a few patches.
 *
 * The order that keeps it safe at every crash, and beside a second operator:
 *  1. Take the topics as watches have shown them, then read consistently all slices and the brokers; and all Topics, where one is
 *     to remove or to adopt entries, which may be those of another one.
 *  2. Put our finalizer on the Topic, so that its deletion is noticed. Record in `Topic.status`, testing the resourceVersion
 *     that was seen, the topic id (adopted from entries that exist under the name, else minted), which slice holds which
 *     partition, and how many replicas the entries get.
 *  3. Change entries, testing them, and add those that no slice has, testing `allocationEpoch`; but only for Topics that stood as
 *     they were after the slices had been read: a write of step 2 has shown that, or the Topic is read now.
 *  4. Say in `Topic.status` how it is.
 * A deletion: entries go, by topic id, only for a Topic that was read with our finalizer and a deletionTimestamp; when a
 * consistent read shows none, the finalizer goes. Recorded slices in which a partition was never born move on as well, so
 * that no birth lands after the deletion. That a Topic is absent says nothing: its entries are left alone.
 */
export interface TopicControllerOptions {
  readonly store: ResourceStore
  readonly namespace: string
  readonly clock: Clock
  readonly timers: Timers
  readonly random: Random
  readonly logger: Logger
  readonly config: LiveConfig
  readonly notices?: Notices | undefined
  /**
   * They also tell which places in slices are recorded, but not taken yet; a slice that gets too many refuses them, and others are
   * recorded.
   */
  readonly topics: TopicView
}

/** As the number of replicas that a topic's entries were last made for: they are on their way from one to another. */
const RESIZING = 0

interface Birth {
  readonly partition: number
  readonly key: string
  readonly slice: string
  readonly entry: PartitionEntry
}

/** What is to be done for one topic. */
interface TopicPlan {
  readonly key: string
  topic: Topic
  readonly topicName: string
  readonly topicId: string | undefined
  readonly isDeletion: boolean
  readonly problem: TopicProblem | undefined
  readonly slices: Readonly<Record<string, readonly number[]>> | undefined
  readonly births: readonly Birth[]
  readonly minIsr: number | undefined
  /** Absent for a topic that is not well, or is deleted. */
  readonly moves?: TopicMoves
  /** Entries are about to get another number of replicas. */
  readonly isResizing?: boolean
  /** It stood as it is in `topic` after the slices had been read. */
  isConfirmed: boolean
  outcome: Outcome
}

/** What the plans of one pass share: each sees what the others have taken. */
interface Shared {
  readonly view: SliceView
  readonly brokers: BrokerFacts
  readonly load: PlacementLoad
  readonly packer: SlicePacker
  /** By topic name: the Topic that has the topic. */
  readonly owners: ReadonlyMap<string, Topic>
}

export class TopicController {
  readonly #options: TopicControllerOptions

  constructor(options: TopicControllerOptions) {
    this.#options = options
  }

  /** Looks at some topics, by `namespace/name`. */
  async process(keys: readonly string[]): Promise<ReadonlyMap<string, Outcome>> {
    const { store, topics: seen } = this.#options
    const topics = await Promise.all(keys.map(async (key) => seen.get(key) ?? (await this.#read(key))))
    const slices = await store.list('PartitionSlice')
    const brokers = new BrokerFacts(await store.list('Broker'))
    const view = SliceView.of(slices)
    // Watches of other namespaces may be late; and what was seen and can't be listed may only have become unreadable.
    const mustList = topics.some((topic) => topic !== undefined && mayTakeEntries(topic, view))
    const listed = mustList ? await store.list('Topic') : []
    const known = new Map([...seen.values(), ...listed].map((topic) => [topic.metadata.uid, topic]))
    const shared: Shared = {
      view,
      brokers,
      load: clusterLoad(view),
      packer: new SlicePacker(slicesInUse(view, seen.values())),
      owners: ownersOf(known.values(), view),
    }
    const plans = keys.flatMap((key, index) => {
      const topic = topics[index]
      return topic === undefined ? [] : [this.#plan(key, topic, shared)]
    })
    await Promise.all(plans.map((plan) => this.#hold(plan)))
    await Promise.all(plans.map((plan) => this.#record(plan)))
    await this.#edit(plans, view, brokers)
    await Promise.all(plans.map((plan) => this.#finish(plan, view)))
    return new Map(plans.map((plan) => [plan.key, plan.outcome]))
  }

  async #read(key: string): Promise<Topic | undefined> {
    return await this.#options.store.get('Topic', parseKey(key))
  }

  /** Whether a topic is, by what was seen, as it should be; false when it has to be looked at. */
  isSettled(topic: Topic, view: SliceView, brokers: BrokerFacts): boolean {
    const { deletionTimestamp, finalizers } = topic.metadata
    if (deletionTimestamp !== undefined || topic.status === undefined) return false
    if (finalizers?.includes(TOPIC_FINALIZER) !== true) return false
    if (hasCommand(topic) || topic.status.replicationFactor !== topic.spec.replicas) return false
    const topicName = topicNameOf(topic)
    const namesakes = this.#options.topics.named(topic.metadata.name)
    if (namesakes.length > 1 && ownersOf(namesakes, view).get(topicName)?.metadata.uid !== topic.metadata.uid)
      return false
    const located = view.topic(topicName)
    const entries = ownEntries(located, topic.status.topicId)
    const minIsr = this.#minIsr(topic)
    if (typeof minIsr !== 'number' || located.length !== topic.spec.partitions) return false
    if (entries.length !== located.length || entries.some(({ entry }) => entry.minIsr !== minIsr)) return false
    if (this.#allowsUnclean(topic) && entries.some(({ key, entry }) => electUncleanly(key, entry, brokers) !== entry)) {
      return false
    }
    const { topicId, slices, replicationFactor } = topic.status
    const facts = { topicId, slices, entries, problem: undefined, replicationFactor }
    return topicStatus(topic, facts, '') === topic.status
  }

  #plan(key: string, topic: Topic, shared: Shared): TopicPlan {
    const topicName = topicNameOf(topic)
    const located = shared.view.topic(topicName)
    const idle = {
      key,
      topic,
      topicName,
      births: [],
      minIsr: undefined,
      isConfirmed: false,
      outcome: 'done' as Outcome,
    }
    const owner = shared.owners.get(topicName)
    if (topic.metadata.deletionTimestamp !== undefined) {
      const { topicId } = topic.status ?? {}
      // What another Topic has stays.
      const isOwn =
        owner === undefined || owner.metadata.uid === topic.metadata.uid || owner.status?.topicId !== topicId
      return { ...idle, topicId: isOwn ? topicId : undefined, isDeletion: true, problem: undefined, slices: undefined }
    }
    // Entries that exist under the name are adopted: a lost status, or that of another cluster, must not cost the data.
    const topicId = hasEntries(topic, shared.view) ? topic.status?.topicId : located[0]?.entry.topicId
    const living = { ...idle, topicId, isDeletion: false, slices: topic.status?.slices }
    if (topic.metadata.name !== topicObjectName(topicName)) {
      const message = `the Topic of ${topicName} has to have the name ${topicObjectName(topicName)}, not ${topic.metadata.name}: create it under that name, and delete this one`
      return { ...living, topicId: topic.status?.topicId, problem: { reason: 'NameConflict', message } }
    }
    if (owner !== undefined && owner.metadata.uid !== topic.metadata.uid) {
      const message = `${topicName} is the topic of the Topic ${topicKey(owner)}, which has its data: delete this one, or set deletionPolicy: Retain there and delete that one, and this one takes the data over`
      return { ...living, topicId: undefined, slices: undefined, problem: { reason: 'NameConflict', message } }
    }
    const stranger = located.find(({ entry }) => entry.topicId !== topicId)
    if (stranger !== undefined) {
      const message = `${stranger.key} in slice ${stranger.slice} belongs to the topic id ${stranger.entry.topicId}`
      return { ...living, problem: { reason: 'EntryConflict', message } }
    }
    const { topicId: known = topicId } = topic.status ?? {}
    if (known !== topicId) {
      const message = `the Topic had other records before, of the topic id ${known}: it takes up those that are here under its name`
      this.#tell(living, { reason: 'OtherRecords', message })
    }
    const minIsr = this.#minIsr(topic)
    if (typeof minIsr !== 'number') return { ...living, problem: minIsr }
    return this.#placed({ ...living, minIsr, problem: undefined }, located, shared)
  }

  /** The plan with replicas, leaders and slices for the partitions that have no entry. */
  #placed(plan: TopicPlan, located: readonly LocatedEntry[], shared: Shared): TopicPlan {
    const { topic, topicName, minIsr } = plan
    const { spec } = topic
    const entries = ownEntries(located, plan.topicId, topic.status)
    const present = new Set(entries.map(({ partition }) => partition))
    const missing = Array.from({ length: spec.partitions }, (_, index) => index).filter((index) => !present.has(index))
    const placement = placePartitions(shared.brokers.placement(), shared.load, {
      missing,
      placed: entries.map(({ entry }) => entry.replicas),
      replicas: spec.replicas,
      ...(spec.assignments === undefined ? {} : { assignments: spec.assignments }),
    })
    // What can't be placed holds up nothing of the partitions that there are.
    const moves = planMoves(topic, shared.brokers, shared.load, this.#allowsUnclean(topic))
    const problem = placement.isPlaced ? moves.problem(entries) : placement
    const moving = { ...plan, moves, isResizing: moves.canResize(entries) }
    if (!placement.isPlaced || problem !== undefined) return { ...moving, slices: recordOf(entries), problem }
    const topicId = plan.topicId ?? randomUuid(this.#options.random)
    const recorded = slicesByPartition(topic.status)
    const births: Birth[] = []
    for (const [partition, replicas] of placement.replicas) {
      const entry = newEntry(topicId, replicas, minIsr ?? 1, shared.brokers)
      if (entry === undefined) {
        const message = `partition ${partition}: none of the brokers [${replicas.join(', ')}] is alive`
        return { ...moving, slices: recordOf(entries), problem: { reason: 'NoBrokers', message } }
      }
      // The packer counts what is recorded as taken, so a record stands unless its slice was filled by others.
      const before = recorded.get(partition)
      const slice =
        before !== undefined && shared.packer.isWithin(before) ? before : shared.packer.allocate(replicas[0] ?? 0)
      births.push({ partition, key: partitionKey(topicName, partition), slice, entry })
    }
    return { ...moving, topicId, births, slices: recordOf([...entries, ...births]) }
  }

  /** Of a topic whose config was found valid. */
  #allowsUnclean(topic: Topic): boolean {
    return this.#options.config.current.topic(topic.spec.config).get('unclean.leader.election.enable')
  }

  #minIsr(topic: Topic): number | TopicProblem {
    try {
      const config = this.#options.config.current
      config.validateTopic(topic.spec.config)
      return config.topic(topic.spec.config).get('min.insync.replicas')
    } catch (error) {
      if (!(error instanceof ConfigError)) throw error
      return { reason: 'InvalidConfig', message: error.message }
    }
  }

  /** Step 2, first half: a Topic that a user has made has no finalizer yet. */
  async #hold(plan: TopicPlan): Promise<void> {
    const { metadata } = plan.topic
    const { finalizers = [] } = metadata
    if (plan.isDeletion || plan.problem !== undefined || finalizers.includes(TOPIC_FINALIZER)) return
    try {
      const held = await this.#options.store.patch('Topic', refOf(plan.topic), [
        { op: 'test', path: '/metadata/resourceVersion', value: metadata.resourceVersion },
        { op: 'add', path: '/metadata/finalizers', value: [...finalizers, TOPIC_FINALIZER] },
      ])
      this.#wrote(plan, held)
    } catch (error) {
      await this.#failed(plan, error)
    }
  }

  /** Step 2. Nothing is added for a topic whose record did not get through. */
  async #record(plan: TopicPlan): Promise<void> {
    const { births, isResizing = false } = plan
    if (plan.outcome !== 'done' || plan.isDeletion || (births.length === 0 && !isResizing)) return
    const { status, spec } = plan.topic
    // Another number may be asked for before all entries, or the status, have come to this one.
    const replicationFactor = isResizing ? RESIZING : (status?.replicationFactor ?? spec.replicas)
    const isKnown = status?.topicId === plan.topicId && sameRecord(status?.slices, plan.slices)
    if (isKnown && (!isResizing || status?.replicationFactor === RESIZING)) return
    const recorded = { ...status, topicId: plan.topicId, slices: plan.slices, replicationFactor }
    await this.#writeStatus(plan, recorded as TopicStatus)
  }

  /** Step 3. `view`, which came from a consistent read, learns how the slices are afterwards. */
  async #edit(plans: readonly TopicPlan[], view: SliceView, brokers: BrokerFacts): Promise<void> {
    const { store, namespace, timers, logger } = this.#options
    await Promise.all(plans.map((plan) => this.#confirm(plan, view)))
    const edits = new SliceEdits()
    const touched = new Map<TopicPlan, Set<string>>()
    for (const plan of plans) {
      if (plan.outcome === 'done') touched.set(plan, addEdits(plan, view, edits))
    }
    const outcomes = await edits.apply(store, namespace, view, { timers, brokers, maxSlices: HANDOVERS_PER_PASS })
    tellOfRecoveries(edits, outcomes, logger)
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
    if (plan.outcome !== 'done' || plan.isConfirmed || addEdits(plan, view, new SliceEdits()).size === 0) return
    plan.outcome = await this.#compare(plan)
    plan.isConfirmed = plan.outcome === 'done'
  }

  /** A write has shown that the Topic stood as it was known. */
  #wrote(plan: TopicPlan, after: Topic): void {
    this.#options.topics.learn(plan.topic, after)
    plan.topic = after
    plan.isConfirmed = true
  }

  /** After a write that was refused the next look goes by what there is now, also before watches show it. */
  async #failed(plan: TopicPlan, error: unknown): Promise<void> {
    plan.outcome = outcomeOf(error)
    if (plan.outcome === 'again') await this.#compare(plan)
  }

  /** Reads the Topic again; `done` where it is as it was seen. */
  async #compare({ key, topic }: TopicPlan): Promise<Outcome> {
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
  async #finish(plan: TopicPlan, view: SliceView): Promise<void> {
    if (plan.outcome !== 'done') return
    const located = view.topic(plan.topicName)
    if (plan.isDeletion) {
      if (isRetained(plan.topic) || ownEntries(located, plan.topicId).length === 0) await this.#removeFinalizer(plan)
      else plan.outcome = 'again'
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
    const now = `${new Date(this.#options.clock.wallMs()).toISOString().slice(0, 19)}Z`
    const replicationFactor = isResized ? plan.moves?.replicationFactor : plan.topic.status?.replicationFactor
    const facts = { topicId: plan.topicId, slices, entries, problem: plan.problem, replicationFactor }
    const status = topicStatus(plan.topic, facts, now)
    if (status === plan.topic.status) return
    if (plan.problem !== undefined) this.#tell(plan, plan.problem)
    const wanted = plan.outcome
    await this.#writeStatus(plan, status)
    if (plan.outcome === 'done') plan.outcome = wanted
  }

  #tell({ topic, topicName }: Pick<TopicPlan, 'topic' | 'topicName'>, { reason, message }: Omit<Notice, 'type'>): void {
    const { notices, logger } = this.#options
    if (notices !== undefined) notices.tell(topic, { type: 'Warning', reason, message })
    else logger.warn({ topic: topicName, reason, message }, 'a topic is not as it should be')
  }

  async #writeStatus(plan: TopicPlan, status: TopicStatus): Promise<void> {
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
    const { partitions, replicas } = plan.topic.spec
    const [count, ...others] = new Set(entries.map(({ entry }) => targetOf(entry).length))
    const isOther = count !== undefined && others.length === 0 && count !== replicas
    if (names.includes(REASSIGN_ANNOTATION) && isResized && isOther && entries.length === partitions) {
      const path = '/spec/replicas'
      operations.push({ op: 'test', path, value: replicas }, { op: 'replace', path, value: count })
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
      this.#options.logger.info({ topic: plan.topicName, topicId: plan.topicId }, 'topic deleted')
    } catch (error) {
      plan.outcome = outcomeOf(error)
    }
  }
}

/** Adds what a plan wants to the edits, against the slices as they are now; answers the names of the slices it touches. */
function addEdits(plan: TopicPlan, view: SliceView, edits: SliceEdits): Set<string> {
  const touched = new Set<string>()
  const located = view.topic(plan.topicName)
  const of = (slice: string): ReturnType<SliceEdits['of']> => {
    touched.add(slice)
    return edits.of(slice)
  }
  if (plan.isDeletion) {
    const isOurs = plan.topic.metadata.finalizers?.includes(TOPIC_FINALIZER) === true
    if (!isOurs || isRetained(plan.topic) || plan.topicId === undefined) return touched
    const own = located.filter(({ entry }) => entry.topicId === plan.topicId)
    for (const { slice, key, entry } of own) of(slice).removals.set(key, entry.topicId)
    // A birth whose outcome is unknown must not land once the topic is gone: its slice moves on, or exists already.
    const born = new Set(own.map(({ partition }) => partition))
    for (const [partition, slice] of slicesByPartition(plan.topic.status)) {
      if (!born.has(partition)) of(slice).isBarrier = true
    }
    return touched
  }
  for (const { slice, key, entry } of plan.births) {
    if (!located.some((other) => other.key === key)) of(slice).births.set(key, entry)
  }
  const own = ownEntries(located, plan.topicId, plan.topic.status)
  for (const each of own) {
    const { slice, key, entry: from } = each
    const moved = plan.moves?.change(each) ?? from
    // Who may lead follows from the minimum by which records were committed: another one comes with the next leader.
    const minIsr = from.leader === NO_LEADER ? from.minIsr : (plan.minIsr ?? from.minIsr)
    const to = minIsr === from.minIsr ? moved : withInSyncReplicas({ ...moved, minIsr }, moved.isr)
    if (to !== from) of(slice).changes.set(key, { from, to: { ...to, partitionEpoch: from.partitionEpoch + 1 } })
  }
  for (const other of located) {
    // The same entry in two slices: the one that the record does not name goes.
    if (other.entry.topicId === plan.topicId && !own.includes(other))
      of(other.slice).removals.set(other.key, other.entry.topicId)
  }
  return touched
}

/** Whether a Topic is to remove or to adopt entries that exist under its name. */
function mayTakeEntries(topic: Topic, view: SliceView): boolean {
  const isKnownOwner = topic.metadata.deletionTimestamp === undefined && hasEntries(topic, view)
  return !isKnownOwner && view.topic(topicNameOf(topic)).length > 0
}

/** By topic name: the Topic that has the topic. */
function ownersOf(topics: Iterable<Topic>, view: SliceView): Map<string, Topic> {
  return topicsByName(topics, (topic) => hasEntries(topic, view))
}

/** Whether the entries under a Topic's name are its own; where there are none yet, those that are to come count. */
function hasEntries(topic: Topic, view: SliceView): boolean {
  const { topicId } = topic.status ?? {}
  const located = view.topic(topicNameOf(topic))
  return topicId !== undefined && (located.length === 0 || located.some(({ entry }) => entry.topicId === topicId))
}

function hasCommand({ metadata: { annotations } }: Topic): boolean {
  return annotations?.[REASSIGN_ANNOTATION] !== undefined || annotations?.[ELECT_ANNOTATION] !== undefined
}

function isRetained(topic: Topic): boolean {
  return topic.spec.deletionPolicy === 'Retain'
}

/** The entries of a topic id, one a partition: where there are two, the one that the record names. */
function ownEntries(
  located: readonly LocatedEntry[],
  topicId: string | undefined,
  status?: TopicStatus,
): LocatedEntry[] {
  const recorded = slicesByPartition(status)
  const own = new Map<number, LocatedEntry>()
  for (const each of located) {
    if (topicId === undefined || each.entry.topicId !== topicId) continue
    if (!own.has(each.partition) || recorded.get(each.partition) === each.slice) own.set(each.partition, each)
  }
  return [...own.values()]
}

/**
 * The entry of a partition without records: whoever is not there is as complete as the others, and eligible while these are too
 * few to commit anything. Of a broker without a recorded directory nobody could tell whether it comes back with the same one.
 */
function newEntry(
  topicId: string,
  replicas: readonly number[],
  minIsr: number,
  brokers: BrokerFacts,
): PartitionEntry | undefined {
  const brokerEpochs = replicas.map((brokerId) => brokers.epoch(brokerId))
  const isr = replicas.filter((_, index) => brokerEpochs[index] !== FENCED_EPOCH)
  const isKnown = (brokerId: number): boolean =>
    isr.includes(brokerId) || brokers.get(brokerId)?.spec.directoryId !== undefined
  const leader = isr[0] ?? NO_LEADER
  if (leader === NO_LEADER) return undefined
  const epochs = { leaderEpoch: 0, partitionEpoch: 0 }
  const entry = { topicId, replicas, brokerEpochs, leader, isr: replicas.filter(isKnown), elr: [], minIsr, ...epochs }
  return withInSyncReplicas(entry, isr)
}

function clusterLoad(view: SliceView): PlacementLoad {
  return loadOf([...view.slices()].flatMap(({ spec }) => Object.values(spec.entries).map((entry) => entry.replicas)))
}

/** Places taken in each slice: by entries, and by records whose entries are not born yet. */
function slicesInUse(view: SliceView, topics: Iterable<Topic>): Map<string, number> {
  const used = new Map<string, number>()
  for (const slice of view.slices()) used.set(slice.metadata.name, Object.keys(slice.spec.entries).length)
  for (const topic of topics) {
    const entries = view.topic(topicNameOf(topic))
    const partitions = Object.values(topic.status?.slices ?? {}).reduce((sum, each) => sum + each.length, 0)
    if (entries.length === partitions) continue
    const born = new Set(entries.map(({ partition }) => partition))
    for (const [name, recorded] of Object.entries(topic.status?.slices ?? {})) {
      const unborn = recorded.filter((partition) => !born.has(partition)).length
      used.set(name, (used.get(name) ?? 0) + unborn)
    }
  }
  return used
}

function slicesByPartition(status: TopicStatus | undefined): Map<number, string> {
  const recorded = new Map<number, string>()
  for (const [slice, partitions] of Object.entries(status?.slices ?? {})) {
    for (const partition of partitions) recorded.set(partition, slice)
  }
  return recorded
}

function recordOf(places: readonly { slice: string; partition: number }[]): Record<string, readonly number[]> {
  const record: Record<string, number[]> = {}
  for (const { slice, partition } of places) (record[slice] ??= []).push(partition)
  for (const partitions of Object.values(record)) partitions.sort((a, b) => a - b)
  return record
}

function sameRecord(a: TopicStatus['slices'], b: TopicStatus['slices']): boolean {
  const text = (record: TopicStatus['slices']): string =>
    JSON.stringify(Object.entries(record ?? {}).sort(([x], [y]) => (x < y ? -1 : 1)))
  return text(a) === text(b)
}

function parseKey(key: string): ObjectRef {
  const slash = key.indexOf('/')
  return { namespace: key.slice(0, slash), name: key.slice(slash + 1) }
}
