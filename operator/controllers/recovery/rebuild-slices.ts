/** The slice edits of a recovery. Pure. */
import type { Pause } from '../../../common/pause.ts'
import { parsePartitionKey, partitionKey } from '../../../crds/types/partition-slice.ts'
import type { KeyedEntry } from '../../planner/placement.ts'
import { rebuiltEntry, type RebuildFacts } from '../../planner/rebuild/rebuilt-entry.ts'
import { rebuiltSlices } from '../../planner/rebuild/rebuilt-layout.ts'
import { partitionCountOf, type TopicEvidence } from '../../planner/rebuild/topic-evidence.ts'
import { SliceEdits } from '../slice-edits.ts'
import type { SliceView } from '../slice-view.ts'

/** Removes duplicates, and entries of topics that were deleted or replaced after a backup. A patch cannot change an entry's topic id. */
export function removeObsoleteEntries(view: SliceView, topics: ReadonlyMap<string, TopicEvidence>): SliceEdits {
  const edits = new SliceEdits()
  const kept = new Set<string>()
  for (const { metadata, spec } of view.slices()) {
    for (const [key, { topicId }] of Object.entries(spec.entries)) {
      const isCurrent = topics.get(parsePartitionKey(key)?.topicName ?? '')?.topicId === topicId
      if (isCurrent && !kept.has(key)) kept.add(key)
      else edits.of(metadata.name).removals.set(key, topicId)
    }
  }
  return edits
}

/** Writes every partition's entry, and takes the names of the former slices, so that a late restore cannot add stale entries. */
export async function rebuildEntries(
  view: SliceView,
  topics: Iterable<TopicEvidence>,
  formerSliceNames: ReadonlySet<string>,
  facts: RebuildFacts,
  pause: Pause,
): Promise<SliceEdits> {
  const edits = new SliceEdits()
  const births: KeyedEntry[] = []
  for (const topic of topics) {
    await pause()
    const located = new Map(view.topic(topic.name).map((each) => [each.partition, each]))
    const count = partitionCountOf(topic)
    for (let index = 0; index < count; index++) {
      const key = partitionKey(topic.name, index)
      const stored = located.get(index)
      const entry = rebuiltEntry(topic, index, stored?.entry, facts)
      const to = { ...entry, partitionCount: count }
      if (stored === undefined) births.push([key, to])
      else if (entry !== stored.entry)
        edits.change(stored.slice, { key, from: stored.entry, to, reason: 'the metadata is being recovered' })
    }
  }
  const isEmpty = (name: string): boolean => Object.keys(view.slice(name)?.spec.entries ?? {}).length === 0
  for (const [leader, entries] of Map.groupBy(births, ([, { replicas }]) => replicas[0] ?? 0)) {
    await pause()
    for (const [name, slice] of rebuiltSlices(leader, entries, formerSliceNames, isEmpty)) {
      for (const [key, entry] of slice) edits.of(name).births.set(key, entry)
    }
  }
  for (const name of formerSliceNames) if (view.slice(name) === undefined) edits.of(name).isBarrier = true
  return edits
}
