/**
 * The one loop that starts moves of replicas; the settlement controller ends them. The watches only say whether there is work.
 * A pass then takes the entries from the cache and reads the Brokers consistently (R7):
 *  1. Which brokers are lost.
 *  2. Upkeep: drains, healing, fills and repairs, and the Brokers' conditions.
 *  3. Balance, whose moves wait for those.
 */
import type { PeriodicTask } from '../../../common/periodic-task.ts'
import { isDown, problemOf } from '../../../crds/rules/broker-health.ts'
import type { ClusterBalance } from '../../../crds/types/cluster-balance.ts'
import { FailureDomains } from '../../planner/failure-domains.ts'
import { LossJudge, type ObservedBroker } from '../../planner/moves/loss-judge.ts'
import type { BrokerFacts } from '../broker-facts.ts'
import { readAssignment } from '../brokers/assignment.ts'
import { periodicController } from '../periodic-controller.ts'
import { Balancer } from './balancer.ts'
import { hasMoveCondition, reportOnBrokers } from './broker-conditions.ts'
import { LoadReportCache } from './load-report-cache.ts'
import { MovePass, type MoveSources } from './move-pass.ts'
import type { MovePolicy } from './move-policy.ts'
import { liveNewcomers, Upkeep } from './upkeep.ts'

export interface MoveOptions extends Omit<MoveSources, 'reports'> {
  readonly movePolicy?: (() => MovePolicy) | undefined
  /** As the watches show them. */
  readonly brokers: () => BrokerFacts
  readonly balance: () => ClusterBalance | undefined
  /** Whether the views are complete and this operator may write. */
  readonly isActing: () => boolean
}

const TICK_MS = 1000
/** After so long without a change, passes are further apart. */
const QUIET_MS = 60_000
const QUIET_PASS_MS = 10_000

export class MoveController {
  readonly task: PeriodicTask
  readonly #options: MoveOptions
  readonly #sources: MoveSources
  readonly #judge = new LossJudge()
  readonly #upkeep: Upkeep
  readonly #balancer: Balancer
  /** What the watches showed, and what the last pass read. */
  #watchedLayout = ''
  #readLayout = ''
  #stableSinceMs = 0
  #changedMs = 0
  #passedMs = -Infinity

  constructor(options: MoveOptions) {
    this.#options = options
    this.#sources = { ...options, reports: new LoadReportCache(options) }
    this.#upkeep = new Upkeep(this.#sources)
    this.#balancer = new Balancer(this.#sources)
    const warn = (err: Error): void =>
      options.logger.warn({ err }, 'could not reconcile the placement of replicas; retrying')
    this.task = periodicController(options.timers, TICK_MS, () => this.#tick(), warn)
  }

  /** Brokers that new partitions should avoid. */
  get nearlyFull(): readonly number[] {
    return this.#balancer.nearlyFull
  }

  async #tick(): Promise<void> {
    const { clock, isActing, brokers, balance, movePolicy } = this.#options
    const [watched, policy, nowMs] = [brokers(), movePolicy?.() ?? {}, clock.monotonicMs()]
    const layout = isActing() ? layoutOf(watched, policy) : ''
    if (layout !== this.#watchedLayout) this.#onChange()
    this.#watchedLayout = layout
    if (!isActing()) return
    const settings = watched.placement().length > 1 ? (policy.balancing ?? {}) : ({ mode: 'Disabled' } as const)
    const isBalanceDue = this.#balancer.isDue(balance(), settings)
    const isResting = nowMs - this.#changedMs > QUIET_MS && nowMs - this.#passedMs < QUIET_PASS_MS
    if (!isBalanceDue && (isResting || !this.#needsUpkeep(watched, policy))) return
    this.#passedMs = nowMs
    const pass = await this.#read(policy)
    const isPaused = policy.isPaused === true
    if (!isPaused && (await this.#upkeep.reconcile(pass, this.#mayRepair(pass.brokers, policy)))) {
      this.#changedMs = nowMs
      this.#balancer.interrupt()
    }
    await reportOnBrokers(this.#sources, pass, this.#upkeep.stuck, isPaused)
    if (isBalanceDue) await this.#balancer.reconcile(pass, settings, this.#holdOf(pass, policy))
  }

  async #read(policy: MovePolicy): Promise<MovePass> {
    const assignment = await readAssignment(this.#sources).catch((error: unknown) => {
      this.#judge.interrupt()
      throw error
    })
    const layout = layoutOf(assignment.brokers, policy)
    if (layout !== this.#readLayout && layout !== this.#watchedLayout) this.#onChange()
    this.#readLayout = layout
    const delayMs = policy.isPaused === true ? undefined : policy.healingDelayMs
    const observed = delayMs === undefined ? [] : observedBrokers(assignment.brokers)
    const verdicts = this.#judge.observe(this.#options.clock.monotonicMs(), observed, delayMs ?? 0)
    return new MovePass(this.#sources, assignment, verdicts)
  }

  #onChange(): void {
    this.#stableSinceMs = this.#changedMs = this.#options.clock.monotonicMs()
    this.#upkeep.dropPlan()
    this.#balancer.interrupt()
  }

  #needsUpkeep(brokers: BrokerFacts, policy: MovePolicy): boolean {
    return (
      this.#upkeep.hasMoves ||
      [...brokers.all()].some((broker) => broker.spec.drain === true || hasMoveCondition(broker)) ||
      (policy.healingDelayMs !== undefined && observedBrokers(brokers).some(({ isFenced }) => isFenced)) ||
      liveNewcomers(brokers).length > 0 ||
      this.#mayRepair(brokers, policy)
    )
  }

  /** Pods change nodes during a rolling restart, and a fill prefers the same moves, so a repair waits for both. */
  #mayRepair(brokers: BrokerFacts, { repairDelayMs = Infinity, isRestarting }: MovePolicy): boolean {
    const isStable = isRestarting !== true && this.#options.clock.monotonicMs() - this.#stableSinceMs >= repairDelayMs
    return isStable && liveNewcomers(brokers).length === 0 && new FailureDomains(brokers.placement()).hasSharedNode()
  }

  #holdOf({ brokers }: MovePass, { isPaused, isRestarting }: MovePolicy): string | undefined {
    if (isPaused === true) return 'Moves wait while the Cluster is paused or stopped.'
    if (isRestarting === true) return 'Moves wait for the end of a rolling restart.'
    const isBusy = this.#upkeep.hasMoves || liveNewcomers(brokers).length > 0
    return isBusy ? 'Moves wait for the end of a scale-out, drain or repair.' : undefined
  }
}

/** Changes with the policy, and when a broker joins, leaves, restarts, moves, or is cordoned or drained. */
function layoutOf(brokers: BrokerFacts, policy: MovePolicy): string {
  const all = brokers.placement().sort((a, b) => a.brokerId - b.brokerId)
  return JSON.stringify([
    policy,
    all.map((each) => [each, brokers.epoch(each.brokerId), brokers.isDraining(each.brokerId)]),
  ])
}

/** Those that have ever joined. */
function observedBrokers(brokers: BrokerFacts): ObservedBroker[] {
  return [...brokers.all()]
    .filter(({ status }) => status?.acknowledged !== undefined)
    .map((broker) => {
      const { brokerId } = broker.spec
      const liveness = brokers.liveness(brokerId)
      return {
        brokerId,
        incarnation: broker.status?.incarnation,
        isUp: liveness === 'live' && !isDown(broker) && !brokers.isIsolated(brokerId),
        isFenced: liveness === 'fenced',
        answersPeers: problemOf(broker)?.reason === 'ApiUnreachable',
      }
    })
}
