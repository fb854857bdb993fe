/**
 * Which brokers to route around because they are cut off from their peers (rule R36 of docs/design/replication.md).
 * Pure: it knows only the reports and times that it is given.
 *
 *  1. A link is broken if either end reports the other as unreachable, and both ends have a fresh report.
 *  2. Brokers are set aside, most broken links first, until the rest is fully connected.
 *  3. Unless the rest is a majority of the unfenced brokers, nothing changes.
 *  4. A broker is isolated after it has been set aside for a third of a session with both ends of its links agreeing,
 *     or for a whole session otherwise. A broker that was merely paused accuses nobody, so it gets the longer time.
 *  5. It is released after two sessions without being set aside. The wait doubles with each relapse.
 */
export interface ReportingBroker {
  readonly brokerId: number
  readonly isIsolated: boolean
  /** Undefined without a fresh report: the broker is starting, paused, dead, or too old to send one. */
  readonly unreachable: readonly number[] | undefined
}

export interface IsolationVerdict {
  readonly isIsolated: boolean
  /** Peers to which its link is broken. For a broker that is not isolated, only those that isolation cannot avoid. */
  readonly cutFrom: readonly number[]
}

type Finding = 'unknown' | 'connected' | 'setAside' | 'noMajority'

interface Track {
  finding: Finding
  sinceMs: number
  /** Links recover one by one, so the end of a cut among all brokers resembles the isolation of the last. */
  isAfterNoMajority: boolean
  wasIsolated: boolean
  lastIsolatedMs: number
  holdSessions: number
}

const MUTUAL_SESSIONS = 1 / 3
const ONE_SIDED_SESSIONS = 1
const RECOVERING_SESSIONS = 2
const MIN_HOLD_SESSIONS = 2
const MAX_HOLD_SESSIONS = 10
/** Another isolation within this time is a relapse. */
const RELAPSE_SESSIONS = 100

export class IsolationJudge {
  readonly #sessionMs: number
  readonly #tracks = new Map<number, Track>()
  #lastReadMs = -Infinity

  constructor(sessionTimeoutMs: number) {
    this.#sessionMs = sessionTimeoutMs
  }

  /** Takes one consistent read of all unfenced brokers, and returns the state that each should have. */
  observe(nowMs: number, brokers: readonly ReportingBroker[]): ReadonlyMap<number, IsolationVerdict> {
    const links = brokenLinks(brokers)
    const aside = setAside(links, brokers.length)
    const isAfterGap = nowMs - this.#lastReadMs > 2 * this.#sessionMs
    this.#lastReadMs = nowMs
    for (const brokerId of this.#tracks.keys()) {
      if (isAfterGap || !brokers.some((broker) => broker.brokerId === brokerId)) this.#tracks.delete(brokerId)
    }
    const verdicts = new Map<number, IsolationVerdict>()
    for (const broker of brokers) {
      const peers = links.get(broker) ?? []
      const finding = findingOf(broker, brokers, links, aside)
      const { sinceMs, holdSessions, isAfterNoMajority } = this.#track(broker, finding, nowMs)
      const sessions = (nowMs - sinceMs) / this.#sessionMs
      const isMutual = peers.every((peer) => accuses(broker, peer) && accuses(peer, broker))
      const confirmSessions = isMutual ? MUTUAL_SESSIONS : ONE_SIDED_SESSIONS
      const isConfirmed = sessions >= (isAfterNoMajority ? RECOVERING_SESSIONS : confirmSessions)
      const isIsolated = broker.isIsolated
        ? finding !== 'connected' || sessions < holdSessions
        : finding === 'setAside' && isConfirmed
      const isCut = isIsolated || (finding === 'noMajority' && sessions >= ONE_SIDED_SESSIONS)
      verdicts.set(broker.brokerId, { isIsolated, cutFrom: isCut ? peers.map(({ brokerId }) => brokerId) : [] })
    }
    // The cut has moved: brokers that only wait out their hold are needed for the majority.
    if ([...verdicts.values()].filter(({ isIsolated }) => isIsolated).length * 2 > brokers.length) {
      for (const [brokerId, { finding }] of this.#tracks) {
        if (finding === 'connected') verdicts.set(brokerId, { isIsolated: false, cutFrom: [] })
      }
    }
    return verdicts
  }

  #track({ brokerId, isIsolated }: ReportingBroker, finding: Finding, nowMs: number): Track {
    const track = this.#tracks.get(brokerId) ?? {
      finding,
      sinceMs: nowMs,
      isAfterNoMajority: false,
      wasIsolated: false,
      lastIsolatedMs: -Infinity,
      holdSessions: MIN_HOLD_SESSIONS,
    }
    this.#tracks.set(brokerId, track)
    if (track.finding !== finding) {
      track.isAfterNoMajority = track.finding === 'noMajority'
      track.sinceMs = nowMs
      track.finding = finding
    }
    if (isIsolated && !track.wasIsolated) {
      const isRelapse = nowMs - track.lastIsolatedMs < RELAPSE_SESSIONS * this.#sessionMs
      track.holdSessions = isRelapse ? Math.min(2 * track.holdSessions, MAX_HOLD_SESSIONS) : MIN_HOLD_SESSIONS
    }
    track.wasIsolated = isIsolated
    if (isIsolated) track.lastIsolatedMs = nowMs
    return track
  }
}

/** For each broker with a fresh report, the peers to which its link is broken. */
type Links = ReadonlyMap<ReportingBroker, readonly ReportingBroker[]>

function accuses(broker: ReportingBroker, peer: ReportingBroker): boolean {
  return broker !== peer && broker.unreachable?.includes(peer.brokerId) === true
}

function brokenLinks(brokers: readonly ReportingBroker[]): Links {
  const reporting = brokers.filter(({ unreachable }) => unreachable !== undefined)
  return new Map(reporting.map((a) => [a, reporting.filter((b) => accuses(a, b) || accuses(b, a))]))
}

/** Steps 2 and 3; undefined without a majority. A tie goes to a broker that is isolated already, then the highest id. */
function setAside(links: Links, brokerCount: number): ReadonlySet<ReportingBroker> | undefined {
  const aside = new Set<ReportingBroker>()
  for (;;) {
    const [worst] = [...links]
      .map(([broker, peers]) => ({ broker, count: peers.filter((peer) => !aside.has(peer)).length }))
      .filter(({ broker, count }) => count > 0 && !aside.has(broker))
      .sort(
        (a, b) =>
          b.count - a.count ||
          Number(b.broker.isIsolated) - Number(a.broker.isIsolated) ||
          b.broker.brokerId - a.broker.brokerId,
      )
    if (worst === undefined) return aside
    aside.add(worst.broker)
    if ((links.size - aside.size) * 2 <= brokerCount) return undefined
  }
}

function findingOf(
  broker: ReportingBroker,
  brokers: readonly ReportingBroker[],
  links: Links,
  aside: ReadonlySet<ReportingBroker> | undefined,
): Finding {
  const peers = links.get(broker)
  // An isolated broker that was rolled back to a version without reports must still be released.
  if (peers === undefined) return brokers.some((peer) => accuses(peer, broker)) ? 'unknown' : 'connected'
  if (aside === undefined) return peers.length > 0 ? 'noMajority' : 'connected'
  return aside.has(broker) ? 'setAside' : 'connected'
}
