/**
 * What the life and death of brokers means for one entry. Pure and level-based: from whatever state a crash left, one call
 * gives the entry as it should be, and settling what is settled changes nothing.
 *
 * Fencing, its end, and a controlled shutdown are each one change of the entry (rules R8, R25, R26 of
 * docs/design/replication.md): the replica's number, the leader and the ISR together.
 */
import { effectiveMinIsr } from '../../crds/rules/in-sync-replicas.ts'
import { FENCED_EPOCH, NO_LEADER, type PartitionEntry } from '../../crds/types/partition-slice.ts'
import { electLeader, isFenced, replaceLeader, withoutMembers, type CanLead } from './election.ts'

export type Liveness =
  /** Acknowledged and well. */
  | 'live'
  /** Live, and waiting for others to lead what it leads, so that it can stop. */
  | 'stopping'
  | 'fenced'
  /** Has registered a new incarnation, whose acknowledgement is to come; or nothing is known of it. */
  | 'unknown'

export interface ReplicaFacts {
  liveness(brokerId: number): Liveness
  /** The number of an acknowledged incarnation. */
  acknowledgedEpoch(brokerId: number): number
  /** The broker has said that it can't serve the entry `key`. */
  isOffline(brokerId: number, key: string): boolean
}

/**
 * The facts by which the entry `key` is settled: an isolated broker counts as fenced if a connected replica can lead and
 * enough of them live to reach min ISR. Otherwise removing it would gain nothing, and it keeps serving (rule R36).
 */
export function routeAroundIsolated(
  key: string,
  entry: PartitionEntry,
  facts: ReplicaFacts & { isIsolated(brokerId: number): boolean },
): ReplicaFacts {
  const isCutOff = (brokerId: number): boolean => facts.isIsolated(brokerId) && facts.liveness(brokerId) !== 'unknown'
  if (!entry.replicas.some(isCutOff)) return facts
  const connected = entry.replicas.filter(
    (brokerId) => facts.liveness(brokerId) === 'live' && !isCutOff(brokerId) && !facts.isOffline(brokerId, key),
  )
  const hasSuccessor = connected.some((brokerId) => entry.isr.includes(brokerId) || entry.elr.includes(brokerId))
  if (!hasSuccessor || connected.length < effectiveMinIsr(entry)) return facts
  return {
    liveness: (brokerId) => (isCutOff(brokerId) ? 'fenced' : facts.liveness(brokerId)),
    acknowledgedEpoch: (brokerId) => facts.acknowledgedEpoch(brokerId),
    isOffline: (brokerId) => facts.isOffline(brokerId, key),
  }
}

/**
 * The entry `key` as it should be; the same object when it is so.
 *
 * - A live replica has its number, a fenced one -1, and a stopping one -1 where another can lead. Where none can, the
 *   stopping one is left alone, as leader too, until its end.
 * - A leader that is fenced, can't serve the entry, or whose number changes, gives way; where nobody is eligible, to nobody,
 *   and the ISR stays. A leader whose acknowledgement is to come is left to that.
 * - Beside a live leader, members without a number, or which can't serve the entry, leave the ISR.
 */
export function settleEntry(key: string, entry: PartitionEntry, facts: ReplicaFacts): PartitionEntry {
  const canSucceed = (brokerId: number): boolean =>
    facts.liveness(brokerId) === 'live' && !facts.isOffline(brokerId, key)
  const numbered = withNumbers(key, entry, facts, canSucceed)
  const led = canStay(key, entry, numbered, facts) ? numbered : withLeader(numbered, canSucceed)
  const isOut = (brokerId: number): boolean => isFenced(led, brokerId) || facts.isOffline(brokerId, key)
  const isLedByLiving = led.leader !== NO_LEADER && canSucceed(led.leader)
  return isLedByLiving ? withoutMembers(led, isOut) : led
}

/** The entry with the numbers that its replicas are to have; the same object when it has them. */
function withNumbers(key: string, entry: PartitionEntry, facts: ReplicaFacts, canSucceed: CanLead): PartitionEntry {
  // A leader that stops, or starts, is not to give way to a replica outside of the ISR.
  const isWaitedFor = (liveness: Liveness): boolean => liveness === 'stopping' || liveness === 'unknown'
  const isLedOn = canStay(key, entry, entry, facts) && isWaitedFor(facts.liveness(entry.leader))
  const hasSuccessor = entry.isr.some(canSucceed) || (!isLedOn && entry.elr.some(canSucceed))
  const brokerEpochs = entry.replicas.map((brokerId, index) => {
    const current = entry.brokerEpochs[index] ?? FENCED_EPOCH
    switch (facts.liveness(brokerId)) {
      case 'live':
        return facts.acknowledgedEpoch(brokerId)
      case 'fenced':
        return FENCED_EPOCH
      case 'stopping':
        return hasSuccessor ? FENCED_EPOCH : current
      case 'unknown':
        return current
    }
  })
  const isSame = brokerEpochs.every((epoch, index) => epoch === entry.brokerEpochs[index])
  return isSame ? entry : { ...entry, brokerEpochs }
}

/** Whether the leader of `before` goes on in its term: it has a number, which `after` leaves to it, and serves the entry. */
function canStay(key: string, before: PartitionEntry, after: PartitionEntry, facts: ReplicaFacts): boolean {
  const { leader } = before
  if (leader === NO_LEADER || isFenced(after, leader) || facts.isOffline(leader, key)) return false
  const index = before.replicas.indexOf(leader)
  return before.brokerEpochs[index] === after.brokerEpochs[index]
}

function withLeader(entry: PartitionEntry, canSucceed: CanLead): PartitionEntry {
  return entry.leader === NO_LEADER ? electLeader(entry, canSucceed) : replaceLeader(entry, canSucceed)
}
