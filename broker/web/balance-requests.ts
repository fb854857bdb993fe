/**
 * Writes requests into the ClusterBalance, for the HTTP API and `ottla rebalance`. There is room for one request of each kind, so
 * a second user shares the first one's. Every write is a compare-and-swap, and can be repeated.
 */
import { clusterBalanceRef, type ClusterBalance, type ClusterBalanceSpec } from '../../crds/types/cluster-balance.ts'
import { StoreError, type ResourceStore } from '../../store/resource-store.ts'

export const BALANCE_ACTIONS = ['preview', 'execute', 'cancel'] as const
export type BalanceAction = (typeof BALANCE_ACTIONS)[number]

export interface BalanceRequest {
  readonly action: BalanceAction
  /** Ignored by `cancel`. */
  readonly id: string
  /** Takes the request back, unless it is a rebalance that the operator has accepted. */
  readonly withdraw?: boolean
}

export type BalanceStore = Pick<ResourceStore, 'namespace' | 'get' | 'create' | 'patch'>

const MAX_ATTEMPTS = 5
const LOST_RACE: readonly StoreError['reason'][] = ['AlreadyExists', 'Invalid', 'NotFound', 'Conflict']

export function readBalance(store: BalanceStore): Promise<ClusterBalance | undefined> {
  return store.get('ClusterBalance', clusterBalanceRef(store.namespace))
}

/** Resolves with the object as it is afterwards. Errors: StoreError; Conflict for an `execute` during a cancellation. */
export async function writeRequest(store: BalanceStore, request: BalanceRequest): Promise<ClusterBalance | undefined> {
  const ref = clusterBalanceRef(store.namespace)
  for (let attempt = 1; ; attempt++) {
    const balance = await readBalance(store)
    const spec = changedSpec(balance ?? { spec: {} }, request)
    if (spec === undefined) return balance
    try {
      if (balance === undefined) return await store.create({ kind: 'ClusterBalance', metadata: ref, spec })
      return await store.patch('ClusterBalance', ref, [
        { op: 'test', path: '/metadata/resourceVersion', value: balance.metadata.resourceVersion },
        { op: 'add', path: '/spec', value: spec },
      ])
    } catch (error) {
      if (!(error instanceof StoreError && LOST_RACE.includes(error.reason)) || attempt === MAX_ATTEMPTS) throw error
    }
  }
}

/** Undefined: no change. */
function changedSpec(
  { spec, status }: Pick<ClusterBalance, 'spec' | 'status'>,
  { action, id, withdraw = false }: BalanceRequest,
): ClusterBalanceSpec | undefined {
  const without = (removed: BalanceAction): ClusterBalanceSpec =>
    Object.fromEntries(Object.entries(spec).filter(([name]) => name !== removed))
  if (action === 'cancel') {
    if (withdraw) return spec.cancel === true ? without('cancel') : undefined
    // A request that no operator has accepted goes at once, so that it also goes while none runs.
    return { ...(spec.execute === status?.rebalance?.id ? spec : without('execute')), cancel: true }
  }
  if ((action === 'preview' ? status?.preview : status?.rebalance)?.id === id) return undefined
  if (withdraw) return spec[action] === id ? without(action) : undefined
  if (action === 'execute' && spec.cancel === true)
    throw new StoreError('Conflict', 'a cancellation is pending; try again when the operator has completed it')
  return spec[action] === undefined ? { ...spec, [action]: id } : undefined
}
