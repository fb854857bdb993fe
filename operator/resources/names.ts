/** Names, labels and ports of a cluster's objects; docs/design/kubernetes.md lists them. */
import type { Cluster } from '../../crds/types/cluster.ts'
import type { ConnectCluster } from '../../crds/types/connect.ts'
import { API_GROUP, type ObjectRef } from '../../crds/types/resource.ts'
import type { OwnerReference } from './kubernetes-object.ts'

/** A resource for which the operator creates objects. */
export type Owner = Cluster | ConnectCluster

/** Who owns the fields that the operator applies. */
export const FIELD_MANAGER = 'ottla-operator'

export const KAFKA_PORT = 9092
export const HTTP_PORT = 8080
/** The first external listener's, where it has none of its own. */
export const FIRST_EXTERNAL_PORT = 9094
export const BROKER_CONTAINER = 'broker'
export const DATA_VOLUME = 'data'
export const CONFIG_DIR = '/etc/ottla'

/** The readiness gate of the brokers' pods; see `planner/stop-gate.ts`. */
export const IN_SYNC_GATE = `${API_GROUP}/in-sync`
/** Of the pods: `true` on those that bootstrap Services route to. */
export const BOOTSTRAP_LABEL = `${API_GROUP}/bootstrap`
/** Of the pod template: all that a running broker can't take over. Pods with another value are restarted. */
export const POD_HASH_ANNOTATION = `${API_GROUP}/pod-hash`
/** The part of it that comes from the Cluster's config and listeners. */
export const START_CONFIG_ANNOTATION = `${API_GROUP}/start-config-hash`
export const SERVICE_ACCOUNT_HASH_ANNOTATION = `${API_GROUP}/service-account-hash`
/** Of the pods: the config file as it is now, so that kubelets refresh it at once. */
export const CONFIG_HASH_ANNOTATION = `${API_GROUP}/config-hash`
/** Of a StatefulSet whose StorageClass comes from the spec, and not from a webhook. */
export const STORAGE_CLASS_ANNOTATION = `${API_GROUP}/storage-class`
/** Of objects outside of the cluster's namespace, where no owner reference can be. */
export const CLUSTER_NAMESPACE_LABEL = `${API_GROUP}/cluster-namespace`
/**
 * Of the ClusterState, which nothing owns: whose it is. The usual label for that would make it, for Argo CD, a part of an application
 * of that name that is to be pruned.
 */
export const CLUSTER_LABEL = `${API_GROUP}/cluster`

export const INSTANCE_LABEL = 'app.kubernetes.io/instance'
export const MANAGER_LABEL = 'app.kubernetes.io/managed-by'

/** What pods are selected by; part of it can't change for the life of a StatefulSet. */
export function selectorLabels(cluster: { readonly metadata: ObjectRef }): Record<string, string> {
  return {
    'app.kubernetes.io/name': 'ottla',
    [INSTANCE_LABEL]: cluster.metadata.name,
    'app.kubernetes.io/component': 'broker',
  }
}

export function labelsOf(cluster: Cluster): Record<string, string> {
  return { ...selectorLabels(cluster), [MANAGER_LABEL]: FIELD_MANAGER }
}

/** Whether the operator made an object of that name for this cluster, or somebody else did. */
export function isOurs(cluster: Owner, labels: Readonly<Record<string, string>> = {}): boolean {
  return labels[MANAGER_LABEL] === FIELD_MANAGER && labels[INSTANCE_LABEL] === cluster.metadata.name
}

export function selectorText(labels: Readonly<Record<string, string>>): string {
  return Object.entries(labels)
    .map(([name, value]) => `${name}=${value}`)
    .join(',')
}

export function ownerOf({ apiVersion, kind, metadata }: Owner): OwnerReference {
  return { apiVersion, kind, name: metadata.name, uid: metadata.uid, controller: true, blockOwnerDeletion: true }
}

export function podName(cluster: { readonly metadata: ObjectRef }, ordinal: number): string {
  return `${cluster.metadata.name}-${ordinal}`
}

/** The ordinal of a pod of the cluster; undefined for a name of another form. */
export function ordinalOf(cluster: { readonly metadata: ObjectRef }, name: string): number | undefined {
  const prefix = `${cluster.metadata.name}-`
  const digits = name.startsWith(prefix) ? name.slice(prefix.length) : ''
  return /^(0|[1-9]\d{0,8})$/.test(digits) ? Number(digits) : undefined
}

export function claimRef(cluster: { readonly metadata: ObjectRef }, ordinal: number): ObjectRef {
  return { namespace: cluster.metadata.namespace, name: `${DATA_VOLUME}-${podName(cluster, ordinal)}` }
}

export function brokersServiceName(cluster: Cluster): string {
  return `${cluster.metadata.name}-brokers`
}

export function brokerAccountName(cluster: Cluster): string {
  return `${cluster.metadata.name}-broker`
}

/** In Service and port names: listeners are upper case and may have underscores. */
export function listenerSlug(listener: string): string {
  return listener.toLowerCase().replaceAll('_', '-')
}
