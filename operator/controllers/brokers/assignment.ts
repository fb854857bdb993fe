/** All partitions and brokers, as the planners of moves and leader balance take them. */
import { parsePartitionKey, type PartitionEntry } from '../../../crds/types/partition-slice.ts'
import type { ResourceStore } from '../../../store/resource-store.ts'
import type { MoveFacts, KeyedEntry } from '../../planner/placement.ts'
import { BrokerFacts } from '../broker-facts.ts'
import type { SliceCache } from '../slice-cache.ts'
import { SliceEdits, type EditOutcome, type HandoverPace } from '../slice-edits.ts'

export interface AssignmentSources {
  readonly store: ResourceStore
  readonly slices: SliceCache
}

export interface Assignment {
  readonly brokers: BrokerFacts
  readonly entries: readonly KeyedEntry[]
  readonly facts: MoveFacts
  /** Changes entries by patches that test them as they were read. Returns the outcome by slice. Errors: StoreError. */
  readonly apply: (
    changes: ReadonlyMap<string, PartitionEntry>,
    reasonOf: (key: string) => string,
    pace?: Omit<HandoverPace, 'brokers'>,
  ) => Promise<ReadonlyMap<string, EditOutcome>>
}

function moveFacts(brokers: BrokerFacts): MoveFacts {
  return {
    brokers: brokers.placement(),
    canLead: (brokerId, key) => brokers.canLead(brokerId, key),
    epoch: (brokerId) => brokers.epoch(brokerId),
  }
}

/** The entries, by default from the cache, and then a consistent read of the Brokers (R7). Errors: StoreError. */
export async function readAssignment(
  { store, slices }: AssignmentSources,
  { isConsistent = false } = {},
): Promise<Assignment> {
  const source = await (isConsistent ? slices.read() : slices.latest())
  const [entries, view] = [source.unambiguous(), source.copy()]
  const brokers = new BrokerFacts(await store.list('Broker'))
  return {
    brokers,
    entries,
    facts: moveFacts(brokers),
    apply: (changes, reasonOf, pace) => {
      const topicNames = new Set([...changes.keys()].flatMap((key) => parsePartitionKey(key)?.topicName ?? []))
      const located = [...topicNames].flatMap((topicName) => view.topic(topicName))
      return slices.edit(SliceEdits.ofPlan(located, changes, reasonOf), { pace: pace && { ...pace, brokers } })
    },
  }
}
