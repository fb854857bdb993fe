import { format, type FormatConfig } from 'oxfmt'
import config from '../.oxfmtrc.json' with { type: 'json' }

/** `text` as `npm run format` would leave it in the file `path`. */
export async function formatted(path: string, text: string): Promise<string> {
  const { code, errors } = await format(path, text, config as FormatConfig)
  if (errors.length > 0) throw new Error(`cannot format ${path}: ${errors.map((error) => error.message).join('; ')}`)
  return code
}
