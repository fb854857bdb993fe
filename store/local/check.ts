import { isJsonObject, jsonEqual, type JsonObject, type JsonValue } from './json-value.ts'
import { StoreError } from '../resource-store.ts'
import type { AnySchema, Rule } from '../../crds/schemas/schema.ts'

/**
 * Checks a value, and a change of it, as an API server does with the definition that is made from the schema. What a change
 * did not touch is shared with the value before it; it was checked then, and stays allowed even if the schema has changed.
 * Errors: Invalid.
 */
export function checkValue(schema: AnySchema, value: JsonValue, before: JsonValue | undefined, at: string): void {
  if (value === before) return
  if (typeof value === 'string') checkText(schema, value, at)
  else if (typeof value === 'number') checkNumber(schema, value, at)
  else if (Array.isArray(value)) checkList(schema, value as readonly JsonValue[], at)
  else if (isJsonObject(value)) checkObject(schema, value, isJsonObject(before) ? before : undefined, at)
  else check(schema.type === typeof value, `${at} must be ${TYPE_WORDS[schema.type]}`)
  checkRules(schema, value, before, at)
}

/** Checks what the shape of a value, which is right, does not say. Errors: Invalid. */
export function checkRules(
  { rules = [] }: { readonly rules?: readonly Rule<never>[] },
  value: JsonValue,
  before: JsonValue | undefined,
  at: string,
): void {
  for (const { holds, allows, message } of rules as readonly Rule<unknown>[]) {
    check(holds === undefined || holds(value), `${at}: ${message}`)
    const isChange = allows !== undefined && before !== undefined && !jsonEqual(before, value)
    check(!isChange || allows(before, value), `${at}: ${message}`)
  }
}

const TYPE_WORDS: Readonly<Record<AnySchema['type'], string>> = {
  object: 'an object',
  array: 'a list',
  string: 'a text',
  integer: 'a whole number',
  number: 'a number',
  boolean: 'true or false',
  'integer or string': 'an integer or a string',
}

function checkText(schema: AnySchema, value: string, at: string): void {
  check(schema.type === 'string' || schema.type === 'integer or string', `${at} must be ${TYPE_WORDS[schema.type]}`)
  checkSize(schema, value.length, 'characters', at)
  check(schema.enum?.includes(value) ?? true, `${at} must be one of: ${schema.enum?.join(', ') ?? ''}`)
  check(schema.pattern?.test(value) ?? true, `${at} must match ${schema.pattern?.source ?? ''}`)
}

function checkNumber(schema: AnySchema, value: number, at: string): void {
  const { type, min = -Infinity, max = Infinity, above = -Infinity } = schema
  const isRight =
    type === 'number' || ((type === 'integer' || type === 'integer or string') && Number.isSafeInteger(value))
  check(isRight, `${at} must be ${TYPE_WORDS[type]}`)
  check(value >= min && value <= max && value > above, `${at} must be ${TYPE_WORDS[type]} ${rangeWords(schema)}`)
}

function rangeWords({ min, max, above }: AnySchema): string {
  if (above !== undefined) return `above ${above}`
  return max === undefined ? `from ${min ?? ''}` : `from ${min ?? ''} to ${max}`
}

function checkList(schema: AnySchema, value: readonly JsonValue[], at: string): void {
  check(schema.type === 'array', `${at} must be ${TYPE_WORDS[schema.type]}`)
  checkSize(schema, value.length, 'items', at)
  const { items, isSet, uniqueBy } = schema
  if (items !== undefined) {
    for (const [index, item] of value.entries()) checkValue(items, item, undefined, `${at}[${index}]`)
  }
  if (isSet === undefined && uniqueBy === undefined) return
  const keys = value.map((item) => (uniqueBy !== undefined && isJsonObject(item) ? item[uniqueBy] : item))
  check(new Set(keys).size === keys.length, `${at} must not have duplicates`)
}

function checkObject(schema: AnySchema, value: JsonObject, before: JsonObject | undefined, at: string): void {
  check(schema.type === 'object', `${at} must be ${TYPE_WORDS[schema.type]}`)
  const { fields, values } = schema
  if (fields !== undefined) {
    for (const [name, { schema: field, isOptional }] of Object.entries(fields)) {
      const member = value[name]
      if (member !== undefined) checkValue(field, member, before?.[name], `${at}.${name}`)
      else check(isOptional, `${at}.${name} is missing`)
    }
    const unknown = Object.keys(value).find((name) => !Object.hasOwn(fields, name) && value[name] !== before?.[name])
    check(unknown === undefined, `${at}.${unknown ?? ''} is not a known field`)
  }
  if (values === undefined) return
  const members = Object.entries(value)
  checkSize(schema, members.length, 'keys', at)
  for (const [key, member] of members) {
    if (member !== undefined) checkValue(values, member, before?.[key], `${at}.${key}`)
  }
}

function checkSize({ minSize = 0, maxSize = Infinity }: AnySchema, size: number, of: string, at: string): void {
  check(size >= minSize, `${at} must have at least ${minSize} ${of}`)
  check(size <= maxSize, `${at} must have at most ${maxSize} ${of}, not ${size}`)
}

function check(holds: boolean, problem: string): asserts holds {
  if (!holds) throw new StoreError('Invalid', problem)
}
