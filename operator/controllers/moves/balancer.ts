/** Serves the ClusterBalance: checks the balance each report interval, answers previews, and runs one rebalance at a time. */
import {
  clusterBalanceRef,
  isActive,
  type ClusterBalance,
  type ClusterBalanceSpec,
  type ClusterBalanceStatus,
} from '../../../crds/types/cluster-balance.ts'
import type { Balancing } from '../../../crds/types/cluster.ts'
import { refOf } from '../../../crds/types/resource.ts'
import { jsonEqual } from '../../../store/local/json-value.ts'
import type { PatchOperation } from '../../../store/resource-store.ts'
import { BalancePacing } from '../../planner/moves/balance-pacing.ts'
import { withCondition } from '../conditions.ts'
import { balancedCondition, loadUnknown, previewOf, REBALANCING } from './balance-status.ts'
import type { MovePass, MoveSources } from './move-pass.ts'
import { cancellations, isCopying, RebalanceRun, REQUESTED_GOALS } from './rebalance-run.ts'

type Status = { -readonly [K in keyof ClusterBalanceStatus]: ClusterBalanceStatus[K] }

const MIN_DISK_SHARE = 0.5
const DEFAULT_MIN_BYTES_PER_SECOND = 10_000_000
/** From a change of the cluster to the next check. */
const SETTLE_MS = 30_000

export class Balancer {
  /** Brokers above the disk limit at the last check. */
  nearlyFull: readonly number[] = []
  readonly #sources: MoveSources
  readonly #pacing = new BalancePacing()
  #run: RebalanceRun | undefined
  #checkedMs: number
  #changedMs = Infinity

  constructor(sources: MoveSources) {
    this.#sources = sources
    this.#checkedMs = sources.clock.monotonicMs()
  }

  /** `watched` only says whether there is work: the requests are read again. */
  isDue(watched: ClusterBalance | undefined, { mode }: Balancing): boolean {
    const { preview, execute, cancel } = watched?.spec ?? {}
    if ((this.#run ?? preview ?? execute) !== undefined || cancel === true) return true
    return mode === 'Disabled' ? watched?.status?.conditions !== undefined : this.#isCheckDue()
  }

  /** The brokers or the settings have changed, or other moves are in progress. */
  interrupt(): void {
    this.#run?.interrupt()
    this.#pacing.interrupt()
    this.#changedMs = this.#sources.clock.monotonicMs()
  }

  /** `hold` says why no move may begin. Errors: StoreError. */
  async reconcile(pass: MovePass, settings: Balancing, hold: string | undefined): Promise<void> {
    const { store, clock } = this.#sources
    const isCheckDue = this.#isCheckDue()
    // Also if the check fails, as it does while the CRD is missing.
    if (isCheckDue) [this.#checkedMs, this.#changedMs] = [clock.monotonicMs(), Infinity]
    const ref = clusterBalanceRef(store.namespace)
    const balance =
      (await store.get('ClusterBalance', ref)) ??
      (await store.create({ kind: 'ClusterBalance', metadata: ref, spec: {} }))
    const { spec } = balance
    const status: Status = { ...balance.status }
    const isWithdrawn = this.#run?.isRequested === true && spec.execute === undefined
    if ((spec.cancel === true || isWithdrawn) && !(await this.#cancel(pass, status))) return
    await this.#advance(pass, spec, status, settings, hold)
    if (spec.preview !== undefined)
      status.preview = previewOf(spec.preview, await pass.plan(REQUESTED_GOALS), pass.entries, hold)
    const hasEnded = !isActive(status.rebalance) && status.rebalance !== balance.status?.rebalance
    if (settings.mode === 'Disabled') {
      delete status.conditions
      delete status.load
      this.nearlyFull = []
    } else if (isCheckDue || hasEnded || spec.preview !== undefined) {
      await this.#check(pass, status, settings, hold, isCheckDue)
    }
    if (isActive(status.rebalance) && settings.mode !== 'Disabled')
      status.conditions = withCondition(status.conditions, REBALANCING, clock)
    await this.#write(balance, status)
    if (!isActive(this.#run?.progress)) this.#run = undefined
  }

  #newId(prefix: string): string {
    return `${prefix}-${new Date(this.#sources.clock.wallMs()).toISOString()}`
  }

  #isCheckDue(): boolean {
    const { clock, reports } = this.#sources
    return clock.monotonicMs() >= Math.min(this.#checkedMs + reports.intervalMs, this.#changedMs + SETTLE_MS)
  }

  /** Returns true once nothing is left to take back. */
  async #cancel(pass: MovePass, { rebalance }: Status): Promise<boolean> {
    const confirmed = await pass.confirmed()
    const changes = cancellations(confirmed, this.#run)
    // Copies outlive their rebalance's status in a restart of `ottla start`.
    if (changes.size > 0 && !isActive(rebalance))
      this.#run ??= new RebalanceRun({ id: this.#newId('earlier'), moveCount: changes.size })
    await confirmed.apply(changes, () => 'a move of the rebalance is cancelled')
    this.#pacing.holdOff()
    return changes.size === 0
  }

  async #advance(
    pass: MovePass,
    spec: ClusterBalanceSpec,
    status: Status,
    { mode }: Balancing,
    hold: string | undefined,
  ): Promise<void> {
    const { execute, cancel } = spec
    const last = status.rebalance
    if (execute !== undefined && execute !== this.#run?.progress.id)
      this.#run = new RebalanceRun(last?.id === execute && isActive(last) ? last : { id: execute })
    const run = this.#run
    if (run !== undefined && cancel !== true && (run.isRequested ? execute !== undefined : mode === 'Enabled')) {
      const { done, starting } = await run.advance(pass, hold)
      this.#pacing.record(done, starting)
      this.#pacing.interrupt()
      status.rebalance = run.progress
      return
    }
    // Without a run, it is an automatic rebalance of the previous operator.
    const abandoned = run?.progress ?? last
    this.#run = undefined
    if (abandoned === undefined || !isActive(abandoned)) return
    const { message, ...counts } = abandoned
    status.rebalance = { ...counts, state: 'Cancelled' }
  }

  async #check(
    pass: MovePass,
    status: Status,
    settings: Balancing,
    hold: string | undefined,
    isScheduled: boolean,
  ): Promise<void> {
    const { clock, logger } = this.#sources
    const floors = {
      diskShare: MIN_DISK_SHARE,
      bytesPerSecond: settings.minBytesPerSecond ?? DEFAULT_MIN_BYTES_PER_SECOND,
    }
    const isAutomatic = settings.mode === 'Enabled'
    const plan = await pass.plan({ balance: { floors } })
    const missing = await pass.missingReports()
    const condition = missing === undefined ? balancedCondition(plan, isAutomatic, hold) : loadUnknown(missing)
    if (!isActive(status.rebalance)) status.conditions = withCondition(status.conditions, condition, clock)
    status.load = plan.before
    this.nearlyFull = plan.nearlyFull
    const limits = isScheduled && hold === undefined ? this.#pacing.observe(plan) : undefined
    if (limits === undefined || !isAutomatic || this.#run !== undefined || isCopying(pass)) return
    const limited = await pass.plan({ balance: { floors, ...limits } })
    if (limited.moves.length === 0) return
    logger.info({ partitions: limited.moves.length, skew: plan.before.skew }, 'starting an automatic rebalance')
    this.#run = new RebalanceRun({ id: this.#newId('auto') }, limited)
  }

  /** The status first, so that whoever sees a request gone finds its answer. */
  async #write(balance: ClusterBalance, status: Status): Promise<void> {
    const { store } = this.#sources
    if (!jsonEqual(status, balance.status ?? {}))
      await store.patch('ClusterBalance', refOf(balance), [{ op: 'add', path: '/status', value: status }], {
        subresource: 'status',
      })
    const answered = Object.entries<unknown>({ ...balance.spec }).filter(
      ([name]) => name !== 'execute' || !isActive(status.rebalance),
    )
    const operations = answered.flatMap(([name, value]): PatchOperation[] => [
      { op: 'test', path: `/spec/${name}`, value },
      { op: 'remove', path: `/spec/${name}` },
    ])
    if (operations.length > 0) await store.patch('ClusterBalance', refOf(balance), operations)
  }
}
