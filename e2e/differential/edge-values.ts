/** Derives from a request's schema the ways to change one of its fields to an edge value. */
import { FIRST_PRIVATE_TAG, includes, type Field, type Fields, type FieldType } from '../../broker/protocol/schema.ts'
import { ZERO_UUID } from '../../broker/protocol/wire/uuid.ts'
import { randomInt, randomUuid, type Random } from '../../common/random.ts'

export type Struct = Readonly<Record<string, unknown>>

export interface Mutation {
  /** For example `.topics.partitions.fetchOffset=max`. */
  readonly name: string
  readonly apply: (value: unknown, random: Random) => unknown
}

const STRINGS = {
  empty: '',
  unknown: 'unknown-name',
  dot: '.',
  unicode: 'ü /漢',
  long: 'x'.repeat(300),
  proto: '__proto__',
  reserved: '__cluster_metadata',
}

/** Every mutation that `version` can encode. In arrays, the first element is changed. */
export function mutationsOf(fields: Fields, version: number): Mutation[] {
  return fieldsIn(fields, version).flatMap(([key, { type, nullableVersions }]) =>
    [...(includes(nullableVersions, version) ? constants({ null: null }) : []), ...mutationsOfType(type, version)].map(
      ({ name, apply }): Mutation => ({
        name: `.${key}${name}`,
        apply: (value, random) => {
          const struct = (value ?? {}) as Struct
          return { ...struct, [key]: apply(struct[key], random) }
        },
      }),
    ),
  )
}

function mutationsOfType(type: FieldType, version: number): Mutation[] {
  switch (type.kind) {
    case 'bool':
      return constants({ true: true, false: false })
    case 'int8':
      return integers(-0x80, 0x7f)
    case 'int16':
      return integers(-0x8000, 0x7fff)
    case 'int32':
      return integers(-0x8000_0000, 0x7fff_ffff)
    case 'uint16':
    case 'uint32':
      return constants({ 0: 0, 1: 1, max: type.kind === 'uint16' ? 0xffff : 0xffff_ffff })
    case 'int64':
      return [
        ...constants({ '-2': -2, '-1': -1, 0: 0, min: -(2n ** 63n), max: 2n ** 63n - 1n }),
        { name: '=large', apply: (_, random) => (random.bytes(8).readBigUInt64BE() >> 2n) | (2n ** 53n + 1n) },
      ]
    case 'float64':
      return constants({ '-1': -1, 0: 0, fraction: 0.5, max: Number.MAX_VALUE, infinite: Infinity })
    case 'string':
      return constants(STRINGS)
    case 'uuid':
      return [...constants({ zero: ZERO_UUID }), { name: '=unknown', apply: (_, random) => randomUuid(random) }]
    case 'bytes':
    case 'records':
      return constants({ empty: Buffer.alloc(0), short: Buffer.from([1, 2, 3]) })
    case 'struct':
      return mutationsOf(type.fields, version)
    case 'array':
      return [
        ...constants({ empty: [] }),
        { name: '=repeated', apply: (value) => [...elements(value), ...elements(value)] },
        ...mutationsOfType(type.element, version).map(({ name, apply }): Mutation => ({
          name: type.element.kind === 'struct' ? name : `[0]${name}`,
          apply: (value, random) => [apply(elements(value)[0], random), ...elements(value).slice(1)],
        })),
      ]
  }
}

/** `value` without the fields that `version` lacks. */
export function forVersion(type: FieldType, version: number, value: unknown): unknown {
  if (value === null || value === undefined) return value
  if (type.kind === 'array') return elements(value).map((element) => forVersion(type.element, version, element))
  if (type.kind !== 'struct') return value
  return Object.fromEntries(
    fieldsIn(type.fields, version).map(([key, field]) => [
      key,
      forVersion(field.type, version, (value as Struct)[key]),
    ]),
  )
}

/** Without Ottla's private tags, which Kafka skips. */
function fieldsIn(fields: Fields, version: number): [string, Field][] {
  return Object.entries(fields).filter(
    ([, { versions, tag = 0 }]) => includes(versions, version) && tag < FIRST_PRIVATE_TAG,
  )
}

function integers(min: number, max: number): Mutation[] {
  return [
    ...constants({ '-2': -2, '-1': -1, 0: 0, 1: 1, min, max }),
    { name: '=large', apply: (_, random) => randomInt(random, max >> 1, max - 2) },
  ]
}

function constants(values: Struct): Mutation[] {
  return Object.entries(values).map(([label, value]) => ({ name: `=${label}`, apply: () => value }))
}

function elements(value: unknown): readonly unknown[] {
  return (value ?? []) as readonly unknown[]
}
