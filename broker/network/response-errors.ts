import type { Fields, FieldType } from '../protocol/schema.ts'

/** Adds the error codes in a response, other than NONE, to `counts`. */
export type ErrorCounter = (response: unknown, counts: Map<number, number>) => void

/** Counts error codes at every level, as Kafka does. Compiled like a codec, it visits only the fields that can hold one. */
export function errorCounterOf(fields: Fields): ErrorCounter {
  // The source is made from descriptions in this program only, never from input.
  // eslint-disable-next-line @typescript-eslint/no-implied-eval
  return new Function('v0', 'counts', statementsFor({ kind: 'struct', fields }, 0)) as ErrorCounter
}

/** Empty if the type has no error code. The value is in the variable `v<depth>`. */
function statementsFor(type: FieldType, depth: number): string {
  const [value, inner] = [`v${depth}`, `v${depth + 1}`]
  if (type.kind === 'array') {
    const count = statementsFor(type.element, depth + 1)
    return count && `if (Array.isArray(${value})) for (const ${inner} of ${value}) { ${count} }\n`
  }
  if (type.kind !== 'struct') return ''
  const countCode = `if (typeof ${inner} === 'number' && ${inner} !== 0) counts.set(${inner}, (counts.get(${inner}) ?? 0) + 1)\n`
  const members = Object.entries(type.fields).map(([name, field]) => {
    const count = name === 'errorCode' ? countCode : statementsFor(field.type, depth + 1)
    return count && `{ const ${inner} = ${value}?.${name}\n${count} }\n`
  })
  return members.join('')
}
