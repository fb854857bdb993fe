/**
 * Whether a broker may stop: the one gate in front of every restart and eviction. Pure.
 *
 * Three verdicts for a partition that would lose an in-sync replica:
 * - `safe`: as many live in-sync replicas stay as its minimum asks for.
 * - `wait`: too few stay now, and it will be better once others have caught up.
 * - `interrupted`: it can't be better, as with one replica. It may go, and the partition takes no acks=all until it is back.
 * Partitions that nobody leads hold nobody back: the stop takes nothing from them.
 */
import { effectiveMinIsr } from '../../crds/rules/in-sync-replicas.ts'
import { NO_LEADER, type PartitionEntry } from '../../crds/types/partition-slice.ts'
import type { KeyedEntry } from './placement.ts'

export interface StopFacts {
  /** Acknowledged, not fenced, and not stopping. */
  isLive(brokerId: number): boolean
  /** The broker has said that it can't serve the entry `key`. */
  isOffline(brokerId: number, key: string): boolean
}

export interface StopVerdict {
  readonly verdict: 'safe' | 'wait' | 'interrupted'
  /** Of the partitions that the verdict is for. */
  readonly partitions: readonly string[]
}

export function judgeStop(brokerId: number, entries: Iterable<KeyedEntry>, facts: StopFacts): StopVerdict {
  // Nobody is served by it.
  if (!facts.isLive(brokerId)) return { verdict: 'safe', partitions: [] }
  const waiting: string[] = []
  const interrupted: string[] = []
  for (const [key, entry] of entries) {
    if (entry.leader === NO_LEADER || !entry.isr.includes(brokerId)) continue
    const staying = entry.isr.filter((id) => id !== brokerId && facts.isLive(id)).length
    if (staying >= effectiveMinIsr(entry)) continue
    if (staying < attainable(entry)) waiting.push(key)
    else interrupted.push(key)
  }
  if (waiting.length > 0) return { verdict: 'wait', partitions: waiting }
  return { verdict: interrupted.length > 0 ? 'interrupted' : 'safe', partitions: interrupted }
}

/** The partitions that a live broker is still to catch up with. */
export function laggingPartitions(brokerId: number, entries: Iterable<KeyedEntry>, facts: StopFacts): string[] {
  return [...entries]
    .filter(([key, entry]) => isLagging(brokerId, entry) && !facts.isOffline(brokerId, key))
    .map(([key]) => key)
}

/**
 * Whether this broker's lag makes the loss of another one dangerous: a partition would get below its minimum, and would not
 * if this one were in sync. It is what the readiness gate of its pod says.
 */
export function isLagDangerous(brokerId: number, entries: Iterable<KeyedEntry>, facts: StopFacts): boolean {
  for (const [key, entry] of entries) {
    if (!isLagging(brokerId, entry) || facts.isOffline(brokerId, key)) continue
    if (entry.isr.length - 1 < attainable(entry)) return true
  }
  return false
}

function isLagging(brokerId: number, { leader, replicas, isr, addingReplicas = [] }: PartitionEntry): boolean {
  const isWanted = replicas.includes(brokerId) && !addingReplicas.includes(brokerId)
  return leader !== NO_LEADER && isWanted && !isr.includes(brokerId)
}

/** How many in-sync replicas can stay, of those that the minimum asks for, when one stops and all others are in sync. */
function attainable(entry: PartitionEntry): number {
  return Math.min(effectiveMinIsr(entry), entry.replicas.length - 1)
}
