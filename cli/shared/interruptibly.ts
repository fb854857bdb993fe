import { constants } from 'node:os'
import type { Result } from './command.ts'
import { endEarly, REPEAT_MS } from './early-end.ts'
import { CommandFailure } from './errors.ts'

const SIGNALS = ['SIGINT', 'SIGTERM'] as const

/**
 * Runs the last part of a command, which must clean up after Ctrl-C: the first signal aborts `work`, and another ends the process.
 * The exit code is the signal's if `work` then fails.
 */
export async function interruptibly(work: (signal: AbortSignal) => Promise<Result>): Promise<Result> {
  const controller = new AbortController()
  let first: { readonly exitCode: number; readonly atMs: number } | undefined
  const interrupt = (name: (typeof SIGNALS)[number]): void => {
    first ??= { exitCode: 128 + constants.signals[name], atMs: performance.now() }
    if (performance.now() - first.atMs > REPEAT_MS) endEarly(name)
    controller.abort()
  }
  for (const name of SIGNALS) process.on(name, interrupt).off(name, endEarly)
  try {
    return await work(controller.signal)
  } catch (error) {
    if (first === undefined || !(error instanceof CommandFailure)) throw error
    process.stderr.write(`ottla: ${error.message}\n`)
    return { exitCode: first.exitCode }
  } finally {
    for (const name of SIGNALS) process.off(name, interrupt)
  }
}
