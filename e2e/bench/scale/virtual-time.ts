/**
 * Runs code that uses Node's own timers on simulated time. While an instance exists, it replaces `setTimeout`, `setImmediate` and
 * `performance.now` in the whole process.
 *
 * The operator has one thread: its turns run one after the other, and each takes as much simulated time as it took CPU. A timer
 * that it sets is another of its turns. All other code takes no time.
 */
import { syncBuiltinESMExports } from 'node:module'
import { setImmediate } from 'node:timers'
import promisedTimers from 'node:timers/promises'

import type { TimerHandle } from '../../../common/timers.ts'
import { Scheduler } from '../../../simulation/scheduler.ts'

export class VirtualTime {
  readonly #scheduler = new Scheduler()
  readonly #chargesCpu: boolean
  readonly #turns: (() => void)[] = []
  readonly #restorers: (() => void)[] = []
  #isOperator = false
  #busyUntilMs = 0
  /** CPU time of the operator's thread. The caller may reset both. */
  operatorMs = 0
  longestTurnMs = 0

  /** Unless `chargesCpu`, the operator takes no time either, and a run does not depend on the machine. */
  constructor(chargesCpu: boolean) {
    this.#chargesCpu = chargesCpu
    const { clearTimeout: clearRealTimeout } = globalThis
    const start = (fire: () => void, delayMs = 0): TimerHandle => {
      // A turn that is already queued must not run either.
      let isCancelled = false
      const timer = this.#scheduler.schedule(
        delayMs,
        this.bind(() => isCancelled || fire()),
      )
      const cancel = (): void => {
        isCancelled = true
        timer.cancel()
      }
      return { cancel }
    }
    this.#replace(globalThis, 'setTimeout', start)
    this.#replace(globalThis, 'setImmediate', (fire: () => void) => start(fire))
    this.#replace(globalThis, 'clearTimeout', (timer?: NodeJS.Timeout | TimerHandle) => {
      if (timer !== undefined && 'cancel' in timer) timer.cancel()
      else clearRealTimeout(timer)
    })
    this.#replace(promisedTimers, 'setTimeout', (delayMs: number) => new Promise<void>((end) => start(end, delayMs)))
    this.#replace(performance, 'now', () => this.nowMs)
  }

  get nowMs(): number {
    return this.#scheduler.nowMs
  }

  /** Advances time until `work` has ended. */
  async run<T>(work: () => Promise<T>): Promise<T> {
    let isDone = false
    const result = work()
    void Promise.allSettled([result]).then(() => (isDone = true))
    if (!(await this.#scheduler.run(Infinity, () => isDone))) throw new Error('the simulation waits for nothing')
    return await result
  }

  /** Runs `fire` outside the operator, but not before the operator's current turn has ended. */
  after(delayMs: number, fire: () => void): void {
    if (!this.#isOperator) this.#scheduler.schedule(delayMs, fire)
    else this.#scheduler.schedule(0, () => this.#scheduler.scheduleAt(this.#busyUntilMs + delayMs, fire))
  }

  /** Returns a function that runs `work` as the caller: in a turn of the operator, if that is who calls now. */
  bind<A extends unknown[]>(work: (...args: A) => unknown): (...args: A) => void {
    return this.#isOperator ? (...args) => this.asOperator(() => work(...args)) : work
  }

  asOperator(work: () => void): void {
    if (this.#turns.push(work) === 1) this.#scheduleTurn()
  }

  [Symbol.dispose](): void {
    for (const restore of this.#restorers) restore()
    syncBuiltinESMExports()
  }

  #scheduleTurn(): void {
    this.#scheduler.scheduleAt(this.#busyUntilMs, () => {
      const startMs = threadCpuMs()
      this.#isOperator = true
      this.#turns[0]?.()
      // After the turn's promises, and before the scheduler goes on.
      setImmediate(() => {
        const tookMs = threadCpuMs() - startMs
        this.#isOperator = false
        this.operatorMs += tookMs
        this.longestTurnMs = Math.max(this.longestTurnMs, tookMs)
        this.#busyUntilMs = this.nowMs + (this.#chargesCpu ? tookMs : 0)
        this.#turns.shift()
        if (this.#turns.length > 0) this.#scheduleTurn()
      })
    })
  }

  /** Not `mock.method` of node:test, which keeps every call's arguments. */
  #replace(owner: object, name: string, value: unknown): void {
    const original: unknown = Reflect.get(owner, name)
    this.#restorers.push(() => Reflect.set(owner, name, original))
    Reflect.set(owner, name, value)
    syncBuiltinESMExports()
  }
}

export function threadCpuMs(): number {
  const { user, system } = process.threadCpuUsage()
  return (user + system) / 1000
}
