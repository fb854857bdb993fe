/** Writes records to standard output, as text or JSON. */
import { printable } from '../client/output.ts'
import type { TopicPartition } from '../client/topics.ts'
import type { Arguments } from '../shared/arguments.ts'
import { recordJson, type OutputRecord, type Role } from './record-json.ts'

export interface RecordPrinter {
  /** Resolves once they are written; with false if the reader has left. */
  print(from: TopicPartition, records: readonly OutputRecord[]): Promise<boolean>
  close(): void
}

export async function recordPrinter(args: Arguments): Promise<RecordPrinter> {
  const { isJson } = args
  const isRaw = args.has('raw')
  const encoding = isRaw ? 'latin1' : 'utf8'
  const separator = Buffer.from(args.text('key-separator') ?? '').toString(encoding)
  args.atMostOne('raw', 'schema-registry')
  if (args.has('schema-registry-ca')) args.atLeastOne('schema-registry')
  if (isJson && (isRaw || separator)) throw args.error('--raw and --key-separator apply only to --output text')
  if (isRaw && process.stdout.isTTY)
    throw args.error('--raw needs a file or a pipe, since records could drive the terminal')
  const decoder = args.has('schema-registry')
    ? await (
        await import('./registry-decoder.ts')
      ).registryDecoder(args, isJson || separator ? ['key', 'value'] : ['value'])
    : undefined
  const textOf = (record: OutputRecord, role: Role): string => {
    const decoded = record.decoded?.[role]
    const text = decoded && 'json' in decoded ? decoded.json : (record[role]?.toString(encoding) ?? 'null')
    return isRaw ? text : printable(text)
  }
  return {
    print: async (from, records) => {
      if (records.length === 0) return true
      await decoder?.decode(from.topic, records)
      const lines = records.map((record) =>
        isJson ? recordJson(from, record) : (separator && textOf(record, 'key') + separator) + textOf(record, 'value'),
      )
      return await new Promise((resolve) =>
        process.stdout.write(`${lines.join('\n')}\n`, encoding, (error) => resolve(!error)),
      )
    },
    close: () => decoder?.close(),
  }
}
