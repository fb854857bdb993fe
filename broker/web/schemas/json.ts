/**
 * JSON Schema records, which are JSON already. They are not validated, so a schema's `$ref`s and patterns are never
 * evaluated. Spaces and needless escapes go, so that a search finds `ü` where the producer wrote `\u00fc`. `JSON.parse`
 * would round numbers, and needs fifty times the size of a deeply nested record outside the heap.
 */
import { isUtf8 } from 'node:buffer'
import { JsonWriter } from './json-writer.ts'

const SPACE = /[ \t\r\n]*/y
const LITERAL = /true|false|null|-?(?:0|[1-9]\d*)(?:\.\d+)?(?:[eE][+-]?\d+)?/y

export function compactJson(payload: Buffer): string {
  if (!isUtf8(payload)) throw new Error('it is not UTF-8')
  const text = payload.toString()
  const out = new JsonWriter(payload.length)
  let position = 0

  const invalid = (): Error => new Error(`it is not JSON at character ${position}`)
  const match = (pattern: RegExp): string => {
    pattern.lastIndex = position
    const token = pattern.exec(text)?.[0]
    if (token === undefined) throw invalid()
    position += token.length
    return token
  }
  const skip = (character: string): boolean => {
    match(SPACE)
    if (text[position] !== character) return false
    position++
    return true
  }
  /** After its opening quote. */
  const readString = (): string => {
    const start = position - 1
    while (position < text.length && text[position] !== '"') position += text[position] === '\\' ? 2 : 1
    try {
      return JSON.parse(text.slice(start, ++position)) as string
    } catch {
      position = start
      throw invalid()
    }
  }
  const copyMembers = (open: '{' | '[', close: '}' | ']'): void => {
    out.open(open)
    for (let isFirst = true; !skip(close); isFirst = false) {
      if (!isFirst && !skip(',')) throw invalid()
      if (open === '{') {
        if (!skip('"')) throw invalid()
        out.key(readString())
        if (!skip(':')) throw invalid()
      }
      copyValue()
    }
    out.close(close)
  }
  const copyValue = (): void => {
    if (skip('"')) out.value(JSON.stringify(readString()))
    else if (skip('{')) copyMembers('{', '}')
    else if (skip('[')) copyMembers('[', ']')
    else out.value(match(LITERAL))
  }

  copyValue()
  match(SPACE)
  if (position < text.length) throw invalid()
  return out.toString()
}
