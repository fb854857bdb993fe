/**
 * Finds collocated partitions: those with replicas on one node although a broker on another node could take one of them, at no
 * cost to the spread over racks. Pure. `moves/separation.ts` repairs them.
 */
import { originOf } from '../../crds/rules/replica-moves.ts'
import { FailureDomains } from './failure-domains.ts'
import type { KeyedEntry, PlacementBroker } from './placement.ts'

export interface Collocation {
  /** Keys of the partitions with two replicas on one node. */
  readonly sharing: readonly string[]
  /** Those of them for which another node is free. */
  readonly collocated: readonly string[]
}

/** A broker that is down counts as free, so that a restart does not change the result. A partition counts until its move ends. */
export function findCollocation(entries: readonly KeyedEntry[], brokers: readonly PlacementBroker[]): Collocation {
  const domains = new FailureDomains(brokers)
  const usable = brokers.filter(({ isUsable }) => isUsable).map(({ brokerId }) => brokerId)
  const sharing: string[] = []
  const collocated: string[] = []
  for (const [key, entry] of domains.hasSharedNode() ? entries : []) {
    const replicas = originOf(entry)
    if (replicas.some((id) => domains.sharesNode(id, replicas))) sharing.push(key)
    if (replicas.some((id) => domains.freerBrokers(replicas, id, usable).length > 0)) collocated.push(key)
  }
  return { sharing, collocated }
}
