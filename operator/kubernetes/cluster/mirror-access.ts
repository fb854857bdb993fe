/**
 * Gives brokers the Cluster's `mirrorHosts`, and checked copies of the Secrets that its Mirrors name (M13). A Secret that is
 * deleted, unlabelled or no longer named is withdrawn. No problem here holds up the cluster.
 */
import type { Cluster } from '../../../crds/types/cluster.ts'
import type { ApiClient } from '../../../store/kubernetes/api-client.ts'
import { ApiError } from '../../../store/kubernetes/api-error.ts'
import type { ResourceStore } from '../../../store/resource-store.ts'
import type { ClusterProblem } from '../../resources/cluster-problem.ts'
import { hashOf } from '../../resources/hash.ts'
import {
  copyOfSecret,
  hasMirrorHosts,
  MAX_MIRROR_SECRETS,
  MIRROR_VOLUME,
  mirrorHostsObject,
  mirrorSecretsObject,
} from '../../resources/mirror-access.ts'
import type { ClusterView } from '../cluster-view.ts'
import { applyObject, RefusedObjectError } from '../object-applier.ts'
import { readSecret } from '../security/secrets.ts'
import { refreshConfigFiles } from './pod-marks.ts'

const HASH_ANNOTATION = 'ottla.dev/mirror-access-hash'

/** Returns what keeps Mirrors from connecting. Errors: StoreError. */
export async function reconcileMirrorAccess(
  api: ApiClient,
  store: ResourceStore,
  view: ClusterView,
): Promise<ClusterProblem | undefined> {
  const { cluster, statefulSet, pods } = view
  // After the last host is removed, pods that have not restarted yet must lose their access too.
  const specs = [statefulSet?.spec.template.spec, ...[...pods.values()].map(({ spec }) => spec)]
  const isMounted = specs.some((spec) =>
    spec?.volumes?.some(({ name, projected }) => projected && name === MIRROR_VOLUME),
  )
  if (!hasMirrorHosts(cluster) && !isMounted) return undefined
  let names: readonly string[] | undefined
  let secretVersions: readonly unknown[] = []
  let problem: ClusterProblem | undefined
  try {
    await applyObject(api, cluster, mirrorHostsObject(cluster))
    names = hasMirrorHosts(cluster) ? await secretNames(store) : []
    secretVersions = await copySecrets(api, cluster, names.slice(0, MAX_MIRROR_SECRETS))
    if (names.length > MAX_MIRROR_SECRETS) {
      const message = `Mirrors name ${names.length} Secrets, and brokers get only those of the oldest ${MAX_MIRROR_SECRETS}: let Mirrors share a Secret, or delete some`
      problem = { reason: 'TooManyMirrorSecrets', message }
    }
  } catch (error) {
    if (error instanceof RefusedObjectError) problem = { reason: error.reason, message: error.message }
    else if (!(error instanceof ApiError) || (error.status !== 403 && error.status !== 404)) throw error
    else if (names?.length !== 0) {
      const message = `the Secrets of Mirrors cannot be copied, which needs the Mirror CRD and the chart's operator.manageSecrets=true: ${error.message}`
      problem = { reason: 'SecretsForbidden', message }
    }
  }
  await refreshConfigFiles(api, view, hashOf([cluster.spec.mirrorHosts, secretVersions]), HASH_ANNOTATION)
  return problem
}

/** The oldest Mirror's first, so that a new one cannot displace it. */
async function secretNames(store: ResourceStore): Promise<string[]> {
  const mirrors = (await store.list('Mirror')).toSorted((a, b) =>
    a.metadata.creationTimestamp.localeCompare(b.metadata.creationTimestamp),
  )
  return [...new Set(mirrors.flatMap(({ spec }) => spec.source.secretName ?? []))]
}

/** Returns what changes with the copies. It is not their content: a hash of that on a pod would let its readers guess passwords. */
async function copySecrets(api: ApiClient, cluster: Cluster, names: readonly string[]): Promise<unknown[]> {
  const { namespace } = cluster.metadata
  const secrets = await Promise.all(names.map((name) => readSecret(api, { namespace, name })))
  const copies = names.map((name, index) => copyOfSecret(name, secrets[index]))
  await applyObject(api, cluster, mirrorSecretsObject(cluster, copies))
  return copies.map((copy, index) => ('problem' in copy ? copy : secrets[index]?.metadata.resourceVersion))
}
