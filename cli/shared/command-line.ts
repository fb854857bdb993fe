/** Checks a command's arguments. Every error is a UsageError that points to the command's help. */
import { UsageError } from './errors.ts'

interface CommandLine {
  readonly usageError: (message: string) => UsageError
  /** `parse` calls Node's `parseArgs`. */
  readonly parsed: <T>(parse: () => T) => T
  readonly wholeNumber: (option: string, text: string | undefined, max: number) => number | undefined
  readonly checkNamespace: (namespace: string) => void
}

export function commandLine(command: string): CommandLine {
  const usageError = (message: string): UsageError => new UsageError(`${message} (see ottla ${command} --help)`)
  return {
    usageError,

    parsed: (parse) => {
      try {
        return parse()
      } catch (error) {
        if (!(error instanceof TypeError)) throw error
        throw usageError(error.message.split(/\. |\n/)[0] ?? error.message)
      }
    },

    wholeNumber: (option, text, max) => {
      if (text === undefined) return undefined
      if (!/^\d+$/.test(text) || Number(text) > max)
        throw usageError(`${option} takes a whole number up to ${max}, not '${text}'`)
      return Number(text)
    },

    checkNamespace: (namespace) => {
      if (!/^[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?$/.test(namespace))
        throw usageError(`'${namespace}' is not a namespace's name`)
    },
  }
}
