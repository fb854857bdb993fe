import type { Fields, FieldType } from '../protocol/schema.ts'

/** Adds the error codes in a value, other than NONE, to `counts`. */
type ErrorCounter = (value: unknown, counts: Map<number, number>) => void

const counters = new WeakMap<Fields, ErrorCounter | null>()

/** Counts a response's error codes at every level, as Kafka does. Visits only the fields that can hold one. */
export function countErrors(fields: Fields, response: unknown, counts: Map<number, number>): void {
  let counter = counters.get(fields)
  if (counter === undefined) counters.set(fields, (counter = counterOf({ kind: 'struct', fields })))
  counter?.(response, counts)
}

const countCode: ErrorCounter = (code, counts) => {
  if (typeof code === 'number' && code !== 0) counts.set(code, (counts.get(code) ?? 0) + 1)
}

function counterOf(type: FieldType): ErrorCounter | null {
  if (type.kind === 'array') {
    const count = counterOf(type.element)
    if (count === null) return null
    return (items, counts) => {
      if (Array.isArray(items)) for (const item of items) count(item, counts)
    }
  }
  if (type.kind !== 'struct') return null
  const members = Object.entries(type.fields).flatMap(([name, field]) => {
    const count = name === 'errorCode' ? countCode : counterOf(field.type)
    return count === null ? [] : [{ name, count }]
  })
  if (members.length === 0) return null
  return (struct, counts) => {
    if (typeof struct !== 'object' || struct === null) return
    for (const { name, count } of members) count((struct as Record<string, unknown>)[name], counts)
  }
}
