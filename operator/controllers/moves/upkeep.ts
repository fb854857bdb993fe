/**
 * The moves that follow from the state of the brokers: drain, healing, fill and repair. Level-based: a plan is kept only to save
 * work, and is made again when the brokers change or it has run out.
 */
import { FILL_ANNOTATION, type Broker } from '../../../crds/types/broker.ts'
import type { PartitionMove } from '../../../crds/types/cluster-balance.ts'
import { refOf } from '../../../crds/types/resource.ts'
import { annotate, annotationPointer } from '../../../store/annotations.ts'
import { findCollocation } from '../../planner/collocation.ts'
import type { StuckReplica } from '../../planner/moves/evacuation.ts'
import { drainElections, isProgressing } from '../../planner/moves/next-steps.ts'
import type { MoveGoals } from '../../planner/moves/plan-moves.ts'
import type { BrokerFacts } from '../broker-facts.ts'
import { holdsReplicas } from './broker-conditions.ts'
import { unfinished, type MovePass, type MoveSources } from './move-pass.ts'

/** How long a plan stands without a step: while moves are queued, and otherwise. */
const REPLAN_MS = { queued: 300_000, idle: 15_000 }
/** How long new brokers wait for the others of their scale-out, so that no replica moves twice. */
const GATHER_MS = 30_000

export class Upkeep {
  /** As of the last plan. */
  stuck: readonly StuckReplica[] = []
  readonly #sources: MoveSources
  #moves: readonly PartitionMove[] = []
  #plannedFor = ''
  #replanAtMs = 0
  #gatheringSinceMs: number | undefined

  constructor(sources: MoveSources) {
    this.#sources = sources
  }

  get hasMoves(): boolean {
    return this.#moves.length > 0
  }

  /** Moves that have begun go on to their end. */
  dropPlan(): void {
    this.#moves = []
    this.stuck = []
    this.#plannedFor = ''
  }

  /** Returns whether it changed entries. Errors: StoreError. */
  async reconcile(pass: MovePass, mayRepair: boolean): Promise<boolean> {
    const nowMs = this.#sources.clock.monotonicMs()
    const leaving = leavingBrokers(pass)
    const newcomers = this.#newcomers(pass, nowMs)
    const signature = JSON.stringify([[...leaving], newcomers, mayRepair])
    if (signature !== this.#plannedFor || nowMs >= this.#replanAtMs) {
      const repairs = mayRepair && findCollocation(pass.entries, pass.facts.brokers).collocated.length > 0
      this.dropPlan()
      if (leaving.size > 0 || newcomers.length > 0 || repairs) await this.#plan(pass, { leaving, newcomers, repairs })
      this.#plannedFor = signature
      this.#replanAtMs = nowMs + (this.hasMoves ? REPLAN_MS.queued : REPLAN_MS.idle)
    }
    const draining = new Set(leaving.keys().filter((brokerId) => pass.brokers.isDraining(brokerId)))
    const elections = drainElections(pass.entries, pass.facts, draining)
    await pass.apply(elections, () => 'the leader is being drained')
    if (elections.size > 0 || !this.hasMoves) return elections.size > 0
    const steps = await pass.advance(this.#moves, false)
    this.#moves = unfinished(steps)
    if (steps.changes.size > 0) this.#replanAtMs = nowMs + REPLAN_MS.queued
    if (steps.queued.length === 0) this.#replanAtMs = Math.min(this.#replanAtMs, nowMs + REPLAN_MS.idle)
    if (this.#moves.length === 0 && steps.done.length > 0) this.#replanAtMs = nowMs
    return steps.changes.size > 0 || steps.done.length > 0
  }

  async #plan(pass: MovePass, goals: Required<Omit<MoveGoals, 'balance'>>): Promise<void> {
    const { store, logger } = this.#sources
    const { moves, stuck } = await pass.plan(goals)
    for (const [brokerId, goal] of goals.leaving) {
      const broker = pass.brokers.get(brokerId)
      if (goal !== 'Heal' || broker === undefined || wantsShare(broker)) continue
      if (!moves.some(({ from, to }) => from.includes(brokerId) && !to.includes(brokerId))) continue
      await store.patch('Broker', refOf(broker), [
        { op: 'test', path: '/metadata/resourceVersion', value: broker.metadata.resourceVersion },
        ...annotate(broker.metadata, FILL_ANNOTATION, 'true'),
      ])
    }
    this.#moves = moves
    this.stuck = stuck
    if (goals.newcomers.length === 0 || !isFilled(pass, moves)) return
    // Nothing resumes a fill that was ended on stale entries.
    const confirmed = await pass.confirmed()
    const newcomers = readyNewcomers(confirmed.brokers).filter((brokerId) => goals.newcomers.includes(brokerId))
    if (!isFilled(confirmed, (await confirmed.plan(goals)).moves)) return
    for (const broker of newcomers.flatMap((brokerId) => confirmed.brokers.get(brokerId) ?? [])) {
      await store.patch('Broker', refOf(broker), [{ op: 'remove', path: annotationPointer(FILL_ANNOTATION) }])
      logger.info({ brokerId: broker.spec.brokerId }, 'a new broker has its share of the replicas')
    }
  }

  #newcomers({ brokers }: MovePass, nowMs: number): readonly number[] {
    const ready = readyNewcomers(brokers)
    const isComing = (broker: Broker): boolean => wantsShare(broker) && broker.status?.acknowledged === undefined
    this.#gatheringSinceMs =
      ready.length > 0 && [...brokers.all()].some(isComing) ? (this.#gatheringSinceMs ?? nowMs) : undefined
    return nowMs - (this.#gatheringSinceMs ?? -Infinity) < GATHER_MS ? [] : ready
  }
}

function leavingBrokers(pass: MovePass): Map<number, 'Drain' | 'Heal'> {
  const leaving = new Map<number, 'Drain' | 'Heal'>()
  for (const { brokerId } of pass.facts.brokers) {
    const isDraining = pass.brokers.isDraining(brokerId)
    if ((isDraining || pass.verdicts.get(brokerId) === 'Lost') && holdsReplicas(pass, brokerId))
      leaving.set(brokerId, isDraining ? 'Drain' : 'Heal')
  }
  return leaving
}

/** A partition that is being moved, as away from a broker that has just returned, may be a part of the share afterwards. */
function isFilled({ entries, facts }: MovePass, moves: readonly PartitionMove[]): boolean {
  return moves.every(({ goal }) => goal !== 'Spread') && !entries.some(([, entry]) => isProgressing(entry, facts))
}

function wantsShare(broker: Broker | undefined): boolean {
  return broker?.metadata.annotations?.[FILL_ANNOTATION] !== undefined
}

/** The live brokers that are to get their share. */
export function liveNewcomers(brokers: BrokerFacts): number[] {
  return brokers
    .placement()
    .filter(({ brokerId, isUsable, isLive }) => isUsable && isLive && wantsShare(brokers.get(brokerId)))
    .map(({ brokerId }) => brokerId)
}

/**
 * A new broker waits until it has an address on every external listener of the live brokers. Otherwise it would take over
 * partitions that external clients could then no longer reach.
 */
function readyNewcomers(brokers: BrokerFacts): number[] {
  const listeners = [...brokers.all()]
    .filter(({ spec }) => brokers.liveness(spec.brokerId) === 'live')
    .flatMap(({ spec }) => Object.keys(spec.endpoints ?? {}))
  return liveNewcomers(brokers).filter((id) =>
    listeners.every((name) => brokers.get(id)?.spec.endpoints?.[name] !== undefined),
  )
}
