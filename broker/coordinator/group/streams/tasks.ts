/**
 * Tasks as the membership core sees them: partitions under a key of role and subtopology, in the place of a topic id. So one
 * reconciliation covers active tasks and standbys.
 */
import { compareText, type TargetAssignment } from '../assignor/partition-assignor.ts'
import type { TaskIds } from '../group.ts'
import type { OwnedPartitions } from '../membership/member.ts'

export type Role = 'active' | 'standby'

export function taskKey(role: Role, subtopologyId: string): string {
  return `${role} ${subtopologyId}`
}

export function subtopologyOf(key: string): string {
  return key.slice(key.indexOf(' ') + 1)
}

/** The entries of one role, by subtopology id in ascending order. */
export function ofRole<T>(role: Role, tasks: ReadonlyMap<string, T>): [subtopologyId: string, T][] {
  return [...tasks]
    .filter(([key]) => key.startsWith(role))
    .sort(([a], [b]) => compareText(a, b))
    .map(([key, value]) => [subtopologyOf(key), value])
}

/** From the lists of a message or record. */
export function keyed<T extends TaskIds>(active: readonly T[], standby: readonly T[]): (T & { topicId: string })[] {
  const withKeys = (role: Role, list: readonly T[]) =>
    list.map((each) => ({ ...each, topicId: taskKey(role, each.subtopologyId) }))
  return [...withKeys('active', active), ...withKeys('standby', standby)]
}

/** To the lists of a message or record. */
export function taskLists(tasks: TargetAssignment): Record<`${Role | 'warmup'}Tasks`, TaskIds[]> {
  const list = (role: Role) =>
    ofRole(role, tasks).map(([subtopologyId, partitions]) => ({
      subtopologyId,
      partitions: partitions.toSorted((a, b) => a - b),
    }))
  return { activeTasks: list('active'), standbyTasks: list('standby'), warmupTasks: [] }
}

export function withoutEpochs(owned: OwnedPartitions): TargetAssignment {
  return new Map([...owned].map(([key, partitions]) => [key, [...partitions.keys()]]))
}
