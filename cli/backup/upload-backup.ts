/**
 * Adds a backup to the bucket, and deletes old ones. It cannot read those, so their names alone decide which are kept. Only a
 * cluster that owns the bucket and is whole gets that far.
 */
import { createHash } from 'node:crypto'
import { getObject, ownerKey } from '../../broker/recovery/bucket/backup-objects.ts'
import { isOwner, type Owner } from '../../broker/recovery/bucket/owner.ts'
import { termsOf } from '../../broker/recovery/bucket/recorded-terms.ts'
import {
  listResourceBackups,
  resourceBackupKey,
  type ResourceBackup,
} from '../../broker/recovery/bucket/resource-backups.ts'
import type { ObjectStore } from '../../broker/storage/remote/object-store.ts'
import { timelineOf } from '../../crds/rules/recovery.ts'
import type { Broker } from '../../crds/types/broker.ts'
import { clusterStateRef, type ClusterState } from '../../crds/types/cluster-state.ts'
import { API_VERSION } from '../../crds/types/resource.ts'
import { CLUSTER_STATE } from '../../operator/kubernetes/api.ts'
import type { ApiClient, ApiKind } from '../../store/kubernetes/api-client.ts'
import { CommandFailure } from '../shared/errors.ts'
import { formatBackup, MAX_OBJECTS_BYTES, parseBackup } from './backup-file.ts'
import { tieredCluster } from './cluster-bucket.ts'
import { collectObjects, type Collection } from './collect-objects.ts'
import { completeBackup } from './complete-backup.ts'
import type { Encrypt } from './encryption.ts'
import { apiKind, refTo } from './saved-object.ts'
import { readSavedSecrets } from './saved-secrets.ts'
import { selectCluster } from './select-cluster.ts'

export interface Upload {
  readonly namespace: string
  readonly encrypt: Encrypt
  readonly keep: number
  readonly helmValues: string | undefined
  readonly nowMs: number
}

const BROKER: ApiKind<Broker> = { apiVersion: API_VERSION, kind: 'Broker', plural: 'brokers' }
const DAY_MS = 86_400_000

/** Errors: UsageError, CommandFailure, StoreError, ObjectStoreError. */
export async function uploadBackup(
  api: ApiClient,
  bucket: ObjectStore,
  { namespace, encrypt, keep, helmValues, nowMs }: Upload,
): Promise<Collection & { readonly key: string }> {
  const createdAt = new Date(nowMs).toISOString()
  const before = await owningState(api, bucket, namespace)
  const all = await collectObjects(api, { namespace, hasVolumes: false, skipsForbiddenGrants: true })
  if (timelineOf(await owningState(api, bucket, namespace)) !== timelineOf(before)) throw refusal('was just recovered')

  const { clusterId } = before.spec
  const secrets = await readSavedSecrets(bucket, clusterId, all)
  const missing = new Set([...all.missing, ...secrets.lost])
  const { objects } = selectCluster({ createdAt, objects: all.objects }, namespace)
  const headerBytes = Buffer.byteLength(JSON.stringify([helmValues, ...missing]))
  const saved = completeBackup({ ...all, objects, missing }, 'the bucket', [], MAX_OBJECTS_BYTES - headerBytes)
  const text = formatBackup({ createdAt, objects: saved.objects, helmValues, missing: [...saved.missing] })
  parseBackup('the new backup', Buffer.from(text))
  const content = await encrypt(text)

  const timeline = createHash('sha256').update(timelineOf(before)).digest('hex').slice(0, 8)
  const key = resourceBackupKey(clusterId, { createdAtMs: nowMs, timeline, isPartial: saved.isPartial })
  await bucket.upload(key, [content])
  if ((await bucket.get(key, content.length))?.content.equals(content) !== true) {
    await bucket.delete(key)
    throw new CommandFailure(`${key} does not read back as it was written. The older backups are kept`)
  }
  await secrets.record(saved)

  const listed = await listResourceBackups(bucket, clusterId)
  const past = listed.filter(({ createdAtMs }) => createdAtMs <= nowMs)
  for (const old of expiredBackups(past, keep)) await bucket.delete(old.key)
  const warnings = listed
    .filter(({ createdAtMs }) => createdAtMs > nowMs)
    .map((each) => `${each.key} has a later date, so a restore prefers it. If a clock was wrong, delete it`)
  return { ...saved, warnings: [...saved.warnings, ...warnings], key }
}

/**
 * `backups`: newest first. Besides the last `keep`, the last one of `keep` days stays, since an accident can go unnoticed, and
 * that of `keep` timelines, since a recovery brings no Users back. A partial backup never displaces a complete one.
 */
function expiredBackups(backups: readonly ResourceBackup[], keep: number): ResourceBackup[] {
  const periods: ((backup: ResourceBackup) => unknown)[] = [
    ({ key }) => key,
    ({ createdAtMs }) => Math.floor(createdAtMs / DAY_MS),
    ({ timeline }) => timeline,
  ]
  const kept = new Set(
    [backups, backups.filter(({ isPartial }) => !isPartial)].flatMap((series) =>
      periods.flatMap((periodOf) => [...Map.groupBy(series, periodOf).values()].slice(0, keep).map(([last]) => last)),
    ),
  )
  return backups.filter((backup) => !kept.has(backup))
}

/** Errors: CommandFailure unless the Cluster may write a backup. */
async function owningState(api: ApiClient, bucket: ObjectStore, namespace: string): Promise<ClusterState> {
  const cluster = await tieredCluster(api, namespace)
  if (cluster.spec.tieredStorage?.drillFrom !== undefined) throw refusal('is a read-only drill')
  const state = await api.get(CLUSTER_STATE, clusterStateRef(namespace))
  const home = await api.get(apiKind('Namespace'), refTo({ name: namespace }))
  if ([cluster, state, home].some((each) => each?.metadata.deletionTimestamp !== undefined))
    throw refusal('is being deleted')
  if (state === undefined || state.spec.recovery !== undefined) throw refusal('is starting or recovering')
  const key = ownerKey(state.spec.clusterId)
  const { value: owner } = await getObject<Owner>(bucket, key)
  if (owner === undefined) throw refusal(`has not written ${key} to this bucket yet`)
  // A copy of etcd has the owner's identity, but not the terms that the original has begun since.
  const terms = (await api.list(BROKER, { namespace })).items.flatMap((broker) => termsOf(broker, state))
  const isCopy = owner.lease !== undefined && terms.length > 0 && !terms.includes(owner.lease.term)
  const isFenced = cluster.status?.conditions?.some(({ reason }) => reason === 'Fenced') === true
  if (!isOwner(owner, state) || isCopy || isFenced) throw refusal(`does not own the bucket (${key})`)
  return state
}

function refusal(problem: string): CommandFailure {
  return new CommandFailure(`the Cluster ${problem}, so no backup was written or deleted`)
}
