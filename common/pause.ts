import type { Clock } from './clock.ts'
import { sleep, type Timers } from './timers.ts'

/** To be awaited between the steps of a long computation. */
export type Pause = () => Promise<void>

const TURN_MS = 20

/** Lets the event loop run once a turn has lasted 20 ms. A shorter computation never waits. */
export function pauseEachTurn(clock: Clock, timers: Timers): Pause {
  let startMs = clock.monotonicMs()
  return async () => {
    if (clock.monotonicMs() - startMs < TURN_MS) return
    await sleep(timers, 0)
    startMs = clock.monotonicMs()
  }
}
