/** What a Cluster reports about brokers that share a node. */
import type { Cluster } from '../../../crds/types/cluster.ts'
import type { Condition } from '../../../crds/types/resource.ts'
import { DEFAULT_REPLICAS } from '../../../crds/types/topic.ts'
import type { Collocation } from '../../planner/collocation.ts'
import { largestTopic, type ClusterView } from '../cluster-view.ts'
import type { Events } from '../events.ts'
import { namesOf } from '../excerpt.ts'

/** Spreading is only a preference of the scheduler, so users are warned where it left too few nodes to keep replicas apart. */
export function warnOfSharedNodes(events: Events, { cluster, pods, entries }: ClusterView): void {
  const byNode = Map.groupBy(pods.values(), ({ spec }) => spec.nodeName)
  byNode.delete(undefined)
  if (byNode.size >= Math.max(DEFAULT_REPLICAS, largestTopic(entries, [])?.replicas ?? 0)) return
  for (const [node = '', onNode] of byNode) {
    if (onNode.length < 2) continue
    const names = onNode.map(({ metadata }) => metadata.name).sort()
    const message = `${names.join(', ')} run on the same node, ${node}, and fail together with it. Add nodes, or set a required podAntiAffinity in spec.template`
    events.tell(cluster, { type: 'Warning', reason: 'BrokersShareNode', message })
  }
}

/** The Cluster's `CollocatedReplicas` condition. Pure. */
export function collocatedReplicas(
  cluster: Cluster,
  { sharing, collocated }: Collocation,
): Pick<Condition, 'status' | 'reason' | 'message'> {
  if (collocated.length > 0) {
    const found = `replicas of ${namesOf(collocated)} share a node although another is free`
    if (cluster.spec.placementRepair?.enabled === false) {
      const message = `${found}. Reassign them, or set spec.placementRepair.enabled`
      return { status: 'True', reason: 'RepairDisabled', message }
    }
    const message = `${found}. The operator moves them once the brokers are stable, except those that a user assigned`
    return { status: 'True', reason: 'NodeFree', message }
  }
  if (sharing.length > 0) {
    const message = `replicas of ${namesOf(sharing)} share a node, and no broker on another node can take one`
    return { status: 'False', reason: 'NoNodeFree', message }
  }
  return { status: 'False', reason: 'NoSharedNode', message: 'no partition is known to have two replicas on one node' }
}
