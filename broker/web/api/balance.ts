/** GET /api/v1/balance, and POST /api/v1/balance/{preview,execute,cancel}: the ClusterBalance, and requests to the operator. */
import { randomUUID } from 'node:crypto'
import type { Clock } from '../../../common/clock.ts'
import type { ClusterBalance } from '../../../crds/types/cluster-balance.ts'
import { CLUSTER_RESOURCE_NAME, WILDCARD } from '../../../crds/types/user.ts'
import { StoreError } from '../../../store/resource-store.ts'
import { readBalance, writeRequest, type BalanceAction, type BalanceStore } from '../balance-requests.ts'
import type { ApiSources } from '../web-sources.ts'
import { ApiError, invalidArgument } from './api-error.ts'
import { authorize } from './authorize.ts'
import { balanceView, MAX_VIEW_AGE_MS, restrictedView, type BalanceView } from './balance-view.ts'
import { bodyParams, booleanParam } from './query.ts'
import { authorizeWrite } from './writes.ts'

export class BalanceApi {
  readonly #store: BalanceStore
  readonly #clock: Clock
  /** Brokers do not watch the object. All clients share the last read, also one that is under way or has failed. */
  #last: { readonly result: Promise<ClusterBalance | undefined>; expiryMs: number } | undefined

  constructor(store: BalanceStore, clock: Clock) {
    this.#store = store
    this.#clock = clock
  }

  async read(sources: ApiSources): Promise<BalanceView> {
    authorize(sources.access, 'Describe', 'Cluster')
    if (this.#last === undefined || this.#clock.monotonicMs() >= this.#last.expiryMs) {
      const result = readBalance(this.#store).finally(() => {
        read.expiryMs = this.#clock.monotonicMs() + MAX_VIEW_AGE_MS
      })
      const read = { result, expiryMs: Infinity }
      this.#last = read
    }
    return viewFor(sources, await this.#last.result.catch(storeFailure))
  }

  async request(sources: ApiSources, action: BalanceAction, body: unknown): Promise<BalanceView> {
    authorize(sources.access, 'Describe', 'Cluster')
    // Without security, a port that lets anyone stop brokers also lets them rebalance, as in a container.
    if (sources.access !== undefined || sources.control === undefined)
      authorizeWrite(sources, action === 'preview' ? 'Describe' : 'Alter', 'Cluster', CLUSTER_RESOURCE_NAME)
    const fields = bodyParams(body, { id: ['string', 'undefined'], withdraw: ['boolean', 'undefined'] })
    const withdraw = booleanParam(fields, 'withdraw')
    if (withdraw && action !== 'cancel' && !fields.has('id')) throw invalidArgument('withdraw needs an id.')
    const id = fields.get('id') ?? randomUUID()
    if (!/^[\w.-]{1,64}$/.test(id)) throw invalidArgument("id must be 1 to 64 letters, digits, '.', '_' or '-'.")
    try {
      return viewFor(sources, await writeRequest(this.#store, { action, id, withdraw }).catch(storeFailure))
    } finally {
      this.#last = undefined
    }
  }
}

function viewFor({ access, broker }: ApiSources, balance: ClusterBalance | undefined): BalanceView {
  const view = balanceView(balance)
  if (access === undefined) return view
  const sees = (topicName: string): boolean => access.sees('Describe', 'Topic', topicName)
  // The wildcard stands for topics that were deleted since the operator wrote its messages.
  return sees(WILDCARD) && Iterator.from(broker.metadata.topicNames()).every(sees) ? view : restrictedView(view, sees)
}

function storeFailure(error: unknown): never {
  if (!(error instanceof StoreError)) throw error
  const reason = error.message.trim()
  if (error.reason === 'Conflict') throw new ApiError(409, 'CONFLICT', `The request was refused: ${reason}.`)
  const outcome = error.reason === 'UnknownOutcome' ? ' The change may have been applied.' : ''
  throw new ApiError(503, 'STORE_UNAVAILABLE', `The ClusterBalance is unavailable: ${reason}.${outcome}`)
}
