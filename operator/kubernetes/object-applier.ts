import type { Cluster } from '../../crds/types/cluster.ts'
import type { ApiClient, ApiKind } from '../../store/kubernetes/api-client.ts'
import { ApiError } from '../../store/kubernetes/api-error.ts'
import { refOf } from '../../crds/types/resource.ts'
import { StoreError } from '../../store/resource-store.ts'
import { canonicalText, hashOf } from '../resources/hash.ts'
import type { KubernetesObject, OwnerReference } from '../resources/kubernetes-object.ts'
import { isOurs, labelsOf, selectorText, type Owner } from '../resources/names.ts'
import { quantityValue } from '../resources/quantity.ts'
import { kindOf, type LiveObject } from './api.ts'

/** An object can't be as the Cluster wants it, however often it is tried: somebody has to change one of them. */
export class RefusedObjectError extends Error {
  override readonly name = 'RefusedObjectError'
  readonly reason: 'NameConflict' | 'InvalidObject' | 'ForbiddenObject'

  constructor(reason: RefusedObjectError['reason'], message: string, options?: ErrorOptions) {
    super(message, options)
    this.reason = reason
  }
}

/**
 * Brings objects to what they are to be, by server-side apply, and only where something differs: what was applied last is
 * remembered by its hash, in an annotation, and what others changed since shows by comparison.
 */
export const APPLIED_ANNOTATION = 'ottla.dev/applied'

/** Answers whether the object was made, or its spec changed. Errors: StoreError, {@link RefusedObjectError}. */
export async function applyObject(api: ApiClient, cluster: Owner, wanted: KubernetesObject): Promise<boolean> {
  const kind = kindOf(wanted)
  const live = await api.get(kind, refOf(wanted))
  const { name } = wanted.metadata
  if (live !== undefined && !isMadeFor(cluster, live)) {
    const message = `${wanted.kind} ${name} exists and was not created by the operator: remove it, or give the ${cluster.kind} another name`
    throw new RefusedObjectError('NameConflict', message)
  }
  const hash = hashOf(wanted)
  const marked = withAnnotation(wanted, APPLIED_ANNOTATION, hash)
  if (live !== undefined && isWithin(marked, live)) return false
  let applied: LiveObject
  try {
    applied = await api.apply(kind, marked)
  } catch (error) {
    const reason = refusalReason(error, wanted.metadata.namespace === cluster.metadata.namespace)
    if (reason === undefined) throw error
    const message = `the ${wanted.kind} ${name} built from the spec was rejected by the API server: ${(error as Error).message}`
    throw new RefusedObjectError(reason, message, { cause: error })
  }
  // The server leaves out what is empty, and webhooks change things: an object that they make the same again has not changed.
  return live === undefined || applied.metadata.generation !== live.metadata.generation
}

/** `isAtHome`: in the namespace of the Cluster; in others it is not the Cluster's spec that is wrong. */
function refusalReason(error: unknown, isAtHome: boolean): RefusedObjectError['reason'] | undefined {
  if (error instanceof StoreError && error.reason === 'Invalid') return 'InvalidObject'
  // By a quota, or an admission policy.
  return isAtHome && error instanceof ApiError && error.status === 403 ? 'ForbiddenObject' : undefined
}

/** By its labels or its owner: either may have been edited. */
function isMadeFor(cluster: Owner, { metadata }: LiveObject): boolean {
  return isOurs(cluster, metadata.labels) || metadata.ownerReferences?.some(hasUid(cluster.metadata.uid)) === true
}

/** Removes what was made for the cluster and is not wanted any more, of some types in one namespace. */
export async function removeOthers(
  api: ApiClient,
  cluster: Cluster,
  type: ApiKind<LiveObject>,
  namespace: string,
  wanted: readonly KubernetesObject[],
): Promise<void> {
  const names = new Set(
    wanted
      .filter(({ kind, metadata }) => kind === type.kind && metadata.namespace === namespace)
      .map(({ metadata }) => metadata.name),
  )
  const { items } = await api.list(type, { namespace, labelSelector: selectorText(labelsOf(cluster)) })
  for (const object of items) {
    if (names.has(object.metadata.name) || object.metadata.deletionTimestamp !== undefined) continue
    await api.delete(type, refOf(object), { preconditions: { uid: object.metadata.uid } })
  }
}

function withAnnotation(object: KubernetesObject, name: string, value: string): KubernetesObject {
  const { metadata } = object
  return { ...object, metadata: { ...metadata, annotations: { ...metadata.annotations, [name]: value } } }
}

/**
 * Whether `live` has all that `wanted` says; what the server or others added beside it does not count. Items of lists are
 * compared one by one, in order; owners have none.
 */
export function isWithin(wanted: unknown, live: unknown): boolean {
  if (Array.isArray(wanted)) {
    if (!Array.isArray(live) || wanted.length !== live.length) return false
    return wanted.every((item, index) => isWithin(item, isOwner(item) ? live.find(hasUid(item.uid)) : live[index]))
  }
  if (typeof wanted === 'object' && wanted !== null) {
    if (typeof live !== 'object' || live === null) return Object.keys(wanted).length === 0
    const fields = live as Readonly<Record<string, unknown>>
    return Object.entries(wanted).every(([field, value]) => value === undefined || isWithin(value, fields[field]))
  }
  if (wanted === live) return true
  // The server writes quantities in a form of its own.
  const isQuantity = (value: unknown): value is number | string =>
    typeof value === 'string' || typeof value === 'number'
  if (!isQuantity(wanted) || !isQuantity(live)) return canonicalText(wanted) === canonicalText(live ?? null)
  const value = quantityValue(wanted)
  return value !== undefined && value === quantityValue(live)
}

function isOwner(item: unknown): item is OwnerReference {
  return typeof item === 'object' && item !== null && 'uid' in item
}

function hasUid(uid: string) {
  return (item: unknown): boolean => isOwner(item) && item.uid === uid
}
