/** The kinds of the Kubernetes API that the operator reads, and the parts of them that it reads. */
import type {
  V1ContainerStatus,
  V1Node,
  V1PersistentVolume,
  V1PersistentVolumeClaim,
  V1Pod,
  V1PodCondition,
  V1Service,
  V1ServiceAccount,
  V1StatefulSet,
  V1StorageClass,
} from '@kubernetes/client-node'
import type { Cluster } from '../../crds/types/cluster.ts'
import type { ClusterState } from '../../crds/types/cluster-state.ts'
import { apiPath, type ApiClient, type ApiKind } from '../../store/kubernetes/api-client.ts'
import { ApiError } from '../../store/kubernetes/api-error.ts'
import { API_VERSION, refOf, type ObjectMeta, type ObjectRef } from '../../crds/types/resource.ts'
import type { Json, KubernetesObject, OwnerReference } from '../resources/kubernetes-object.ts'

/** An object as it was read. */
export interface LiveObject {
  readonly apiVersion: string
  readonly kind: string
  readonly metadata: ObjectMeta & { readonly ownerReferences?: readonly OwnerReference[] }
}

export const CLUSTER: ApiKind<Cluster> = { apiVersion: API_VERSION, kind: 'Cluster', plural: 'clusters' }
export const CLUSTER_STATE: ApiKind<ClusterState> = {
  apiVersion: API_VERSION,
  kind: 'ClusterState',
  plural: 'clusterstates',
}
export const POD: ApiKind<Pod> = { apiVersion: 'v1', kind: 'Pod', plural: 'pods' }
export const NODE: ApiKind<Node> = { apiVersion: 'v1', kind: 'Node', plural: 'nodes' }
export const SERVICE_ACCOUNT: ApiKind<ServiceAccount> = {
  apiVersion: 'v1',
  kind: 'ServiceAccount',
  plural: 'serviceaccounts',
}
export const SERVICE: ApiKind<Service> = { apiVersion: 'v1', kind: 'Service', plural: 'services' }
export const VOLUME_CLAIM: ApiKind<VolumeClaim> = {
  apiVersion: 'v1',
  kind: 'PersistentVolumeClaim',
  plural: 'persistentvolumeclaims',
}
export const VOLUME: ApiKind<Volume> = { apiVersion: 'v1', kind: 'PersistentVolume', plural: 'persistentvolumes' }
export const STORAGE_CLASS: ApiKind<Json<V1StorageClass>> = {
  apiVersion: 'storage.k8s.io/v1',
  kind: 'StorageClass',
  plural: 'storageclasses',
}
export const STATEFUL_SET: ApiKind<StatefulSet> = { apiVersion: 'apps/v1', kind: 'StatefulSet', plural: 'statefulsets' }
export const EVENT: ApiKind<LiveObject> = { apiVersion: 'events.k8s.io/v1', kind: 'Event', plural: 'events' }

/** Of a cluster-scoped object. The API client leaves a missing namespace out of the path. */
export function globalRef(name: string): ObjectRef {
  return { name } as ObjectRef
}

/** The kind of an object that the operator makes. */
export function kindOf({ apiVersion, kind }: KubernetesObject): ApiKind<LiveObject> {
  const name = kind.toLowerCase()
  return { apiVersion, kind, plural: `${name.replace(/s$/, 'se').replace(/y$/, 'ie')}s` }
}

/** Of the API server, which then evicts nothing, however long it is tried. */
const SEVERAL_BUDGETS = /more than one PodDisruptionBudget/

/**
 * Removes a pod through the Eviction API. `held`: its PodDisruptionBudget does not allow that now; `ambiguous`: it has several.
 * Errors: StoreError.
 */
export async function evict(api: ApiClient, pod: Pod): Promise<'evicted' | 'held' | 'ambiguous'> {
  const { name, namespace, uid } = pod.metadata
  const body = {
    apiVersion: 'policy/v1',
    kind: 'Eviction',
    metadata: { name, namespace },
    deleteOptions: { preconditions: { uid } },
  }
  try {
    // A 429 comes from the budget here. Its Retry-After of 10 s would only slow a rolling restart down.
    await api.request({
      method: 'POST',
      path: apiPath(POD, refOf(pod), 'eviction'),
      body,
      objectName: name,
      isUrgent: true,
    })
    return 'evicted'
  } catch (error) {
    if (error instanceof ApiError && error.status === 429) return 'held'
    if (error instanceof ApiError && SEVERAL_BUDGETS.test(error.message)) return 'ambiguous'
    throw error
  }
}

/**
 * Does `work` in a namespace that may end. The operator's rights there may go before all the rest: then what is refused goes as well.
 * Errors: StoreError.
 */
export async function unlessEnding(api: ApiClient, namespace: string, work: () => Promise<void>): Promise<void> {
  try {
    await work()
  } catch (error) {
    const isForbidden = error instanceof ApiError && error.status === 403
    if (!isForbidden || !(await isEnding(api, namespace))) throw error
  }
}

/** For a kind that a cluster can do without: undefined if the CRDs or the operator's rights predate it. Errors: StoreError. */
export async function ifServed<T>(request: Promise<T>): Promise<T | undefined> {
  try {
    return await request
  } catch (error) {
    if (error instanceof ApiError && (error.status === 403 || error.status === 404)) return undefined
    throw error
  }
}

/** Whether a cluster-scoped object, by default a namespace, is terminating or gone. Errors: StoreError. */
export async function isEnding(api: ApiClient, name: string, collection = '/api/v1/namespaces'): Promise<boolean> {
  try {
    const found = await api.request({ method: 'GET', path: `${collection}/${name}`, objectName: name })
    return (found as LiveObject).metadata.deletionTimestamp !== undefined
  } catch (error) {
    if (error instanceof ApiError && error.reason === 'NotFound') return true
    throw error
  }
}

/** A built-in object as the API server returns it: always with its metadata and spec. */
type Live<Model extends { spec?: unknown; status?: unknown }> = LiveObject &
  Json<Required<Pick<Model, 'spec'>> & Pick<Model, 'status'>>

export type Pod = Live<V1Pod>
export type PodCondition = Json<V1PodCondition>
export type ContainerStatus = Json<V1ContainerStatus>
export type Node = Live<V1Node>
export type Service = Live<V1Service>
export type ServiceAccount = LiveObject & Json<Pick<V1ServiceAccount, 'imagePullSecrets'>>
export type Volume = Live<V1PersistentVolume>
export type VolumeClaim = Live<V1PersistentVolumeClaim>
export type StatefulSet = Live<V1StatefulSet>

export function podCondition({ status }: Pod, type: string): PodCondition | undefined {
  return status?.conditions?.find((condition) => condition.type === type)
}

export function isPodReady(pod: Pod): boolean {
  return pod.metadata.deletionTimestamp === undefined && podCondition(pod, 'Ready')?.status === 'True'
}
