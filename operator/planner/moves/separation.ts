/**
 * The goal that parts replicas which share a node, or a rack, although another is free. The leader stays. Each move lowers one
 * kind of crowding and raises neither, so they end.
 */
import { leastBy } from '../placement.ts'
import { exchanged, type ClusterModel, type MayMove, type Partition } from './cluster-model.ts'
import { replacementCost } from './evacuation.ts'

export async function separate(model: ClusterModel, level: 'nodes' | 'racks', mayMove: MayMove): Promise<void> {
  const { domains, hosts } = model
  const rackCount = new Set(model.takers.map(({ rack }) => rack)).size
  if (level === 'nodes' ? !domains.hasSharedNode() : rackCount < 2) return
  const isCrowded = ({ replicas }: Partition): boolean =>
    level === 'nodes'
      ? replicas.some((id) => domains.sharesNode(id, replicas))
      : new Set(replicas.map((id) => hosts.get(id)?.rack)).size < Math.min(rackCount, replicas.length)
  for (const partition of model.partitions) {
    await model.pause()
    while (isCrowded(partition) && mayMove(partition)) {
      const replicas = lessCrowded(model, partition, level)
      if (replicas === undefined) break
      model.assign(partition, replicas, 'FailureDomain')
    }
  }
}

function lessCrowded(
  model: ClusterModel,
  partition: Partition,
  level: 'nodes' | 'racks',
): readonly number[] | undefined {
  const { replicas, entry } = partition
  const followers = replicas.filter((id) => id !== entry.leader).flatMap((id) => model.hosts.get(id) ?? [])
  const options = followers.flatMap((from) => {
    const others = replicas.filter((id) => id !== from.brokerId)
    const costOf = replacementCost(model, partition, from, others)
    return model.takers.flatMap((to) => {
      const [inRack, onNode] = model.domains.change(replicas, from.brokerId, to.brokerId)
      if ((level === 'nodes' ? onNode : inRack) >= 0 || !model.canReplace(partition, from, to)) return []
      const cost = [inRack, onNode, Number(from.brokerId === replicas[0]), ...costOf(to), -from.partitions.size]
      return [{ from, to, cost }]
    })
  })
  const best = leastBy(options, ({ cost }) => cost)
  return best && exchanged(partition, best.from, best.to)
}
