/**
 * Finds the partitions in which a group with members stands still while records wait. Sums over a topic hide those. Health and
 * the alerts share the result, which needs no series per partition.
 *
 * Without a committed offset, the coordinator cannot know whether a member started at the beginning or at the end. Only the
 * records that arrive after the assignment certainly wait.
 *
 * It holds at most one entry for each committed offset or assigned partition.
 */
import { progressOf, uncommittedOf, type GroupView } from '../coordinator/group/group-view.ts'
import type { PartitionEnds } from '../replication/partition-ends.ts'
import { MAX_GROUP_ID_LENGTH } from './group-metrics.ts'
import { familiesText, labelText } from './metric-family.ts'

/**
 * - `NoProgress`: records lie beyond the committed offset.
 * - `NoCommit`: nothing is committed, and records have arrived since the assignment.
 * - `UnknownStart`: nothing is committed, and all records are older than the assignment.
 */
export type StallReason = 'NoProgress' | 'NoCommit' | 'UnknownStart'

/** The partitions of one group and topic that stand still for one reason. */
export interface Stall {
  readonly group: string
  readonly isShare: boolean
  readonly topic: string
  readonly reason: StallReason
  readonly partitions: readonly number[]
}

interface Position {
  readonly isCommitted: boolean
  /** Without a commit, the end of the partition when it was first seen assigned. */
  readonly offset: number
  /** Undefined while no record waits. */
  reason: StallReason | undefined
  minutes: number
  seenAtMinute: number
}

type Positions = Map<string, Position>
type Ends = Pick<PartitionEnds, 'lag' | 'highWatermark'>

export const STALL_MINUTES = 10
/** A record that crashes its consumer causes rebalances and empty groups, which must not restart the count. */
const KEPT_MINUTES = 15

export class GroupStalls {
  /** Those that have lasted {@link STALL_MINUTES}, as of the last sample. */
  current: readonly Stall[] = []
  readonly #byGroup = new Map<string, Positions>()
  #minute = 0

  /** Call it once a minute, with the groups that have members. */
  sample(groups: readonly GroupView[], ends: Ends): void {
    this.#minute++
    this.current = groups
      .filter(({ groupId }) => groupId.length <= MAX_GROUP_ID_LENGTH)
      .flatMap((group) => this.#stallsOf(group, ends))
    for (const [groupId, positions] of this.#byGroup) {
      for (const [key, { seenAtMinute }] of positions)
        if (this.#minute - seenAtMinute > KEPT_MINUTES) positions.delete(key)
      if (positions.size === 0) this.#byGroup.delete(groupId)
    }
  }

  #stallsOf(group: GroupView, ends: Ends): Stall[] {
    const positions: Positions = this.#byGroup.get(group.groupId) ?? new Map<string, Position>()
    this.#byGroup.set(group.groupId, positions)
    const stalls = new Map<string, Stall & { partitions: number[] }>()
    const check = (topic: string, partition: number, committed?: number): void => {
      const { reason, minutes = 0 } = this.#track(positions, ends, topic, partition, committed) ?? {}
      if (reason === undefined || minutes < STALL_MINUTES) return
      const key = `${reason} ${topic}`
      if (!stalls.has(key))
        stalls.set(key, { group: group.groupId, isShare: group.type === 'share', topic, reason, partitions: [] })
      stalls.get(key)?.partitions.push(partition)
    }
    for (const each of group.offsets()) check(each.topicName, each.partition, progressOf(each))
    for (const { topicName, partition } of uncommittedOf(group)) check(topicName, partition)
    return [...stalls.values()]
  }

  /** Undefined if the group has caught up, or the partition's end is unknown. */
  #track(positions: Positions, ends: Ends, topic: string, partition: number, committed?: number): Position | undefined {
    const lag = ends.lag(topic, partition, committed ?? 0, { skipsDeleted: true })
    if (typeof lag !== 'number') return undefined
    const key = `${topic}-${partition}`
    const isCommitted = committed !== undefined
    if (isCommitted && lag === 0) {
      positions.delete(key)
      return undefined
    }
    let position = positions.get(key)
    if (position?.isCommitted !== isCommitted || (isCommitted && position.offset !== committed)) {
      const offset = committed ?? ends.highWatermark(topic, partition) ?? 0
      position = { isCommitted, offset, reason: undefined, minutes: 0, seenAtMinute: 0 }
      positions.set(key, position)
    }
    let reason: StallReason | undefined
    if (isCommitted) reason = 'NoProgress'
    else if (lag > 0) reason = ends.lag(topic, partition, position.offset) === 0 ? 'UnknownStart' : 'NoCommit'
    position.minutes = reason === position.reason ? position.minutes + 1 : 0
    position.reason = reason
    position.seenAtMinute = this.#minute
    return position
  }
}

export function* stallMetrics(stalls: readonly Stall[], maxSeries: number): Generator<string, void> {
  // Those that no alert reads are the first to be left out.
  const ranked = stalls.toSorted((a, b) => Number(a.reason === 'UnknownStart') - Number(b.reason === 'UnknownStart'))
  const help = `Partitions in which the group has members, and has stood still before records for ${STALL_MINUTES} minutes. Absent if none`
  for (const kind of ['consumergroup', 'sharegroup']) {
    yield* familiesText<Stall>(
      [{ name: `ottla_${kind}_stalled_partitions`, type: 'gauge', help, value: ({ partitions }) => partitions.length }],
      ranked.filter(({ isShare }) => isShare === (kind === 'sharegroup')).slice(0, maxSeries),
      ({ group, topic, reason }) => labelText({ [kind]: group, topic, reason }),
    )
  }
}
