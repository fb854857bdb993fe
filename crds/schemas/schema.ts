/**
 * Schemas of the resources, written once: the custom resource definitions, the checks of the local store and the field
 * reference come from them. The compiler holds them to the resources' types: a field that one of the two lacks, or that has
 * another type there, is an error.
 *
 * `description` is for users: `kubectl explain` shows it.
 */
export interface AnySchema {
  readonly type: 'object' | 'array' | 'string' | 'integer' | 'number' | 'boolean' | 'integer or string'
  readonly description?: string
  /** Of an object with known fields. */
  readonly fields?: Readonly<Record<string, Field>>
  /** Of an object with any keys. */
  readonly values?: AnySchema
  /**
   * Of an object that there are many of in one that changes often: an API server checks these fields alone, since each costs
   * it time with every change. It keeps the others as they are, also those that only a later version knows.
   */
  readonly fieldsForServer?: readonly string[]
  /** An object whose fields are another's business. */
  readonly isOpen?: true
  /** A type of Kubernetes, which the field reference links to instead of listing its fields. */
  readonly kubernetesType?: { readonly name: string; readonly url: string }
  readonly items?: AnySchema
  readonly enum?: readonly string[]
  readonly pattern?: RegExp
  /** Characters, items or keys. */
  readonly minSize?: number
  readonly maxSize?: number
  readonly min?: number
  readonly max?: number
  /** More than this. */
  readonly above?: number
  /** A list without the same item twice. */
  readonly isSet?: true
  /** A list of objects that differ in this field. */
  readonly uniqueBy?: string
  /** Written as a whole: no part of it has an owner of its own. */
  readonly isAtomic?: true
  readonly default?: unknown
  /** The API server may store the object without this field; `parseApiJson` fills it in. */
  readonly isFilledOnRead?: true
  /** What users may write, if that is more than `type`. A CRD has no such unions, so the API server checks no type. */
  readonly writtenAs?: readonly ('string' | 'number' | 'boolean')[]
  readonly rules?: readonly Rule<never>[]
}

/** A schema of values of type T. */
export interface Schema<T> extends AnySchema {
  /** Only for the compiler. */
  readonly valueType?: (value: T) => T
}

export interface Field {
  readonly schema: AnySchema
  readonly isOptional: boolean
}

/** What the schema alone can't say, in CEL for the API server and in TypeScript for the local store. */
export interface Rule<T> {
  /** Undefined where the check would cost an API server too much. */
  readonly cel?: string
  readonly message: string
  /** In CEL: a text that says more than `message`. */
  readonly messageCel?: string
  /** Whether a value is right. */
  readonly holds?: (value: T) => boolean
  /** Whether a value may follow another. */
  readonly allows?: (before: T, after: T) => boolean
}

export function exactlyOneOf<T>(...fields: readonly (keyof T & string)[]): Rule<T> {
  return {
    cel: `[${fields.map((field) => `has(self.${field})`).join(', ')}].exists_one(isSet, isSet)`,
    message: `set exactly one of ${fields.slice(0, -1).join(', ')} and ${fields.at(-1) ?? ''}`,
    holds: (value) => fields.filter((field) => value[field] !== undefined).length === 1,
  }
}

type Options = Omit<AnySchema, 'type' | 'description' | 'rules'>

/** One field for each of T's, optional where T's is. */
type Fields<T> = {
  readonly [K in keyof T]-?: Partial<Pick<T, K>> extends Pick<T, K>
    ? { readonly schema: Schema<Exclude<T[K], undefined>>; readonly isOptional: true }
    : Schema<T[K]>
}

export function optional<T>(schema: Schema<T>): { readonly schema: Schema<T>; readonly isOptional: true } {
  return { schema, isOptional: true }
}

export function object<T extends object>(
  description: string,
  fields: Fields<T>,
  options: Options & { readonly rules?: readonly Rule<T>[] } = {},
): Schema<T> {
  const all = Object.entries<Field | AnySchema>(fields)
  const entries = all.map(([name, field]) => [
    name,
    'isOptional' in field ? field : { schema: field, isOptional: false },
  ])
  return { type: 'object', description, fields: Object.fromEntries(entries) as Record<string, Field>, ...options }
}

export function map<T>(
  description: string,
  values: Schema<T>,
  options: Options & { readonly rules?: readonly Rule<Readonly<Record<string, T>>>[] } = {},
): Schema<Readonly<Record<string, T>>> {
  return { type: 'object', description, values, ...options }
}

export function list<T>(
  description: string,
  items: Schema<T>,
  options: Options & { readonly rules?: readonly Rule<readonly T[]>[] } = {},
): Schema<readonly T[]> {
  return { type: 'array', description, items, ...options }
}

export function text(
  description?: string,
  options: Options & { readonly rules?: readonly Rule<string>[] } = {},
): Schema<string> {
  return { type: 'string', ...(description !== undefined && { description }), ...options }
}

export function oneOf<const T extends string>(
  description: string,
  values: readonly T[],
  options: Options = {},
): Schema<T> {
  return { type: 'string', description, enum: values, ...options }
}

export function integer(
  description?: string,
  options: Options & { readonly rules?: readonly Rule<number>[] } = {},
): Schema<number> {
  return { type: 'integer', ...(description !== undefined && { description }), ...options }
}

export function truth(description: string): Schema<boolean> {
  return { type: 'boolean', description }
}

export function number(options: Options = {}): Schema<number> {
  return { type: 'number', ...options }
}

export function integerOrText(description?: string, options: Options = {}): Schema<number | string> {
  return { type: 'integer or string', ...(description !== undefined && { description }), ...options }
}

/** An object with any fields. */
export function open(description: string): Schema<Readonly<Record<string, unknown>>> {
  return { type: 'object', description, isOpen: true }
}
