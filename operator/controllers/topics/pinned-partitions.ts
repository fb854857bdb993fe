/** Which partitions have replicas that a user chose, and that a repair therefore leaves alone. Pure. */
import { MAX_PARTITIONS_PER_TOPIC, type Topic } from '../../../crds/types/topic.ts'
import { annotate } from '../../../store/annotations.ts'
import type { PatchOperation } from '../../../store/resource-store.ts'

/** On a Topic: the partitions that a user has reassigned, such as `0-11,15`. Any other text, such as `all`, pins every partition. */
export const PINNED_ANNOTATION = 'ottla.dev/pinned-partitions'

type Range = [first: number, last: number]

export function isPinned(topic: Topic, partition: number): boolean {
  if ((topic.spec.assignments?.[partition]?.length ?? 0) > 0) return true
  return pinnedRanges(topic).some(([first, last]) => first <= partition && partition <= last)
}

/** The patch that adds partitions to the annotation. It fails if the Topic has changed since it was read. */
export function pinPartitions(topic: Topic, partitions: Iterable<number>): PatchOperation[] {
  const added = [...partitions].filter((partition) => partition < topic.spec.partitions && !isPinned(topic, partition))
  if (added.length === 0) return []
  const ranges = [...pinnedRanges(topic), ...added.map((partition): Range => [partition, partition])]
  const merged: Range[] = []
  for (const [first, last] of ranges.sort(([a], [b]) => a - b)) {
    const previous = merged.at(-1)
    if (previous !== undefined && first <= previous[1] + 1) previous[1] = Math.max(previous[1], last)
    else merged.push([first, last])
  }
  const text = merged.map(([first, last]) => (first === last ? first : `${first}-${last}`)).join()
  return [
    { op: 'test', path: '/metadata/resourceVersion', value: topic.metadata.resourceVersion },
    ...annotate(topic.metadata, PINNED_ANNOTATION, text),
  ]
}

/** By Topic object, since each of its partitions asks. */
const parsed = new WeakMap<Topic, readonly Readonly<Range>[]>()

function pinnedRanges(topic: Topic): readonly Readonly<Range>[] {
  const ranges = parsed.get(topic) ?? parseRanges(topic.metadata.annotations?.[PINNED_ANNOTATION] ?? '')
  parsed.set(topic, ranges)
  return ranges
}

function parseRanges(text: string): Range[] {
  if (text === '') return []
  return text.split(',').map((part): Range => {
    const [, first, last = first] = /^(\d{1,9})(?:-(\d{1,9}))?$/.exec(part.trim()) ?? []
    return Number(first) <= Number(last) ? [Number(first), Number(last)] : [0, MAX_PARTITIONS_PER_TOPIC]
  })
}
