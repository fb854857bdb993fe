import { readAssignment, type Assignment, type AssignmentSources } from './assignment.ts'
import type { Clock } from '../../../common/clock.ts'
import type { Logger } from '../../../common/logger.ts'
import type { PeriodicTask } from '../../../common/periodic-task.ts'
import type { Timers } from '../../../common/timers.ts'
import { DRAINED_CONDITION, type Broker, type DrainedReason } from '../../../crds/types/broker.ts'
import type { Condition } from '../../../crds/types/resource.ts'
import { type DrainPlan, planDrain } from '../../planner/drain.ts'
import { writeConditions, withCondition } from '../conditions.ts'
import { periodicController } from '../periodic-controller.ts'
import { HANDOVERS_PER_PASS } from '../slice-edits.ts'

/**
 * Moves all replicas off the brokers whose spec says `drain`, and tells in their condition `Drained` how far that is.
 *
 * Level-based: while a broker is to be drained, each look begins the moves and elections that are due,
 * by patches that test the entries as they were read; what was cut off, or failed, is looked at again. The moves are ended by
 * the settlement controller. A drain that is taken back begins no more moves; those under way go on to their end, as what
 * they have copied would be lost otherwise, and can be cancelled one by one like all others.
 */
export interface DrainOptions extends AssignmentSources {
  readonly clock: Clock
  readonly timers: Timers
  readonly logger: Logger
  /** All brokers, as watches have shown them: they only tell whether there is anything to look at. */
  readonly brokers: () => Iterable<Broker>
}

const TICK_MS = 1000
/** Ticks from one look to the next where the last one found nothing to do. */
const IDLE_TICKS = 15
/** So many looks in a row that changed nothing: the copies under way take long, and so may the next look. */
const QUIET_LOOKS = 60

const MESSAGES: Readonly<Record<DrainedReason, string>> = {
  Drained: 'The broker holds no replica.',
  Draining: 'Its replicas are being reassigned to other brokers.',
  NotEnoughBrokers:
    'Some replicas cannot move: too few other brokers accept replicas. Add a broker, or lower the replication factor.',
}

export function drainController(options: DrainOptions): PeriodicTask {
  const { timers, logger } = options
  let ticksToWait = 0
  let quietLooks = 0
  /** The brokers that were looked at the last time, and what was wanted of them. */
  let looked = ''
  const tick = async (): Promise<void> => {
    const wanted = [...options.brokers()]
      .filter(isConcerned)
      .map(({ spec }) => `${spec.brokerId}:${spec.drain ?? false}`)
      .join()
    if (wanted === '' || (wanted === looked && ticksToWait-- > 0)) return
    looked = wanted
    ticksToWait = 0
    let plan = planOn(await readAssignment(options))
    // Whoever sees `Drained` may remove the broker.
    if (findsNewlyDrained(plan)) plan = planOn(await readAssignment(options, { isConsistent: true }))
    const { brokers, apply, changes, progress } = plan
    if (changes.size > 0) {
      await apply(changes, { timers, maxSlices: HANDOVERS_PER_PASS })
      logger.info(
        { partitions: changes.size, left: Object.fromEntries(progress) },
        'reassigning replicas away from draining brokers',
      )
    }
    const told = await Promise.all([...brokers.all()].filter(isConcerned).map((one) => tell(options, one, progress)))
    const isUnderWay = [...progress.values()].some(({ replicas, stuck }) => replicas > stuck)
    quietLooks = changes.size === 0 ? quietLooks + 1 : 0
    const mayWait = changes.size === 0 && (!isUnderWay || quietLooks >= QUIET_LOOKS)
    if (mayWait && told.every((isTold) => isTold)) ticksToWait = IDLE_TICKS
  }
  const warn = (err: Error): void => logger.warn({ err }, 'could not reconcile draining brokers; retrying')
  return periodicController(timers, TICK_MS, tick, warn)
}

function planOn(assignment: Assignment): Assignment & DrainPlan {
  const { brokers, entries, facts } = assignment
  return { ...assignment, ...planDrain(entries, { ...facts, isDraining: (id) => brokers.isDraining(id) }) }
}

function findsNewlyDrained({ brokers, progress }: Assignment & DrainPlan): boolean {
  return [...brokers.all()].some((broker) => {
    const { brokerId, drain } = broker.spec
    return drain === true && conditionOf(broker)?.reason !== 'Drained' && (progress.get(brokerId)?.replicas ?? 0) === 0
  })
}

/** Writes the condition of a broker where it is another; false where it could not be. Errors: StoreError. */
async function tell(
  { store, clock, logger }: DrainOptions,
  broker: Broker,
  progress: DrainPlan['progress'],
): Promise<boolean> {
  const { brokerId, drain } = broker.spec
  const { replicas, stuck } = progress.get(brokerId) ?? { replicas: 0, stuck: 0 }
  const reason: DrainedReason = replicas === 0 ? 'Drained' : stuck > 0 ? 'NotEnoughBrokers' : 'Draining'
  const before = conditionOf(broker)
  if (drain === true ? before?.reason === reason : before === undefined) return true
  const status = reason === 'Drained' ? 'True' : 'False'
  const condition = { type: DRAINED_CONDITION, status, reason, message: MESSAGES[reason] } as const
  const conditions =
    drain === true
      ? withCondition(broker.status?.conditions, condition, clock)
      : broker.status?.conditions?.filter(({ type }) => type !== DRAINED_CONDITION)
  if (!(await writeConditions(store, broker, conditions))) return false
  const fields = { brokerId, replicas, stuck }
  if (drain !== true) logger.info(fields, 'cancelled the drain of a broker')
  else if (reason === 'NotEnoughBrokers') logger.warn(fields, MESSAGES[reason])
  else logger.info(fields, MESSAGES[reason])
  return true
}

function isConcerned(broker: Broker): boolean {
  return broker.spec.drain === true || conditionOf(broker) !== undefined
}

function conditionOf({ status }: Broker): Condition | undefined {
  return status?.conditions?.find(({ type }) => type === DRAINED_CONDITION)
}
