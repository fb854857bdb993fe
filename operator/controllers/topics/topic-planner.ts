/** Decides what the topic controller has to do for each Topic. Writes nothing to the store. */
import { upgradeProblem } from './topic-support-0.1.ts'
import { compatibilityPatch } from './topic-compatibility.ts'
import type { Clock } from '../../../common/clock.ts'
import { pauseEachTurn, type Pause } from '../../../common/pause.ts'
import { randomUuid, type Random } from '../../../common/random.ts'
import type { Timers } from '../../../common/timers.ts'
import type { ClusterState } from '../../../crds/types/cluster-state.ts'
import { ConfigError } from '../../../config/config-def.ts'
import type { LiveConfig } from '../../../config/live-config.ts'
import { effectiveMinIsr, withInSyncReplicas } from '../../../crds/rules/in-sync-replicas.ts'
import { FENCED_EPOCH, NO_LEADER, partitionKey, type PartitionEntry } from '../../../crds/types/partition-slice.ts'
import {
  isValidClaim,
  MAX_PARTITIONS_PER_TOPIC,
  TOPIC_FINALIZER,
  topicNameOf,
  topicObjectName,
  type Topic,
} from '../../../crds/types/topic.ts'
import { newPartitionMirror } from '../../planner/mirroring/partition-states.ts'
import { Placer, type Place, type Placement } from '../../planner/placer.ts'
import { electUncleanly } from '../../planner/recovery.ts'
import type { BrokerFacts } from '../broker-facts.ts'
import type { Notice } from '../notices.ts'
import { placedRecord, placementProblem, supersededProblem } from './placement-guard.ts'
import type { SliceView, LocatedEntry } from '../slice-view.ts'
import { isBeingReplaced, topicToReplace } from './topic-takeover.ts'
import { planMoves, type TopicMoves } from './topic-moves.ts'
import { hasOnlyLiveChanges, type TopicProblem } from './topic-status.ts'
import { mustTier, validateTieringChange } from './topic-tiering.ts'
import { topicKey, type TopicView } from './topic-view.ts'
import type { Outcome } from '../work-queue.ts'
import {
  hasCommand,
  hasEntries,
  ownEntries,
  ownersOf,
  recordOf,
  sliceContents,
  slicesByPartition,
} from './topic-entries.ts'

interface Birth {
  readonly partition: number
  readonly key: string
  readonly slice: string
  readonly entry: PartitionEntry
}

/** What is to be done for one topic. */
export interface TopicPlan {
  readonly key: string
  topic: Topic
  readonly topicName: string
  readonly topicId: string | undefined
  readonly isDeletion: boolean
  /** Set for a deletion that removes the entries and erases the records (`topic-deletion.ts`). */
  erasesData?: boolean
  readonly problem: TopicProblem | undefined
  readonly slices: Readonly<Record<string, readonly number[]>> | undefined
  readonly births: readonly Birth[]
  readonly minIsr: number | undefined
  /** Absent for a topic that is not well, or is deleted. */
  readonly moves?: TopicMoves
  /** The auto-created Topic that this one takes over from (`topic-takeover.ts`). */
  readonly replaces?: Topic
  /** Entries are about to get another number of replicas. */
  readonly isResizing?: boolean
  /** All entries get `tiered`, after the status has. */
  readonly isTiered?: boolean
  /** It stood as it is in `topic` after the slices had been read. */
  isConfirmed: boolean
  outcome: Outcome
}

/** What the plans of one pass share: each sees what the others have taken. */
interface Shared {
  readonly view: SliceView
  readonly brokers: BrokerFacts
  /** Built on first use, because it reads all entries. */
  readonly placer: () => Placer
  readonly pause: Pause
  /** By topic name: the Topic that has the topic. */
  readonly owners: ReadonlyMap<string, Topic>
}

export interface TopicPlannerOptions {
  readonly namespace: string
  readonly clock: Clock
  readonly timers: Timers
  readonly random: Random
  readonly config: LiveConfig
  readonly topics: TopicView
  readonly state?: () => ClusterState | undefined
  /** Brokers that new partitions should avoid. */
  readonly nearlyFull?: () => readonly number[]
  readonly warn: (plan: Pick<TopicPlan, 'topic' | 'topicName'>, notice: Omit<Notice, 'type'>) => void
}

/** So many take about 20 ms. */
const PARTITIONS_PER_STEP = 1000

export class TopicPlanner {
  readonly #options: TopicPlannerOptions

  constructor(options: TopicPlannerOptions) {
    this.#options = options
  }

  /** Plans one pass over `topics`. `listed` holds the Topics of a consistent read, if one was needed. */
  async plan(
    topics: readonly Topic[],
    listed: readonly Topic[],
    view: SliceView,
    brokers: BrokerFacts,
  ): Promise<TopicPlan[]> {
    const { topics: seen, clock, timers } = this.#options
    const known = new Map([...seen.values(), ...listed].map((topic) => [topic.metadata.uid, topic]))
    let placer: Placer | undefined
    const shared: Shared = {
      view,
      brokers,
      placer: () =>
        (placer ??= new Placer(brokers.placement(this.#options.nearlyFull?.()), sliceContents(view, seen.values()))),
      pause: pauseEachTurn(clock, timers),
      owners: ownersOf(known.values(), view),
    }
    const plans: TopicPlan[] = []
    for (const topic of topics) {
      await shared.pause()
      plans.push(await this.#plan(topicKey(topic), topic, shared))
    }
    return plans
  }

  /** Whether a topic, by what was seen, needs no more than `liveStatus`; false when it has to be planned. */
  isSettled(topic: Topic, view: SliceView, brokers: BrokerFacts): boolean {
    const { deletionTimestamp, finalizers } = topic.metadata
    if (deletionTimestamp !== undefined || topic.status === undefined) return false
    if (finalizers?.includes(TOPIC_FINALIZER) !== true) return false
    if (hasCommand(topic) || topic.status.replicationFactor !== topic.spec.replicas) return false
    const topicName = topicNameOf(topic)
    const namesakes = this.#options.topics.named(topicName)
    if (compatibilityPatch(topic, brokers).length > 0 || topicToReplace(topic, namesakes, view) !== undefined)
      return false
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
    const { topicId } = topic.status
    const isTiered = mustTier(topic, topicId, entries, this.#options.state?.())
    if (isTiered && entries.some(({ entry }) => entry.tiered !== true)) return false
    const placed = placedRecord(topic, entries, this.#options.state?.())
    if (supersededProblem(topic, entries, this.#options.state?.(), brokers) !== undefined) return false
    return hasOnlyLiveChanges(topic, entries, placed)
  }

  async #plan(key: string, topic: Topic, shared: Shared): Promise<TopicPlan> {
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
    if (!isValidClaim(topic)) {
      const message = `the Topic of ${topicName} must have the name ${topicObjectName(topicName)}, not ${topic.metadata.name}: create it under that name, and delete this one`
      return { ...living, topicId: topic.status?.topicId, problem: { reason: 'NameConflict', message } }
    }
    const waiting = { ...living, topicId: undefined, slices: undefined }
    const upgrade = hasEntries(topic, shared.view) ? undefined : upgradeProblem(topic, shared.brokers)
    if (upgrade !== undefined) return { ...waiting, problem: upgrade }
    const minIsr = this.#minIsr(topic)
    const replaces = topicToReplace(topic, this.#options.topics.named(topicName), shared.view)
    if (replaces !== undefined && typeof minIsr === 'number') return { ...waiting, problem: undefined, replaces }
    if (owner !== undefined && owner.metadata.uid !== topic.metadata.uid) {
      if (replaces !== undefined && typeof minIsr !== 'number') return { ...waiting, problem: minIsr }
      if (isBeingReplaced(owner)) return { ...waiting, problem: undefined, outcome: 'waiting' }
      const message = `${topicName} is already managed by the Topic ${topicKey(owner)}. Delete this Topic; or, to adopt the data here, set deletionPolicy: Retain on that one and delete it`
      return { ...waiting, problem: { reason: 'NameConflict', message } }
    }
    const stranger = located.find(({ entry }) => entry.topicId !== topicId)
    if (stranger !== undefined) {
      const message = `${stranger.key} in slice ${stranger.slice} belongs to the topic id ${stranger.entry.topicId}, not ${topicId ?? ''}. Request a recovery, which keeps the id that has data and removes the other entries: see docs/operate/backup.md`
      return { ...living, problem: { reason: 'EntryConflict', message } }
    }
    const { topicId: known = topicId } = topic.status ?? {}
    if (known !== topicId) {
      const message = `the Topic had the topic id ${known}, and now adopts the existing topic of the same name, which has another id`
      this.#options.warn(living, { reason: 'OtherRecords', message })
    }
    if (typeof minIsr !== 'number') return { ...living, problem: minIsr }
    return await this.#placed({ ...living, minIsr, problem: undefined }, located, shared)
  }

  /** The plan with replicas, leaders and slices for the partitions that have no entry. */
  async #placed(plan: TopicPlan, located: readonly LocatedEntry[], shared: Shared): Promise<TopicPlan> {
    const { topic, topicName, minIsr } = plan
    const { spec } = topic
    const entries = ownEntries(located, plan.topicId, topic.status)
    const present = new Set(entries.map(({ partition }) => partition))
    // An earlier Topic may have begun to add more, and clients see none of those until all exist.
    const begunCount = entries.reduce((most, { entry }) => Math.max(most, entry.partitionCount ?? 0), 0)
    const partitionCount = Math.max(spec.partitions, Math.min(begunCount, MAX_PARTITIONS_PER_TOPIC))
    const missing = Array.from({ length: partitionCount }, (_, index) => index).filter((index) => !present.has(index))
    const refusal =
      placementProblem(topic, missing, this.#options.state?.(), shared.brokers) ??
      supersededProblem(topic, entries, this.#options.state?.(), shared.brokers)
    const placement = await placeMissing(topic, refusal === undefined ? missing : [], entries, shared)
    // What can't be placed holds up nothing of the partitions that there are.
    const moves = planMoves(topic, shared.brokers, () => shared.placer().load, this.#allowsUnclean(topic))
    const problem = refusal ?? (placement.isPlaced ? moves.problem(entries) : placement)
    const isTiered = mustTier(topic, plan.topicId, entries, this.#options.state?.())
    const moving = { ...plan, isTiered, moves, isResizing: moves.canResize(entries) }
    if (!placement.isPlaced || problem !== undefined) return { ...moving, slices: recordOf(entries), problem }
    const topicId = plan.topicId ?? randomUuid(this.#options.random)
    // Otherwise another namespace could read any topic of the source, with the Mirror's credentials.
    const declared = topic.metadata.namespace === this.#options.namespace ? spec.mirror : undefined
    const mirror = newPartitionMirror(
      entries.map(({ entry }) => entry),
      declared,
    )
    const births: Birth[] = []
    for (const [partition, { replicas, slice }] of placement.places) {
      const entry = newEntry(topicId, replicas, minIsr ?? 1, shared.brokers)
      if (typeof entry === 'string') {
        const message = `partition ${partition}: ${entry}`
        return { ...moving, slices: recordOf(entries), problem: { reason: 'NoBrokers', message } }
      }
      births.push({
        partition,
        key: partitionKey(topicName, partition),
        slice,
        entry: { ...entry, partitionCount, ...(isTiered && { tiered: true }), ...(mirror && { mirror }) },
      })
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
      validateTieringChange(topic, config, this.#options.state?.())
      return config.topic(topic.spec.config).get('min.insync.replicas')
    } catch (error) {
      if (!(error instanceof ConfigError)) throw error
      return { reason: 'InvalidConfig', message: error.message }
    }
  }
}

/** Places a topic's missing partitions, in steps that do not block the operator. */
async function placeMissing(
  { spec, status }: Topic,
  missing: readonly number[],
  entries: readonly LocatedEntry[],
  shared: Shared,
): Promise<Placement> {
  const places = new Map<number, Place>()
  for (let start = 0; start < missing.length; start += PARTITIONS_PER_STEP) {
    const placer = shared.placer()
    await shared.pause()
    const step = placer.place({
      missing: missing.slice(start, start + PARTITIONS_PER_STEP),
      placed: [...entries.map(({ entry }) => entry), ...places.values()].map(({ replicas }) => replicas),
      replicas: spec.replicas,
      assignments: spec.assignments,
      recorded: slicesByPartition(status),
    })
    if (!step.isPlaced) return step
    for (const [partition, place] of step.places) places.set(partition, place)
  }
  return { isPlaced: true, places }
}

/**
 * The entry of a partition without records: whoever is not there is as complete as the others, and eligible while these are too
 * few to commit anything. Of a broker without a recorded directory nobody could tell whether it comes back with the same one,
 * so the partition waits until enough of them have one (R9). Returns why it waits, if it does.
 */
function newEntry(
  topicId: string,
  replicas: readonly number[],
  minIsr: number,
  brokers: BrokerFacts,
): PartitionEntry | string {
  const brokerEpochs = replicas.map((brokerId) => brokers.epoch(brokerId))
  const isr = replicas.filter((_, index) => brokerEpochs[index] !== FENCED_EPOCH)
  const isKnown = (brokerId: number): boolean =>
    isr.includes(brokerId) || brokers.get(brokerId)?.spec.directoryId !== undefined
  const leader = isr[0] ?? NO_LEADER
  if (leader === NO_LEADER) return `none of the brokers [${replicas.join(', ')}] is alive`
  const epochs = { leaderEpoch: 0, partitionEpoch: 0 }
  const entry = { topicId, replicas, brokerEpochs, leader, isr: replicas.filter(isKnown), elr: [], minIsr, ...epochs }
  if (entry.isr.length >= effectiveMinIsr(entry)) return withInSyncReplicas(entry, isr)
  const unknown = replicas.filter((brokerId) => !isKnown(brokerId))
  return `the brokers [${unknown.join(', ')}] have never been accepted, and the others are fewer than min.insync.replicas; start them, or change the assignment`
}
