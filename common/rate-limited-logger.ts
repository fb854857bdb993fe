import type { Logger } from './logger.ts'
import type { Timers } from './timers.ts'

const WINDOW_MS = 60_000
const MAX_LINES_PER_WINDOW = 500

/**
 * A logger for lines that clients can cause at will. Each message, whatever its fields, is logged at most 500 times a minute by
 * this logger and its children together; one line then reports how many were dropped. Debug lines are not limited.
 */
export function rateLimitedLogger(root: Logger, timers: Timers): Logger {
  const counts = new Map<string, number>()
  const endWindow = (): void => {
    for (const [line, count] of counts) {
      const suppressed = count - MAX_LINES_PER_WINDOW
      if (suppressed > 0) root.warn({ line, suppressed }, 'repeated log lines were suppressed')
    }
    counts.clear()
  }
  const limit =
    (logger: Logger, level: 'info' | 'warn' | 'error') =>
    (fields: object, message: string): void => {
      if (counts.size === 0) timers.schedule(WINDOW_MS, endWindow)
      const count = (counts.get(message) ?? 0) + 1
      counts.set(message, count)
      if (count <= MAX_LINES_PER_WINDOW) logger[level](fields, message)
    }
  const wrap = (logger: Logger): Logger => ({
    debug: (fields, message) => logger.debug(fields, message),
    info: limit(logger, 'info'),
    warn: limit(logger, 'warn'),
    error: limit(logger, 'error'),
    child: (fields) => wrap(logger.child(fields)),
  })
  return wrap(root)
}
