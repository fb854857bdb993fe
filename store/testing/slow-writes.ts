import type { Clock } from '../../common/clock.ts'
import { sleep, type Timers } from '../../common/timers.ts'
import { WriteTimeout } from '../kubernetes/write-timeout.ts'
import { StoreError } from '../resource-store.ts'

/** Delays the writes of one client as a slow webhook does, under the deadlines of the API client. */
export function slowWrites(time: Clock & Timers, delayMs: () => number) {
  const timeout = new WriteTimeout()
  return async <T>(write: () => Promise<T>, timeoutMs = timeout.currentMs(time.monotonicMs())): Promise<T> => {
    const startMs = time.monotonicMs()
    const waitMs = Math.min(delayMs(), timeoutMs)
    if (waitMs > 0) await sleep(time, waitMs)
    timeout.record(startMs, time.monotonicMs())
    if (waitMs === timeoutMs) throw new StoreError('UnknownOutcome', 'timed out')
    return await write()
  }
}
