/** One pass of the move controller: plans on what it has read, and changes entries by patches that test them as they were read. */
import { forEachConcurrently } from '../../../common/for-each-concurrently.ts'
import { pauseEachTurn } from '../../../common/pause.ts'
import type { Timers } from '../../../common/timers.ts'
import type { PartitionMove } from '../../../crds/types/cluster-balance.ts'
import { parsePartitionKey, type PartitionEntry } from '../../../crds/types/partition-slice.ts'
import { refOf } from '../../../crds/types/resource.ts'
import type { Topic } from '../../../crds/types/topic.ts'
import { missingReports } from '../../planner/moves/balance-summary.ts'
import type { LossVerdict } from '../../planner/moves/loss-judge.ts'
import { nextSteps, type Steps } from '../../planner/moves/next-steps.ts'
import { planMoves, type MoveGoals, type MovePlan } from '../../planner/moves/plan-moves.ts'
import { topicOf, type KeyedEntry, type MoveFacts } from '../../planner/placement.ts'
import type { BrokerFacts } from '../broker-facts.ts'
import { readAssignment, type Assignment, type AssignmentSources } from '../brokers/assignment.ts'
import { HANDOVERS_PER_PASS } from '../slice-edits.ts'
import { isPinned } from '../topics/pinned-partitions.ts'
import { hasCommand } from '../topics/topic-entries.ts'
import type { TopicView } from '../topics/topic-view.ts'
import type { LoadReportCache, LoadReportSources } from './load-report-cache.ts'

export interface MoveSources extends AssignmentSources, LoadReportSources {
  readonly timers: Timers
  readonly topics: TopicView
  readonly reports: LoadReportCache
}

/** How old the read of the reports may be: for a plan, while one is missing, and between steps. */
const REPORT_AGE_MS = { plan: 1000, missing: 5000, step: 60_000 }
const GETS_AT_ONCE = 8

export class MovePass {
  readonly brokers: BrokerFacts
  readonly entries: readonly KeyedEntry[]
  /** Here a lost broker is not usable. */
  readonly facts: MoveFacts
  /** With healing: by the id of each fenced broker. */
  readonly verdicts: ReadonlyMap<number, LossVerdict>
  readonly #sources: MoveSources
  readonly #assignment: Assignment

  constructor(sources: MoveSources, assignment: Assignment, verdicts: ReadonlyMap<number, LossVerdict>) {
    this.#sources = sources
    this.#assignment = assignment
    this.brokers = assignment.brokers
    this.entries = assignment.entries
    this.verdicts = verdicts
    const brokers = assignment.facts.brokers.map((each) =>
      verdicts.get(each.brokerId) === 'Lost' ? { ...each, isUsable: false } : each,
    )
    this.facts = { ...assignment.facts, brokers }
  }

  /** The same pass on a consistent read of the entries (R7). Errors: StoreError. */
  async confirmed(): Promise<MovePass> {
    return new MovePass(this.#sources, await readAssignment(this.#sources, { isConsistent: true }), this.verdicts)
  }

  /** Why the load of the cluster is not known; undefined if it is. */
  async missingReports(): Promise<string | undefined> {
    const missing = async (maxAgeMs: number): Promise<string | undefined> => {
      const reports = await this.#sources.reports.read(this.brokers, maxAgeMs)
      return missingReports(this.facts.brokers, (brokerId) => reports.has(brokerId))
    }
    return (
      missingReports(this.facts.brokers, () => true) ??
      ((await missing(REPORT_AGE_MS.step)) && (await missing(REPORT_AGE_MS.missing)))
    )
  }

  async plan(goals: MoveGoals): Promise<MovePlan> {
    const { clock, timers } = this.#sources
    const reports = await this.#sources.reports.read(this.brokers, REPORT_AGE_MS.plan)
    const isPinned = (key: string, entry: PartitionEntry): boolean => !mayMove(this.#ownerOf(key, entry), key)
    return await planMoves(
      { entries: this.entries, brokers: this.facts.brokers, reports, isPinned },
      goals,
      pauseEachTurn(clock, timers),
    )
  }

  /** Takes the next steps of `moves`, and drops those whose partitions were pinned meanwhile. Errors: StoreError. */
  async advance(moves: readonly PartitionMove[], isRebalance: boolean): Promise<Steps> {
    const { brokers, entries, facts } = this
    const reports = await this.#sources.reports.read(brokers, REPORT_AGE_MS.step)
    const isDiskFull = (brokerId: number): boolean => brokers.leaderProblem(brokerId) === 'diskFull'
    const steps = nextSteps(moves, { ...facts, entries, reports, isDiskFull }, isRebalance)
    await this.#dropPinned(steps)
    const goals = new Map([...steps.starting, ...steps.running].map(({ partition, goal }) => [partition, goal]))
    await this.apply(steps.changes, (key) => `the operator moves the partition (${String(goals.get(key))})`)
    const starting = steps.starting.filter(({ partition }) => steps.changes.has(partition))
    for (const [goal, own] of Map.groupBy(starting, (move) => move.goal))
      this.#sources.logger.info({ goal, partitions: own.length, queued: steps.queued.length }, 'reassigning replicas')
    return { ...steps, starting }
  }

  /** Errors: StoreError. */
  async apply(changes: ReadonlyMap<string, PartitionEntry>, reasonOf: (key: string) => string): Promise<void> {
    if (changes.size > 0)
      await this.#assignment.apply(changes, reasonOf, { timers: this.#sources.timers, maxSlices: HANDOVERS_PER_PASS })
  }

  /** Reads the Topics after the entries: the watch may not show yet that a user put the replicas there. */
  async #dropPinned({ starting, changes }: Steps): Promise<void> {
    const keys = starting.filter(({ goal }) => goal !== 'Drain').map(({ partition }) => partition)
    const byOwner = Map.groupBy(keys, (key) => this.#ownerOf(key, changes.get(key)))
    await forEachConcurrently([...byOwner], GETS_AT_ONCE, async ([known, own]) => {
      const topic = known && (await this.#sources.store.get('Topic', refOf(known)))
      for (const key of own) if (!mayMove(topic, key)) changes.delete(key)
    })
  }

  #ownerOf(key: string, entry: PartitionEntry | undefined): Topic | undefined {
    return this.#sources.topics.named(topicOf(key)).find(({ status }) => status?.topicId === entry?.topicId)
  }
}

/** Without its Topic, nothing says whether a user assigned the partition. */
function mayMove(topic: Topic | undefined, key: string): boolean {
  if (topic === undefined || topic.metadata.deletionTimestamp !== undefined || hasCommand(topic)) return false
  const partition = parsePartitionKey(key)?.partition
  return partition !== undefined && !isPinned(topic, partition)
}

/** The moves that are still to end, in the order in which they go on. */
export function unfinished({ running, starting, queued }: Steps): PartitionMove[] {
  return [...running, ...starting, ...queued]
}
