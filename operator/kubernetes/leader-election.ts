import type { Clock } from '../../common/clock.ts'
import type { Logger } from '../../common/logger.ts'
import type { TimerHandle, Timers } from '../../common/timers.ts'
import type { ApiClient, ApiKind } from '../../store/kubernetes/api-client.ts'
import { NO_HOLDER, type LeaseSpec } from '../../crds/types/lease.ts'
import type { ObjectRef } from '../../crds/types/resource.ts'
import { StoreError, type PatchOperation } from '../../store/resource-store.ts'
import type { LiveObject } from './api.ts'

/**
 * Which replica of the operator leads, by a Lease.
 *
 * - Nobody's wall clock is trusted: a replica takes the Lease over when it has itself seen no change of it for its whole
 *   duration. Only the time between two successful reads in a row counts: an outage of the API costs nobody the leadership,
 *   and one that keeps coming back does not keep a dead leader (replication rule R39).
 * - The leader leads until it sees that another holds the Lease. Without the API it can do nothing, and goes on as it was when
 *   the API is back. So two may lead for a moment: everything that the controllers write tests what it was decided on.
 * - Tries are paced from start to start, so a slow write is followed by the next at once. A takeover is an equally slow write
 *   that tests the version, and so loses to a leader whose renewals land.
 * - In an orderly stop the Lease is given up, so that the other takes over at once.
 * - A container that starts again in its pod goes on as the leader at once, if the one before led: that one has ended.
 */
export interface LeaderElectionOptions {
  readonly api: ApiClient
  readonly lease: ObjectRef
  /** Of this process, and no other, ever. */
  readonly identity: string
  /** How the identities begin of those that have ended when this process runs: the earlier ones of its pod. */
  readonly predecessors?: string | undefined
  readonly clock: Clock
  readonly timers: Timers
  readonly logger: Logger
  readonly onGain: () => void
  /** What was begun is to stop; it may go on for the moment that this takes. */
  readonly onLoss: () => void
}

/** Less than brokers have: when a node dies with a broker and the leader, the next one is there to judge the broker. */
const DURATION_SECONDS = 5
const TRY_EVERY_MS = 1500
/** A read that hangs and then succeeds is an outage too, in which the leader could not renew. */
const MAX_COUNTED_MS = 2500

interface OperatorLease extends LiveObject {
  readonly spec: LeaseSpec & { readonly leaseTransitions?: number }
}

const LEASE: ApiKind<OperatorLease> = { apiVersion: 'coordination.k8s.io/v1', kind: 'Lease', plural: 'leases' }

export class LeaderElection {
  readonly #options: LeaderElectionOptions
  #timer: TimerHandle | undefined
  #running: Promise<void> = Promise.resolve()
  #isLeader = false
  #isFailing = false
  #isClosed = false
  /** The Lease as it was read or written last. */
  #lease: OperatorLease | undefined
  /** For how long it has been seen as it is. */
  #unchangedMs = 0
  /** When the last read ended; undefined after a failure. */
  #readMs: number | undefined
  #contactMs: number

  constructor(options: LeaderElectionOptions) {
    this.#options = options
    this.#contactMs = options.clock.monotonicMs()
  }

  /** Time since the Lease was last renewed or, by a standby, read. */
  get contactAgeMs(): number {
    return this.#options.clock.monotonicMs() - this.#contactMs
  }

  get isLeader(): boolean {
    return this.#isLeader
  }

  start(): void {
    this.#running = this.#try()
  }

  /** Ends the leadership, after {@link LeaderElectionOptions.onLoss}, and gives the Lease to whoever wants it. */
  async close(stopped: () => Promise<void>): Promise<void> {
    this.#isClosed = true
    this.#timer?.cancel()
    await this.#running
    // It may have taken the Lease just now, and never led.
    const mayHoldLease = this.#isLeader || this.#lease?.spec.holderIdentity === this.#options.identity
    this.#lose()
    await stopped()
    if (!mayHoldLease) return
    try {
      const lease = await this.#read()
      if (lease?.spec.holderIdentity === this.#options.identity) await this.#write(lease, NO_HOLDER)
    } catch (error) {
      if (!(error instanceof StoreError)) throw error
      this.#options.logger.info({ err: error }, 'could not release the leader election Lease; it will expire')
    }
  }

  async #try(): Promise<void> {
    const { clock, logger, timers } = this.#options
    const startMs = clock.monotonicMs()
    try {
      if (await this.#holds()) this.#gain()
      else this.#lose()
      this.#contactMs = clock.monotonicMs()
      if (this.#isFailing) logger.info({ isLeader: this.#isLeader }, 'the leader election Lease can be read again')
      this.#isFailing = false
    } catch (error) {
      if (!(error instanceof StoreError)) throw error
      if (!this.#isFailing) {
        logger.warn(
          { err: error, isLeader: this.#isLeader },
          'could not read or renew the leader election Lease; retrying',
        )
      }
      this.#isFailing = true
      this.#readMs = undefined
    }
    if (this.#isClosed) return
    this.#timer = timers.schedule(this.#pauseMs(clock.monotonicMs() - startMs), () => {
      this.#running = this.#try()
    })
  }

  /** Takes or renews the Lease, if that is due; whether this process holds it now. Errors: StoreError. */
  async #holds(): Promise<boolean> {
    const { identity, predecessors, clock } = this.#options
    // A leader that knows the Lease only writes it.
    if (this.#isLeader && this.#lease !== undefined && (await this.#take())) return true
    const lease = await this.#read()
    const isSame = lease?.metadata.resourceVersion === this.#lease?.metadata.resourceVersion
    const nowMs = clock.monotonicMs()
    this.#unchangedMs = isSame ? this.#unchangedMs + Math.min(nowMs - (this.#readMs ?? nowMs), MAX_COUNTED_MS) : 0
    this.#readMs = nowMs
    this.#lease = lease
    const holder = lease?.spec.holderIdentity ?? NO_HOLDER
    const hasEnded = holder === NO_HOLDER || (predecessors !== undefined && holder.startsWith(predecessors))
    const isFree = hasEnded || holder === identity || this.#leftMs() <= 0
    return isFree && (await this.#take())
  }

  /** What the Lease that was read last has left, if nobody renews it. */
  #leftMs(): number {
    return durationMs(this.#lease) - this.#unchangedMs
  }

  #pauseMs(elapsedMs: number): number {
    const pauseMs = Math.max(0, TRY_EVERY_MS - elapsedMs)
    const leftMs = this.#leftMs()
    return this.#isLeader || this.#isFailing || leftMs <= 0 ? pauseMs : Math.min(pauseMs, leftMs)
  }

  /** Writes the Lease as its holder; false where it is no longer as it was known. Errors: StoreError. */
  async #take(): Promise<boolean> {
    try {
      this.#lease = await this.#write(this.#lease, this.#options.identity)
      return true
    } catch (error) {
      if (error instanceof StoreError && TAKEN.has(error.reason)) return false
      throw error
    }
  }

  async #read(): Promise<OperatorLease | undefined> {
    const { api, lease } = this.#options
    return await api.get(LEASE, lease)
  }

  async #write(lease: OperatorLease | undefined, holderIdentity: string): Promise<OperatorLease> {
    const { api, lease: ref, clock } = this.#options
    const now = new Date(clock.wallMs()).toISOString().replace('Z', '000Z')
    const isNew = lease?.spec.holderIdentity !== holderIdentity && holderIdentity !== NO_HOLDER
    const spec = {
      ...lease?.spec,
      holderIdentity,
      leaseDurationSeconds: DURATION_SECONDS,
      renewTime: now,
      ...(isNew && { acquireTime: now, leaseTransitions: (lease?.spec.leaseTransitions ?? -1) + 1 }),
    }
    const options = { isUrgent: true }
    if (lease === undefined) {
      const { apiVersion, kind } = LEASE
      const created = { apiVersion, kind, metadata: ref, spec }
      return await api.create(LEASE, created, options)
    }
    const operations: readonly PatchOperation[] = [
      { op: 'test', path: '/metadata/resourceVersion', value: lease.metadata.resourceVersion },
      { op: 'add', path: '/spec', value: spec },
    ]
    return await api.patch(LEASE, ref, operations, options)
  }

  #gain(): void {
    if (this.#isLeader || this.#isClosed) return
    this.#isLeader = true
    this.#options.logger.info({ identity: this.#options.identity }, 'became the leader')
    this.#options.onGain()
  }

  #lose(): void {
    if (!this.#isLeader) return
    this.#isLeader = false
    if (!this.#isClosed) this.#options.logger.warn({}, 'lost the leadership')
    this.#options.onLoss()
  }
}

function durationMs(lease: OperatorLease | undefined): number {
  return (lease?.spec.leaseDurationSeconds ?? DURATION_SECONDS) * 1000
}

const TAKEN: ReadonlySet<string> = new Set(['Conflict', 'Invalid', 'AlreadyExists', 'NotFound'])
