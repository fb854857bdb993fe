import type { Cluster } from '../../../crds/types/cluster.ts'
import { topicNameOf, type Topic } from '../../../crds/types/topic.ts'

/** Why no cluster has a Topic; what to do about it is in the message. */
export interface UnclaimedTopic {
  readonly reason: 'NoCluster' | 'NotGranted' | 'WrongPrefix'
  readonly message: string
}

/** The namespace of the cluster that a Topic wants to belong to. */
export function clusterNamespaceOf(topic: Topic): string {
  return topic.spec.clusterNamespace ?? topic.metadata.namespace
}

/**
 * Whether a Topic belongs to the cluster of the namespace that it names, `cluster`; else why not. `watched`: the namespaces whose
 * Clusters are known; undefined: all. Pure.
 */
export function unclaimedReason(
  topic: Topic,
  cluster: Cluster | undefined,
  watched?: readonly string[],
): UnclaimedTopic | undefined {
  const home = clusterNamespaceOf(topic)
  const { namespace } = topic.metadata
  if (cluster === undefined) {
    if (watched?.includes(home) === false) {
      const message = `the operator does not watch the namespace ${home}: add it to watchNamespaces`
      return { reason: 'NoCluster', message }
    }
    const hint = topic.spec.clusterNamespace === undefined ? ', or name its namespace in spec.clusterNamespace' : ''
    return { reason: 'NoCluster', message: `there is no Cluster in the namespace ${home}: create one there${hint}` }
  }
  if (home === namespace) return undefined
  const grants = (cluster.spec.topicNamespaces ?? []).filter((grant) => grant.namespace === namespace)
  const name = cluster.metadata.name
  if (grants.length === 0) {
    const message = `Cluster ${home}/${name} does not accept Topics from the namespace ${namespace}: add it to its spec.topicNamespaces`
    return { reason: 'NotGranted', message }
  }
  const topicName = topicNameOf(topic)
  if (grants.some(({ topicPrefix }) => topicName.startsWith(topicPrefix))) return undefined
  const prefixes = grants.map(({ topicPrefix }) => `'${topicPrefix}'`).join(' or ')
  const message = `names of topics of the namespace ${namespace} start with ${prefixes} in Cluster ${home}/${name}: set spec.topicName`
  return { reason: 'WrongPrefix', message }
}
