/**
 * Moves replicas of collocated partitions to free nodes (`planner/collocation.ts`). The watches say whether a move is due. It is
 * then planned again with a consistent read of the Brokers, and begun by a patch that tests the entry as it was cached.
 *
 * Nothing moves until the brokers have been unchanged for the policy's delay: pods change nodes during a rolling restart, and a
 * repair of one of its intermediate states would be wasted. A new leader among the operators starts that delay again.
 */
import type { Clock } from '../../../common/clock.ts'
import type { Logger } from '../../../common/logger.ts'
import type { PeriodicTask } from '../../../common/periodic-task.ts'
import type { Timers } from '../../../common/timers.ts'
import { FILL_ANNOTATION } from '../../../crds/types/broker.ts'
import { parsePartitionKey, type PartitionEntry } from '../../../crds/types/partition-slice.ts'
import { refOf } from '../../../crds/types/resource.ts'
import type { Topic } from '../../../crds/types/topic.ts'
import { planRepair } from '../../planner/collocation.ts'
import { FailureDomains } from '../../planner/failure-domains.ts'
import { topicOf, type KeyedEntry } from '../../planner/placement.ts'
import type { BrokerFacts } from '../broker-facts.ts'
import { periodicController } from '../periodic-controller.ts'
import { isPinned } from '../topics/pinned-partitions.ts'
import { hasCommand } from '../topics/topic-entries.ts'
import type { TopicView } from '../topics/topic-view.ts'
import { moveFacts, readAssignment, type AssignmentSources } from './assignment.ts'

/** How long the brokers must be unchanged before a repair; undefined while there is to be none. */
export type RepairDelayMs = () => number | undefined

export interface RepairOptions extends AssignmentSources {
  readonly clock: Clock
  readonly timers: Timers
  readonly logger: Logger
  readonly repairDelayMs: RepairDelayMs
  readonly topics: TopicView
  readonly brokers: () => BrokerFacts
  /** Whether the views are complete and this operator may write. */
  readonly isActing: () => boolean
}

const TICK_MS = 2000

export function repairController(options: RepairOptions): PeriodicTask {
  const { store, clock, timers, logger, topics, slices } = options
  let layout: string | undefined
  let sinceMs = 0
  const tick = async (): Promise<void> => {
    const delayMs = options.isActing() ? options.repairDelayMs() : undefined
    const seen = options.brokers()
    const before = layout
    layout = delayMs === undefined ? undefined : layoutOf(seen)
    if (layout !== before) sinceMs = clock.monotonicMs()
    if (delayMs === undefined || clock.monotonicMs() - sinceMs < delayMs) return
    if (!new FailureDomains(seen.placement()).hasSharedNode() || isFilling(seen)) return
    if (plan(slices.view.unambiguous(), seen, topics).size === 0) return
    const { brokers, entries, apply } = await readAssignment(options)
    if (layoutOf(brokers) !== layout) return
    const changes = new Map<string, PartitionEntry>()
    for (const [key, entry] of plan(entries, brokers, topics)) {
      // Read after the entries: the watch may not show yet that a user put the replicas there.
      const known = ownerOf(topics, key, entry)
      if (mayMove(known && (await store.get('Topic', refOf(known))), key)) changes.set(key, entry)
    }
    if (changes.size === 0) return
    await apply(changes)
    logger.info({ partitions: [...changes.keys()] }, 'moving replicas that share a node')
  }
  const warn = (err: Error): void => logger.warn({ err }, 'could not move replicas that share a node; retrying')
  return periodicController(timers, TICK_MS, tick, warn)
}

function plan(
  entries: readonly KeyedEntry[],
  brokers: BrokerFacts,
  topics: TopicView,
): ReadonlyMap<string, PartitionEntry> {
  const facts = moveFacts(brokers)
  return planRepair(entries, {
    ...facts,
    // A copy to a full disk would never end.
    brokers: facts.brokers.map((each) => ({
      ...each,
      isUsable: each.isUsable && brokers.leaderProblem(each.brokerId) === undefined,
    })),
    mayMove: (key, entry) =>
      !entry.replicas.some((id) => brokers.isDraining(id)) && mayMove(ownerOf(topics, key, entry), key),
  })
}

/** Changes when a broker joins, leaves, restarts, moves, or is cordoned. */
function layoutOf(brokers: BrokerFacts): string {
  const all = brokers.placement().sort((a, b) => a.brokerId - b.brokerId)
  return JSON.stringify(all.map((broker) => [broker, brokers.epoch(broker.brokerId)]))
}

/** The fill goes first: it prefers the same moves, and knows when a new broker is reachable. */
function isFilling(brokers: BrokerFacts): boolean {
  return brokers.placement().some(({ brokerId, isUsable, isLive }) => {
    return isUsable && isLive && brokers.get(brokerId)?.metadata.annotations?.[FILL_ANNOTATION] !== undefined
  })
}

function ownerOf(topics: TopicView, key: string, { topicId }: PartitionEntry): Topic | undefined {
  return topics.named(topicOf(key)).find(({ status }) => status?.topicId === topicId)
}

/** Without its Topic, nothing says whether a user assigned the partition. */
function mayMove(topic: Topic | undefined, key: string): boolean {
  if (topic === undefined || topic.metadata.deletionTimestamp !== undefined || hasCommand(topic)) return false
  const partition = parsePartitionKey(key)?.partition
  return partition !== undefined && !isPinned(topic, partition)
}
