import { API_GROUP } from '../../crds/types/resource.ts'
import type { PolicyRule } from '../resources/access.ts'

const READ = ['get', 'list', 'watch'] as const
const OWN = ['get', 'list', 'create', 'patch', 'delete'] as const

/**
 * What the operator does in the namespaces that it looks after; the chart grants it. What it grants to brokers
 * (`resources/access.ts`) has to be part of it.
 */
export const OPERATOR_RULES: readonly PolicyRule[] = [
  { apiGroups: [API_GROUP], resources: ['clusters', 'users', 'connectclusters', 'connectors', 'mirrors'], verbs: READ },
  { apiGroups: [API_GROUP], resources: ['users'], verbs: ['create', 'patch'] },
  {
    apiGroups: [API_GROUP],
    resources: ['connectclusters/status', 'connectors', 'connectors/status'],
    verbs: ['patch'],
  },
  { apiGroups: ['apps'], resources: ['deployments'], verbs: ['get', 'create', 'patch', 'delete'] },
  { apiGroups: [API_GROUP], resources: ['clusters/finalizers', 'connectclusters/finalizers'], verbs: ['update'] },
  {
    apiGroups: [API_GROUP],
    resources: [
      'clusters/status',
      'topics/status',
      'brokers/status',
      'users/status',
      'mirrors/status',
      'clusterbalances/status',
    ],
    verbs: ['patch'],
  },
  {
    apiGroups: [API_GROUP],
    resources: ['topics', 'brokers', 'partitionslices', 'clusterstates', 'loadreports', 'clusterbalances'],
    verbs: [...OWN, 'watch'],
  },
  { apiGroups: [API_GROUP], resources: ['volumereports'], verbs: ['get', 'list', 'delete'] },
  { apiGroups: [API_GROUP], resources: ['clientquotas', 'groupconfigs'], verbs: ['create'] },
  { apiGroups: ['coordination.k8s.io'], resources: ['leases'], verbs: ['get', 'list', 'watch', 'delete'] },
  { apiGroups: ['apps'], resources: ['statefulsets'], verbs: [...OWN, 'watch'] },
  { apiGroups: [''], resources: ['services', 'configmaps', 'serviceaccounts'], verbs: OWN },
  { apiGroups: ['policy'], resources: ['poddisruptionbudgets'], verbs: OWN },
  { apiGroups: ['networking.k8s.io'], resources: ['networkpolicies'], verbs: OWN },
  { apiGroups: ['rbac.authorization.k8s.io'], resources: ['roles', 'rolebindings'], verbs: OWN },
  { apiGroups: [''], resources: ['persistentvolumeclaims'], verbs: ['get', 'list', 'patch', 'delete'] },
  { apiGroups: [''], resources: ['limitranges'], verbs: ['list'] },
  { apiGroups: [''], resources: ['pods'], verbs: ['get', 'list', 'watch', 'patch', 'delete'] },
  { apiGroups: [''], resources: ['pods/status'], verbs: ['patch'] },
  { apiGroups: [''], resources: ['pods/eviction'], verbs: ['create'] },
  { apiGroups: ['events.k8s.io'], resources: ['events'], verbs: ['create'] },
]

/** In all namespaces: the zones of nodes, and whether a namespace or a CRD is being deleted. */
export const OPERATOR_CLUSTER_RULES: readonly PolicyRule[] = [
  { apiGroups: [''], resources: ['nodes', 'namespaces'], verbs: ['get'] },
  { apiGroups: [''], resources: ['nodes'], verbs: ['list'] },
  { apiGroups: ['apiextensions.k8s.io'], resources: ['customresourcedefinitions'], verbs: ['get'] },
]

/**
 * In all namespaces, but written only to those that it looks after. When a namespace is deleted, its other rights there go in no
 * order with all the rest, and the Topics wait for it to take its finalizer away.
 */
export const OPERATOR_TOPIC_RULES: readonly PolicyRule[] = [
  { apiGroups: [API_GROUP], resources: ['clusters', 'topics'], verbs: READ },
  { apiGroups: [API_GROUP], resources: ['topics'], verbs: ['patch'] },
]
