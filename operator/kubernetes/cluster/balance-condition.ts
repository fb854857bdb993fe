import { BALANCED_CONDITION, clusterBalanceRef } from '../../../crds/types/cluster-balance.ts'
import type { ResourceStore } from '../../../store/resource-store.ts'
import { ifServed } from '../api.ts'
import type { Finding } from '../finding.ts'

/** The ClusterBalance's condition `Balanced`, which the Cluster repeats. Errors: StoreError. */
export async function balanceCondition(store: ResourceStore): Promise<Finding | undefined> {
  const balance = await ifServed(store.get('ClusterBalance', clusterBalanceRef(store.namespace)))
  const found = balance?.status?.conditions?.find(({ type }) => type === BALANCED_CONDITION)
  return found && { status: found.status, reason: found.reason, message: found.message }
}
