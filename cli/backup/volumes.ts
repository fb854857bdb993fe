/** The brokers' PersistentVolumes: which ones a backup records, and how a restore gives them their PVCs back. */
import type { Cluster } from '../../crds/types/cluster.ts'
import type { ObjectRef } from '../../crds/types/resource.ts'
import { claimRef, DATA_VOLUME, ordinalOf, selectorLabels } from '../../operator/resources/names.ts'
import { quantityValue } from '../../operator/resources/quantity.ts'
import type { ApiClient } from '../../store/kubernetes/api-client.ts'
import { UsageError } from '../shared/errors.ts'
import type { Backup } from './backup-file.ts'
import type { RestoreStep } from './restore-step.ts'
import { apiKind, nameOf, type SavedObject, type StoredObject } from './saved-object.ts'

interface VolumeSpec {
  readonly claimRef?: ObjectRef
  readonly capacity: { readonly storage: string }
  readonly accessModes: readonly string[]
  readonly storageClassName?: string
  readonly persistentVolumeReclaimPolicy: string
}

type SavedVolume = SavedObject & { readonly spec: VolumeSpec }
type Volume = StoredObject &
  SavedVolume & { readonly status?: { readonly phase?: string; readonly lastPhaseTransitionTime?: string } }

/** A Cluster, or only its name. */
type VolumeOwner = { readonly metadata: ObjectRef } & Partial<Pick<Cluster, 'spec'>>

const WAYS_OUT =
  'You can also create that PVC yourself, for example from a snapshot, or pass --no-volumes to reattach none'

/** Errors: StoreError. */
export async function boundVolumes(
  api: ApiClient,
  clusters: readonly Cluster[],
  warnings: string[],
): Promise<StoredObject[]> {
  const volumes = (await listVolumes(api)).filter(
    (volume) =>
      volume.status?.phase === 'Bound' && clusters.some((cluster) => brokerIdOf(cluster, volume) !== undefined),
  )
  for (const volume of volumes.filter((each) => !isRetained(each))) {
    warnings.push(`${nameOf(volume)} is deleted with its PVC: set its reclaim policy to Retain`)
  }
  return volumes
}

/** The PVCs of a Cluster's brokers. Errors: StoreError. */
export async function listClaims(api: ApiClient, cluster: VolumeOwner): Promise<StoredObject[]> {
  const { items } = await api.list(apiKind('PersistentVolumeClaim'), { namespace: cluster.metadata.namespace })
  return items.filter(({ metadata }) => claimOrdinal(cluster, metadata.name) !== undefined)
}

/** Steps for the brokers that have no PVC. Errors: UsageError, StoreError. */
export async function planVolumes(
  api: ApiClient,
  backup: Backup,
  cluster: VolumeOwner,
  claims: readonly StoredObject[],
): Promise<RestoreStep[]> {
  const live = await listVolumes(api)
  const saved = backup.objects.filter((object): object is SavedVolume => object.kind === 'PersistentVolume')
  // Brokers may have been added since the backup. Volumes released before it are from a scale-in or an earlier Cluster.
  const later = live.filter((volume) => isFree(volume) && !isReleasedBefore(volume, backup.createdAt))
  const brokerIds = new Set([...saved, ...later].flatMap((volume) => brokerIdOf(cluster, volume) ?? []))
  return [...brokerIds].flatMap((brokerId): RestoreStep[] => {
    const ref = claimRef(cluster, brokerId)
    if (claims.some(({ metadata }) => metadata.name === ref.name)) return []
    const isOfBroker = (volume: SavedVolume): boolean => brokerIdOf(cluster, volume) === brokerId
    const step = volumeStep(ref, saved.find(isOfBroker), live, later.filter(isOfBroker))
    return [step, { action: 'create', object: claimFor(cluster, ref, step.object as SavedVolume) }]
  })
}

/** Reserves a volume for the PVC `ref`: the only one that is left of the recorded one and those that the broker has had since. */
function volumeStep(
  ref: ObjectRef,
  saved: SavedVolume | undefined,
  live: readonly Volume[],
  later: readonly Volume[],
): RestoreStep {
  const refuse = (problem: string): never => {
    throw new UsageError(
      `cannot reattach PVC ${ref.namespace}/${ref.name}: ${problem}. ${WAYS_OUT}. Nothing was changed`,
    )
  }
  const recorded = live.find(({ metadata }) => metadata.name === saved?.metadata.name)
  const { namespace, name } = recorded?.spec.claimRef ?? ref
  const isUsable = recorded !== undefined && isFree(recorded) && namespace === ref.namespace && name === ref.name
  const candidates = [...new Set(isUsable ? [recorded, ...later] : later)]
  if (candidates.length > 1) {
    const names = candidates.map(nameOf).join(' and ')
    refuse(
      `it has had several volumes, ${names}. Keep the one with the latest records, and change spec.claimRef.name of the others`,
    )
  }
  const [volume] = candidates
  if (volume !== undefined) {
    const patch = [
      { op: 'test', path: '/metadata/resourceVersion', value: volume.metadata.resourceVersion },
      { op: 'add', path: '/spec/claimRef', value: ref },
    ] as const
    return { action: 'update', object: volume, patch, detail: `reserved for ${ref.name}` }
  }
  if (recorded !== undefined) return refuse(`${nameOf(recorded)} belongs to another PVC, or is being deleted`)
  if (saved === undefined || !isRetained(saved))
    return refuse('its volume is gone, and did not have the reclaim policy Retain')
  return { action: 'create', object: { ...saved, spec: { ...saved.spec, claimRef: ref } } }
}

function claimFor(cluster: VolumeOwner, ref: ObjectRef, { metadata, spec }: SavedVolume): SavedObject {
  const { capacity, accessModes, storageClassName = '' } = spec
  const size = cluster.spec?.storage.size ?? capacity.storage
  // A request above the capacity would not bind. The operator expands the volume later.
  const storage = (quantityValue(size) ?? Infinity) <= (quantityValue(capacity.storage) ?? 0) ? size : capacity.storage
  return {
    apiVersion: 'v1',
    kind: 'PersistentVolumeClaim',
    metadata: { ...ref, labels: selectorLabels(cluster) },
    spec: { volumeName: metadata.name, storageClassName, accessModes, resources: { requests: { storage } } },
  }
}

async function listVolumes(api: ApiClient): Promise<readonly Volume[]> {
  return (await api.list(apiKind('PersistentVolume'))).items as readonly Volume[]
}

function brokerIdOf(cluster: VolumeOwner, { spec: { claimRef: claim } }: SavedVolume): number | undefined {
  return claim?.namespace === cluster.metadata.namespace ? claimOrdinal(cluster, claim.name) : undefined
}

function claimOrdinal(cluster: VolumeOwner, name: string): number | undefined {
  return name.startsWith(`${DATA_VOLUME}-`) ? ordinalOf(cluster, name.slice(DATA_VOLUME.length + 1)) : undefined
}

function isRetained({ spec }: SavedVolume): boolean {
  return spec.persistentVolumeReclaimPolicy === 'Retain'
}

/** For a volume whose PVC is gone: Kubernetes is not about to erase it. */
function isFree(volume: Volume): boolean {
  return volume.metadata.deletionTimestamp === undefined && (isRetained(volume) || volume.status?.phase === 'Available')
}

function isReleasedBefore({ status }: Volume, time: string): boolean {
  return status?.phase === 'Released' && Date.parse(status.lastPhaseTransitionTime ?? time) < Date.parse(time)
}
