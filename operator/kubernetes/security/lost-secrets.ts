/** Keeps the operator from starting over with new credentials on volumes whose clients hold the old ones (docs/design/security.md, S8). */
import { allowsNewCredentials, ALLOW_NEW_CREDENTIALS_ANNOTATION } from '../../../crds/types/cluster-security.ts'
import { verifierSecretName } from '../../../store/verifiers/secret-verifier-store.ts'
import type { ClusterProblem } from '../../resources/cluster-problem.ts'
import { authoritySecretName } from '../../resources/security/names.ts'
import { countRetainedVolumes } from '../volumes/retained-volumes.ts'
import { isNewClaim, readClaims } from '../volumes/new-claims.ts'
import { isUnbound, wasProvisionedEmpty } from '../volumes/unused-claims.ts'
import { isOwned } from '../volumes/volumes.ts'
import type { AuthorityInputs } from './authority-secret.ts'
import { wasSecured } from './migration.ts'
import { SECRET } from './secrets.ts'

type Inputs = Pick<AuthorityInputs, 'api' | 'view' | 'state'>

/** Errors: StoreError. */
export async function lostSecretsProblem(inputs: Inputs): Promise<ClusterProblem | undefined> {
  const { api, view, state } = inputs
  const { cluster } = view
  if (allowsNewCredentials(state) || isRunningSecured(inputs)) return undefined
  const { namespace } = cluster.metadata
  const missing: string[] = []
  for (const name of [authoritySecretName(cluster), verifierSecretName(cluster.metadata.name)]) {
    if ((await api.get(SECRET, { namespace, name })) === undefined) missing.push(name)
  }
  if (missing.length === 0 || !(await mayHaveSecuredVolume(inputs))) return undefined
  const what = missing.map((name) => `Secret ${name}`).join(' and ')
  return {
    reason: missing.includes(authoritySecretName(cluster)) ? 'CaMissing' : 'SecretMissing',
    message:
      `The brokers' volumes exist, but not ${what}. Restore the Secrets, for example with ottla restore. ` +
      'To create new ones, which clients with earlier credentials cannot use: ' +
      `kubectl annotate -n ${namespace} clusterstate/${state.metadata.name} ${ALLOW_NEW_CREDENTIALS_ANNOTATION}=true`,
  }
}

/** No restore is under way then, and the CA's own rules apply (S5). A Broker that was restored with its status names a former pod. */
function isRunningSecured({ view, state }: Inputs): boolean {
  const isRunning = [...view.pods].some(([id, pod]) => view.brokers.get(id)?.status?.podUid === pod.metadata.uid)
  return isRunning && state.spec.recovery === undefined && wasSecured(view, state)
}

/**
 * No broker can read a volume before it has certificates. So a volume counts as secured unless an unsecured broker has opened it,
 * or it is new and empty.
 */
async function mayHaveSecuredVolume({ api, view, state }: Inputs): Promise<boolean> {
  const { cluster, brokers, statefulSet } = view
  const isUnsecured = state.spec.recovery === undefined && !wasSecured(view, state)
  if (!isUnsecured && (await countRetainedVolumes(api, cluster)) > 0) return true
  return (await readClaims(api, cluster, state.spec.brokers)).some((claim, brokerId) => {
    if (claim === undefined || claim.metadata.deletionTimestamp !== undefined) return false
    // It goes with the StatefulSet of an earlier Cluster.
    if (statefulSet === undefined && isOwned(claim)) return false
    const isEmpty = isNewClaim(claim, state) && (isUnbound(claim) || wasProvisionedEmpty(claim))
    return !isUnsecured || !(isEmpty || brokers.get(brokerId)?.status?.incarnation !== undefined)
  })
}
