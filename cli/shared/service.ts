/**
 * What the commands have in common that run until they are told to stop: signals, the order of the stop, the exit code, and
 * the end of the process where a bug has left it half working.
 */
import { limitHeapGrowth } from '../../common/heap.ts'
import type { Logger } from '../../common/logger.ts'
import type { Result } from './command.ts'
import { endEarly, REPEAT_MS } from './early-end.ts'

const UNDO_LIMIT_MS = 5000

export type Closer = () => Promise<void> | void

export interface Service {
  readonly logger: Logger
  /** Starts everything; pushes what undoes each step to `closers`, which run in the opposite order. */
  readonly run: (closers: Closer[]) => Promise<void>
  /** What ended the start, as the user is told. */
  readonly explain: (error: unknown) => unknown
}

/** Runs until SIGTERM or SIGINT; resolves with the exit code. Errors: what `explain` makes of those of the start. */
export async function runService({ logger, run, explain }: Service): Promise<Result> {
  endOnFatalErrors(logger)
  const stopSignal = nextStopSignal(logger)
  const closers: Closer[] = []
  const start = { isDone: false }
  let isClean = false
  try {
    const started = run(closers).then(() => {
      start.isDone = true
      limitHeapGrowth()
      return stopSignal
    })
    const signal = await Promise.race([started, stopSignal])
    logger.info({ signal }, start.isDone ? 'stopping' : 'stopped while starting')
    if (!start.isDone) endSoon(logger)
  } catch (error) {
    throw explain(error)
  } finally {
    isClean = await closeAll(closers.reverse(), logger)
  }
  logger.info({}, 'stopped')
  const exitCode = isClean ? 0 : 1
  // What is left of the start must not go on.
  if (!start.isDone) process.exit(exitCode)
  return { exitCode }
}

/** What had begun is undone in order if that is quick. Else the next start recovers as after a kill, which costs less than to wait. */
function endSoon(logger: Logger): void {
  setTimeout(() => {
    logger.warn({}, 'timed out cleaning up after an interrupted start')
    process.exit(1)
  }, UNDO_LIMIT_MS).unref()
}

/** Undoes every step, also when one of them fails: then the error that ended the start is the one to tell. */
async function closeAll(closers: readonly Closer[], logger: Logger): Promise<boolean> {
  let isClean = true
  for (const close of closers) {
    try {
      await close()
    } catch (error) {
      isClean = false
      logger.error({ err: error }, 'a component did not stop cleanly')
    }
  }
  return isClean
}

function nextStopSignal(logger: Logger): Promise<string> {
  const { promise, resolve: stop } = Promise.withResolvers<string>()
  for (const signal of ['SIGTERM', 'SIGINT'] as const) {
    let firstAtMs: number | undefined
    process.on(signal, () => {
      firstAtMs ??= performance.now()
      if (performance.now() - firstAtMs <= REPEAT_MS) stop(signal)
      else {
        logger.warn({ signal }, 'exiting immediately, without a clean shutdown')
        process.exit(1)
      }
    })
    // After that: a signal that has just come is lost where nobody listens for a moment.
    process.off(signal, endEarly)
  }
  return promise
}

/** A bug must not leave a process behind that half works: one log line, then the end. */
function endOnFatalErrors(logger: Logger): void {
  const end = (error: unknown): void => {
    logger.error({ err: error }, 'fatal error; exiting')
    process.exit(1)
  }
  process.on('uncaughtException', end)
  process.on('unhandledRejection', end)
}
