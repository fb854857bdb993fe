import { UsageError } from '../shared/errors.ts'

const MAX_LINE_BYTES = 32 * 1024 * 1024
const [LF, CR] = [0x0a, 0x0d]

/** Where a line ends: at LF or CRLF, at these bytes, or only with the input. */
export type Framing = 'lines' | Buffer | 'whole'

/** What messages call a part of the input. */
export function unitOf(framing: Framing): string {
  return framing === 'lines' ? 'line' : 'record'
}

/**
 * Yields, for each chunk, what `parse` makes of the lines that end in it. Only the framing `lines` drops bytes: a CR
 * at their end, and a leading byte order mark.
 * A {@link UsageError} gets its line number, and comes after all earlier lines.
 */
export async function* readLines<T>(
  input: AsyncIterable<Buffer>,
  parse: (line: Buffer, lineNumber: number) => T | undefined,
  framing: Framing = 'lines',
): AsyncGenerator<T[]> {
  const parsed: T[] = []
  const unfinished: Buffer[] = []
  let lineBytes = 0
  let lineNumber = 1
  const count = (part: Buffer): Buffer => {
    lineBytes += part.length
    if (lineBytes > MAX_LINE_BYTES) throw new UsageError(`it is longer than ${MAX_LINE_BYTES / 2 ** 20} MiB`)
    return part
  }
  const finish = (last: Buffer): void => {
    let line = unfinished.length === 0 ? last : Buffer.concat([...unfinished.splice(0), last])
    if (framing === 'lines') {
      if (lineNumber === 1) line = withoutMark(line)
      if (line[line.length - 1] === CR) line = line.subarray(0, -1)
    }
    const item = parse(line, lineNumber)
    if (item !== undefined) parsed.push(item)
    lineBytes = 0
    lineNumber++
  }
  const [delimiter, width] = typeof framing === 'string' ? [LF, 1] : [framing, framing.length]
  // The last bytes of a chunk may be the start of a delimiter.
  let held: Buffer = Buffer.alloc(0)
  try {
    for await (const next of input) {
      const chunk = held.length === 0 ? next : Buffer.concat([held, next])
      let start = 0
      if (framing !== 'whole')
        for (let end; (end = chunk.indexOf(delimiter, start)) >= 0; start = end + width)
          finish(count(chunk.subarray(start, end)))
      const heldAt = Math.max(start, chunk.length - width + 1)
      if (start < heldAt) unfinished.push(count(chunk.subarray(start, heldAt)))
      held = chunk.subarray(heldAt)
      yield parsed.splice(0)
    }
    if (unfinished.length > 0 || held.length > 0) finish(count(held))
    else if (framing === 'whole') throw new UsageError('the input is empty')
  } catch (error) {
    if (!(error instanceof UsageError)) throw error
    yield parsed
    throw new UsageError(`${unitOf(framing)} ${lineNumber}: ${error.message}`, { cause: error })
  }
  yield parsed
}

function withoutMark(line: Buffer): Buffer {
  const mark = line.toString('hex', 0, 3)
  if (/^(fffe|feff)/.test(mark)) throw new UsageError('the input is UTF-16; save it as UTF-8')
  return mark === 'efbbbf' ? line.subarray(3) : line
}
