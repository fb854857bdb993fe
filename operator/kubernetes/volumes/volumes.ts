import type { Cluster, ClusterStorage } from '../../../crds/types/cluster.ts'
import { annotate } from '../../../store/annotations.ts'
import type { ApiClient } from '../../../store/kubernetes/api-client.ts'
import { ApiError } from '../../../store/kubernetes/api-error.ts'
import { refOf, type ObjectRef } from '../../../crds/types/resource.ts'
import type { ClusterProblem } from '../../resources/cluster-problem.ts'
import { claimRef, STORAGE_CLASS_ANNOTATION } from '../../resources/names.ts'
import { quantityValue } from '../../resources/quantity.ts'
import { statefulSet as statefulSetObject } from '../../resources/stateful-set.ts'
import { STATEFUL_SET, VOLUME_CLAIM, type StatefulSet, type VolumeClaim } from '../api.ts'
import type { Events } from '../events.ts'
import { applyObject } from '../object-applier.ts'
import { readClaims } from './new-claims.ts'
import { isUnbound, requestOf } from './unused-claims.ts'

/** On a PVC: the size that the operator requested. A size that a user requested there is never lowered. */
const REQUESTED_ANNOTATION = 'ottla.dev/requested-size'
/** On a PVC: the size of its last automatic expansion. Older operators do not know it, and so never lower that request. */
export const EXPANDED_ANNOTATION = 'ottla.dev/expanded-size'
const MIB = 2 ** 20

/**
 * Requests the Cluster's size for the brokers' volumes; brokers run on meanwhile. Those that have more keep it, and an Event tells so.
 * Answers what keeps others from growing: a storage class that doesn't allow it, or a quota. Errors: StoreError.
 */
export async function resizeVolumes(
  api: ApiClient,
  events: Events,
  cluster: Cluster,
  found: readonly (VolumeClaim | undefined)[],
): Promise<ClusterProblem | undefined> {
  const { size, maxSize } = cluster.spec.storage
  const claims = found.filter((claim) => claim !== undefined).filter((claim) => !isUnbound(claim))
  let kept: VolumeClaim | undefined
  for (const claim of claims.filter((each) => isLess(size, requestOf(each)))) {
    const expanded = claim.metadata.annotations?.[EXPANDED_ANNOTATION]
    // An automatic step stands, unless maxSize was lowered below it.
    const step = isLess(maxSize, expanded) ? maxSize : expanded
    const lowered = loweredRequest(claim, step !== undefined && isLess(size, step) ? step : size)
    if (lowered !== undefined && (await requestSize(api, claim, lowered)) === undefined) continue
    const isExpected = [expanded, maxSize].some((limit) => limit !== undefined && !isLess(limit, requestOf(claim)))
    if (!isExpected) kept ??= claim
  }
  if (kept !== undefined) tellOfLarger(events, cluster, kept)
  const smaller = claims.filter((claim) => isLess(requestOf(claim), size))
  const problems = await Promise.all(smaller.map((claim) => growVolume(api, claim, size)))
  return problems.find((problem) => problem !== undefined)
}

/** The request that takes back the operator's unfinished expansion. Kubernetes accepts only one above the volume's capacity. */
function loweredRequest(claim: VolumeClaim, size: string): string | undefined {
  const request = requestOf(claim)
  const capacity = claim.status?.capacity?.['storage'] ?? ''
  const capacityBytes = quantityValue(capacity)
  const isOurs = [REQUESTED_ANNOTATION, EXPANDED_ANNOTATION].some(
    (name) => quantityValue(claim.metadata.annotations?.[name] ?? '') === quantityValue(request ?? ''),
  )
  if (!isOurs || capacityBytes === undefined) return undefined
  const lowest = isLess(capacity, size) ? size : `${Math.floor(capacityBytes / MIB) + 1}Mi`
  return isLess(lowest, request) ? lowest : undefined
}

/** False where either says nothing. */
export function isLess(size: string | undefined, other: string | undefined): boolean {
  return (quantityValue(size ?? '') ?? NaN) < (quantityValue(other ?? '') ?? NaN)
}

/** Once for each spec that is so: it may well stay. */
function tellOfLarger(events: Events, cluster: Cluster, claim: VolumeClaim): void {
  const { metadata, spec, status } = cluster
  if (status?.observedGeneration === metadata.generation) return
  const message = `volume ${claim.metadata.name} keeps its ${requestOf(claim)}, though spec.storage.size is ${spec.storage.size}: volumes never shrink`
  events.tell(cluster, { type: 'Warning', reason: 'VolumeNotShrinkable', message })
}

async function growVolume(api: ApiClient, claim: VolumeClaim, size: string): Promise<ClusterProblem | undefined> {
  const refusal = await requestSize(api, claim, size)
  if (refusal === undefined) return undefined
  const message = `volume ${claim.metadata.name} can't grow to ${size}: ${refusal}. Set spec.storage.size back, or allow expansion in its storage class`
  return { reason: 'VolumeNotExpandable', message }
}

/** Returns the API server's reason if it refuses. */
async function requestSize(api: ApiClient, claim: VolumeClaim, size: string): Promise<string | undefined> {
  try {
    await api.patch(VOLUME_CLAIM, refOf(claim), [
      { op: 'add', path: '/spec/resources/requests/storage', value: size },
      ...annotate(claim.metadata, REQUESTED_ANNOTATION, size),
    ])
    return undefined
  } catch (error) {
    // 403: the admission of what the storage class allows, or a quota.
    if (!(error instanceof ApiError) || (error.reason !== 'Invalid' && error.status !== 403)) throw error
    return error.message
  }
}

/**
 * The Cluster with the size and class that its StatefulSet is to give new volumes. They stay while the StatefulSet may not be replaced,
 * and the size does not go up while the existing volumes cannot grow. So neither holds up anything else. Pure.
 */
export function withFeasibleClaims(
  cluster: Cluster,
  statefulSet: StatefulSet | undefined,
  { mayReplace, mayGrow }: { readonly mayReplace: boolean; readonly mayGrow: boolean },
): Cluster {
  const { spec } = cluster
  const size = requestOf(statefulSet?.spec.volumeClaimTemplates?.[0])
  if (size === undefined || (mayReplace && (mayGrow || isLess(spec.storage.size, size)))) return cluster
  const { storageClassName, ...rest } = spec.storage
  const storage = mayReplace
    ? { ...spec.storage, size }
    : { ...rest, ...storageOf(statefulSet?.spec.volumeClaimTemplates?.[0]?.spec, size) }
  return { ...cluster, spec: { ...spec, storage } }
}

/**
 * Makes way for a StatefulSet with other volume claims, which can't be changed in one that exists: deletes it and leaves its
 * pods, which the next one takes up. True while it is in the way. Errors: StoreError, RefusedObjectError.
 *
 * Before that it becomes what the next one is to be, as far as it can: what is refused must be so while there is one, since without
 * it no pod comes back; and volumes that are to go with it are set free. Those that go with an earlier Cluster of the name are waited
 * for: brokers would begin on what is about to be deleted.
 */
export async function makeWay(
  api: ApiClient,
  cluster: Cluster,
  statefulSet: StatefulSet | undefined,
  image: string,
  brokers: number,
): Promise<boolean> {
  if (statefulSet === undefined) return await areClaimsOwned(api, cluster, brokers)
  const { metadata, spec } = statefulSet
  const goesWithVolumes = spec.persistentVolumeClaimRetentionPolicy?.whenDeleted === 'Delete'
  if (metadata.deletionTimestamp !== undefined || (goesWithVolumes && isOfEarlier(cluster, statefulSet))) return true
  const { size, storageClassName } = cluster.spec.storage
  const claim = spec.volumeClaimTemplates?.[0]?.spec
  const isSame =
    quantityValue(claim?.resources?.requests?.['storage'] ?? '') === quantityValue(size) &&
    storageClassName ===
      (storageClassName === undefined ? metadata.annotations?.[STORAGE_CLASS_ANNOTATION] : claim?.storageClassName)
  if (isSame) return false
  const { replicas = 0 } = spec
  const free = {
    ...cluster,
    spec: { ...cluster.spec, storage: { ...storageOf(claim, size), deletionPolicy: 'Retain' } },
  } as const
  if (await applyObject(api, cluster, statefulSetObject(free, image, replicas))) return true
  // Kubernetes does not set the PVC of an ended pod free, and one that is being deleted has no need.
  const claims = await readClaims(api, cluster, replicas)
  if (claims.some((each) => each !== undefined && each.metadata.deletionTimestamp === undefined && isOwned(each)))
    return true
  await api.delete(STATEFUL_SET, refOf(statefulSet), {
    preconditions: { uid: metadata.uid },
    propagationPolicy: 'Orphan',
  })
  return true
}

function storageOf(claim: VolumeClaim['spec'] | undefined, size: string): ClusterStorage {
  const { storageClassName, resources } = claim ?? {}
  return { size: resources?.requests?.['storage'] ?? size, ...(storageClassName !== undefined && { storageClassName }) }
}

/** Whether it was made for a Cluster that is gone, so that the garbage collector will delete it. */
function isOfEarlier({ kind, metadata }: Cluster, statefulSet: StatefulSet): boolean {
  const clusters = statefulSet.metadata.ownerReferences?.filter((owner) => owner.kind === kind) ?? []
  return clusters.length > 0 && clusters.every(({ uid }) => uid !== metadata.uid)
}

/** Whether a volume goes with a StatefulSet. */
async function areClaimsOwned(api: ApiClient, cluster: Cluster, brokers: number): Promise<boolean> {
  return (await readClaims(api, cluster, brokers)).some((claim) => claim !== undefined && isOwned(claim))
}

/** Whether volumes of the deleted Cluster of that name are there to stay. Errors: StoreError. */
export async function areVolumesKept(api: ApiClient, metadata: ObjectRef, brokers: number): Promise<boolean> {
  const statefulSet = await api.get(STATEFUL_SET, metadata)
  // The Cluster has left it behind: `kubectl delete --cascade=orphan`.
  if (statefulSet !== undefined && (statefulSet.metadata.ownerReferences ?? []).length === 0) return true
  for (let ordinal = 0; ordinal < brokers; ordinal++) {
    const claim = await api.get(VOLUME_CLAIM, claimRef({ metadata }, ordinal))
    if (claim !== undefined && claim.metadata.deletionTimestamp === undefined && !isOwned(claim)) return true
  }
  return false
}

export function isOwned({ metadata }: VolumeClaim): boolean {
  return metadata.ownerReferences?.some(({ kind }) => kind === 'StatefulSet') === true
}
