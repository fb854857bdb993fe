/**
 * Has the leaders among a broker's replicas look regularly for followers that lag, and take them out of the ISR
 * (`replica.lag.time.max.ms`). Time in which this broker did not run itself is nobody's lag.
 */
import type { Clock } from '../../common/clock.ts'
import { PeriodicTask } from '../../common/periodic-task.ts'
import type { Timers } from '../../common/timers.ts'
import type { BrokerConfig } from '../../config/resolve.ts'
import type { Partition } from './partition.ts'

/** A check that comes later than this after it was due says that the process had stood still. */
const MAX_DELAY_MS = 1000

/** A follower that fetches nothing for so many times of what its leader lets it wait has stopped, hangs, or follows another. */
const SILENT_FETCH_WAITS = 6

/** After so long without a fetch a follower counts as silent. */
export function silenceMsOf(config: BrokerConfig): number {
  return SILENT_FETCH_WAITS * config.get('replica.fetch.wait.max.ms')
}

export function startLagCheck(
  partitions: () => Iterable<Partition>,
  maxLagMs: () => number,
  clock: Clock,
  timers: Timers,
): PeriodicTask {
  let dueMs = 0
  const nextIntervalMs = (): number => {
    const intervalMs = Math.max(1, maxLagMs() / 2)
    dueMs = clock.monotonicMs() + intervalMs
    return intervalMs
  }
  return new PeriodicTask(timers, nextIntervalMs, () => {
    const isLate = clock.monotonicMs() - dueMs > MAX_DELAY_MS
    for (const partition of partitions()) {
      if (!partition.isLeader) continue
      if (isLate) partition.forgiveLag()
      else partition.checkLag(maxLagMs())
    }
  }).start()
}
