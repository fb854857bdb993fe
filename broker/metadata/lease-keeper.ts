/**
 * Holds a broker's Lease: takes it over for this incarnation, and renews it while the broker is well.
 *
 * A renewal follows from a health probe and from the main loop, and tests that this incarnation still holds the Lease.
 * When another one does, this process is not the broker any more: `onLost` is called, once, and is to end it. What the
 * store does not answer changes nothing: nobody fences itself (replication rules R23, R27, R29).
 *
 * While the probe does not pass, an annotation says that the process runs: so the operator can tell a slow disk from a dead
 * broker.
 */
import type { Clock } from '../../common/clock.ts'
import type { Logger } from '../../common/logger.ts'
import type { TimerHandle, Timers } from '../../common/timers.ts'
import { brokerObjectName } from '../../crds/types/broker.ts'
import { encodeHealthReport, HEALTH_REPORT_ANNOTATION, type HealthReport } from '../../crds/rules/health-report.ts'
import {
  leaseName,
  NO_HOLDER,
  UNHEALTHY_ANNOTATION,
  VOLUME_SEQUENCE_ANNOTATION,
  type LeaseSpec,
} from '../../crds/types/lease.ts'
import type { ObjectRef } from '../../crds/types/resource.ts'
import { StoreError, type PatchOperation, type ResourceStore } from '../../store/resource-store.ts'
import type { HealthProbe } from './health-probe.ts'

export interface LeaseKeeperOptions {
  readonly store: ResourceStore
  readonly namespace: string
  readonly brokerId: number
  readonly incarnation: string
  readonly clock: Clock
  readonly timers: Timers
  readonly logger: Logger
  readonly probe: Pick<HealthProbe, 'check'>
  /** Sent with each renewal; undefined until the broker serves. */
  readonly report?: () => HealthReport | undefined
  /** Sent with each write of the annotations. */
  readonly volumeSequence?: () => string
  /** `broker.heartbeat.interval.ms`. */
  readonly heartbeatIntervalMs: number
  /** `broker.session.timeout.ms`. */
  readonly sessionTimeoutMs: number
  readonly onLost: (reason: LeaseLostError) => void
}

/** Another incarnation holds the Lease of this broker. */
export class LeaseLostError extends Error {
  override readonly name = 'LeaseLostError'
}

/** After a failure the next try comes sooner than the next renewal, so that a short outage costs no session. */
const RETRY_FRACTION = 4

export class LeaseKeeper {
  readonly #options: LeaseKeeperOptions
  readonly #ref: ObjectRef
  #timer: TimerHandle | undefined
  #renewing: Promise<void> | undefined
  #renewedMs = 0
  #contactMs: number
  #isHeld = false
  #isStopped = false
  /** Why the Lease is not renewed, as logged since the last renewal. */
  readonly #problems = new Set<string>()
  /** The annotation may be there. */
  #isMarked = false

  constructor(options: LeaseKeeperOptions) {
    this.#options = options
    this.#ref = { namespace: options.namespace, name: leaseName(options.brokerId) }
    this.#contactMs = options.clock.monotonicMs()
  }

  /** Time since the store last accepted a write of the Lease. An unhealthy broker writes it too. */
  get contactAgeMs(): number {
    return this.#options.clock.monotonicMs() - this.#contactMs
  }

  /** Takes the Lease, whoever holds it, and renews it from now on. Errors: StoreError. */
  async acquire(): Promise<void> {
    // Someone else may write it meanwhile; it is read again then.
    while (!(await this.#take()));
    this.#isHeld = true
    this.#contactMs = this.#options.clock.monotonicMs()
    this.#scheduleNext(this.#options.heartbeatIntervalMs)
  }

  /** Stops renewing: as far as others can see, the process has died. */
  close(): void {
    this.#isStopped = true
    this.#timer?.cancel()
  }

  /** Stops, and says that the process has ended in order, so that nobody waits for the Lease to lapse. */
  async release(): Promise<void> {
    this.close()
    await this.#renewing
    if (!this.#isHeld) return
    this.#isHeld = false
    const { store, incarnation, logger } = this.#options
    try {
      await store.patch('Lease', this.#ref, [
        { op: 'test', path: '/spec/holderIdentity', value: incarnation },
        { op: 'replace', path: '/spec/holderIdentity', value: NO_HOLDER },
        this.#annotate({}),
      ])
    } catch (error) {
      if (!(error instanceof StoreError)) throw error
      logger.warn({ err: error }, 'could not release the Lease; it will expire')
    }
  }

  /** Whether the Lease is this incarnation's now. */
  async #take(): Promise<boolean> {
    const { store } = this.#options
    const spec = this.#nextSpec()
    try {
      const lease = await store.get('Lease', this.#ref)
      if (lease === undefined) await store.create({ kind: 'Lease', metadata: this.#ref, spec })
      else {
        await store.patch('Lease', this.#ref, [
          { op: 'test', path: '/metadata/resourceVersion', value: lease.metadata.resourceVersion },
          { op: 'replace', path: '/spec', value: spec },
        ])
      }
      this.#isMarked = lease?.metadata.annotations?.[UNHEALTHY_ANNOTATION] !== undefined
      return true
    } catch (error) {
      if (!(error instanceof StoreError) || !isDecidedByOthers(error)) throw error
      return false
    }
  }

  #scheduleNext(delayMs: number): void {
    if (this.#isStopped) return
    // A registration that failed half-way acquires again.
    this.#timer?.cancel()
    this.#timer = this.#options.timers.schedule(delayMs, () => {
      this.#renewing = this.#renewNow().finally(() => {
        this.#renewing = undefined
      })
    })
  }

  async #renewNow(): Promise<void> {
    const { clock, heartbeatIntervalMs, logger } = this.#options
    const startMs = clock.monotonicMs()
    let isRenewed = false
    try {
      const isHealthy = await this.#checkHealth()
      // A close may have come meanwhile.
      if (this.#isStopped) return
      if (isHealthy) await this.#renew()
      isRenewed = isHealthy
    } catch (error) {
      if (error instanceof LeaseLostError) {
        this.#end(error)
        return
      }
      this.#warnOnce({ err: error }, "could not renew the broker's Lease; check the Kubernetes API")
    }
    if (isRenewed && this.#problems.size > 0) {
      logger.info({}, "the broker's Lease is renewed again")
      this.#problems.clear()
    }
    const elapsedMs = clock.monotonicMs() - startMs
    const intervalMs = isRenewed ? heartbeatIntervalMs : heartbeatIntervalMs / RETRY_FRACTION
    this.#scheduleNext(Math.max(0, intervalMs - elapsedMs))
  }

  #warnOnce(fields: object, problem: string): void {
    if (!this.#problems.has(problem)) this.#options.logger.warn(fields, problem)
    this.#problems.add(problem)
  }

  #end(reason: LeaseLostError): void {
    // A probe that hangs may be found out twice.
    if (!this.#isHeld) return
    this.close()
    this.#isHeld = false
    this.#options.onLost(reason)
  }

  /** Says so for as long as the probe takes too long. Returns whether it passed. */
  async #checkHealth(): Promise<boolean> {
    const { probe, timers, heartbeatIntervalMs } = this.#options
    let timer: TimerHandle | undefined
    let saying: Promise<void> | undefined
    const sayLater = (): void => {
      timer = timers.schedule(heartbeatIntervalMs, () => {
        if (this.#isStopped) return
        this.#warnOnce(
          { waitedMs: heartbeatIntervalMs },
          'the disk check is slow, so the broker reports DiskFailed; check its volume, and whether it gets enough CPU',
        )
        saying = this.#sayUnhealthy()
        sayLater()
      })
    }
    sayLater()
    try {
      await probe.check()
      return true
    } catch (error) {
      if (!this.#isStopped)
        this.#warnOnce({ err: error }, 'the disk check failed, so the broker reports DiskFailed; check its volume')
      await saying
      await this.#sayUnhealthy()
      return false
    } finally {
      timer?.cancel()
      await saying
    }
  }

  async #sayUnhealthy(): Promise<void> {
    const annotations = { [UNHEALTHY_ANNOTATION]: this.#nextSpec().renewTime }
    this.#isMarked = true
    try {
      await this.#write([this.#annotate(annotations)])
    } catch (error) {
      if (error instanceof LeaseLostError) this.#end(error)
      else if (!(error instanceof StoreError)) throw error
    }
  }

  /** Errors: StoreError for an outage, {@link LeaseLostError}. */
  async #renew(): Promise<void> {
    const { renewTime } = this.#nextSpec()
    const renewal = { op: 'replace', path: '/spec/renewTime', value: renewTime } as const
    const report = this.#options.report?.()
    const value = report && { [HEALTH_REPORT_ANNOTATION]: encodeHealthReport(this.#options.incarnation, report) }
    const annotation = this.#annotate(value ?? {})
    if (this.#isMarked || report !== undefined) await this.#write([renewal, annotation])
    else await this.#write([renewal])
    this.#isMarked = false
  }

  /** Replaces all annotations. */
  #annotate(annotations: Readonly<Record<string, string>>): PatchOperation {
    const sequence = this.#options.volumeSequence?.()
    const value = { ...annotations, ...(sequence !== undefined && { [VOLUME_SEQUENCE_ANNOTATION]: sequence }) }
    return { op: 'add', path: '/metadata/annotations', value }
  }

  /** Changes the Lease while it is held. Errors: StoreError for an outage, {@link LeaseLostError}. */
  async #write(operations: readonly PatchOperation[]): Promise<void> {
    const { store, incarnation } = this.#options
    try {
      const test = { op: 'test', path: '/spec/holderIdentity', value: incarnation } as const
      await store.patch('Lease', this.#ref, [test, ...operations])
      this.#contactMs = this.#options.clock.monotonicMs()
    } catch (error) {
      if (!(error instanceof StoreError) || !isDecidedByOthers(error)) throw error
      await this.#explain(error)
    }
  }

  /** After a refused renewal: who holds the Lease? */
  async #explain(refusal: StoreError): Promise<void> {
    const { store, incarnation, brokerId, namespace } = this.#options
    const lease = await store.get('Lease', this.#ref)
    if (lease?.spec.holderIdentity === incarnation) throw refusal
    if (lease !== undefined) throw this.#lost(lease.spec.holderIdentity)
    // Someone removed it. It is made again, unless a successor has registered, which is about to do so itself.
    const broker = await store.get('Broker', { namespace, name: brokerObjectName(brokerId) })
    const registered = broker?.status?.incarnation
    if (registered !== undefined && registered !== incarnation) throw this.#lost(registered)
    await store.create({ kind: 'Lease', metadata: this.#ref, spec: this.#nextSpec() })
  }

  #lost(holder: string): LeaseLostError {
    const { brokerId, incarnation } = this.#options
    return new LeaseLostError(
      `broker ${brokerId} was taken over by another process (${holder || 'none'} holds the Lease, not ${incarnation}); this process must exit`,
    )
  }

  /** Each has another time, also where the wall clock stands or goes back. */
  #nextSpec(): LeaseSpec {
    const { clock, incarnation, sessionTimeoutMs } = this.#options
    this.#renewedMs = Math.max(Math.floor(clock.wallMs()), this.#renewedMs + 1)
    return {
      holderIdentity: incarnation,
      leaseDurationSeconds: Math.max(1, Math.ceil(sessionTimeoutMs / 1000)),
      renewTime: new Date(this.#renewedMs).toISOString().replace('Z', '000Z'),
    }
  }
}

/** The write was refused for what the store holds, not for want of the store. */
function isDecidedByOthers({ reason }: StoreError): boolean {
  return reason === 'Invalid' || reason === 'Conflict' || reason === 'NotFound' || reason === 'AlreadyExists'
}
