import { forEachConcurrently } from '../../common/for-each-concurrently.ts'
import { sleep, type Timers } from '../../common/timers.ts'
import { entryPointer, NO_LEADER, type PartitionEntry, type PartitionSlice } from '../../crds/types/partition-slice.ts'
import { entryPatch, type EntryChange, type WrittenChanges } from '../../store/entry-changes.ts'
import { StoreError, type PatchOperation, type ResourceStore } from '../../store/resource-store.ts'
import type { BrokerFacts } from './broker-facts.ts'
import type { LocatedEntry, SliceView } from './slice-view.ts'

/** All that is due for one slice, so that it goes in one patch. */
export interface SliceEdit {
  /** Raises the allocation epoch even if nothing is added or removed, so that a birth that is still on its way fails. */
  isBarrier: boolean
  readonly births: Map<string, PartitionEntry>
  /** Entries to remove, by key: only one of this topic id. */
  readonly removals: Map<string, string>
  /** Changed entries, by key: tested as they were read. */
  readonly changes: Map<string, EntryChange>
}

/** `more`: it was not its turn yet. */
export type EditOutcome = 'applied' | 'again' | 'retry' | 'more'

/**
 * How leaderships pass from brokers that serve until others take over: one slice after the other. So a partition stands
 * still only as long as its own slice takes, and not until all brokers have worked through the moves of all.
 */
export interface HandoverPace {
  readonly timers: Timers
  readonly brokers: Pick<BrokerFacts, 'isServing'>
  /** In one pass, so that what comes meanwhile, as the death of a broker, need not wait for all. */
  readonly maxSlices: number
}

/** Brokers take the first ones over while the API server works on the next; all at once would be ready at the same, late time. */
const PATCHES_AT_ONCE = 8
/** What brokers and their disks need to take over the partitions of a slice, their followers included. */
const HANDOVER_PAUSE_MS = 50
/** Who hands over very many has less time for each. */
const ALL_PAUSES_MS = 2000
/** For those whose work must not wait for long. */
export const HANDOVERS_PER_PASS = 5

/** The edits of one pass, by slice. */
export class SliceEdits {
  readonly #edits = new Map<string, SliceEdit>()

  /** What a plan changes: by key, the entries as they are to be. */
  static ofPlan(
    entries: Iterable<LocatedEntry>,
    planned: ReadonlyMap<string, PartitionEntry>,
    reasonOf: (key: string) => string,
  ): SliceEdits {
    const edits = new SliceEdits()
    for (const { key, slice, entry: from } of entries) {
      const to = planned.get(key)
      if (to !== undefined) edits.change(slice, { key, from, to, reason: reasonOf(key) })
    }
    return edits
  }

  of(slice: string): SliceEdit {
    let edit = this.#edits.get(slice)
    if (edit === undefined) {
      edit = { isBarrier: false, births: new Map(), removals: new Map(), changes: new Map() }
      this.#edits.set(slice, edit)
    }
    return edit
  }

  change(slice: string, change: EntryChange): void {
    this.of(slice).changes.set(change.key, change)
  }

  /** By slice. */
  all(): Iterable<readonly [slice: string, edit: SliceEdit]> {
    return this.#edits
  }

  get isEmpty(): boolean {
    return this.#edits.size === 0
  }

  /**
   * Applies each slice's edit as one patch. Births and removals test the slices as `view`, from a consistent read, has them;
   * `view` learns the results. Handovers come last, at their pace. Once the store is gone, what is left is not tried.
   * Answers what became of each slice's edit.
   */
  async apply(
    store: ResourceStore,
    view: Pick<SliceView, 'slice' | 'put'>,
    onWritten: (written: WrittenChanges) => void,
    pace?: HandoverPace,
  ): Promise<ReadonlyMap<string, EditOutcome>> {
    const outcomes = new Map<string, EditOutcome>()
    let failures = 0
    const applyOne = async ([name, edit]: readonly [string, SliceEdit]): Promise<void> => {
      if (failures >= PATCHES_AT_ONCE) {
        outcomes.set(name, 'retry')
        return
      }
      const written = { slice: name, changes: [...edit.changes.values()] }
      try {
        view.put(await applyEdit(store, { namespace: store.namespace, name }, edit, view.slice(name)))
        outcomes.set(name, 'applied')
        onWritten({ ...written, isConfirmed: true })
      } catch (error) {
        if (error instanceof StoreError && error.reason === 'UnknownOutcome')
          onWritten({ ...written, isConfirmed: false })
        const outcome = outcomeOf(error)
        outcomes.set(name, outcome)
        if (outcome === 'retry') failures++
      }
    }
    const handovers = pace === undefined ? [] : [...this.#edits].filter(([, edit]) => isHandover(edit, pace))
    const paced = new Set(handovers.map(([name]) => name))
    const urgent = [...this.#edits].filter(([name]) => !paced.has(name))
    await forEachConcurrently(urgent, PATCHES_AT_ONCE, applyOne)
    const pauseMs = Math.min(HANDOVER_PAUSE_MS, ALL_PAUSES_MS / handovers.length)
    for (const [index, handover] of handovers.entries()) {
      if (pace === undefined || index >= pace.maxSlices) outcomes.set(handover[0], 'more')
      else {
        if (index > 0) await sleep(pace.timers, pauseMs)
        await applyOne(handover)
      }
    }
    return outcomes
  }
}

/** Whether leaderships pass from brokers that still serve, and nobody waits for anything else that the edit brings. */
function isHandover({ births, removals, changes }: SliceEdit, { brokers }: HandoverPace): boolean {
  if (births.size > 0 || removals.size > 0) return false
  let isAny = false
  for (const [key, { from, to }] of changes) {
    // Without a leader nothing is written, and beside a dead member of the ISR nothing is committed.
    if (from.leader === NO_LEADER || !brokers.isServing(from.leader, key)) return false
    if (from.isr.some((brokerId) => !to.isr.includes(brokerId) && !brokers.isServing(brokerId, key))) return false
    if (from.leader !== to.leader) isAny = true
  }
  return isAny
}

/**
 * What to do after a write failed: `again` where a test failed or the object is new or gone (re-read and re-decide),
 * `retry` where the store is not to be had or the outcome is unknown. Every write here tests what it was decided on, so
 * deciding again on what the store shows then is safe even if the lost write still lands. Throws what is no StoreError.
 */
export function outcomeOf(error: unknown): 'again' | 'retry' {
  if (!(error instanceof StoreError)) throw error
  return error.reason === 'UnknownOutcome' || error.reason === 'Unavailable' ? 'retry' : 'again'
}

async function applyEdit(
  store: ResourceStore,
  ref: { readonly namespace: string; readonly name: string },
  edit: SliceEdit,
  slice: PartitionSlice | undefined,
): Promise<PartitionSlice> {
  const isAllocation = edit.isBarrier || edit.births.size > 0 || edit.removals.size > 0
  if (isAllocation && slice === undefined) {
    const spec = { allocationEpoch: 0, entries: Object.fromEntries(edit.births) }
    return await store.create({ kind: 'PartitionSlice', metadata: ref, spec })
  }
  return await store.patch(
    'PartitionSlice',
    ref,
    operationsOf(edit, isAllocation ? slice?.spec.allocationEpoch : undefined),
  )
}

function operationsOf(edit: SliceEdit, allocationEpoch: number | undefined): PatchOperation[] {
  const operations: PatchOperation[] = []
  if (allocationEpoch !== undefined) {
    const path = '/spec/allocationEpoch'
    operations.push({ op: 'test', path, value: allocationEpoch }, { op: 'replace', path, value: allocationEpoch + 1 })
  }
  for (const change of edit.changes.values()) operations.push(...entryPatch(change))
  for (const [key, topicId] of edit.removals) {
    operations.push({ op: 'test', path: `${entryPointer(key)}/topicId`, value: topicId })
    operations.push({ op: 'remove', path: entryPointer(key) })
  }
  for (const [key, entry] of edit.births) operations.push({ op: 'add', path: entryPointer(key), value: entry })
  return operations
}
