import type { PartitionEntry } from '../../crds/types/partition-slice.ts'
import { isReassigned } from '../../crds/rules/replica-moves.ts'
import type { KeyedEntry } from './placement.ts'
import { electPreferred } from './preferred-leader.ts'

/**
 * Which leaderships go back to their preferred brokers now. Pure; `LeaderHistory` remembers what that takes.
 *
 * Gradual (docs/design/replication.md, R31): a partition stays where it is for a while after its leader changed, a broker
 * gets nothing back until it has lived for a while, and only so many partitions move at once, so that a broker that flaps
 * does not take leaderships with it each time.
 */
export const BALANCE_LIMITS = {
  /** Since the last change of the partition's leader. */
  minLedMs: 60_000,
  /** Since the broker was acknowledged, or unfenced. */
  minLiveMs: 30_000,
  /** In one plan: so many, or this share of all partitions if that is more. */
  maxMoves: 100,
  maxShare: 0.01,
}

export interface BalanceFacts {
  readonly nowMs: number
  /** May the broker be elected for the entry. */
  canLead(brokerId: number, key: string): boolean
  /** The number of a live broker's incarnation; -1 otherwise. */
  epoch(brokerId: number): number
}

/** When the present leaders, and the brokers that live, were first seen, by the monotonic clock. */
export class LeaderHistory {
  readonly #leaders = new Map<
    string,
    { readonly topicId: string; readonly leaderEpoch: number; readonly sinceMs: number }
  >()
  readonly #brokers = new Map<number, { readonly epoch: number; readonly sinceMs: number }>()

  /** Takes note of what is, and answers the elections that are due, by key. */
  plan(
    entries: readonly KeyedEntry[],
    facts: BalanceFacts,
    limits = BALANCE_LIMITS,
  ): ReadonlyMap<string, PartitionEntry> {
    this.#forgetMissing(entries)
    const due: KeyedEntry[] = []
    const noted = new Set<number>()
    for (const [key, entry, slice = ''] of entries) {
      for (const brokerId of entry.replicas) {
        if (!noted.has(brokerId)) this.#noteBroker(brokerId, facts)
        noted.add(brokerId)
      }
      const ledMs = facts.nowMs - this.#ledSince(key, entry, facts.nowMs)
      if (entry.leader === entry.replicas[0] || ledMs < limits.minLedMs || isReassigned(entry)) continue
      const isReady = (brokerId: number): boolean => {
        const sinceMs = this.#brokers.get(brokerId)?.sinceMs
        return sinceMs !== undefined && facts.nowMs - sinceMs >= limits.minLiveMs && facts.canLead(brokerId, key)
      }
      const next = electPreferred(entry, isReady)
      if (next !== entry) due.push([key, next, slice])
    }
    // Slice by slice, because a write costs the same for one entry as for all.
    const bySlice = [...Map.groupBy(due, ([, , slice]) => slice).values()].flat()
    const maxMoves = Math.max(limits.maxMoves, limits.maxShare * entries.length)
    return new Map(bySlice.slice(0, maxMoves).map(([key, entry]) => [key, entry]))
  }

  #noteBroker(brokerId: number, facts: BalanceFacts): void {
    const { nowMs } = facts
    const epoch = facts.epoch(brokerId)
    if (epoch < 0) this.#brokers.delete(brokerId)
    else if (this.#brokers.get(brokerId)?.epoch !== epoch) this.#brokers.set(brokerId, { epoch, sinceMs: nowMs })
  }

  #ledSince(key: string, { topicId, leaderEpoch }: PartitionEntry, nowMs: number): number {
    const known = this.#leaders.get(key)
    if (known?.topicId === topicId && known.leaderEpoch === leaderEpoch) return known.sinceMs
    this.#leaders.set(key, { topicId, leaderEpoch, sinceMs: nowMs })
    return nowMs
  }

  #forgetMissing(entries: readonly KeyedEntry[]): void {
    if (this.#leaders.size <= entries.length) return
    const present = new Set(entries.map(([key]) => key))
    for (const key of this.#leaders.keys()) if (!present.has(key)) this.#leaders.delete(key)
  }
}
