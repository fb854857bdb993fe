import { createRequire } from 'node:module'
import type Pino from 'pino'

/**
 * Structured logging: one JSON object a line on standard error. Record contents, credentials and other secrets are
 * never passed to a logger.
 */
export interface Logger {
  debug(fields: object, message: string): void
  info(fields: object, message: string): void
  warn(fields: object, message: string): void
  error(fields: object, message: string): void
  /** A logger that adds `fields` to each line. */
  child(fields: Record<string, unknown>): Logger
}

export type LogLevel = 'debug' | 'info' | 'warn' | 'error' | 'silent'

/** Logs to `destination` (default: standard error, synchronously, so that nothing is lost when the process ends). */
export function createLogger(level: LogLevel, destination?: Pino.DestinationStream): Logger {
  // Loaded here, since `ottla/testing` never logs.
  const pino = createRequire(import.meta.url)('pino') as typeof Pino
  return pino(
    {
      level,
      base: null,
      timestamp: pino.stdTimeFunctions.isoTime,
      formatters: { level: (label) => ({ level: label }) },
      // Errors stand under `err`; under another name, JSON would make nothing of them.
      serializers: { error: pino.stdSerializers.err },
    },
    destination ?? pino.destination({ dest: 2, sync: true }),
  )
}

/** Discards everything: for tests. */
export const silentLogger: Logger = {
  debug: () => undefined,
  info: () => undefined,
  warn: () => undefined,
  error: () => undefined,
  child: () => silentLogger,
}
