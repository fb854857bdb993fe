/** The kinds of the Kubernetes API that the operator reads, and the parts of them that it reads. */
import type { Cluster } from '../../crds/cluster.ts'
import type { ClusterState } from '../../crds/cluster-state.ts'
import { apiPath, type ApiClient, type ApiKind } from '../../store/kubernetes/api-client.ts'
import { ApiError } from '../../store/kubernetes/api-error.ts'
import { API_VERSION, refOf, type ObjectMeta } from '../../crds/resource.ts'
import type { KubernetesObject, OwnerReference } from '../resources/kubernetes-object.ts'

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
export const SERVICE_ACCOUNT: ApiKind<LiveObject> = {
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
export const STATEFUL_SET: ApiKind<StatefulSet> = { apiVersion: 'apps/v1', kind: 'StatefulSet', plural: 'statefulsets' }
export const EVENT: ApiKind<LiveObject> = { apiVersion: 'events.k8s.io/v1', kind: 'Event', plural: 'events' }

/** The kind of an object that the operator makes. */
export function kindOf({ apiVersion, kind }: KubernetesObject): ApiKind<LiveObject> {
  const name = kind.toLowerCase()
  return { apiVersion, kind, plural: name.endsWith('y') ? `${name.slice(0, -1)}ies` : `${name}s` }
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
    await api.request({ method: 'POST', path: apiPath(POD, refOf(pod), 'eviction'), body, objectName: name })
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

async function isEnding(api: ApiClient, name: string): Promise<boolean> {
  try {
    const found = await api.request({ method: 'GET', path: `/api/v1/namespaces/${name}`, objectName: name })
    return (found as LiveObject).metadata.deletionTimestamp !== undefined
  } catch (error) {
    if (error instanceof ApiError && error.reason === 'NotFound') return true
    throw error
  }
}

export interface PodCondition {
  readonly type: string
  readonly status: string
  readonly reason?: string
  readonly message?: string
  readonly lastTransitionTime?: string | null
}

export interface ContainerStatus {
  readonly name: string
  readonly ready?: boolean
  readonly restartCount?: number
  readonly state?: ContainerState
  readonly lastState?: ContainerState
}

interface ContainerState {
  readonly waiting?: { readonly reason?: string; readonly message?: string }
  readonly running?: { readonly startedAt?: string }
  readonly terminated?: { readonly reason?: string; readonly exitCode?: number; readonly finishedAt?: string }
}

export interface Pod extends LiveObject {
  readonly spec: {
    readonly nodeName?: string
    readonly serviceAccountName?: string
    readonly containers: readonly { name: string; image?: string }[]
  }
  readonly status?: {
    readonly phase?: string
    readonly podIP?: string
    readonly hostIP?: string
    readonly conditions?: readonly PodCondition[]
    readonly containerStatuses?: readonly ContainerStatus[]
  }
}

export interface Node extends LiveObject {
  readonly status?: { readonly addresses?: readonly { readonly type: string; readonly address: string }[] }
}

export interface Service extends LiveObject {
  readonly spec: { readonly ports?: readonly { readonly port: number; readonly nodePort?: number }[] }
  readonly status?: {
    readonly loadBalancer?: { readonly ingress?: readonly { readonly ip?: string; readonly hostname?: string }[] }
  }
}

export interface VolumeClaim extends LiveObject {
  readonly spec: {
    readonly storageClassName?: string
    readonly resources?: { readonly requests?: { readonly storage?: string } }
  }
  readonly status?: { readonly capacity?: { readonly storage?: string } }
}

export interface StatefulSet extends LiveObject {
  readonly spec: {
    readonly replicas?: number
    readonly template: { readonly metadata?: { readonly annotations?: Readonly<Record<string, string>> } }
    readonly volumeClaimTemplates?: readonly { readonly spec: VolumeClaim['spec'] }[]
    readonly persistentVolumeClaimRetentionPolicy?: { readonly whenDeleted?: string }
  }
  readonly status?: { readonly observedGeneration?: number; readonly replicas?: number }
}

export function podCondition({ status }: Pod, type: string): PodCondition | undefined {
  return status?.conditions?.find((condition) => condition.type === type)
}

export function isPodReady(pod: Pod): boolean {
  return pod.metadata.deletionTimestamp === undefined && podCondition(pod, 'Ready')?.status === 'True'
}
