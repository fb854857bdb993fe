/** What bounds the memory of one broker's streams groups (G16). Groups that already run are never refused. */
import { limitReached } from '../group.ts'
import type { GroupShardContext } from '../group-shard-context.ts'

export const MAX_MEMBERS = 2000
const MAX_GROUPS = 10_000
const MAX_TOPOLOGY_MIB = 32
const MAX_BROKER_TASKS = 500_000

/** Throws GROUP_MAX_SIZE_REACHED. */
export function requireRoomForGroup(context: GroupShardContext): void {
  const groups = context.streamsGroups()
  if (groups.length >= MAX_GROUPS) throw limitReached('streams', `${MAX_GROUPS} streams groups`)
  if (groups.reduce((sum, group) => sum + group.topologyBytes, 0) >= MAX_TOPOLOGY_MIB * 2 ** 20)
    throw limitReached('streams', `${MAX_TOPOLOGY_MIB} MiB of topologies`)
}

/** For a group that has no task yet. Throws GROUP_MAX_SIZE_REACHED. */
export function requireRoomForTasks(context: GroupShardContext): void {
  if (context.streamsGroups().reduce((sum, group) => sum + group.taskCount, 0) >= MAX_BROKER_TASKS)
    throw limitReached('streams', `${MAX_BROKER_TASKS} tasks`)
}
