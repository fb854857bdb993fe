import { sleep, type Timers } from '../../common/timers.ts'
import { NO_LEADER, type PartitionEntry, type PartitionSlice } from '../../crds/types/partition-slice.ts'
import type { EntryChange } from '../../store/entry-changes.ts'
import type { ResourceStore } from '../../store/resource-store.ts'
import { complete } from '../planner/reassignment.ts'
import { confirmed, recoverLeader, stopRegressed } from '../planner/recovery.ts'
import { routeAroundIsolated, settleEntry } from '../planner/settlement.ts'
import { BrokerFacts } from './broker-facts.ts'
import type { SliceCache } from './slice-cache.ts'
import { HANDOVERS_PER_PASS, SliceEdits } from './slice-edits.ts'
import { brokersOf } from './slice-view.ts'
import type { Outcome } from './work-queue.ts'

/**
 * Keeps every entry as the life and death of brokers wants it: their numbers, the leader, and who is in the ISR no more.
 * Ends moves of replicas whose targets have caught up. Brings partitions back whose metadata went back.
 *
 * Level-based: each pass does all that is due, one patch a slice that tests the entries as they were cached. So a pass that was
 * cut off, or ran beside that of another operator, is repaired by the next. The brokers are read consistently, after the slices
 * were taken from the cache (R7): an acknowledgement changes the entries before it is announced, so that whoever decides by the
 * numbers of an earlier incarnation fails the test. An acknowledgement that is under way is left to the broker controller.
 */
export interface SettlementOptions {
  readonly store: ResourceStore
  readonly slices: SliceCache
  readonly timers: Timers
}

const MAX_ROUNDS = 20
/** A new leader has to check every slice. */
const CHECKS_PER_TURN = 200

export class SettlementController {
  readonly #options: SettlementOptions
  /** The facts under which a version of a slice was found settled. */
  readonly #settledUnder = new WeakMap<PartitionSlice, BrokerFacts>()
  #lastRead: BrokerFacts | undefined

  constructor(options: SettlementOptions) {
    this.#options = options
  }

  /** Whether the last pass went by the same facts, so that they call for no other. */
  knows(brokers: BrokerFacts): boolean {
    return this.#lastRead?.settlesLike(brokers) === true
  }

  /** Whether there is nothing to do for a slice. */
  isSettled(slice: PartitionSlice, brokers: BrokerFacts): boolean {
    const isSettled =
      this.#isKnownSettled(slice, brokers) ||
      Object.entries(slice.spec.entries).every(([key, entry]) => dueChange(key, entry, brokers) === undefined)
    if (isSettled) this.#settledUnder.set(slice, brokers)
    return isSettled
  }

  /** Settles all entries; patches until nothing is left to do, or only handovers that have to wait for others. */
  async settle(): Promise<Outcome> {
    const { store, slices, timers } = this.#options
    for (let round = 0; round < MAX_ROUNDS; round++) {
      const cached = [...(await slices.latest()).slices()]
      const brokers = new BrokerFacts(await store.list('Broker'))
      this.#lastRead = brokers
      const unsettled = await this.#unsettled(cached, brokers)
      if (unsettled.length === 0) return 'done'
      const edits = decide(unsettled, brokers)
      const outcomes = await slices.edit(edits, { pace: { timers, brokers, maxSlices: HANDOVERS_PER_PASS } })
      const found = new Set(outcomes.values())
      if (found.has('retry')) return 'retry'
      if (found.has('more')) return 'more'
    }
    return 'retry'
  }

  async #unsettled(slices: readonly PartitionSlice[], brokers: BrokerFacts): Promise<PartitionSlice[]> {
    const unsettled: PartitionSlice[] = []
    let checks = 0
    for (const slice of slices) {
      if (!this.#isKnownSettled(slice, brokers) && ++checks % CHECKS_PER_TURN === 0)
        await sleep(this.#options.timers, 0)
      if (!this.isSettled(slice, brokers)) unsettled.push(slice)
    }
    return unsettled
  }

  /** Whether this version of the slice was found settled, and none of its brokers has changed since. */
  #isKnownSettled(slice: PartitionSlice, brokers: BrokerFacts): boolean {
    const known = this.#settledUnder.get(slice)
    return known !== undefined && known.settlesLike(brokers, brokersOf(slice))
  }
}

/**
 * What life and death ask for comes first; one step at a time, each with an epoch of its own. Of `brokers` it may use only what
 * `settlesLike` compares, for the entry's replicas.
 */
function dueChange(key: string, entry: PartitionEntry, brokers: BrokerFacts): EntryChange | undefined {
  const step = (to: PartitionEntry, reason: string): EntryChange | undefined =>
    to === entry ? undefined : { key, from: entry, to, reason }
  const settled = settleEntry(key, entry, routeAroundIsolated(key, entry, brokers))
  if (settled !== entry) return step(settled, settlementReason(key, entry, settled, brokers))
  return (
    step(stopRegressed(key, entry, brokers), 'a replica has records that the leader lacks') ??
    step(recoverLeader(key, entry, brokers), 'the replica with the longest log is elected') ??
    step(confirmed(entry), 'all replicas are in sync again') ??
    step(
      complete(entry, (brokerId) => brokers.canLead(brokerId, key)),
      'the reassignment is complete',
    )
  )
}

/** The state of the brokers that came or went. */
function settlementReason(key: string, from: PartitionEntry, to: PartitionEntry, brokers: BrokerFacts): string {
  const causes = from.replicas.filter(
    (brokerId, index) =>
      from.brokerEpochs[index] !== to.brokerEpochs[index] ||
      (from.isr.includes(brokerId) && !to.isr.includes(brokerId)) ||
      (from.leader !== to.leader && brokerId === (from.leader === NO_LEADER ? to : from).leader),
  )
  return causes.map((brokerId) => `broker ${brokerId} ${brokers.describeState(brokerId, key)}`).join(', ')
}

function decide(slices: readonly PartitionSlice[], brokers: BrokerFacts): SliceEdits {
  const edits = new SliceEdits()
  for (const slice of slices) {
    for (const [key, from] of Object.entries(slice.spec.entries)) {
      const change = dueChange(key, from, brokers)
      if (change !== undefined) edits.change(slice.metadata.name, change)
    }
  }
  return edits
}
