import { hash } from 'node:crypto'
import { memoized } from '../../common/memoized.ts'
import { isDown, isIsolated, problemOf } from '../../crds/rules/broker-health.ts'
import {
  FENCED_CONDITION,
  isFenced,
  isShuttingDown,
  rackOf,
  type Broker,
  type ReplicaLogEnd,
} from '../../crds/types/broker.ts'
import { FENCED_EPOCH, type PartitionEntry } from '../../crds/types/partition-slice.ts'
import type { PlacementBroker } from '../planner/placement.ts'
import type { RecoveryFacts } from '../planner/recovery.ts'
import type { Liveness, ReplicaFacts } from '../planner/settlement.ts'

/** After a recovery, every broker reports a thousand log ends each second. */
const digestOf = memoized((report: object) => hash('sha256', JSON.stringify(report), 'base64'))

/** What placement and election need to know of the brokers, from one consistent read of them. */
export class BrokerFacts implements ReplicaFacts, RecoveryFacts {
  readonly #brokers: ReadonlyMap<number, Broker>
  /** By broker: keys of entries that it can't serve. There may be thousands, and each entry asks. */
  readonly #offline = new Map<number, ReadonlySet<string>>()
  readonly #entryFingerprints = new Map<number, string>()

  constructor(brokers: readonly Broker[]) {
    this.#brokers = new Map(brokers.map((broker) => [broker.spec.brokerId, broker]))
  }

  all(): IterableIterator<Broker> {
    return this.#brokers.values()
  }

  get(brokerId: number): Broker | undefined {
    return this.#brokers.get(brokerId)
  }

  /** The epoch under which a broker's present incarnation was acknowledged; -1 while it was not. */
  acknowledgedEpoch(brokerId: number): number {
    const status = this.#brokers.get(brokerId)?.status
    const acknowledged = status?.acknowledged
    return acknowledged !== undefined && acknowledged.incarnation === status?.incarnation
      ? acknowledged.brokerEpoch
      : FENCED_EPOCH
  }

  /** A broker whose object was removed counts as fenced; where there are no objects at all, nothing is known. */
  liveness(brokerId: number): Liveness {
    const broker = this.#brokers.get(brokerId)
    if (broker === undefined) return this.#brokers.size > 0 ? 'fenced' : 'unknown'
    if (this.acknowledgedEpoch(brokerId) === FENCED_EPOCH) return 'unknown'
    if (isFenced(broker)) return 'fenced'
    return isShuttingDown(broker) ? 'stopping' : 'live'
  }

  /** Why the broker can or cannot serve the entry `key`, to follow "broker 1". */
  describeState(brokerId: number, key: string): string {
    const broker = this.#brokers.get(brokerId)
    if (broker === undefined) return 'was removed'
    if (this.liveness(brokerId) === 'unknown') return 'is starting'
    const fenced = broker.status?.conditions?.find(({ type }) => type === FENCED_CONDITION)
    if (fenced?.status === 'True') return `is fenced (${fenced.reason})`
    if (isShuttingDown(broker)) return 'is shutting down'
    if (this.isOffline(brokerId, key)) return 'reports its replica as offline'
    return isIsolated(broker) ? 'is cut off from its peers' : 'is available'
  }

  /** The epoch that a new entry has for the broker: -1 unless it is live. */
  epoch(brokerId: number): number {
    return this.liveness(brokerId) === 'live' ? this.acknowledgedEpoch(brokerId) : FENCED_EPOCH
  }

  /** May the broker be elected for the entry `key`: live, and it has not said that it can't serve it. */
  canLead(brokerId: number, key: string): boolean {
    return this.liveness(brokerId) === 'live' && !this.isOffline(brokerId, key)
  }

  /** May the broker go on to lead the entry `key`: its own shutdown or acknowledgement decides that. */
  canStay(brokerId: number, key: string): boolean {
    return this.liveness(brokerId) !== 'fenced' && !this.isOffline(brokerId, key)
  }

  /** Whether the broker serves the entry `key`, which it leads, until another one takes over. */
  isServing(brokerId: number, key: string): boolean {
    const liveness = this.liveness(brokerId)
    return (liveness === 'live' || liveness === 'stopping') && !this.isOffline(brokerId, key)
  }

  /** The broker is to give up all its replicas: it gets no leadership back. */
  isDraining(brokerId: number): boolean {
    return this.#brokers.get(brokerId)?.spec.drain === true
  }

  /** What keeps a broker from serving the partitions that it leads, although no election will replace it. */
  leaderProblem(brokerId: number): 'down' | 'diskFull' | undefined {
    const broker = this.#brokers.get(brokerId)
    if (broker?.status?.acknowledged === undefined) return 'down'
    if (this.liveness(brokerId) === 'fenced') return undefined
    if (isDown(broker)) return 'down'
    return problemOf(broker)?.reason === 'DiskFull' ? 'diskFull' : undefined
  }

  /** Changes whenever {@link leaderProblem} may change the status of a ready topic. */
  problemFingerprint(): string {
    return JSON.stringify([...this.#brokers.keys()].map((brokerId) => [brokerId, this.leaderProblem(brokerId)]))
  }

  isIsolated(brokerId: number): boolean {
    const broker = this.#brokers.get(brokerId)
    return broker !== undefined && isIsolated(broker)
  }

  isOffline(brokerId: number, key: string): boolean {
    let offline = this.#offline.get(brokerId)
    if (offline === undefined) {
      offline = new Set(this.#brokers.get(brokerId)?.status?.offline)
      this.#offline.set(brokerId, offline)
    }
    return offline.has(key)
  }

  /** Where the broker's log of an entry ends, as the incarnation in the entry has said of the entry's leader epoch. */
  logEnd(brokerId: number, key: string, entry: PartitionEntry): ReplicaLogEnd | undefined {
    const { topicId, leaderEpoch, replicas, brokerEpochs } = entry
    const told = this.#brokers.get(brokerId)?.status?.logEnds
    if (told === undefined || told.brokerEpoch !== brokerEpochs[replicas.indexOf(brokerId)]) return undefined
    const end = told.partitions[key]
    return end?.topicId === topicId && end.leaderEpoch === leaderEpoch ? end : undefined
  }

  placement(nearlyFull: readonly number[] = []): PlacementBroker[] {
    return [...this.#brokers.values()].map((broker) => ({
      brokerId: broker.spec.brokerId,
      rack: rackOf(broker),
      node: broker.status?.node,
      isUsable:
        broker.status?.acknowledged !== undefined && broker.spec.cordoned !== true && broker.spec.drain !== true,
      isLive: this.epoch(broker.spec.brokerId) !== FENCED_EPOCH && !isIsolated(broker),
      isNearlyFull: nearlyFull.includes(broker.spec.brokerId),
    }))
  }

  /** Whether `other` agrees on all that the settlement of entries depends on, for these brokers or for all. */
  settlesLike(
    other: BrokerFacts,
    ids: Iterable<number> = [...this.#brokers.keys(), ...other.#brokers.keys()],
  ): boolean {
    for (const id of ids) if (this.#entryFingerprint(id) !== other.#entryFingerprint(id)) return false
    return true
  }

  #entryFingerprint(brokerId: number): string {
    const known = this.#entryFingerprints.get(brokerId)
    if (known !== undefined) return known
    const { offline, logEnds } = this.#brokers.get(brokerId)?.status ?? {}
    const state = [this.liveness(brokerId), this.acknowledgedEpoch(brokerId), this.isIsolated(brokerId)]
    const fingerprint = JSON.stringify([state, offline && digestOf(offline), logEnds && digestOf(logEnds)])
    this.#entryFingerprints.set(brokerId, fingerprint)
    return fingerprint
  }

  /** Changes whenever there may be something new for topics that are not as they should be. */
  fingerprint(): string {
    return JSON.stringify([
      this.placement(),
      [...this.#brokers.values()].map(({ status }) => [
        status?.logEnds && digestOf(status.logEnds),
        status?.topicSpecVersion,
        status?.storage?.strayCount,
        status?.storage?.stray.map(({ id }) => id),
      ]),
    ])
  }

  /** The highest epoch that any broker was ever acknowledged with. */
  highestEpoch(): number {
    return Math.max(
      FENCED_EPOCH,
      ...[...this.#brokers.values()].map(({ status }) => status?.acknowledged?.brokerEpoch ?? -1),
    )
  }
}
