/** Which slice entries belong to which Topic, and how `Topic.status` records them. Pure. */
import { topicNameOf, topicsByName, type Topic, type TopicStatus } from '../../../crds/types/topic.ts'
import { ELECT_ANNOTATION, REASSIGN_ANNOTATION } from '../../../crds/rules/topic-commands.ts'
import type { SliceContent } from '../../planner/slice-packing.ts'
import type { SliceView, LocatedEntry } from '../slice-view.ts'

/** Whether a Topic is to remove or to adopt entries that exist under its name. */
export function mayTakeEntries(topic: Topic, view: SliceView): boolean {
  const isKnownOwner = topic.metadata.deletionTimestamp === undefined && hasEntries(topic, view)
  return !isKnownOwner && view.topic(topicNameOf(topic)).length > 0
}

/** By topic name: the Topic that has the topic. */
export function ownersOf(topics: Iterable<Topic>, view: SliceView): Map<string, Topic> {
  return topicsByName(topics, (topic) => hasEntries(topic, view))
}

/** Whether the entries under a Topic's name are its own; where there are none yet, those that are to come count. */
export function hasEntries(topic: Topic, view: SliceView): boolean {
  const { topicId } = topic.status ?? {}
  const located = view.topic(topicNameOf(topic))
  return topicId !== undefined && (located.length === 0 || located.some(({ entry }) => entry.topicId === topicId))
}

export function hasCommand({ metadata: { annotations } }: Topic): boolean {
  return annotations?.[REASSIGN_ANNOTATION] !== undefined || annotations?.[ELECT_ANNOTATION] !== undefined
}

/** The entries of a topic id, one a partition: where there are two, the one that the record names. */
export function ownEntries(
  located: readonly LocatedEntry[],
  topicId: string | undefined,
  status?: TopicStatus,
): LocatedEntry[] {
  const recorded = slicesByPartition(status)
  const own = new Map<number, LocatedEntry>()
  for (const each of located) {
    if (topicId === undefined || each.entry.topicId !== topicId) continue
    if (!own.has(each.partition) || recorded.get(each.partition) === each.slice) own.set(each.partition, each)
  }
  return [...own.values()]
}

export function slicesByPartition(status: TopicStatus | undefined): Map<number, string> {
  const recorded = new Map<number, string>()
  for (const [slice, partitions] of Object.entries(status?.slices ?? {})) {
    for (const partition of partitions) recorded.set(partition, slice)
  }
  return recorded
}

export function recordOf(places: readonly { slice: string; partition: number }[]): Record<string, readonly number[]> {
  const record: Record<string, number[]> = {}
  for (const { slice, partition } of places) (record[slice] ??= []).push(partition)
  for (const partitions of Object.values(record)) partitions.sort((a, b) => a - b)
  return record
}

export function sameRecord(a: TopicStatus['slices'], b: TopicStatus['slices']): boolean {
  const text = (record: TopicStatus['slices']): string =>
    JSON.stringify(Object.entries(record ?? {}).sort(([x], [y]) => (x < y ? -1 : 1)))
  return text(a) === text(b)
}

/** What each slice holds: its entries, and places that `topics` have recorded for entries that do not exist yet. */
export function sliceContents(view: SliceView, topics: Iterable<Topic>): SliceContent[] {
  const contents = new Map<string, { name: string; size: number; assignments: (readonly number[])[] }>()
  for (const { metadata, spec } of view.slices()) {
    const assignments = Object.values(spec.entries).map(({ replicas }) => replicas)
    contents.set(metadata.name, { name: metadata.name, size: assignments.length, assignments })
  }
  for (const topic of topics) {
    const record = Object.entries(topic.status?.slices ?? {})
    const entries = view.topic(topicNameOf(topic))
    if (entries.length === record.reduce((sum, [, partitions]) => sum + partitions.length, 0)) continue
    const existing = new Set(entries.map(({ partition }) => partition))
    for (const [name, partitions] of record) {
      const content = contents.get(name) ?? { name, size: 0, assignments: [] }
      content.size += partitions.filter((partition) => !existing.has(partition)).length
      contents.set(name, content)
    }
  }
  return [...contents.values()]
}
