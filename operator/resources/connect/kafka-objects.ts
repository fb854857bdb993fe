/** The Topics and the User that Connect's workers need. Pure. */
import type { Cluster } from '../../../crds/types/cluster.ts'
import type { ConnectCluster, ConnectIdentity } from '../../../crds/types/connect.ts'
import { API_VERSION } from '../../../crds/types/resource.ts'
import { DEFAULT_REPLICAS, topicObjectName, type TopicSpec } from '../../../crds/types/topic.ts'
import type { AclRule, UserSpec } from '../../../crds/types/user.ts'
import type { KubernetesObject } from '../kubernetes-object.ts'
import { byClientPreference, METHODS_BY_CREDENTIAL } from '../security/client-files.ts'
import { TOPIC_ROLES } from './identity.ts'
import {
  clusterNamespaceOf,
  CONNECT_CLUSTER_LABEL,
  isInClusterNamespace,
  ownedMetadata,
  SHARED_PREFIX,
} from './names.ts'

const PARTITIONS = { configTopic: 1, offsetTopic: 5, statusTopic: 3 }

/** Those that are not adopted. */
export function internalTopics(
  connect: ConnectCluster,
  cluster: Cluster,
  identity: ConnectIdentity,
): KubernetesObject<{ spec: TopicSpec }>[] {
  const { namespace, name } = connect.metadata
  return TOPIC_ROLES.filter((role) => connect.spec.adopt?.[role] === undefined).map((role) => {
    const topicName = identity[role]
    return {
      apiVersion: API_VERSION,
      kind: 'Topic',
      metadata: { namespace, name: topicObjectName(topicName), labels: { [CONNECT_CLUSTER_LABEL]: name } },
      spec: {
        topicName,
        clusterNamespace: clusterNamespaceOf(connect),
        partitions: PARTITIONS[role],
        replicas: Math.min(DEFAULT_REPLICAS, cluster.spec.brokers),
        config: { 'cleanup.policy': 'compact' },
      },
    }
  })
}

/** Undefined if no listener accepts a password or a certificate. */
export function workerUser(
  connect: ConnectCluster,
  { spec }: Cluster,
  identity: ConnectIdentity,
): KubernetesObject<{ spec: UserSpec }> | undefined {
  const [credential] = (spec.listeners ?? [])
    .toSorted(byClientPreference)
    .flatMap(({ authentication = [] }) =>
      (['password', 'certificate'] as const).filter((type) =>
        METHODS_BY_CREDENTIAL[type].some((method) => authentication.includes(method)),
      ),
    )
  if (credential === undefined) return undefined
  const acls = [...workerAcls(connect, identity), ...(connect.spec.acls ?? [])]
  return {
    apiVersion: API_VERSION,
    kind: 'User',
    metadata: ownedMetadata(connect),
    spec: { clusterNamespace: clusterNamespaceOf(connect), [credential]: {}, acls },
  }
}

function workerAcls(connect: ConnectCluster, identity: ConnectIdentity): AclRule[] {
  const { groupId } = identity
  const { adopt, config } = connect.spec
  const isLocal = isInClusterNamespace(connect)
  const leader: AclRule = { resourceType: 'TransactionalId', name: `connect-cluster-${groupId}`, operations: ['Write'] }
  const tasks: AclRule = {
    resourceType: 'TransactionalId',
    name: `${groupId}-`,
    patternType: 'Prefixed',
    operations: ['Write'],
  }
  // An adopted group id may be the prefix of an application's transactional ids.
  const hasTaskIds =
    adopt?.groupId === undefined || (config?.['exactly.once.source.support'] ?? 'disabled') !== 'disabled'
  return [
    ...topicAcls(connect, identity),
    { resourceType: 'Group', name: groupId, operations: ['Read'] },
    // Resetting a sink's offsets deletes its group.
    {
      resourceType: 'Group',
      name: isLocal ? SHARED_PREFIX : `${groupId}.`,
      patternType: 'Prefixed',
      operations: ['Read', 'Delete'],
    },
    ...(hasTaskIds ? [tasks] : []),
    // Connect chooses this id, and it lies outside the prefix of an application namespace.
    ...(isLocal ? [leader] : []),
  ]
}

/** An adopted group id may be the prefix of other topics. Without Create, workers cannot replace a missing topic with an empty one. */
function topicAcls({ spec }: ConnectCluster, identity: ConnectIdentity): AclRule[] {
  if (spec.adopt !== undefined)
    return TOPIC_ROLES.map((role) => ({
      resourceType: 'Topic',
      name: identity[role],
      operations: ['Read', 'Write', 'DescribeConfigs'],
    }))
  const operations = ['Read', 'Write', 'Create', 'DescribeConfigs'] as const
  return [{ resourceType: 'Topic', name: `${identity.groupId}.`, patternType: 'Prefixed', operations }]
}
