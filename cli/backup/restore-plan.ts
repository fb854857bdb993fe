/** Compares a backup with what exists, by reads only. A restore creates what is missing, and so can be repeated. */
import { forEachConcurrently } from '../../common/for-each-concurrently.ts'
import type { Cluster } from '../../crds/types/cluster.ts'
import { clusterStateRef } from '../../crds/types/cluster-state.ts'
import type { ObjectRef } from '../../crds/types/resource.ts'
import type { UserSpec } from '../../crds/types/user.ts'
import { CLUSTER, CLUSTER_STATE } from '../../operator/kubernetes/api.ts'
import {
  ISSUED_PREFIX,
  OVERFLOW_ANNOTATION,
  overflowCount,
  overflowSecretNames,
} from '../../operator/kubernetes/security/issued-credentials.ts'
import { HOLDER_ANNOTATION, userSecretRef } from '../../operator/kubernetes/security/user-secret.ts'
import { canonicalText } from '../../operator/resources/hash.ts'
import { authoritySecretName } from '../../operator/resources/security/names.ts'
import { annotationPointer } from '../../store/annotations.ts'
import type { ApiClient } from '../../store/kubernetes/api-client.ts'
import { verifierSecretName } from '../../store/verifiers/secret-verifier-store.ts'
import { CommandFailure, UsageError } from '../shared/errors.ts'
import type { Backup } from './backup-file.ts'
import type { RestoreStep } from './restore-step.ts'
import {
  apiKind,
  homeOf,
  nameOf,
  refTo,
  SAVED_KINDS,
  toSaved,
  type SavedKind,
  type SavedObject,
  type StoredObject,
} from './saved-object.ts'
import { refuseTerminating } from './terminating.ts'
import { listClaims, planVolumes } from './volumes.ts'

export interface RestoreOptions {
  readonly hasVolumes: boolean
  readonly overwritesUsers: boolean
  /** The cluster id that the backup's only Cluster is to restore from its bucket. */
  readonly restoreFrom?: string | undefined
}

/** What decides a step besides the object itself. Objects are identified by {@link nameOf}. */
interface Situation extends RestoreOptions {
  readonly live: ReadonlyMap<string, StoredObject>
  /** By namespace: what a Cluster may yet rebuild its metadata from. */
  readonly recovering: ReadonlyMap<string, string>
  /** With their overflow Secrets. */
  readonly verifierSecrets: ReadonlySet<string>
  /** By Secret. */
  readonly users: ReadonlyMap<string, SavedObject>
}

const CONCURRENT_READS = 16
/** More Topics of one namespace are listed. */
const MAX_SINGLE_TOPIC_READS = 100
/** The volumes have a newer copy of these. An outdated retention from the backup could delete records. */
const RECOVERED_KINDS: readonly SavedKind[] = ['Topic', 'ClientQuota', 'GroupConfig']

/** Returns the steps in their order. Errors: UsageError, CommandFailure, StoreError. */
export async function planRestore(api: ApiClient, backup: Backup, options: RestoreOptions): Promise<RestoreStep[]> {
  const objects = backup.objects.filter(({ kind }) => kind !== 'PersistentVolume')
  const live = await readLive(api, objects)
  refuseTerminating(live.values())
  const volumeSteps: RestoreStep[] = []
  const recovering = new Map<string, string>()
  const verifierSecrets = new Set<string>()
  for (const saved of objects.filter(({ kind }) => kind === 'Cluster')) {
    const cluster = saved as Cluster
    const { namespace, name } = cluster.metadata
    if (!live.has(nameOf(saved))) refuseReplacedCa(backup, cluster, live)
    if (options.restoreFrom !== undefined)
      await refuseOtherMetadata(api, namespace, options.restoreFrom, live.has(nameOf(saved)))
    const claims = await listClaims(api, cluster)
    refuseTerminating(claims)
    // A Cluster that exists has created any PVC that it lacked.
    const steps = options.hasVolumes && !live.has(nameOf(saved)) ? await planVolumes(api, backup, cluster, claims) : []
    volumeSteps.push(...steps, ...claims.flatMap((claim) => replacedVolume(backup, claim, options)))
    const hasBucket = (options.restoreFrom ?? cluster.spec.tieredStorage?.restoreFrom) !== undefined
    const hasVolumes = options.restoreFrom === undefined && claims.length + steps.length > 0
    if ((hasVolumes || hasBucket) && !(await isServing(api, cluster)))
      recovering.set(namespace, hasVolumes ? 'the volumes' : 'the bucket')
    const verifiers = secretName({ namespace, name: verifierSecretName(name) })
    const { annotations } = objects.find((each) => nameOf(each) === verifiers)?.metadata ?? {}
    verifierSecrets.add(verifiers)
    for (const name of overflowSecretNames(cluster, annotations)) verifierSecrets.add(secretName({ namespace, name }))
  }
  const users = new Map(
    objects
      .filter(({ kind }) => kind === 'User')
      .map((user) => [secretName(userSecretRef({ metadata: refTo(user.metadata) })), user]),
  )
  const situation = { ...options, live, recovering, verifierSecrets, users }
  return [...volumeSteps, ...objects.map((object) => stepFor(object, situation))].sort((a, b) => rank(a) - rank(b))
}

/** Those of `objects` that exist, by {@link nameOf}. Errors: StoreError. */
async function readLive(api: ApiClient, objects: readonly SavedObject[]): Promise<Map<string, StoredObject>> {
  const live = new Map<string, StoredObject>()
  const single: SavedObject[] = []
  for (const group of Map.groupBy(objects, ({ kind, metadata }) => `${kind} ${metadata.namespace ?? ''}`).values()) {
    const namespace = group[0]?.metadata.namespace
    if (group[0]?.kind !== 'Topic' || namespace === undefined || group.length <= MAX_SINGLE_TOPIC_READS) {
      for (const object of group) single.push(object)
      continue
    }
    const saved = new Set(group.map(nameOf))
    const { items } = await api.list(apiKind('Topic'), { namespace })
    for (const found of items) if (saved.has(nameOf(found))) live.set(nameOf(found), found)
  }
  await forEachConcurrently(single, CONCURRENT_READS, async (object) => {
    const found = await api.get(apiKind(object.kind), refTo(object.metadata))
    if (found !== undefined) live.set(nameOf(object), found)
  })
  return live
}

/** For a Cluster of which only released volumes are left. Errors: UsageError, CommandFailure, StoreError. */
export async function planVolumesOnly(api: ApiClient, ref: ObjectRef): Promise<RestoreStep[]> {
  const cluster = { metadata: ref }
  const object = { apiVersion: 'v1', kind: 'Namespace', metadata: { name: ref.namespace } } as const
  const namespace = await api.get(apiKind('Namespace'), refTo(object.metadata))
  const claims = await listClaims(api, cluster)
  refuseTerminating([...(namespace ? [namespace] : []), ...claims])
  const steps = await planVolumes(api, { createdAt: new Date(0).toISOString(), objects: [] }, cluster, claims)
  if (steps.length + claims.length === 0)
    throw new UsageError(
      `found no volume of a Cluster ${ref.namespace}/${ref.name}. Look for its PVCs in the CLAIM column of 'kubectl get pv'`,
    )
  return [{ action: namespace === undefined ? 'create' : 'unchanged', object }, ...steps]
}

/** Any broker can request a recovery as it starts, so only a ready Cluster is known to need none. */
async function isServing(api: ApiClient, { metadata }: Cluster): Promise<boolean> {
  const { conditions = [] } = (await api.get(CLUSTER, metadata))?.status ?? {}
  const state = await api.get(CLUSTER_STATE, clusterStateRef(metadata.namespace))
  const isReady = conditions.some(({ type, status }) => type === 'Ready' && status === 'True')
  return isReady && state !== undefined && state.spec.recovery === undefined
}

/** Whether the Cluster's namespace has the metadata of `clusterId`, with no recovery pending. Errors: StoreError. */
export async function hasMetadata(api: ApiClient, { metadata }: Cluster, clusterId: string): Promise<boolean> {
  const { spec } = (await api.get(CLUSTER_STATE, clusterStateRef(metadata.namespace))) ?? {}
  return spec?.clusterId === clusterId && spec.recovery === undefined
}

/** A Cluster that finds a ClusterState without a pending recovery never reads the bucket. */
async function refuseOtherMetadata(
  api: ApiClient,
  namespace: string,
  clusterId: string,
  isLive: boolean,
): Promise<void> {
  const { spec } = (await api.get(CLUSTER_STATE, clusterStateRef(namespace))) ?? {}
  if (spec === undefined || spec.recovery !== undefined) return
  const isRestored = spec.clusterId === clusterId && spec.ownership?.replaces !== undefined
  if (isRestored && isLive) return
  throw new CommandFailure(
    `${namespace} still has the metadata of cluster ${spec.clusterId}, so the bucket would not be read. ` +
      'If its volumes are lost, first discard the old data: see "Delete a Cluster" in docs/operate/deleting.md. Nothing was changed',
  )
}

/** A backup from before tiered storage does not name the bucket, so Helm must create that Cluster. */
function bucketStep(object: SavedObject, live: StoredObject | undefined, restoreFrom: string): RestoreStep {
  const { spec } = (live ?? object) as Cluster
  const field = (object as Cluster).spec.tieredStorage?.drillFrom === undefined ? 'restoreFrom' : 'drillFrom'
  const detail = `${field}: ${restoreFrom}`
  if (spec.tieredStorage === undefined)
    return {
      action: 'skip',
      object,
      detail: `it has no tieredStorage: set that in the Helm values, with ${detail}`,
      isIncomplete: true,
    }
  if (live === undefined) {
    const tieredStorage = { ...spec.tieredStorage, [field]: restoreFrom }
    return { action: 'create', object: { ...object, spec: { ...spec, tieredStorage } }, detail }
  }
  if (spec.tieredStorage[field] === restoreFrom) return { action: 'unchanged', object }
  const patch = [{ op: 'add', path: `/spec/tieredStorage/${field}`, value: restoreFrom }] as const
  return { action: 'update', object, patch, detail }
}

function stepFor(object: SavedObject, situation: Situation): RestoreStep {
  const { kind, spec } = object
  const name = nameOf(object)
  const live = situation.live.get(name)
  if (kind === 'Cluster' && situation.restoreFrom !== undefined) return bucketStep(object, live, situation.restoreFrom)
  if (live === undefined) {
    const source = RECOVERED_KINDS.includes(kind) ? situation.recovering.get(homeOf(object)) : undefined
    return source ? { action: 'skip', object, detail: `${source} may have a newer copy` } : { action: 'create', object }
  }
  if (situation.verifierSecrets.has(name)) return mergeVerifiers(object, live)
  const isSame = contentOf(object) === contentOf(toSaved(live))
  const user = kind === 'User' ? object : situation.users.get(name)
  if (user === undefined) return { action: isSame ? 'unchanged' : 'differs', object }
  if (!isSame && !situation.overwritesUsers)
    return { action: 'differs', object, detail: '--overwrite-users replaces it', isIncomplete: true }
  // The User was deleted while no operator ran, and the operator would take its credential for revoked.
  const isLeftOver = !situation.live.has(nameOf(user)) && live.metadata.annotations?.[HOLDER_ANNOTATION] !== undefined
  const patch = [
    ...(isSame ? [] : [{ op: 'add', path: spec ? '/spec' : '/data', value: spec ?? object.data ?? {} } as const]),
    ...(isLeftOver ? [{ op: 'remove', path: annotationPointer(HOLDER_ANNOTATION) } as const] : []),
  ]
  return patch.length === 0 ? { action: 'unchanged', object } : { action: 'update', object, patch }
}

/** The operator recreates this Secret empty on a running cluster, and passwords may have been set since the backup. */
function mergeVerifiers(object: SavedObject, live: StoredObject): RestoreStep {
  const issued = Object.entries(object.metadata.annotations ?? {}).filter(([key]) => key.startsWith(ISSUED_PREFIX))
  const annotations = { ...Object.fromEntries(issued), ...live.metadata.annotations }
  const overflow = overflowCount(object.metadata.annotations)
  if (overflow > overflowCount(annotations)) annotations[OVERFLOW_ANNOTATION] = String(overflow)
  const data = { ...object.data, ...live.data }
  if (canonicalText([annotations, data]) === canonicalText([live.metadata.annotations ?? {}, live.data ?? {}])) {
    return { action: 'unchanged', object }
  }
  const patch = [
    { op: 'test', path: '/metadata/resourceVersion', value: live.metadata.resourceVersion },
    { op: 'add', path: '/metadata/annotations', value: annotations },
    { op: 'add', path: '/data', value: data },
  ] as const
  return { action: 'update', object, patch, detail: 'missing verifiers added' }
}

/** A Cluster that came before the restore leaves its own CA behind. One that was rotated since the backup is kept. */
function refuseReplacedCa({ createdAt, objects }: Backup, cluster: Cluster, live: Situation['live']): void {
  const ref = { namespace: cluster.metadata.namespace, name: authoritySecretName(cluster) }
  const [saved, found] = [objects.find((each) => nameOf(each) === secretName(ref)), live.get(secretName(ref))]
  if (saved === undefined || found === undefined || contentOf(saved) === contentOf(found)) return
  const generationOf = ({ data }: SavedObject): number =>
    Number(Buffer.from(data?.['generation'] ?? '', 'base64').toString())
  const isRecreated = Date.parse(found.metadata.creationTimestamp) > Date.parse(createdAt)
  if (!isRecreated || generationOf(found) > generationOf(saved)) return
  throw new CommandFailure(
    `${secretName(ref)} is not the saved CA, and would lock out the clients that trust that one. ` +
      `Run 'kubectl delete secret -n ${ref.namespace} ${ref.name}' and repeat the command. ` +
      'If clients already use the new CA, recover from the volumes first: see docs/operate/backup.md. Nothing was changed',
  )
}

/** Shows up a Cluster that was created before the restore, and so got empty volumes. */
function replacedVolume({ objects }: Backup, claim: StoredObject, { hasVolumes }: RestoreOptions): RestoreStep[] {
  const { volumeName, dataSource } = claim.spec as { readonly volumeName?: string; readonly dataSource?: object }
  // A PVC from a snapshot has the records on another volume.
  const isIncomplete = hasVolumes && dataSource === undefined
  return objects.flatMap(({ metadata: { name }, spec }) => {
    const { claimRef } = (spec ?? {}) as { readonly claimRef?: SavedObject['metadata'] }
    const isOfClaim = claimRef !== undefined && nameOf({ ...claim, metadata: claimRef }) === nameOf(claim)
    return isOfClaim && name !== volumeName
      ? [{ action: 'differs', object: claim, detail: `its volume was ${name}`, isIncomplete }]
      : []
  })
}

/** A namespace's labels decide what the NetworkPolicy admits. */
function contentOf({ kind, metadata, spec, data }: SavedObject): string {
  return canonicalText((kind === 'Namespace' ? metadata.labels : (spec ?? data)) ?? {})
}

/** Users with a Deny rule come first, so that brokers that are running never have only the Allow. */
function rank({ object: { kind, spec } }: RestoreStep): number {
  const denies = kind === 'User' && (spec as UserSpec).acls?.some(({ permission }) => permission === 'Deny') === true
  return 2 * SAVED_KINDS.indexOf(kind) - Number(denies)
}

function secretName(metadata: SavedObject['metadata']): string {
  return nameOf({ kind: 'Secret', metadata })
}
