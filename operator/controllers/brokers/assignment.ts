/** All partitions and brokers from consistent reads, as the planners of drain, fill, repair and leader balance take them. */
import type { PartitionEntry } from '../../../crds/types/partition-slice.ts'
import type { ResourceStore } from '../../../store/resource-store.ts'
import type { MoveFacts, KeyedEntry } from '../../planner/placement.ts'
import { BrokerFacts } from '../broker-facts.ts'
import { SliceEdits, type EditOutcome, type HandoverPace } from '../slice-edits.ts'
import { SliceView } from '../slice-view.ts'

export interface Assignment {
  readonly brokers: BrokerFacts
  readonly entries: readonly KeyedEntry[]
  readonly facts: MoveFacts
  /** Changes entries by patches that test them as they were read. Returns the outcome by slice. */
  readonly apply: (
    changes: ReadonlyMap<string, PartitionEntry>,
    pace?: Omit<HandoverPace, 'brokers'>,
  ) => Promise<ReadonlyMap<string, EditOutcome>>
}

export function moveFacts(brokers: BrokerFacts): MoveFacts {
  return {
    brokers: brokers.placement(),
    canLead: (brokerId, key) => brokers.canLead(brokerId, key),
    epoch: (brokerId) => brokers.epoch(brokerId),
  }
}

/** Errors: StoreError. */
export async function readAssignment(store: ResourceStore): Promise<Assignment> {
  const view = SliceView.of(await store.list('PartitionSlice'))
  const brokers = new BrokerFacts(await store.list('Broker'))
  const located = view.unambiguous()
  return {
    brokers,
    entries: located.map(({ key, entry }) => [key, entry]),
    facts: moveFacts(brokers),
    apply: (changes, pace) =>
      SliceEdits.ofPlan(located, changes).apply(store, store.namespace, view, pace && { ...pace, brokers }),
  }
}
