import type { Balancing } from '../../../crds/types/cluster.ts'

/** Which moves the operator may start, beside drains, fills and requested rebalances. */
export interface MovePolicy {
  /** Holds all of them. */
  readonly isPaused?: boolean
  /** A rolling restart holds repairs and rebalances: it can pause for longer than any delay. */
  readonly isRestarting?: boolean
  /** How long the brokers must be unchanged before replicas that share a node are parted. Absent: never. */
  readonly repairDelayMs?: number | undefined
  /** How long a broker must be down before its replicas are rebuilt. Absent: never. */
  readonly healingDelayMs?: number | undefined
  readonly balancing?: Balancing | undefined
}
