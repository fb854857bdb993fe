import type { Arguments } from '../shared/arguments.ts'

const ESCAPES: Readonly<Record<string, string>> = { 0: '\0', n: '\n', r: '\r', t: '\t', '\\': '\\' }

/** The bytes of `--delimiter`. It has escapes, since no argument can hold a zero byte. */
export function delimiterOf(args: Arguments): Buffer | undefined {
  const [text] = args.all('delimiter')
  if (text === undefined) return undefined
  const unescaped = Buffer.from(text)
    .toString('latin1')
    .replace(/\\(x[\da-fA-F]{2}|.?)/g, (_, code: string) => {
      const char = code.length === 3 ? String.fromCharCode(parseInt(code.slice(1), 16)) : ESCAPES[code]
      if (char === undefined)
        throw args.error(String.raw`--delimiter takes only the escapes \0, \n, \r, \t, \\ and \xHH`)
      return char
    })
  return Buffer.from(unescaped, 'latin1')
}
