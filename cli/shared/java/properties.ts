/** Parses properties files as `java.util.Properties` does. No message quotes a value. Pure. */
import { isAscii, isUtf8 } from 'node:buffer'
import { decodeText } from '../decode-text.ts'
import { UsageError } from '../errors.ts'

export interface Property {
  readonly name: string
  readonly value: string
  /** The file and line. */
  readonly origin: string
}

/** How a line that is valid in both is read. */
export type Encoding = 'UTF-8' | 'Latin-1'

const ESCAPES: Readonly<Record<string, string>> = { f: '\f', n: '\n', r: '\r', t: '\t' }
const PAIR = /^((?:[^=: \t\f\\]|\\.)*)[ \t\f]*[=:]?[ \t\f]*(.*)$/s
const BYTE_ORDER_MARK = /^(efbbbf|fffe|feff)/
const PATH_CONFIG = /\.(dirs?|location|url)$/

/**
 * Kafka reads only Latin-1, so an import has to prefer that. Ottla's own files prefer UTF-8: another reading would rename their
 * users, whom deny rules then miss. A byte order mark decides by itself, and paths always prefer UTF-8. Errors: UsageError.
 */
export function decodeProperties(
  bytes: Buffer,
  path: string,
  preferred: Encoding,
  warn: (message: string) => void,
): Property[] {
  if (BYTE_ORDER_MARK.test(bytes.toString('hex', 0, 3))) return parseProperties(decodeText(bytes), path)
  return logicalLines(bytes.toString('latin1'), path).map(({ text, origin }) => {
    const [property, raw] = [parsePair(text, origin), Buffer.from(text, 'latin1')]
    if (isAscii(raw) || !isUtf8(raw)) return property
    if (PATH_CONFIG.test(property.name)) return parsePair(raw.toString(), origin)
    warn(
      `${origin} is read as ${preferred}. It looks like UTF-8, but Java reads Latin-1: write \\uXXXX, which both read alike.`,
    )
    return preferred === 'UTF-8' ? parsePair(raw.toString(), origin) : property
  })
}

/** In the order of the file; the last of a repeated name counts. Errors: UsageError. */
export function parseProperties(content: string, path: string): Property[] {
  return logicalLines(content, path).map(({ text, origin }) => parsePair(text, origin))
}

/** Also joins continued lines. */
export function unescaped(text: string): string {
  return text.replace(
    /\\(?:(\r?\n\s*|$)|u([\da-fA-F]{4})|(.))/gs,
    (_, end?: string, code?: string, char: string = '') => {
      if (end !== undefined) return ''
      return code === undefined ? (ESCAPES[char] ?? char) : String.fromCharCode(parseInt(code, 16))
    },
  )
}

/** As Kafka trims a config. JavaScript would also remove a no-break space. */
export function trimmed(text: string): string {
  return /[!-\uffff](.*[!-\uffff])?/s.exec(text)?.[0] ?? ''
}

function logicalLines(content: string, path: string): { text: string; origin: string }[] {
  const lines = []
  let [text, origin] = ['', '']
  for (const [index, raw] of [...content.split(/\r\n?|\n/), ''].entries()) {
    const line = raw.replace(/^[ \t\f]+/, '')
    if (text === '' && /^([#!]|$)/.test(line)) continue
    if (text === '') origin = `${path}:${index + 1}`
    const isContinued = line.replaceAll('\\\\', '').endsWith('\\')
    text += isContinued ? line.slice(0, -1) : line
    if (isContinued) continue
    lines.push({ text, origin })
    text = ''
  }
  return lines
}

function parsePair(text: string, origin: string): Property {
  if (/\\u(?![\da-fA-F]{4})/.test(text.replaceAll('\\\\', ' ')))
    throw new UsageError(`${origin}: \\u needs four hexadecimal digits; write a backslash as \\\\`)
  const [, name = '', value = ''] = PAIR.exec(text) ?? []
  return { name: unescaped(name), value: unescaped(value), origin }
}
