/**
 * The assignor of share groups (KIP-932). Topics with the same subscribers form a pool. In a pool, each partition has at least one
 * member and at most ceil(members / partitions), each member has a partition, and members keep what they had where that allows.
 */
import { compareText, type AssignorMember, type PartitionAssignor } from './partition-assignor.ts'

interface Place {
  readonly topicId: string
  readonly partition: number
  /** How many more members it takes. */
  room: number
}

export const simpleAssignor: PartitionAssignor = {
  name: 'simple',
  assign({ members, partitionCounts }) {
    const sorted = members.toSorted((a, b) => compareText(a.memberId, b.memberId))
    const targets = new Map(sorted.map(({ memberId }) => [memberId, new Map<string, number[]>()]))
    const pools = Map.groupBy(
      [...partitionCounts].sort(([a], [b]) => compareText(a, b)),
      ([topicId]) => sorted.map(({ topicIds }) => Number(topicIds.has(topicId))).join(''),
    )
    for (const [isSubscribed, topics] of pools) {
      const subscribers = sorted.filter((_, index) => isSubscribed[index] === '1')
      for (const { memberId, places } of spread(subscribers, topics)) {
        for (const [topicId, own] of Map.groupBy(places, (place) => place.topicId))
          targets.get(memberId)?.set(
            topicId,
            own.map(({ partition }) => partition).sort((a, b) => a - b),
          )
      }
    }
    return targets
  },
}

function spread(
  members: readonly AssignorMember[],
  topics: readonly (readonly [topicId: string, partitionCount: number])[],
) {
  const partitionCount = topics.reduce((sum, [, count]) => sum + count, 0)
  const room = Math.ceil(members.length / partitionCount)
  const byTopic = new Map(
    topics.map(([topicId, length]) => [
      topicId,
      Array.from({ length }, (_, partition): Place => ({ topicId, partition, room })),
    ]),
  )
  // Those who had the most get the larger quotas.
  const shares = members
    .map(({ memberId, previous }) => ({
      memberId,
      before: [...previous].flatMap(([topicId, partitions]) =>
        partitions.flatMap((index) => byTopic.get(topicId)?.[index] ?? []),
      ),
    }))
    .sort((a, b) => b.before.length - a.before.length)
    .map((share, index) => ({
      ...share,
      quota: Math.ceil((partitionCount * room - index) / members.length),
      places: new Set<Place>(),
    }))
  const take = ({ places, quota }: (typeof shares)[number], place: Place): void => {
    if (places.size === quota || place.room === 0 || places.has(place)) return
    places.add(place)
    place.room--
  }
  for (const share of shares) for (const place of share.before) take(share, place)
  // By partition first, so that a member's share comes from all topics.
  let free = [...byTopic.values()].flat().sort((a, b) => a.partition - b.partition)
  for (const share of shares) {
    if (share.places.size === share.quota) continue
    free = free.filter((place) => place.room > 0).sort((a, b) => b.room - a.room)
    for (const place of free) take(share, place)
  }
  return shares
}
