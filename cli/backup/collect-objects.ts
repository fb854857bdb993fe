/** Reads what a backup holds. ACLs and passwords set with Kafka's tools are Users and verifiers like any other. */
import type { Cluster } from '../../crds/types/cluster.ts'
import { CLUSTER } from '../../operator/kubernetes/api.ts'
import { overflowSecretNames } from '../../operator/kubernetes/security/issued-credentials.ts'
import type { ApiClient } from '../../store/kubernetes/api-client.ts'
import { ApiError } from '../../store/kubernetes/api-error.ts'
import { verifierSecretName } from '../../store/verifiers/secret-verifier-store.ts'
import { UsageError } from '../shared/errors.ts'
import { apiKind, nameOf, refTo, toSaved, type SavedKind, type SavedObject, type StoredObject } from './saved-object.ts'
import { secretsOf } from './secret-references.ts'
import { boundVolumes } from './volumes.ts'

export interface BackupScope {
  /** Of the Cluster. Undefined: all Clusters. */
  readonly namespace: string | undefined
  readonly hasVolumes: boolean
}

export interface Collection {
  readonly objects: readonly SavedObject[]
  readonly warnings: readonly string[]
  /** Secrets that a resource needs, by {@link nameOf}. */
  readonly missing: ReadonlySet<string>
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

/** Errors: UsageError, StoreError. */
export async function collectObjects(api: ApiClient, { namespace, hasVolumes }: BackupScope): Promise<Collection> {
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
  let resources: StoredObject[] = []
  for (const kind of RESOURCE_KINDS) {
    for (const { metadata } of namespaces) {
      const items = await listKind(api, kind, metadata.name, warnings)
      resources = resources.concat(items.filter(isLive).toSorted(byAge))
    }
  }
  const { secrets, missing } = await readSecrets(api, resources, warnings)
  return { objects: [...namespaces, ...volumes, ...secrets, ...resources].map(toSaved), warnings, missing }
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

async function readSecrets(
  api: ApiClient,
  resources: readonly StoredObject[],
  warnings: string[],
): Promise<{ secrets: StoredObject[]; missing: Set<string> }> {
  const secrets = new Map<string, StoredObject>()
  const missing = new Set<string>()
  for (const resource of resources) {
    const names = secretsOf(resource)
    for (const name of names) {
      const ref = refTo({ ...resource.metadata, name })
      const key = nameOf({ kind: 'Secret', metadata: ref })
      const secret = secrets.get(key) ?? (await api.get(apiKind('Secret'), ref))
      if (secret === undefined) {
        warnings.push(`${key} of ${nameOf(resource)} does not exist`)
        missing.add(key)
      } else secrets.set(key, secret)
      if (resource.kind !== 'Cluster' || name !== verifierSecretName(resource.metadata.name)) continue
      for (const more of overflowSecretNames(resource as Cluster, secret?.metadata.annotations)) names.add(more)
    }
  }
  return { secrets: [...secrets.values()], missing }
}

function namespacesOf({ metadata, spec }: Cluster): string[] {
  return [metadata.namespace, ...(spec.topicNamespaces ?? []).map(({ namespace }) => namespace)]
}

function isLive({ metadata }: { readonly metadata: { readonly deletionTimestamp?: string } }): boolean {
  return metadata.deletionTimestamp === undefined
}

/** Of two conflicting resources the older one counts, so a restore creates them in this order. */
function byAge(a: StoredObject, b: StoredObject): number {
  return Date.parse(a.metadata.creationTimestamp) - Date.parse(b.metadata.creationTimestamp)
}
