import { withInSyncReplicas } from '../../../crds/rules/in-sync-replicas.ts'
import { NO_LEADER } from '../../../crds/types/partition-slice.ts'
import type { SliceEdits } from '../slice-edits.ts'
import type { SliceView } from '../slice-view.ts'
import { ownEntries, slicesByPartition } from './topic-entries.ts'
import type { TopicPlan } from './topic-planner.ts'

/** Adds what a plan wants to the edits, against the slices as they are now; answers the names of the slices it touches. */
export function addEdits(plan: TopicPlan, view: SliceView, edits: SliceEdits): Set<string> {
  const touched = new Set<string>()
  const located = view.topic(plan.topicName)
  const of = (slice: string): ReturnType<SliceEdits['of']> => {
    touched.add(slice)
    return edits.of(slice)
  }
  if (plan.isDeletion) {
    if (plan.erasesData !== true) return touched
    const own = located.filter(({ entry }) => entry.topicId === plan.topicId)
    for (const { slice, key, entry } of own) of(slice).removals.set(key, entry.topicId)
    // A birth whose outcome is unknown must not land once the topic is gone: its slice moves on, or exists already.
    const born = new Set(own.map(({ partition }) => partition))
    for (const [partition, slice] of slicesByPartition(plan.topic.status)) {
      if (!born.has(partition)) of(slice).isBarrier = true
    }
    return touched
  }
  const keys = new Set(located.map(({ key }) => key))
  for (const { slice, key, entry } of plan.births) {
    if (!keys.has(key)) of(slice).births.set(key, entry)
  }
  const own = new Set(ownEntries(located, plan.topicId, plan.topic.status))
  for (const each of own) {
    const { slice, key, entry: from } = each
    const { to: moved = from, reason = "the topic's config changed" } = plan.moves?.change(each) ?? {}
    // Who may lead follows from the minimum by which records were committed: another one comes with the next leader.
    const minIsr = from.leader === NO_LEADER ? from.minIsr : (plan.minIsr ?? from.minIsr)
    const resized = minIsr === from.minIsr ? moved : withInSyncReplicas({ ...moved, minIsr }, moved.isr)
    const to = plan.isTiered === true && from.tiered !== true ? { ...resized, tiered: true } : resized
    if (to !== from) of(slice).changes.set(key, { key, from, to, reason })
  }
  for (const other of located) {
    // The same entry in two slices: the one that the record does not name goes.
    if (other.entry.topicId === plan.topicId && !own.has(other))
      of(other.slice).removals.set(other.key, other.entry.topicId)
  }
  return touched
}
