/** The ClusterBalance through a broker's HTTP API. */
import type { BalanceView } from '../../broker/web/api/balance-view.ts'
import { UsageError } from '../shared/errors.ts'
import type { WebClient } from '../shared/web-client.ts'
import type { BalanceTarget } from './balance-target.ts'

export function httpTarget(client: WebClient): BalanceTarget {
  const viewOf = ({ status, body }: { status: number; body: unknown }): BalanceView => {
    if (status < 300 && (body as Partial<BalanceView> | null | undefined)?.requests) return body as BalanceView
    if (status === 404 || status === 405)
      throw new UsageError(`${client.url} is not an Ottla web port, or belongs to a release that cannot rebalance`)
    const refusal = client.refusal(status, body)
    throw status === 401 || status === 403 ? new UsageError(`${refusal.message} (see ottla rebalance --help)`) : refusal
  }
  return {
    read: async () => viewOf(await client.ask('GET', '/api/v1/balance')),
    write: async ({ action, ...body }) => viewOf(await client.ask('POST', `/api/v1/balance/${action}`, body)),
  }
}
