import type { Timers } from './timers.ts'

/** The result of `work`, or undefined after `timeoutMs`. The work is not cancelled. */
export async function within<T>(timers: Timers, timeoutMs: number, work: Promise<T>): Promise<T | undefined> {
  const late = Promise.withResolvers<undefined>()
  const timer = timers.schedule(timeoutMs, () => late.resolve(undefined))
  try {
    return await Promise.race([work, late.promise])
  } finally {
    timer.cancel()
  }
}
