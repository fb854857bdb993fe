import type { Clock } from '../../../common/clock.ts'
import type { Logger } from '../../../common/logger.ts'
import type { TimerHandle, Timers } from '../../../common/timers.ts'
import {
  brokerObjectName,
  FENCED_CONDITION,
  isFenced,
  isShuttingDown,
  type Broker,
  type BrokerStatus,
} from '../../../crds/types/broker.ts'
import { healthReportOf } from '../../../crds/rules/health-report.ts'
import { leaseName, UNHEALTHY_ANNOTATION, type Lease } from '../../../crds/types/lease.ts'
import type { Condition } from '../../../crds/types/resource.ts'
import { StoreError, type ResourceStore } from '../../../store/resource-store.ts'
import { LeaseJudge, type JudgedBroker, type Verdict } from '../../planner/lease-judge.ts'
import { writeConditions, withCondition } from '../conditions.ts'
import { HealthController } from './health-controller.ts'
import type { Notices } from '../notices.ts'

/**
 * Reads the leases of the brokers at a steady pace, and says in the condition `Fenced` of each Broker who is dead and who
 * is alive again. What follows for the entries is the settlement controller's, which sees the condition.
 *
 * A condition is written only onto the Broker object that the judgement was made of, and only soon after the read: so two
 * operators may do this at once, and one that wakes up after a minute judges anew.
 *
 * A standby reads as well and writes nothing, so that it knows how old each lease is when it begins to lead.
 */
export interface LivenessOptions {
  readonly store: ResourceStore
  readonly namespace: string
  readonly clock: Clock
  readonly timers: Timers
  readonly logger: Logger
  readonly notices?: Notices | undefined
  /** `broker.session.timeout.ms`: for brokers without a lease, and for the pace. */
  readonly sessionTimeoutMs: number
  /** Absent where brokers have no nodes. */
  readonly isNodeReady?: NodeCheck | undefined
  /** A verdict was written. The watch that shows it may not have resumed yet. */
  readonly onVerdict?: () => void
}

/** Whether the node of a broker is ready, or unknown. Errors: StoreError. */
export type NodeCheck = (broker: Broker) => Promise<boolean>

/** Reads within one session. */
const READS_PER_SESSION = 6
/** What two failed reads in a row may be: leases age on. */
const MAX_GAP_READS = 2.5
/** From the beginning of a read until its verdicts may no longer be written: longer than a read that times out. */
const MAX_VERDICT_SESSIONS = 2.5
const REGISTRATION_GRACE_MS = 1000

export class LivenessController {
  readonly #options: LivenessOptions
  readonly #judge: LeaseJudge
  readonly #health: HealthController
  readonly #intervalMs: number
  /** The verdicts being written, by broker id. */
  readonly #writes = new Map<number, Promise<unknown>>()
  /** The nodes being read, by broker id. */
  readonly #nodeReads = new Map<number, Promise<unknown>>()
  #timer: TimerHandle | undefined
  #running: Promise<void> | undefined
  #isLeading = false
  #isClosed = false
  #isFailing = false
  #areWritesFailing = false

  constructor(options: LivenessOptions) {
    this.#options = options
    this.#health = new HealthController(options)
    this.#intervalMs = options.sessionTimeoutMs / READS_PER_SESSION
    this.#judge = new LeaseJudge({
      defaultDurationMs: options.sessionTimeoutMs,
      maxGapMs: this.#intervalMs * MAX_GAP_READS,
      registrationGraceMs: REGISTRATION_GRACE_MS,
    })
  }

  /** Begins to read. */
  start(): void {
    this.#running = this.#look()
  }

  /** Says from now on what it finds, at once if it knows of something. */
  lead(): void {
    this.#isLeading = true
    // Without a timer, a look is under way, and will say what it finds.
    if (this.#timer === undefined) return
    this.#timer.cancel()
    this.#timer = undefined
    this.#running = this.#look()
  }

  async close(): Promise<void> {
    this.#isClosed = true
    this.#timer?.cancel()
    await this.#running
    await Promise.all([...this.#writes.values(), ...this.#nodeReads.values()])
    await this.#health.close()
  }

  /**
   * Fences a broker at once whose process was seen to have ended, if `isOf` says of the acknowledged incarnation that it was
   * that process. Errors: StoreError.
   */
  async processEnded(brokerId: number, isOf: (status: BrokerStatus) => boolean): Promise<void> {
    const { store, namespace, clock } = this.#options
    for (let isSaid = false; !isSaid && !this.#isClosed;) {
      const broker = await store.get('Broker', { namespace, name: brokerObjectName(brokerId) })
      if (broker?.status === undefined || isFenced(broker) || !isOf(broker.status)) return
      const name = leaseName(brokerId)
      const lease = await store.get('Lease', { namespace, name })
      const known = judged(broker, new Map(lease === undefined ? [] : [[name, lease]]))
      this.#judge.sawEnd(known, clock.monotonicMs())
      const { incarnation } = known
      isSaid = await this.#say(broker, { brokerId, incarnation, isAlive: false, reason: 'ProcessEnded' })
    }
  }

  async #look(): Promise<void> {
    try {
      await this.#judgeAll()
      if (this.#isFailing) this.#options.logger.info({}, 'broker Leases can be read again')
      this.#isFailing = false
    } catch (error) {
      if (!(error instanceof StoreError)) throw error
      if (!this.#isFailing && !this.#isClosed) {
        this.#options.logger.warn(
          { err: error },
          'cannot read broker Leases, so no broker is fenced; check the Kubernetes API',
        )
      }
      this.#isFailing = true
    }
    if (this.#isClosed) return
    this.#timer = this.#options.timers.schedule(this.#intervalMs, () => {
      this.#timer = undefined
      this.#running = this.#look()
    })
  }

  async #judgeAll(): Promise<void> {
    const { store, namespace, clock } = this.#options
    const startMs = clock.monotonicMs()
    // A Lease that is older than its Broker can show the previous holder, but a verdict on that takes a second read.
    const [allBrokers, allLeases] = await Promise.all([store.list('Broker'), store.list('Lease')])
    const brokers = allBrokers.filter(({ status }) => {
      return status?.acknowledged !== undefined && status.acknowledged.incarnation === status.incarnation
    })
    const leases = new Map<string, Lease>()
    for (const lease of allLeases) {
      if (lease.metadata.namespace === namespace) leases.set(lease.metadata.name, lease)
    }
    const endMs = clock.monotonicMs()
    const verdicts = this.#judge.observe(
      startMs,
      endMs,
      brokers.map((broker) => judged(broker, leases)),
    )
    const observed = brokers.map((broker) => {
      const known = judged(broker, leases)
      return { broker, lease: this.#judge.stateOf(known, startMs), report: known.lease?.report }
    })
    const mayWrite = this.#isLeading && endMs - startMs <= this.#options.sessionTimeoutMs
    // Fencing goes first: both writes test the same resourceVersion.
    this.#health.observe(startMs, observed, (id) => mayWrite && !verdicts.some(({ brokerId }) => brokerId === id))
    for (const broker of brokers) if (this.#judge.isAccused(broker.spec.brokerId)) this.#readNodeInBackground(broker)
    if (!this.#isLeading) return
    // Whatever was read long ago says nothing about now.
    if (clock.monotonicMs() - startMs > this.#options.sessionTimeoutMs * MAX_VERDICT_SESSIONS) return
    for (const verdict of verdicts) {
      const broker = brokers.find(({ spec }) => spec.brokerId === verdict.brokerId)
      if (broker !== undefined) this.#writeInBackground(broker, verdict)
    }
  }

  #readNodeInBackground(broker: Broker): void {
    const { isNodeReady, clock, logger } = this.#options
    const { brokerId } = broker.spec
    if (isNodeReady === undefined || this.#nodeReads.has(brokerId)) return
    const read = isNodeReady(broker)
      .then((isReady) => this.#judge.sawNode(brokerId, isReady, clock.monotonicMs()))
      .catch((error: unknown) => {
        if (!(error instanceof StoreError)) throw error
        logger.debug({ err: error, brokerId }, "could not read a broker's node; retrying")
      })
      .finally(() => this.#nodeReads.delete(brokerId))
    this.#nodeReads.set(brokerId, read)
  }

  /** Reads do not wait for the write: a slow one would look like an outage of the store, after which all Leases age anew. */
  #writeInBackground(broker: Broker, verdict: Verdict): void {
    const { brokerId } = verdict
    if (this.#writes.has(brokerId)) return
    const write = this.#say(broker, verdict)
      .then(() => (this.#areWritesFailing = false))
      .catch((error: unknown) => {
        if (!(error instanceof StoreError)) throw error
        if (this.#areWritesFailing) return
        this.#areWritesFailing = true
        this.#options.logger.warn({ err: error, brokerId }, "a broker's Fenced condition could not be written")
      })
      .finally(() => this.#writes.delete(brokerId))
    this.#writes.set(brokerId, write)
  }

  /** Writes a verdict; false where the Broker has changed meanwhile: it is to be judged anew. Errors: StoreError. */
  async #say(broker: Broker, verdict: Verdict): Promise<boolean> {
    const { store, clock, logger } = this.#options
    const { brokerId } = verdict
    const conditions = withCondition(broker.status?.conditions, fencedCondition(verdict), clock)
    if (!(await writeConditions(store, broker, conditions))) return false
    if (verdict.isAlive) logger.info({ brokerId }, 'unfenced a broker that renews its Lease again')
    else if (isShuttingDown(broker)) logger.info({ brokerId }, 'fenced a broker after its controlled shutdown')
    else logger.warn({ brokerId, reason: verdict.reason }, 'fenced a failed broker')
    this.#options.onVerdict?.()
    return true
  }
}

function judged(broker: Broker, leases: ReadonlyMap<string, Lease>): JudgedBroker {
  const { brokerId } = broker.spec
  const incarnation = broker.status?.acknowledged?.incarnation ?? ''
  const lease = leases.get(leaseName(brokerId))
  const { spec, metadata } = lease ?? {}
  return {
    brokerId,
    incarnation,
    isFenced: isFenced(broker),
    lease: spec && {
      holder: spec.holderIdentity,
      renewTime: spec.renewTime,
      durationMs: spec.leaseDurationSeconds * 1000,
      unhealthy: metadata?.annotations?.[UNHEALTHY_ANNOTATION],
      // A new holder leaves the annotations of the previous one in place.
      report: spec.holderIdentity === incarnation ? healthReportOf(lease, incarnation) : undefined,
    },
  }
}

const MESSAGES: Readonly<Record<Verdict['reason'], string>> = {
  LeaseExpired: 'The broker did not renew its Lease in time. Check its pod and its log.',
  LeaseTaken: 'The Lease of the broker was released, or another process holds it.',
  LeaseRenewed: 'The broker renews its Lease.',
  ProcessEnded: 'The process of the broker has ended.',
}

function fencedCondition({ isAlive, reason }: Verdict): Omit<Condition, 'lastTransitionTime'> {
  return { type: FENCED_CONDITION, status: isAlive ? 'False' : 'True', reason, message: MESSAGES[reason] }
}
