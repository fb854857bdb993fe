import { readAssignment, type AssignmentSources } from './assignment.ts'
import type { Clock } from '../../../common/clock.ts'
import type { Logger } from '../../../common/logger.ts'
import type { PeriodicTask } from '../../../common/periodic-task.ts'
import type { Timers } from '../../../common/timers.ts'
import type { LiveConfig } from '../../../config/live-config.ts'
import { LeaderHistory } from '../../planner/leader-balance.ts'
import { periodicController } from '../periodic-controller.ts'

/**
 * Gives leaderships back to their preferred brokers, gradually (`auto.leader.rebalance.enable`): looks now and then,
 * and changes entries by patches that test them as they were cached. What fails is looked at again the next
 * time. With two operators each remembers for itself; the tests of the entries keep them from undoing each other's work.
 */
export interface LeaderBalanceOptions extends AssignmentSources {
  readonly clock: Clock
  readonly timers: Timers
  readonly logger: Logger
  readonly config: LiveConfig
}

export function leaderBalanceController(options: LeaderBalanceOptions): PeriodicTask {
  const { clock, timers, config, logger } = options
  let history = new LeaderHistory()
  const look = async (): Promise<void> => {
    if (!config.current.get('auto.leader.rebalance.enable')) return
    const { brokers, entries, facts, apply } = await readAssignment(options)
    const canLead = (id: number, key: string): boolean => brokers.canLead(id, key) && !brokers.isDraining(id)
    const elections = history.plan(entries, { ...facts, nowMs: clock.monotonicMs(), canLead })
    if (elections.size === 0) return
    await apply(elections, () => 'the preferred leader is back (auto.leader.rebalance.enable)', {
      timers,
      maxSlices: Infinity,
    })
  }
  const pauseMs = (): number => config.current.get('leader.imbalance.check.interval.seconds') * 1000
  return periodicController(timers, pauseMs, look, (err) => {
    // Brokers hear late of changes that come right after an outage: all partitions stay where they are for a while.
    history = new LeaderHistory()
    logger.warn({ err }, 'could not check the leader balance; retrying')
  })
}
