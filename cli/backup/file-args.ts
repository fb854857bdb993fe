/** The form of the arguments of `ottla backup` and `ottla restore`. */
import { parseArgs, type ParseArgsOptionsConfig } from 'node:util'
import { asError } from '../../common/as-error.ts'
import { UsageError } from '../shared/errors.ts'

type Parsed<Options extends ParseArgsOptionsConfig> = ReturnType<typeof parseArgs<{ options: Options }>>['values']

/** Errors: UsageError. */
export function parseFileArgs<Options extends ParseArgsOptionsConfig>(
  command: string,
  args: readonly string[],
  options: Options,
): { readonly path: string; readonly values: Parsed<Options> } {
  try {
    const { values, positionals } = parseArgs({ args: [...args], options, allowPositionals: true })
    const [path] = positionals
    if (!path || positionals.length > 1) throw new Error('expected one FILE')
    return { path, values }
  } catch (error) {
    throw new UsageError(`${asError(error).message} (see ottla ${command} --help)`, { cause: error })
  }
}
