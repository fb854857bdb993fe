import { DEFAULT_REPAIR_DELAY_SECONDS, type Cluster } from '../../../crds/types/cluster.ts'
import type { MovePolicy } from '../../controllers/moves/move-policy.ts'

export function movePolicyOf({ spec, status }: Cluster): MovePolicy {
  const { enabled = true, delaySeconds = DEFAULT_REPAIR_DELAY_SECONDS } = spec.placementRepair ?? {}
  return {
    isPaused: spec.paused === true || spec.stopped === true,
    isRestarting:
      status?.conditions?.some(
        ({ type, reason, status: value }) =>
          (type === 'Progressing' && reason === 'Restarting') || (type === 'ReplacingVolumes' && value === 'True'),
      ) === true,
    repairDelayMs: enabled ? delaySeconds * 1000 : undefined,
    healingDelayMs: spec.healing && spec.healing.delaySeconds * 1000,
    balancing: spec.balancing,
  }
}
