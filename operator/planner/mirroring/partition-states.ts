/** The mirror state of entries. All partitions of a topic move the same way, and never back (docs/design/mirroring.md, M1). Pure. */
import { isReadOnly, type MirroredFrom, type PartitionMirror } from '../../../crds/types/mirror.ts'

interface Sibling {
  readonly mirror?: PartitionMirror | undefined
}

/** A promotion that is under way. Without `offsetGap` it is planned. */
export type Seal = Pick<PartitionMirror, 'offsetGap'>

export function following({ name, clusterId, topicId }: MirroredFrom): PartitionMirror {
  return { name, clusterId, topicId, state: 'following' }
}

export function sealing(mirror: PartitionMirror, { offsetGap }: Seal): PartitionMirror {
  return { ...mirror, state: 'sealing', ...(offsetGap !== undefined && { offsetGap }) }
}

/** The promotion that one of a topic's partitions has begun. The others have to follow, even if it is withdrawn. */
export function begunSeal(siblings: readonly Sibling[]): Seal | undefined {
  return siblings.find(({ mirror }) => mirror !== undefined && mirror.state !== 'following')?.mirror
}

/** For a new partition. Its siblings decide, so that editing a Topic neither starts nor ends a copy. */
export function newPartitionMirror(
  siblings: readonly Sibling[],
  declared: MirroredFrom | undefined,
): PartitionMirror | undefined {
  const origin = siblings.length === 0 ? declared : siblings.find(isReadOnly)?.mirror
  if (origin === undefined) return undefined
  const seal = begunSeal(siblings)
  return seal === undefined ? following(origin) : sealing(following(origin), seal)
}

const STATES = [undefined, 'following', 'sealing', 'promoted']

/** Of two copies of a partition's state, the one that has come further; else `newer`. */
export function furthest(
  older: PartitionMirror | undefined,
  newer: PartitionMirror | undefined,
): PartitionMirror | undefined {
  return STATES.indexOf(older?.state) > STATES.indexOf(newer?.state) ? older : newer
}
