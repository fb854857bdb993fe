/** The condition `TieredStorageReady`, from what the brokers report. Nothing else depends on it. */
import { isTieringFinalized } from '../../../crds/rules/features.ts'
import { missingFiles } from '../../../crds/rules/object-stores.ts'
import type { Cluster } from '../../../crds/types/cluster.ts'
import { isDrill, type ClusterState } from '../../../crds/types/cluster-state.ts'
import type { ApiClient } from '../../../store/kubernetes/api-client.ts'
import { ApiError } from '../../../store/kubernetes/api-error.ts'
import { podName } from '../../resources/names.ts'
import { tieringSecrets } from '../../resources/tiered-storage.ts'
import type { ClusterView } from '../cluster-view.ts'
import { readSecret } from '../security/secrets.ts'
import type { Finding } from '../finding.ts'

export const TIERED_STORAGE_READY = 'TieredStorageReady'

/** What a broker reports when it cannot use a mounted Secret. */
const SECRET_REASONS: ReadonlySet<string> = new Set(['AccessDenied', 'CertificateRejected'])

/** Undefined without `spec.tieredStorage`. Errors: StoreError. */
export async function tieredStorageReady(
  api: ApiClient,
  view: ClusterView,
  state: ClusterState,
): Promise<Finding | undefined> {
  const { cluster } = view
  if (cluster.spec.tieredStorage === undefined) return undefined
  // A broker that has never started says nothing about the bucket.
  const reports = [...view.brokers]
    .filter(([, { status }]) => status?.incarnation !== undefined)
    .sort(([a], [b]) => a - b)
    .map(([id, { status }]) => ({
      pod: podName(cluster, id),
      isLive: view.isLive(id),
      ...status?.tieredStorage,
      isConfigured: status?.tieredStorage !== undefined,
    }))
  const failing = reports.flatMap(({ pod, isLive, problem }) => (isLive && problem ? [{ pod, ...problem }] : []))
  if (failing[0] !== undefined) {
    const { pod, reason, message } = failing[0]
    const who = failing.length > 1 ? `${pod} and ${failing.length - 1} more` : pod
    const finding = { status: 'False', reason, message: `${who}: ${message}` } as const
    return SECRET_REASONS.has(reason) ? await withSecrets(api, cluster, finding) : finding
  }
  const unconfigured = reports.find(({ isConfigured }) => !isConfigured)
  if (unconfigured !== undefined) {
    const message = `${unconfigured.pod} does not run with tiered storage yet: see the condition Progressing`
    return { status: 'False', reason: 'BrokersNotConfigured', message }
  }
  if (isDrill(state.spec))
    return { status: 'True', reason: 'ReadOnly', message: 'this cluster is a drill, and never writes to the bucket' }
  if (!reports.some(({ isLive, hasWritten }) => isLive && hasWritten === true)) {
    return { status: 'Unknown', reason: 'Connecting', message: 'no running broker has reported on the bucket yet' }
  }
  if (!isTieringFinalized(state)) {
    const message = 'tiered.storage.version is not finalized: see ottla.features.finalize and ottla.dev/hold-features'
    return { status: 'False', reason: 'FeatureNotFinalized', message }
  }
  return { status: 'True', reason: 'BucketReady', message: 'brokers can write to the bucket, and report no failure' }
}

/** Names the Secret that is missing or incomplete. The operator need not have access to Secrets, and then names all. */
async function withSecrets(api: ApiClient, cluster: Cluster, finding: Finding): Promise<Finding> {
  const secrets = tieringSecrets(cluster)
  try {
    for (const { field, name, files } of secrets) {
      const secret = await readSecret(api, { namespace: cluster.metadata.namespace, name })
      const missing = missingFiles(files, (key) => Boolean(secret?.files[key]))
      if (missing.length === 0) continue
      const what = secret === undefined ? 'does not exist' : `has no ${missing.join(' or ')}`
      return { status: 'False', reason: 'SecretMissing', message: `Secret ${name} (${field}) ${what}` }
    }
  } catch (error) {
    if (!(error instanceof ApiError) || error.status !== 403) throw error
  }
  const hints = secrets.map(
    ({ name, files }) => `Secret ${name} must hold a valid ${missingFiles(files, () => false).join(' and ')}`,
  )
  return { ...finding, message: [finding.message.replace(/\.$/, ''), ...hints].join('. ') }
}
