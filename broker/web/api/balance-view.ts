/** The ClusterBalance as the console and `ottla rebalance` show it. Pure. */
import {
  BALANCED_CONDITION,
  type ClusterBalance,
  type ClusterBalanceSpec,
  type ClusterBalanceStatus,
} from '../../../crds/types/cluster-balance.ts'
import { parsePartitionKey } from '../../../crds/types/partition-slice.ts'
import type { Condition } from '../../../crds/types/resource.ts'

export interface BalanceView extends Omit<ClusterBalanceStatus, 'conditions'> {
  /** Those that the operator has not completed. */
  readonly requests: ClusterBalanceSpec
  /** `Balanced`. Absent before the first check. */
  readonly condition?: Condition
}

/** How long a broker reuses what it has read. */
export const MAX_VIEW_AGE_MS = 2000

const HIDDEN = 'The details need Describe on all topics.'

export function balanceView(balance: ClusterBalance | undefined): BalanceView {
  const { conditions, ...status } = balance?.status ?? {}
  const condition = conditions?.find(({ type }) => type === BALANCED_CONDITION)
  return { requests: balance?.spec ?? {}, ...(condition && { condition }), ...status }
}

/** For a user who may not describe every topic. The operator's messages can name any of them. */
export function restrictedView(view: BalanceView, sees: (topicName: string) => boolean): BalanceView {
  const { requests, load, condition, preview, rebalance } = view
  return {
    requests,
    ...(load && { load }),
    ...(condition && { condition: { ...condition, message: HIDDEN } }),
    ...(rebalance && { rebalance: { ...rebalance, ...(rebalance.message !== undefined && { message: HIDDEN }) } }),
    ...(preview && {
      preview: {
        ...preview,
        moves: preview.moves.filter(({ partition }) => sees(parsePartitionKey(partition)?.topicName ?? partition)),
        obstacles: preview.obstacles.length === 0 ? [] : [HIDDEN],
      },
    }),
  }
}
