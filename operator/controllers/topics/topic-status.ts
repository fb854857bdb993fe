import { jsonEqual } from '../../../store/local/json-value.ts'
import type { Condition } from '../../../crds/types/resource.ts'
import { effectiveMinIsr, isUnderReplicated } from '../../../crds/rules/in-sync-replicas.ts'
import { isReadOnly } from '../../../crds/types/mirror.ts'
import { NO_LEADER } from '../../../crds/types/partition-slice.ts'
import { isReassigned } from '../../../crds/rules/replica-moves.ts'
import type { PartitionStatus, Topic, TopicStatus } from '../../../crds/types/topic.ts'
import type { BrokerFacts } from '../broker-facts.ts'
import type { LocatedEntry } from '../slice-view.ts'
import { wasTiered } from './topic-tiering.ts'

/** Why a topic is not as its spec wants it; the reason of its condition `Ready=False`. */
export interface TopicProblem {
  readonly reason:
    | 'NameConflict'
    | 'UpgradePending'
    | 'InvalidConfig'
    | 'InvalidReplicationFactor'
    | 'InvalidAssignment'
    | 'NoBrokers'
    | 'EntryConflict'
    | 'RecoveryNeeded'
  readonly message: string
}

export interface TopicFacts {
  readonly topicId: string | undefined
  readonly slices: Readonly<Record<string, readonly number[]>> | undefined
  /** The topic's own entries, one a partition. */
  readonly entries: readonly LocatedEntry[]
  readonly problem: TopicProblem | undefined
  readonly replicationFactor: number | undefined
  readonly isConfigValid?: boolean
  readonly placed?: TopicStatus['placed']
  readonly brokers: Pick<BrokerFacts, 'leaderProblem'>
}

/** Of topics with more the status tells only counts: it is written whenever one of them changes. */
const MAX_TOLD_PARTITIONS = 100
/** What is told of a topic besides `Ready`; it holds only as long as a cluster has the topic. */
export const REPLICA_CONDITIONS: readonly string[] = ['FullyReplicated', 'Writable', 'Reassigning']
const WAY_OUT =
  'If no in-sync replica comes back, kafka-leader-election --election-type unclean elects another one, which may lack records'

/**
 * The status that a topic should have; the very object that it has when nothing differs. Pure.
 *
 * `now` (RFC 3339) goes into a condition only where its status flips.
 */
export function topicStatus(topic: Topic, facts: TopicFacts, now: string): TopicStatus {
  const { entries, problem } = facts
  const offline = entries.filter(({ entry }) => entry.leader === NO_LEADER)
  const ledBy = (state: 'down' | 'diskFull'): LocatedEntry[] =>
    entries.filter(({ entry }) => entry.leader !== NO_LEADER && facts.brokers.leaderProblem(entry.leader) === state)
  const unserved = ledBy('down')
  const down = leaderCondition('LeaderDown', 'a leader that does not renew its Lease', unserved, entries)
  const full = leaderCondition('DiskFull', 'a leader whose disk is full', ledBy('diskFull'), entries)
  const ready = readiness(topic.spec.partitions, entries, problem)
  const { partitions } = topic.spec
  const summary = {
    partitions: entries.length,
    offline: offline.length + unserved.length,
    underReplicated: entries.filter(({ entry }) => isUnderReplicated(entry)).length,
  }
  const told: readonly Told[] = [
    { type: 'Ready', ...(ready.status === 'True' ? (down ?? ready) : ready) },
    { type: 'FullyReplicated', ...(placing(partitions, entries) ?? down ?? fullyReplicated(entries)) },
    { type: 'Writable', ...(placing(partitions, entries) ?? mirrored(entries) ?? down ?? full ?? writable(entries)) },
    { type: 'Reassigning', ...reassigning(entries) },
  ]
  const old = topic.status
  const conditions = told.map((condition): Condition => {
    const known = old?.conditions?.find(({ type }) => type === condition.type)
    return {
      ...condition,
      observedGeneration: topic.metadata.generation,
      lastTransitionTime: known?.status === condition.status ? known.lastTransitionTime : now,
    }
  })
  const own = new Set(told.map(({ type }) => type))
  const lastValidConfig =
    facts.isConfigValid === true ? topic.spec.config : facts.topicId === old?.topicId ? old?.lastValidConfig : undefined
  const status: TopicStatus = {
    ...(lastValidConfig === undefined ? {} : { lastValidConfig }),
    ...(facts.topicId === undefined ? {} : { topicId: facts.topicId }),
    ...(wasTiered(topic, facts.topicId, entries) && { tiered: true }),
    ...(facts.slices === undefined ? {} : { slices: facts.slices }),
    ...(facts.placed === undefined ? {} : { placed: facts.placed }),
    ...(facts.replicationFactor === undefined ? {} : { replicationFactor: facts.replicationFactor }),
    observedGeneration: topic.metadata.generation,
    conditions: [...(old?.conditions ?? []).filter(({ type }) => !own.has(type)), ...conditions],
    summary,
    partitions: entries.length <= MAX_TOLD_PARTITIONS ? entries.map(partitionStatus) : [],
  }
  return old !== undefined && jsonEqual(old, status) ? old : status
}

/** The reasons of `Ready` that follow from entries and brokers alone. */
const LIVE_REASONS: readonly string[] = ['Placed', 'LeaderMissing', 'LeaderDown']

/** Whether the status has recorded the spec and the placement, so that only what {@link liveStatus} writes may be outdated. */
export function hasOnlyLiveChanges(
  topic: Topic,
  entries: readonly LocatedEntry[],
  placed: TopicStatus['placed'],
): boolean {
  const { status } = topic
  return (
    status?.observedGeneration === topic.metadata.generation &&
    status.conditions?.some(({ type, reason }) => type === 'Ready' && LIVE_REASONS.includes(reason)) === true &&
    jsonEqual(status.lastValidConfig, topic.spec.config) &&
    jsonEqual(status.placed, placed) &&
    wasTiered(topic, status.topicId, entries) === (status.tiered === true)
  )
}

/** The status with its conditions, summary and partitions brought up to date. No decision rests on those. */
export function liveStatus(
  topic: Topic,
  entries: readonly LocatedEntry[],
  brokers: TopicFacts['brokers'],
  now: string,
): TopicStatus {
  const { topicId, slices, placed, replicationFactor } = topic.status ?? {}
  return topicStatus(topic, { topicId, slices, placed, replicationFactor, entries, brokers, problem: undefined }, now)
}

type Told = Omit<Condition, 'observedGeneration' | 'lastTransitionTime'>

function readiness(
  partitions: number,
  entries: readonly LocatedEntry[],
  problem: TopicProblem | undefined,
): Omit<Told, 'type'> {
  if (problem !== undefined) return { status: 'False', reason: problem.reason, message: problem.message }
  const isPlacing = placing(partitions, entries)
  if (isPlacing !== undefined) return isPlacing
  const offline = entries.filter(({ entry }) => entry.leader === NO_LEADER)
  if (offline.length > 0) {
    const message = `${some(offline, entries, 'no leader')}. ${WAY_OUT}`
    return { status: 'False', reason: 'LeaderMissing', message }
  }
  const isLarger = entries.length > partitions
  const message = isLarger
    ? `every partition has a leader; there are ${entries.length}, and ${partitions} in the spec: partitions are never removed`
    : 'every partition has a leader'
  return { status: 'True', reason: 'Placed', message }
}

function leaderCondition(
  reason: string,
  what: string,
  affected: readonly LocatedEntry[],
  all: readonly LocatedEntry[],
): Omit<Told, 'type'> | undefined {
  const [first] = affected
  return first && { status: 'False', reason, message: `${some(affected, all, what)}, on broker ${first.entry.leader}` }
}

function placing(partitions: number, entries: readonly LocatedEntry[]): Omit<Told, 'type'> | undefined {
  const missing = partitions - entries.length
  if (missing <= 0) return undefined
  return { status: 'False', reason: 'Placing', message: `${missing} of ${partitions} partitions are not placed yet` }
}

function fullyReplicated(entries: readonly LocatedEntry[]): Omit<Told, 'type'> {
  const lagging = entries.filter(({ entry }) => isUnderReplicated(entry))
  return lagging.length > 0
    ? { status: 'False', reason: 'ReplicasLag', message: some(lagging, entries, 'a replica out of the ISR') }
    : { status: 'True', reason: 'InSync', message: 'all replicas are in sync' }
}

function mirrored(entries: readonly LocatedEntry[]): Omit<Told, 'type'> | undefined {
  const mirror = entries.find(({ entry }) => isReadOnly(entry))?.entry.mirror
  return (
    mirror && {
      status: 'False',
      reason: 'Mirrored',
      message: `a copy is read-only until the Mirror ${mirror.name} promotes it`,
    }
  )
}

/** With `acks=all`. */
function writable(entries: readonly LocatedEntry[]): Omit<Told, 'type'> {
  const refusing = entries.filter(
    ({ entry }) => entry.leader === NO_LEADER || entry.isr.length < effectiveMinIsr(entry),
  )
  return refusing.length > 0
    ? {
        status: 'False',
        reason: 'BelowMinimum',
        message: some(refusing, entries, 'fewer in-sync replicas than min.insync.replicas'),
      }
    : { status: 'True', reason: 'EnoughReplicas', message: 'every partition has min.insync.replicas' }
}

function reassigning(entries: readonly LocatedEntry[]): Omit<Told, 'type'> {
  const moving = entries.filter(({ entry }) => isReassigned(entry))
  return moving.length > 0
    ? { status: 'True', reason: 'Moving', message: some(moving, entries, 'a reassignment in progress') }
    : { status: 'False', reason: 'Settled', message: 'no reassignment is in progress' }
}

function some(which: readonly LocatedEntry[], all: readonly LocatedEntry[], what: string): string {
  return `${which.length} of ${all.length} partitions have ${what}, the first is ${which[0]?.partition ?? 0}`
}

function partitionStatus({ partition, entry }: LocatedEntry): PartitionStatus {
  const { leader, replicas, isr } = entry
  return { partition, leader, replicas, isr }
}
