/**
 * Simulated time: a queue of events, run one after the other in order of time, and of scheduling at equal times.
 *
 * After each event everything that follows from it without time passing (promises, `setImmediate`) is run to its end, so
 * that the order of all code is the order of the events.
 */
// Not the global, which the scale benchmark replaces.
import { setImmediate } from 'node:timers'
import type { TimerHandle } from '../common/timers.ts'

interface Event extends TimerHandle {
  readonly timeMs: number
  readonly sequence: number
  fire: (() => void) | undefined
}

export class Scheduler {
  #nowMs = 0
  #sequence = 0
  /** A binary heap. */
  readonly #events: Event[] = []
  /** How many events were run. */
  count = 0

  get nowMs(): number {
    return this.#nowMs
  }

  /** Runs `fire` when `delayMs` have passed, never at once. */
  schedule(delayMs: number, fire: () => void): TimerHandle {
    return this.scheduleAt(this.#nowMs + delayMs, fire)
  }

  /** Runs `fire` at `timeMs`; at equal times, after what was scheduled before. */
  scheduleAt(timeMs: number, fire: () => void): TimerHandle {
    const event: Event = {
      timeMs: Math.max(this.#nowMs, timeMs),
      sequence: this.#sequence++,
      fire,
      cancel: () => {
        event.fire = undefined
      },
    }
    this.#push(event)
    return event
  }

  /** Runs events until `isDone` holds, or until `untilMs`. Says whether it held. */
  async run(untilMs: number, isDone: () => boolean = () => false): Promise<boolean> {
    await settled()
    while (!isDone()) {
      const next = this.#events[0]
      if (next === undefined || next.timeMs > untilMs) {
        this.#nowMs = Math.max(this.#nowMs, untilMs)
        return isDone()
      }
      this.#pop()
      const { fire } = next
      if (fire === undefined) continue
      this.#nowMs = next.timeMs
      this.count++
      fire()
      await settled()
    }
    return true
  }

  #push(event: Event): void {
    const events = this.#events
    let at = events.length
    events.push(event)
    while (at > 0) {
      const parent = (at - 1) >> 1
      const above = events[parent]
      if (above === undefined || isBefore(above, event)) break
      events[at] = above
      at = parent
    }
    events[at] = event
  }

  #pop(): void {
    const events = this.#events
    const last = events.pop()
    if (last === undefined || events.length === 0) return
    let at = 0
    for (;;) {
      let child = 2 * at + 1
      const left = events[child]
      const right = events[child + 1]
      if (left === undefined) break
      let least = left
      if (right !== undefined && isBefore(right, left)) {
        least = right
        child++
      }
      if (isBefore(last, least)) break
      events[at] = least
      at = child
    }
    events[at] = last
  }
}

function isBefore(a: Event, b: Event): boolean {
  return a.timeMs < b.timeMs || (a.timeMs === b.timeMs && a.sequence < b.sequence)
}

/** Node runs all promises before the next `setImmediate`, and those in the order in which they were asked for. */
function settled(): Promise<void> {
  return new Promise((resolve) => {
    setImmediate(resolve)
  })
}
