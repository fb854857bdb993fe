/** Everything that the client commands print passes through here, since a cluster's text could drive the terminal. */
import { textTable } from '../shared/text-table.ts'

type Cell = string | number | null | undefined | readonly (string | number)[]

/** All but the tab, and the marks that reorder text. */
const CONTROL_CHARACTERS = /[\0-\x08\n-\x1f\x7f-\x9f\u202a-\u202e\u2066-\u2069]/g

/** Escapes as JSON does, so one line of JSON keeps its meaning. */
export function printable(text: string): string {
  return text.replace(CONTROL_CHARACTERS, (char) =>
    char === '\n' ? '\\n' : `\\u${char.charCodeAt(0).toString(16).padStart(4, '0')}`,
  )
}

export function line(text: string): string {
  return `${printable(text)}\n`
}

/** `headings` are separated by spaces. */
export function table(headings: string, rows: readonly (readonly Cell[])[]): string {
  return textTable([headings.split(' '), ...rows.map((row) => row.map((cell) => printable(String(cell ?? '')) || '-'))])
}

export function warn(message: string): void {
  process.stderr.write(line(`ottla: ${message}`))
}

/** For a message, which must stay short. */
export function someOf(names: readonly string[], max = 10): string {
  return names.slice(0, max).join(', ') + (names.length > max ? ` and ${names.length - max} more` : '')
}

/** The same order in every locale. */
export function sortedBy<T>(items: Iterable<T>, keyOf: (item: T) => string): T[] {
  return [...items].sort((a, b) => Number(keyOf(a) > keyOf(b)) - Number(keyOf(a) < keyOf(b)))
}
