import type { BalanceView } from '../../broker/web/api/balance-view.ts'
import type { BalanceRequest } from '../../broker/web/balance-requests.ts'

/** A cluster's ClusterBalance. Errors: UsageError if nothing was changed and no retry can help, otherwise CommandFailure. */
export interface BalanceTarget {
  read(): Promise<BalanceView>
  /** Resolves with the state after the write. */
  write(request: BalanceRequest): Promise<BalanceView>
}
