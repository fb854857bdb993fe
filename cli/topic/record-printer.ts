/** Writes records to standard output, as text or JSON. */
import { isUtf8 } from 'node:buffer'
import type { Invocation } from '../client/actions.ts'
import { printable, warn } from '../client/output.ts'
import { keyOf, type TopicPartition } from '../client/topics.ts'
import { delimiterOf } from './delimiter.ts'
import { recordJson, type OutputRecord, type Role } from './record-json.ts'

export interface RecordPrinter {
  /** Resolves once they are written; with false if the reader has left. */
  print(from: TopicPartition, records: readonly OutputRecord[]): Promise<boolean>
  close(): void
}

/** Its strings are in `encoding`, where latin1 stands for raw bytes. */
interface TextFormat {
  readonly encoding: 'latin1' | 'utf8'
  readonly separator: string
  readonly delimiter: string
}

export async function recordPrinter(invocation: Invocation): Promise<RecordPrinter> {
  const { args } = invocation
  const format = textFormat(invocation)
  const { encoding, separator, delimiter } = format
  const decoder = args.has('schema-registry')
    ? await (
        await import('./registry-decoder.ts')
      ).registryDecoder(invocation, args.isJson || separator ? ['key', 'value'] : ['value'])
    : undefined
  // A person sees an escape for what it is, but a program takes it for the record.
  let mustWarn = !process.stdout.isTTY
  return {
    print: async (from, records) => {
      if (records.length === 0) return true
      await decoder?.decode(from.topic, records)
      const onAltered = ({ offset }: OutputRecord, how: string): void => {
        if (mustWarn)
          warn(
            `the output is not an exact copy, first at offset ${offset} of ${keyOf(from)}: ${how}. To copy records, use -o json, and produce with --input json`,
          )
        mustWarn = false
      }
      const lines = records.map((record) =>
        args.isJson ? recordJson(from, record) : recordText(record, format, onAltered),
      )
      return await new Promise((resolve) =>
        process.stdout.write(lines.join(delimiter) + delimiter, encoding, (error) => resolve(!error)),
      )
    },
    close: () => decoder?.close(),
  }
}

function textFormat({ args }: Invocation): TextFormat {
  const isRaw = args.has('raw')
  args.atMostOne('raw', 'schema-registry')
  if (args.has('schema-registry-ca')) args.atLeastOne('schema-registry')
  if (args.isJson && ['raw', 'key-separator', 'delimiter'].some((name) => args.has(name)))
    throw args.error('--raw, --key-separator and --delimiter apply only to --output text')
  if (isRaw && process.stdout.isTTY)
    throw args.error('--raw needs a file or a pipe, since records could drive the terminal')
  const delimiter = delimiterOf(args) ?? Buffer.from('\n')
  if (!isRaw && !isUtf8(delimiter)) throw args.error('a --delimiter that is not UTF-8 needs --raw')
  const encoding = isRaw ? 'latin1' : 'utf8'
  const separator = Buffer.from(args.text('key-separator') ?? '').toString(encoding)
  return { encoding, separator, delimiter: delimiter.toString(encoding) }
}

type OnAltered = (record: OutputRecord, how: string) => void

/** Calls `onAltered` if `produce` would not get the same key and value from the text. */
function recordText(record: OutputRecord, format: TextFormat, onAltered: OnAltered): string {
  const { separator, delimiter } = format
  const key = separator && partText(record, 'key', format, onAltered)
  const text = key + separator + partText(record, 'value', format, onAltered)
  if (endsEarly(key, separator)) onAltered(record, 'its key contains the separator')
  if (endsEarly(text, delimiter) || (delimiter === '\n' && text.endsWith('\r')))
    onAltered(record, 'it contains the delimiter')
  return text
}

function partText(record: OutputRecord, role: Role, { encoding }: TextFormat, onAltered: OnAltered): string {
  const [decoded, bytes] = [record.decoded?.[role], record[role]]
  if (decoded && 'json' in decoded) return printable(decoded.json)
  if (bytes === null) {
    onAltered(record, `its null ${role} became the text 'null'`)
    return 'null'
  }
  const text = bytes.toString(encoding)
  if (encoding === 'latin1') return text
  const escaped = printable(text)
  if (text.includes('\ufffd') && !isUtf8(bytes)) onAltered(record, `its ${role} is not UTF-8`)
  else if (escaped !== text) onAltered(record, `the control characters of its ${role} were escaped`)
  return escaped
}

/** Whether a reader would find `mark` before the one that follows `text`. */
function endsEarly(text: string, mark: string): boolean {
  return mark !== '' && (text + mark.slice(0, -1)).includes(mark)
}
