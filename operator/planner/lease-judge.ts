/**
 * Which brokers are dead, by their leases. Pure: it knows what it was shown, and the judge's own monotonic clock.
 *
 * - A lease ages from the first read that showed its renewal, and only while reads succeed: after a gap between reads all
 *   start anew. No wall clock is compared. A missing lease ages as well.
 * - After such a gap, which may have been an outage of the store, each lease gets as long as the gap was, and a minute at most, for
 *   its first renewal: what had to try again all the time does so after ever longer pauses. On Kubernetes these are the proxies of
 *   the nodes, which lead brokers to the API server.
 * - A broker is dead when a consistent read still shows the old renewal after the lease's duration. If more than a third of
 *   the brokers, and more than one, have missed renewals together, one more duration is waited: it may be the store.
 * - Nobody is declared dead for a lapsed lease while all have missed renewals: there is no one to take over.
 * - Whatever gaps the reads had, a broker is dead if its peers witness that: they have renewed since its lease ran out, and
 *   report it as unreachable. That takes a connected majority of the others, or any of them while its node stays not ready.
 * - Of those that still run and have lapsed for an unhealthy disk, at most one is declared dead in one duration: what they
 *   carry moves to others, whose disks have to bear it.
 * - Another holder is the end of the incarnation, unless the new one registers in a moment: its acknowledgement then does
 *   all that is to be done.
 * - A fenced broker is alive once its lease was seen to be renewed by the same incarnation.
 * - Others may see sooner that a process has ended ({@link LeaseJudge.sawEnd}). Were they wrong, its next renewal shows that.
 *
 * See rules R23, R24, R27 and R38 of docs/design/replication.md.
 */
import type { HealthReport } from '../../crds/rules/health-report.ts'

export interface JudgedBroker {
  readonly brokerId: number
  /** The incarnation that was acknowledged. */
  readonly incarnation: string
  readonly isFenced: boolean
  /** Undefined where there is none. */
  readonly lease: JudgedLease | undefined
}

export interface JudgedLease {
  readonly holder: string
  /** Another text means another renewal; nothing else is read from it. */
  readonly renewTime: string
  readonly durationMs: number
  /** Another text is another sign that the holder runs, but is not well. */
  readonly unhealthy: string | undefined
  /** What came with the renewal. */
  readonly report?: HealthReport | undefined
}

export interface Verdict {
  readonly brokerId: number
  readonly incarnation: string
  readonly isAlive: boolean
  readonly reason: 'LeaseExpired' | 'LeaseTaken' | 'LeaseRenewed' | 'ProcessEnded'
}

export interface LeaseState {
  /** In lease durations: 1 or more has expired. Negative during the grace period after an outage of the store. */
  readonly age: number
  /** A renewal was seen recently, so what came with it is current. */
  readonly isFresh: boolean
  /** The holder runs, but its health probe fails. */
  readonly isUnhealthy: boolean
}

export interface LeaseJudgeOptions {
  /** How long a lease that is missing counts. */
  readonly defaultDurationMs: number
  /** The longest time between two reads over which leases age. */
  readonly maxGapMs: number
  /** How long a new holder of a lease has to register. */
  readonly registrationGraceMs: number
}

interface Track {
  readonly incarnation: string
  renewal: string
  /** When a read first showed this renewal; after a gap between reads, when the next one is due. */
  sinceMs: number
  /** The same of another holder. */
  takenSinceMs: number | undefined
  /** When a read last showed a change of the renewal. */
  renewedMs: number
  /** When the last read began that did not show this renewal. */
  renewedAfterMs: number
  /** Peers that renew from then on are witnesses. Gaps between reads do not move it. */
  expiresMs: number
  /** Some witness reports it as unreachable, and none as reachable. */
  isAccused: boolean
  /** When its node was first and last found not ready, since this renewal. */
  nodeDown: { readonly firstMs: number; readonly lastMs: number } | undefined
  isRenewedWhileFenced: boolean
  unhealthy: string | undefined
  /** When a read first showed this sign. */
  unhealthySinceMs: number
  /** What was read before says nothing: the end of the process was seen since. */
  readonly endSeenMs: number
}

/** So long nobody pauses before the next try, in Kubernetes' own clients. */
const MAX_RETURN_MS = 60_000

/** A renewal that is this part of the duration late was missed: renewals come three times as often. */
const SUSPECT_PART = 2 / 3
/** Until then, a broker's next renewal may be on its way. */
const OVERDUE_PART = 1 / 2

export class LeaseJudge {
  readonly #options: LeaseJudgeOptions
  readonly #tracks = new Map<number, Track>()
  #lastReadMs = -Infinity
  #lastStartMs = -Infinity
  /** Who was declared dead last although it runs. */
  #lastSlow: { readonly brokerId: number; readonly atMs: number } | undefined

  constructor(options: LeaseJudgeOptions) {
    this.#options = options
  }

  /**
   * Takes a consistent read of all acknowledged brokers and of their leases, which began at `startMs` and ended at
   * `endMs`; says who should be fenced and is not, and who is fenced and should not be.
   */
  observe(startMs: number, endMs: number, brokers: readonly JudgedBroker[]): Verdict[] {
    const sinceReadMs = endMs - this.#lastReadMs
    const gapMs = sinceReadMs > this.#options.maxGapMs ? sinceReadMs : 0
    this.#lastReadMs = endMs
    const known = new Set(brokers.map(({ brokerId }) => brokerId))
    for (const brokerId of this.#tracks.keys()) if (!known.has(brokerId)) this.#tracks.delete(brokerId)
    const current = brokers.filter(({ brokerId }) => (this.#tracks.get(brokerId)?.endSeenMs ?? -Infinity) < startMs)
    for (const broker of current) this.#track(broker, endMs, gapMs)
    this.#lastStartMs = startMs
    const lapsed = this.#lapsed(current, startMs).union(this.#witnessed(current, startMs))
    const verdicts: Verdict[] = []
    for (const broker of current) {
      const { brokerId, incarnation } = broker
      if (broker.isFenced) {
        if (this.#isBack(broker)) verdicts.push({ brokerId, incarnation, isAlive: true, reason: 'LeaseRenewed' })
      } else if (this.#isTaken(broker, startMs)) {
        verdicts.push({ brokerId, incarnation, isAlive: false, reason: 'LeaseTaken' })
      } else if (lapsed.has(brokerId)) {
        verdicts.push({ brokerId, incarnation, isAlive: false, reason: 'LeaseExpired' })
      }
    }
    return verdicts
  }

  /** The state of a broker's lease after the read that began at `nowMs`. */
  stateOf(broker: JudgedBroker, nowMs: number): LeaseState {
    const { sinceMs = nowMs, renewedMs = -Infinity } = this.#tracks.get(broker.brokerId) ?? {}
    const durationMs = this.#durationMs(broker)
    return {
      age: (nowMs - sinceMs) / durationMs,
      isFresh: broker.lease?.holder === broker.incarnation && nowMs - renewedMs < durationMs * SUSPECT_PART,
      isUnhealthy: this.#isRunning(broker, nowMs),
    }
  }

  /** Takes a lease as it was read after its holder's process was seen to have ended: only another renewal shows life. */
  sawEnd(broker: JudgedBroker, nowMs: number): void {
    this.#tracks.set(broker.brokerId, this.#newTrack(broker, nowMs, nowMs))
  }

  /** Whether the state of the broker's node can decide its verdict. */
  isAccused(brokerId: number): boolean {
    return this.#tracks.get(brokerId)?.isAccused === true
  }

  /** Takes what Kubernetes has just said of an accused broker's node. */
  sawNode(brokerId: number, isReady: boolean, nowMs: number): void {
    const track = this.#tracks.get(brokerId)
    if (track === undefined) return
    track.nodeDown = isReady ? undefined : { firstMs: track.nodeDown?.firstMs ?? nowMs, lastMs: nowMs }
  }

  #track(broker: JudgedBroker, nowMs: number, gapMs: number): void {
    const { brokerId, incarnation, isFenced, lease } = broker
    const renewal = renewalOf(lease)
    const isTaken = lease !== undefined && lease.holder !== incarnation
    const before = this.#tracks.get(brokerId)
    if (before?.incarnation !== incarnation) {
      this.#tracks.set(brokerId, this.#newTrack(broker, nowMs, -Infinity))
      return
    }
    const isRenewed = before.renewal !== renewal && lease !== undefined
    // What was renewed within the gap may have been so before the outage.
    if (isRenewed || (gapMs > 0 && !isFenced)) before.sinceMs = nowMs + Math.min(gapMs, MAX_RETURN_MS)
    if (isRenewed) {
      before.renewedMs = nowMs
      before.renewedAfterMs = this.#lastStartMs
      // The last renewal before an outage is often first seen after it, so it counts from the earliest time that it can have.
      before.expiresMs = Math.max(nowMs, this.#lastStartMs + this.#durationMs(broker))
    }
    before.renewal = renewal
    if (before.unhealthy !== lease?.unhealthy) before.unhealthySinceMs = nowMs
    before.unhealthy = lease?.unhealthy
    if (!isTaken) before.takenSinceMs = undefined
    else if (before.takenSinceMs === undefined || gapMs > 0) before.takenSinceMs = nowMs
    before.isRenewedWhileFenced = isFenced && (before.isRenewedWhileFenced || isRenewed)
  }

  /** Those whose leases have run out, and whom others can replace. */
  #lapsed(brokers: readonly JudgedBroker[], nowMs: number): ReadonlySet<number> {
    const unfenced = brokers.filter((broker) => !broker.isFenced && !this.#isTaken(broker, nowMs))
    const ageOf = (broker: JudgedBroker): number => this.stateOf(broker, nowMs).age
    const suspects = unfenced.filter((broker) => ageOf(broker) >= SUSPECT_PART)
    if (suspects.length === unfenced.length) return new Set()
    const isTogether = suspects.length > 1 && suspects.length * 3 > unfenced.length
    // Those who lapse together are judged together, once the first of them has waited long enough.
    const isDue = !isTogether || suspects.some((broker) => ageOf(broker) >= 2)
    const lapsed = suspects.filter((broker) => isDue && ageOf(broker) >= (isTogether ? 1 + SUSPECT_PART : 1))
    const running = lapsed.filter((broker) => this.#isRunning(broker, nowMs))
    const spared = new Set(running.filter((broker) => !this.#maySlowDie(broker, nowMs)))
    return new Set(lapsed.filter((broker) => !spared.has(broker)).map(({ brokerId }) => brokerId))
  }

  /** Those whose death their peers witness. */
  #witnessed(brokers: readonly JudgedBroker[], nowMs: number): ReadonlySet<number> {
    const unfenced = brokers.filter(({ isFenced }) => !isFenced)
    const ids = new Set(unfenced.map(({ brokerId }) => brokerId))
    const isMajorityOfOthers = (count: number): boolean => count * 2 > ids.size - 1
    const isConnected = ({ reachable }: HealthReport): boolean =>
      isMajorityOfOthers(1 + reachable.filter((peerId) => ids.has(peerId)).length)
    const dead = new Set<number>()
    for (const broker of brokers) {
      const { brokerId } = broker
      const track = this.#tracks.get(brokerId)
      if (track === undefined) continue
      const durationMs = this.#durationMs(broker)
      const isOverdue = !broker.isFenced && nowMs - track.renewedMs >= durationMs * OVERDUE_PART
      const reports = isOverdue ? this.#reportsSince(track.expiresMs, unfenced) : []
      const accusations = reports.filter(({ unreachable }) => unreachable.includes(brokerId))
      track.isAccused = accusations.length > 0 && !reports.some(({ reachable }) => reachable.includes(brokerId))
      if (!track.isAccused) track.nodeDown = undefined
      // After an outage of the API, any node can look not ready for a moment.
      const isNodeDown = track.nodeDown !== undefined && track.nodeDown.lastMs - track.nodeDown.firstMs >= durationMs
      if (!isNodeDown && !isMajorityOfOthers(accusations.filter(isConnected).length)) continue
      track.sinceMs = Math.min(track.sinceMs, track.expiresMs - durationMs)
      dead.add(brokerId)
    }
    return dead
  }

  /** The reports of those who are known to have renewed after that time. */
  #reportsSince(sinceMs: number, brokers: readonly JudgedBroker[]): HealthReport[] {
    return brokers.flatMap(({ brokerId, lease }) => {
      const { renewedAfterMs = -Infinity } = this.#tracks.get(brokerId) ?? {}
      return lease?.report !== undefined && renewedAfterMs >= sinceMs ? [lease.report] : []
    })
  }

  /** It has said a short while ago that it runs, and is not well. */
  #isRunning({ brokerId, lease }: JudgedBroker, nowMs: number): boolean {
    const track = this.#tracks.get(brokerId)
    return lease?.unhealthy !== undefined && track !== undefined && nowMs - track.unhealthySinceMs < lease.durationMs
  }

  /** One in each duration; the same one again if the verdict was not heard. */
  #maySlowDie({ brokerId, lease }: JudgedBroker, nowMs: number): boolean {
    const last = this.#lastSlow
    if (last !== undefined && nowMs - last.atMs < (lease?.durationMs ?? 0)) return last.brokerId === brokerId
    this.#lastSlow = { brokerId, atMs: nowMs }
    return true
  }

  #isTaken({ brokerId }: JudgedBroker, nowMs: number): boolean {
    const sinceMs = this.#tracks.get(brokerId)?.takenSinceMs
    return sinceMs !== undefined && nowMs - sinceMs >= this.#options.registrationGraceMs
  }

  #isBack({ brokerId, incarnation, lease }: JudgedBroker): boolean {
    return lease?.holder === incarnation && this.#tracks.get(brokerId)?.isRenewedWhileFenced === true
  }

  #durationMs({ lease }: JudgedBroker): number {
    return lease?.durationMs ?? this.#options.defaultDurationMs
  }

  #newTrack(broker: JudgedBroker, nowMs: number, endSeenMs: number): Track {
    const { incarnation, lease } = broker
    return {
      incarnation,
      renewal: renewalOf(lease),
      sinceMs: nowMs,
      takenSinceMs: lease !== undefined && lease.holder !== incarnation ? nowMs : undefined,
      renewedMs: -Infinity,
      renewedAfterMs: -Infinity,
      expiresMs: nowMs + this.#durationMs(broker),
      isAccused: false,
      nodeDown: undefined,
      isRenewedWhileFenced: false,
      unhealthy: lease?.unhealthy,
      unhealthySinceMs: nowMs,
      endSeenMs,
    }
  }
}

function renewalOf(lease: JudgedLease | undefined): string {
  return lease === undefined ? '' : `${lease.holder} ${lease.renewTime}`
}
