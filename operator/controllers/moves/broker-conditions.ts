/** The conditions `Drained` and `Lost` of Brokers: how far their replicas have moved to others, or why they stay. */
import { DRAINED_CONDITION, LOST_CONDITION, type Broker, type DrainedReason } from '../../../crds/types/broker.ts'
import type { Condition } from '../../../crds/types/resource.ts'
import { STUCK_REASONS, type StuckReplica } from '../../planner/moves/evacuation.ts'
import type { LossVerdict } from '../../planner/moves/loss-judge.ts'
import { withCondition, writeConditions } from '../conditions.ts'
import type { MovePass, MoveSources } from './move-pass.ts'

type Finding = Omit<Condition, 'lastTransitionTime'>

const DRAINED_MESSAGES: Readonly<Record<DrainedReason, string>> = {
  Drained: 'The broker holds no replica.',
  Draining: 'Its replicas are being reassigned to other brokers.',
  NotEnoughBrokers:
    'Some replicas cannot move: too few other brokers accept replicas and have room. Add a broker, expand the volumes, or lower the replication factor.',
  Paused: 'No replica moves while the Cluster is paused or stopped.',
}

const LOST_MESSAGES = {
  WithinDelay: 'The broker is down. Healing begins if it stays down for spec.healing.delaySeconds.',
  TooManyDown: 'Healing waits until more than half of the brokers are up.',
  StillRunning: 'Healing waits: the broker answers its peers, and has lost only the Kubernetes API.',
  Rebuilding: 'Its replicas are being rebuilt on other brokers.',
  Rebuilt: 'The broker holds no replica. It gets its share again when it returns.',
  LastCopy: 'Some replicas stay, because they may be the last copy of committed records. Bring the broker back.',
  NotEnoughBrokers:
    'Some replicas stay, because no other broker has room for them in a free rack and node. Add a broker.',
  Pinned:
    'Some replicas stay, because a user assigned them or their Topic is gone. Reassign them, or drain the broker.',
}

export function hasMoveCondition({ status }: Broker): boolean {
  return status?.conditions?.some(isMoveCondition) === true
}

/** A Broker that has changed meanwhile is left to the next pass. Errors: StoreError. */
export async function reportOnBrokers(
  { store, clock, logger }: MoveSources,
  pass: MovePass,
  allStuck: readonly StuckReplica[],
  isPaused: boolean,
): Promise<void> {
  for (const broker of pass.brokers.all()) {
    const { brokerId, drain } = broker.spec
    const stuck = allStuck.filter((each) => each.brokerId === brokerId)
    const verdict = pass.verdicts.get(brokerId)
    const wanted = [
      ...(drain === true ? [drained(holdsReplicas(pass, brokerId), stuck, isPaused)] : []),
      ...(verdict === undefined ? [] : [lost(verdict, holdsReplicas(pass, brokerId), stuck)]),
    ]
    const before = broker.status?.conditions ?? []
    const kept = before.filter((each) => !isMoveCondition(each) || wanted.some(({ type }) => type === each.type))
    const changed = wanted.filter(
      ({ type, reason }) => !kept.some((each) => each.type === type && each.reason === reason),
    )
    if (changed.length === 0 && kept.length === before.length) continue
    // Whoever sees `Drained` may remove the broker.
    if (changed.some(({ reason }) => reason === 'Drained') && holdsReplicas(await pass.confirmed(), brokerId)) continue
    const conditions = changed.reduce((all, each) => withCondition(all, each, clock), kept)
    if (!(await writeConditions(store, broker, conditions))) continue
    for (const { message } of changed)
      logger[stuck.length > 0 ? 'warn' : 'info']({ brokerId, stuck: stuck.length }, message)
  }
}

export function holdsReplicas({ entries }: MovePass, brokerId: number): boolean {
  return entries.some(([, { replicas }]) => replicas.includes(brokerId))
}

function drained(isHolding: boolean, stuck: readonly StuckReplica[], isPaused: boolean): Finding {
  const progress = isPaused ? 'Paused' : stuck.length > 0 ? 'NotEnoughBrokers' : 'Draining'
  const reason = isHolding ? progress : 'Drained'
  return { type: DRAINED_CONDITION, status: isHolding ? 'False' : 'True', reason, message: DRAINED_MESSAGES[reason] }
}

function lost(verdict: LossVerdict, isHolding: boolean, stuck: readonly StuckReplica[]): Finding {
  if (verdict !== 'Lost')
    return { type: LOST_CONDITION, status: 'False', reason: verdict, message: LOST_MESSAGES[verdict] }
  const [gravest] = STUCK_REASONS.flatMap((each) => stuck.find(({ reason }) => reason === each) ?? [])
  const reason = gravest?.reason ?? (isHolding ? 'Rebuilding' : 'Rebuilt')
  const example = gravest === undefined ? '' : ` One such partition is ${gravest.key}.`
  return { type: LOST_CONDITION, status: 'True', reason, message: LOST_MESSAGES[reason] + example }
}

function isMoveCondition({ type }: Condition): boolean {
  return type === DRAINED_CONDITION || type === LOST_CONDITION
}
