import type { V1PolicyRule, V1Role, V1RoleBinding, V1ServiceAccount } from '@kubernetes/client-node'
import type { Cluster } from '../../crds/types/cluster.ts'
import { API_GROUP } from '../../crds/types/resource.ts'
import { verifierSecretName } from '../../store/verifiers/secret-verifier-store.ts'
import { withPruneProtection } from './argo-cd.ts'
import type { Json, KubernetesObject, OwnerReference } from './kubernetes-object.ts'
import { brokerAccountName, CLUSTER_NAMESPACE_LABEL, labelsOf, ownerOf } from './names.ts'

export type PolicyRule = Json<
  Required<Pick<V1PolicyRule, 'apiGroups' | 'resources' | 'verbs'>> & Pick<V1PolicyRule, 'resourceNames'>
>

const READ = ['get', 'list', 'watch'] as const

const BALANCE_RULE: PolicyRule = {
  apiGroups: [API_GROUP],
  resources: ['loadreports', 'clusterbalances'],
  verbs: ['get', 'create', 'patch'],
}

/** What a broker may do in its own namespace. Kafka's admin clients make and delete topics, quotas and group configs by it. */
export const BROKER_RULES: readonly PolicyRule[] = [
  {
    apiGroups: [API_GROUP],
    resources: ['topics', 'clientquotas', 'groupconfigs'],
    verbs: [...READ, 'create', 'patch', 'delete'],
  },
  { apiGroups: [API_GROUP], resources: ['brokers'], verbs: [...READ, 'create', 'patch'] },
  { apiGroups: [API_GROUP], resources: ['brokers/status'], verbs: ['patch'] },
  { apiGroups: [API_GROUP], resources: ['partitionslices', 'clusterstates'], verbs: [...READ, 'patch'] },
  { apiGroups: [API_GROUP], resources: ['mirrors'], verbs: READ },
  { apiGroups: [API_GROUP], resources: ['volumereports'], verbs: ['create'] },
  BALANCE_RULE,
  { apiGroups: ['coordination.k8s.io'], resources: ['leases'], verbs: [...READ, 'create', 'patch'] },
  // Whether its end is that of the cluster, or of the namespace.
  { apiGroups: [API_GROUP], resources: ['clusters'], verbs: ['get'] },
  { apiGroups: [''], resources: ['namespaces'], verbs: ['get'] },
]

/** What a broker may do in a namespace whose Topics belong to the cluster. */
export const TOPIC_NAMESPACE_RULES: readonly PolicyRule[] = [
  { apiGroups: [API_GROUP], resources: ['topics'], verbs: READ },
]

/** What a secured broker may also do in its own namespace, for kafka-acls and kafka-configs. */
export function securityRules({ metadata, spec }: Cluster): PolicyRule[] {
  if (spec.security === undefined) return []
  return [
    { apiGroups: [API_GROUP], resources: ['users'], verbs: [...READ, 'create', 'patch', 'delete'] },
    {
      apiGroups: [''],
      resources: ['secrets'],
      resourceNames: [verifierSecretName(metadata.name)],
      verbs: ['get', 'patch'],
    },
  ]
}

const READ_USERS: PolicyRule = { apiGroups: [API_GROUP], resources: ['users'], verbs: READ }

const RBAC = 'rbac.authorization.k8s.io/v1'

/**
 * The brokers' account and what it may do, in the cluster's own namespace. The pods own it beside the Cluster: what has several
 * owners goes with the last of them, so brokers can still hand over and say that they stop when their Cluster is deleted.
 */
export function access(cluster: Cluster, pods: readonly OwnerReference[]): KubernetesObject[] {
  const metadata = {
    name: brokerAccountName(cluster),
    namespace: cluster.metadata.namespace,
    labels: labelsOf(cluster),
    ownerReferences: [ownerOf(cluster), ...pods],
  }
  const annotations = cluster.spec.serviceAccountAnnotations
  const account = { ...metadata, ...(annotations !== undefined && { annotations }) }
  return [
    { apiVersion: 'v1', kind: 'ServiceAccount', metadata: account } satisfies KubernetesObject<V1ServiceAccount>,
    role(metadata, [...BROKER_RULES, ...securityRules(cluster)]),
    binding(cluster, metadata),
  ]
}

/** The right to read the Topics of other namespaces: for each that the cluster claims, but its own. */
export function topicNamespaceAccess(cluster: Cluster): KubernetesObject[] {
  const own = cluster.metadata.namespace
  const namespaces = new Set((cluster.spec.topicNamespaces ?? []).map(({ namespace }) => namespace))
  namespaces.delete(own)
  return [...namespaces].flatMap((namespace) => {
    const metadata = {
      name: `${brokerAccountName(cluster)}-${own}`,
      namespace,
      labels: { ...labelsOf(cluster), [CLUSTER_NAMESPACE_LABEL]: own },
      annotations: withPruneProtection(),
    }
    const hasUsers = cluster.spec.topicNamespaces?.some((grant) => grant.namespace === namespace && grant.users)
    return [role(metadata, [...TOPIC_NAMESPACE_RULES, ...(hasUsers ? [READ_USERS] : [])]), binding(cluster, metadata)]
  })
}

/** The brokers' Role as an operator with the rights of an older chart can grant it. Undefined for any other object. */
export function withoutBalanceAccess(object: KubernetesObject): KubernetesObject | undefined {
  const { metadata, rules = [] } = object as KubernetesObject & { readonly rules?: readonly PolicyRule[] }
  const others = rules.filter((rule) => rule !== BALANCE_RULE)
  return others.length < rules.length ? role(metadata, others) : undefined
}

function role(metadata: KubernetesObject['metadata'], rules: readonly PolicyRule[]): KubernetesObject<V1Role> {
  return { apiVersion: RBAC, kind: 'Role', metadata, rules }
}

function binding(cluster: Cluster, metadata: KubernetesObject['metadata']): KubernetesObject<V1RoleBinding> {
  return {
    apiVersion: RBAC,
    kind: 'RoleBinding',
    metadata,
    roleRef: { apiGroup: 'rbac.authorization.k8s.io', kind: 'Role', name: metadata.name },
    subjects: [{ kind: 'ServiceAccount', name: brokerAccountName(cluster), namespace: cluster.metadata.namespace }],
  }
}
