/** The goal that takes all replicas off draining and lost brokers. Each replacement gets the old replica's position. */
import { leastBy } from '../placement.ts'
import { exchanged, hasRoom, leads, usedShare, type ClusterModel, type Host, type Partition } from './cluster-model.ts'

/** Why a replica stays, the gravest first. */
export const STUCK_REASONS = ['LastCopy', 'NotEnoughBrokers', 'Pinned'] as const
export type StuckReason = (typeof STUCK_REASONS)[number]

/** A drain waits rather than fill a volume beyond this share: the broker would refuse producers. */
const MAX_DRAIN_SHARE = 0.9

export interface StuckReplica {
  readonly brokerId: number
  readonly key: string
  readonly reason: StuckReason
}

/**
 * A user asked for a drain, so it also moves pinned partitions, and accepts a crowded rack or a nearly full volume if there is no
 * other way. Healing does neither, and needs a live leader to copy from.
 */
export async function evacuate(
  model: ClusterModel,
  leaving: ReadonlyMap<number, 'Drain' | 'Heal'>,
): Promise<StuckReplica[]> {
  const stuck: StuckReplica[] = []
  for (const from of model.hosts.values()) {
    const { brokerId } = from
    const goal = leaving.get(brokerId)
    if (goal === undefined) continue
    // Leaders first, and then the largest, while there is most choice.
    const order = (a: Partition, b: Partition): number =>
      Number(leads(from, b)) - Number(leads(from, a)) || b.load.sizeBytes - a.load.sizeBytes
    for (const partition of [...from.partitions].sort(order)) {
      await model.pause()
      const obstacle = goal === 'Heal' ? healingObstacle(model, partition) : undefined
      const candidates = model.takers.filter((to) =>
        goal === 'Heal' ? model.canReplace(partition, from, to) : !to.partitions.has(partition),
      )
      const staying = partition.replicas.filter((id) => !leaving.has(id))
      const to = leastBy(candidates, replacementCost(model, partition, from, staying))
      const fits =
        to !== undefined &&
        (hasRoom(partition, from, to) || (usedShare(to, partition.load.sizeBytes) ?? 0) <= MAX_DRAIN_SHARE)
      if (obstacle === undefined && fits) model.assign(partition, exchanged(partition, from, to), goal)
      else stuck.push({ brokerId, key: partition.key, reason: obstacle ?? 'NotEnoughBrokers' })
    }
  }
  return stuck
}

function healingObstacle(model: ClusterModel, { entry, isPinned }: Partition): StuckReason | undefined {
  // After an unclean election or a recovery, a replica that is down may have committed records that the leader lacks.
  const isInDoubt = (entry.unclean ?? entry.recovery) !== undefined
  if (isInDoubt || model.hosts.get(entry.leader)?.isLive !== true) return 'LastCopy'
  return isPinned ? 'Pinned' : undefined
}

/** Ranks the brokers that could take the replica of `from`, in the order of the planner's goals. */
export function replacementCost(
  model: ClusterModel,
  partition: Partition,
  from: Host,
  staying: readonly number[],
): (to: Host) => number[] {
  const { entry, groups, siblings } = partition
  const inSlice = new Set<number>()
  for (const sibling of model.movesWholeSlices ? siblings : []) for (const id of sibling.replicas) inSlice.add(id)
  const tallies = groups.flatMap((group) =>
    leads(from, partition) ? [group.leaders, group.replicas] : [group.replicas],
  )
  return (to) => [
    ...model.domains.crowding(to.brokerId, staying),
    hasRoom(partition, from, to) ? 0 : (usedShare(to, partition.load.sizeBytes) ?? 0),
    // That would take back a move in progress.
    Number(entry.replicas.includes(to.brokerId)),
    Number(!inSlice.has(to.brokerId)),
    // A whole slice follows its first partition, so the cluster's counts matter more than those of that one topic.
    model.movesWholeSlices ? to.partitions.size : 0,
    ...tallies.map((tally) => tally.of(to)),
    usedShare(to) ?? 0,
  ]
}
