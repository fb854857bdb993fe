import type { Logger, LogLevel } from '../logger.ts'

export type LogLine = Readonly<Record<string, unknown> & { level: LogLevel; msg: string }>

/** A logger that keeps its lines, from the level `info` up. */
export function recordingLogger(): { readonly logger: Logger; readonly lines: LogLine[] } {
  const lines: LogLine[] = []
  const loggerWith = (bound: object): Logger => {
    const at = (level: LogLevel) => (fields: object, msg: string) =>
      void lines.push({ ...bound, ...fields, level, msg })
    const child = (fields: object): Logger => loggerWith({ ...bound, ...fields })
    return { debug: () => undefined, info: at('info'), warn: at('warn'), error: at('error'), child }
  }
  return { logger: loggerWith({}), lines }
}
