/** The Cluster controller's part in a metadata recovery: a pod for every PVC (docs/design/recovery.md, V3 and V7). */
import { isDrill, restoreSource, type ClusterState } from '../../../crds/types/cluster-state.ts'
import type { ApiClient } from '../../../store/kubernetes/api-client.ts'
import type { ClusterSize } from '../../planner/cluster-size.ts'
import type { ClusterProblem } from '../../resources/cluster-problem.ts'
import type { ClusterView } from '../cluster-view.ts'
import { countRetainedVolumes, findVolume } from '../volumes/retained-volumes.ts'

/**
 * No broker is drained while the entries that would protect it are missing. One is only dropped if it has no volume, and
 * neither the Cluster, an entry nor a reported volume names it. Errors: StoreError.
 */
export async function sizeDuringRecovery(
  api: ApiClient,
  { cluster, holders }: ClusterView,
  { spec }: ClusterState,
  planned: ClusterSize,
): Promise<ClusterSize> {
  const named = Math.max(cluster.spec.brokers, spec.recovery?.brokers ?? 0, ...[...holders].map((id) => id + 1))
  let brokers = Math.max(named, planned.brokers, spec.brokers, await countRetainedVolumes(api, cluster))
  while (brokers > named && (await findVolume(api, cluster, brokers - 1)) === undefined) brokers--
  return { brokers, drainFrom: brokers }
}

/** A restored cluster has the id that it was restored from, so any other has ignored `restoreFrom`. */
export function restoreProblem({ spec }: ClusterState): ClusterProblem | undefined {
  const { clusterId, recovery, drillFrom } = spec
  if (recovery !== undefined) return undefined
  const wantsDrill = drillFrom !== undefined
  if (wantsDrill !== isDrill(spec)) {
    const fact = wantsDrill
      ? 'is set, but this cluster is not a drill, and writes to the bucket'
      : 'is not set, but this cluster is a drill, and never writes to the bucket'
    return {
      reason: 'NotRestored',
      message: `spec.tieredStorage.drillFrom ${fact}: see docs/operate/restore-drills.md`,
    }
  }
  const source = restoreSource(spec)
  if (source === undefined || source === clusterId) return undefined
  const message = `spec.tieredStorage.${wantsDrill ? 'drillFrom' : 'restoreFrom'} is ${source}, but this is cluster ${clusterId}, and only a new cluster can be restored. ${wantsDrill ? 'Change the field back' : 'Remove the field'}, or delete the Cluster and discard its data first: see docs/operate/backup.md`
  return { reason: 'NotRestored', message }
}

export function recoveryProblem({ spec }: ClusterState): ClusterProblem | undefined {
  const { recovery } = spec
  if (recovery === undefined) return undefined
  const detail = recovery.waitingFor === undefined ? '' : `: ${recovery.waitingFor}`
  const source = restoreSource(spec) === undefined ? 'the volumes' : 'the volumes or the bucket'
  return { reason: 'Recovering', message: `rebuilding the metadata from ${source}${detail}` }
}
