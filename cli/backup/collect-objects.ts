/** Reads what a backup holds. ACLs and passwords set with Kafka's tools are Users and verifiers like any other. */
import { jsonBytes } from '../../common/largest-over.ts'
import type { Cluster } from '../../crds/types/cluster.ts'
import { CLUSTER } from '../../operator/kubernetes/api.ts'
import { overflowSecretNames } from '../../operator/kubernetes/security/issued-credentials.ts'
import type { ApiClient } from '../../store/kubernetes/api-client.ts'
import { ApiError } from '../../store/kubernetes/api-error.ts'
import { verifierSecretName } from '../../store/verifiers/secret-verifier-store.ts'
import { UsageError } from '../shared/errors.ts'
import { MAX_OBJECTS_BYTES } from './backup-file.ts'
import {
  apiKind,
  nameOf,
  namespaceName,
  namespacesOf,
  refTo,
  toSaved,
  type SavedKind,
  type SavedObject,
  type StoredObject,
} from './saved-object.ts'
import { isSecretName, mustExist, secretsOf } from './secret-references.ts'
import { boundVolumes } from './volumes.ts'

export interface BackupScope {
  /** Of the Cluster. Undefined: all Clusters. */
  readonly namespace: string | undefined
  readonly hasVolumes: boolean
  /** A granted namespace that denies access counts as missing: its administrator can delete a job's RoleBinding. */
  readonly skipsForbiddenGrants?: boolean
}

export interface Collection {
  readonly objects: readonly SavedObject[]
  readonly warnings: readonly string[]
  /** Secrets that a resource needs, and namespaces that were left out, by {@link nameOf}. */
  readonly missing: ReadonlySet<string>
  /**
   * Secrets that do not exist, each with the creation time of the oldest resource that names it. A refused User or a misspelt name
   * loses nothing, so one is `missing` only if its resource or an earlier backup shows that it existed.
   */
  readonly absent: ReadonlyMap<string, number>
  /** Something is `missing`, or a resource was skipped. */
  readonly isPartial: boolean
}

/** Users last, so that little time passes before their verifiers are read. */
const RESOURCE_KINDS = [
  'Cluster',
  'Topic',
  'ClientQuota',
  'GroupConfig',
  'ConnectCluster',
  'Connector',
  'Mirror',
  'User',
] as const
/** In one namespace. Each costs a request, and a pod template can name any number. */
const MAX_MISSING_SECRETS = 1000
/** Kubernetes stores pod templates that are nested too deeply for `JSON.stringify`. */
const MAX_DEPTH = 200

/** Errors: UsageError, StoreError. */
export async function collectObjects(api: ApiClient, scope: BackupScope): Promise<Collection> {
  const { namespace, hasVolumes, skipsForbiddenGrants = false } = scope
  const clusters = (await api.list(CLUSTER, namespace === undefined ? {} : { namespace })).items.filter(isLive)
  if (clusters.length === 0) {
    throw new UsageError(
      `found no Cluster in ${namespace ?? 'any namespace'}, so no backup was written. Check --namespace and your kubeconfig's context`,
    )
  }
  const warnings: string[] = []
  const volumes = hasVolumes ? await boundVolumes(api, clusters, warnings) : []
  const namespaces: StoredObject[] = []
  for (const name of new Set(clusters.flatMap(namespacesOf))) {
    const found = await api.get(apiKind('Namespace'), refTo({ name }))
    if (found === undefined) warnings.push(`the granted namespace ${name} does not exist`)
    else namespaces.push(found)
  }
  const missing = new Set<string>()
  const absent = new Map<string, number>()
  const skipForbidden = (name: string | undefined) => (error: unknown) => {
    if (!skipsForbiddenGrants || name === namespace || !(error instanceof ApiError) || error.status !== 403) throw error
    if (!missing.has(namespaceName(name))) warnings.push(`${namespaceName(name)} is not saved: ${error.message}`)
    missing.add(namespaceName(name))
    return []
  }
  const skipped: string[] = []
  let resources: StoredObject[] = []
  for (const kind of RESOURCE_KINDS) {
    for (const { metadata } of namespaces) {
      const items = await listKind(api, kind, metadata.name, skipped).catch(skipForbidden(metadata.name))
      resources = resources.concat(items.filter((item) => isLive(item) && isSavable(item, skipped)).toSorted(byAge))
    }
  }
  let secrets: StoredObject[] = []
  for (const [name, ofNamespace] of Map.groupBy(resources, ({ metadata }) => metadata.namespace)) {
    secrets = secrets.concat(
      await readSecrets(api, ofNamespace, { missing, absent }, warnings).catch(skipForbidden(name)),
    )
  }
  return {
    objects: [...namespaces, ...volumes, ...secrets, ...resources].map(toSaved),
    warnings: [...warnings, ...skipped],
    missing,
    absent,
    isPartial: missing.size + skipped.length > 0,
  }
}

/** A backup is also taken before an upgrade, and with a role that was written before there were Mirrors. */
async function listKind(
  api: ApiClient,
  kind: SavedKind,
  namespace: string,
  warnings: string[],
): Promise<readonly StoredObject[]> {
  try {
    return (await api.list(apiKind(kind), { namespace })).items
  } catch (error) {
    if (kind !== 'Mirror' || !(error instanceof ApiError) || (error.status !== 403 && error.status !== 404)) throw error
    if (error.status === 403) warnings.push(`the Mirrors of ${namespace} are not saved: listing them is forbidden`)
    return []
  }
}

/** `resources`: of one namespace. Adds to `missing`, `absent` and `warnings`. */
async function readSecrets(
  api: ApiClient,
  resources: readonly StoredObject[],
  { missing, absent }: { missing: Set<string>; absent: Map<string, number> },
  warnings: string[],
): Promise<StoredObject[]> {
  const secrets = new Map<string, StoredObject | undefined>()
  let [missingCount, sizeBytes] = [0, 0]
  for (const resource of resources) {
    const named = [...secretsOf(resource)]
    const invalid = named.find((name) => !isSecretName(name))
    if (invalid !== undefined)
      warnings.push(
        `${nameOf(resource)} names the Secret ${JSON.stringify(invalid.slice(0, 100))}, which is not a valid name`,
      )
    const names = new Set(named.filter(isSecretName))
    for (const name of names) {
      const ref = refTo({ ...resource.metadata, name })
      const key = nameOf({ kind: 'Secret', metadata: ref })
      // Beyond that size the namespace cannot be saved anyway.
      if (!secrets.has(name) && missingCount < MAX_MISSING_SECRETS && sizeBytes <= MAX_OBJECTS_BYTES) {
        const found = await api.get(apiKind('Secret'), ref)
        if (found === undefined) {
          warnings.push(`${key} of ${nameOf(resource)} does not exist`)
          absent.set(key, Infinity)
        }
        const secret = found && isSavable(found, warnings) ? found : undefined
        secrets.set(name, secret)
        if (secret !== undefined) sizeBytes += jsonBytes(toSaved(secret))
        else if (++missingCount === MAX_MISSING_SECRETS)
          warnings.push(`${ref.namespace} lacks ${MAX_MISSING_SECRETS} Secrets, so its other Secrets are not read`)
      }
      const secret = secrets.get(name)
      const sinceMs = absent.get(key)
      if (sinceMs !== undefined) absent.set(key, Math.min(sinceMs, Date.parse(resource.metadata.creationTimestamp)))
      if (secret === undefined && (sinceMs === undefined || mustExist(resource, name))) missing.add(key)
      if (resource.kind !== 'Cluster' || name !== verifierSecretName(resource.metadata.name)) continue
      for (const more of overflowSecretNames(resource as Cluster, secret?.metadata.annotations)) names.add(more)
    }
  }
  return [...secrets.values()].filter((secret) => secret !== undefined)
}

function isSavable(object: StoredObject, warnings: string[]): boolean {
  const fits = (value: unknown, depth: number): boolean =>
    typeof value !== 'object' ||
    value === null ||
    (depth > 0 && Object.values(value).every((each) => fits(each, depth - 1)))
  if (fits(object, MAX_DEPTH)) return true
  warnings.push(`${nameOf(object)} is not saved: it is nested more than ${MAX_DEPTH} levels deep`)
  return false
}

function isLive({ metadata }: { readonly metadata: { readonly deletionTimestamp?: string } }): boolean {
  return metadata.deletionTimestamp === undefined
}

/** Of two conflicting resources the older one counts, so a restore creates them in this order. */
function byAge(a: StoredObject, b: StoredObject): number {
  return Date.parse(a.metadata.creationTimestamp) - Date.parse(b.metadata.creationTimestamp)
}
