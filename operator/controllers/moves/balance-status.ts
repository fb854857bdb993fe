/** What a ClusterBalance's status says about a plan. Pure. */
import { isReassigned } from '../../../crds/rules/replica-moves.ts'
import {
  BALANCED_CONDITION,
  MAX_LISTED_MOVES,
  type MoveGoal,
  type RebalancePreview,
} from '../../../crds/types/cluster-balance.ts'
import type { Condition } from '../../../crds/types/resource.ts'
import type { MovePlan } from '../../planner/moves/plan-moves.ts'
import type { KeyedEntry } from '../../planner/placement.ts'
import { bytesOf } from './rebalance-run.ts'

type Finding = Omit<Condition, 'lastTransitionTime'>

const PROBLEMS: Readonly<Partial<Record<MoveGoal, string>>> = {
  FailureDomain: 'Replicas share a rack or node.',
  DiskLimit: 'A volume is nearly full.',
  Spread: 'Topics are spread unevenly.',
  Disk: 'Disk use is uneven.',
  BytesIn: 'Incoming traffic is uneven.',
  BytesOut: 'Outgoing traffic is uneven.',
}

export const REBALANCING = finding('False', 'Rebalancing', 'A rebalance is in progress.')

export function loadUnknown(message: string): Finding {
  return finding('Unknown', 'LoadUnknown', message)
}

export function balancedCondition(
  { moves, obstacles }: MovePlan,
  isAutomatic: boolean,
  hold: string | undefined,
): Finding {
  const [next] = moves
  if (next === undefined) {
    return obstacles.length > 0
      ? finding('False', 'NoMovePossible', obstacles.slice(0, 3).join(' '))
      : finding('True', 'Balanced', 'Topics that may move are spread, and no broker is overloaded.')
  }
  const sentences = [
    ...new Set(moves.flatMap(({ goal }) => PROBLEMS[goal] ?? [])),
    `Partitions to move: ${moves.length}, first ${next.partition} from [${next.from.join(', ')}] to [${next.to.join(', ')}].`,
    hold ??
      (isAutomatic
        ? 'The operator moves them if this lasts, within its daily limit. ottla rebalance --execute does so at once.'
        : 'Run ottla rebalance.'),
  ]
  return finding('False', 'Skewed', sentences.join(' '))
}

export function previewOf(
  id: string,
  { moves, before, after, obstacles }: MovePlan,
  entries: readonly KeyedEntry[],
  hold: string | undefined,
): RebalancePreview {
  const moving = entries.filter(([, entry]) => isReassigned(entry)).length
  const unfinished =
    moving > 0 ? `Moves are still in progress (${moving}). These figures count them as done.` : undefined
  return {
    id,
    moveCount: moves.length,
    bytes: bytesOf(moves),
    moves: moves.toSorted((a, b) => b.bytes - a.bytes).slice(0, MAX_LISTED_MOVES),
    before,
    after,
    obstacles: [unfinished, hold, ...obstacles].filter((each) => each !== undefined),
  }
}

function finding(status: Condition['status'], reason: string, message: string): Finding {
  return { type: BALANCED_CONDITION, status, reason, message }
}
