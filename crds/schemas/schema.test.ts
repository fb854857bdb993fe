import assert from 'node:assert/strict'
import { RESOURCES } from './definitions.ts'
import { customResourceDefinitions } from './manifest.ts'
import { integer, object, optional, text, type AnySchema, type Schema } from './schema.ts'

describe('schemas', () => {
  interface Thing {
    readonly size: number
    readonly name?: string
  }
  const size = integer('')
  const name = optional(text(''))

  it('are held to their types by the compiler', () => {
    const schemas: Schema<Thing>[] = [
      object<Thing>('', { size, name }),
      // @ts-expect-error A field is missing.
      object<Thing>('', { size }),
      // @ts-expect-error A field is one too many.
      object<Thing>('', { size, name, other: size }),
      // @ts-expect-error A field has another type.
      object<Thing>('', { size: text(''), name }),
      // @ts-expect-error A field is optional in the type alone.
      object<Thing>('', { size, name: text('') }),
      // @ts-expect-error A field is optional in the schema alone.
      object<Thing>('', { size: optional(size), name }),
    ]
    assert.deepEqual(Object.keys(schemas[0]?.fields ?? {}), ['size', 'name'])
  })

  it('have no empty keyword, which the API server drops and a later server-side apply then conflicts on', () => {
    for (const definition of customResourceDefinitions()) {
      assert.deepEqual(JSON.stringify(definition).match(/"(?!default"|status")[\w-]+":(\{\}|\[\]|"")/g), null)
    }
  })

  it('have every rule for the local store, too', () => {
    const parts = (schema: AnySchema): readonly AnySchema[] => [
      schema,
      ...[...Object.values(schema.fields ?? {}).map((field) => field.schema), schema.values, schema.items].flatMap(
        (part) => (part === undefined ? [] : parts(part)),
      ),
    ]
    for (const [kind, { spec, status, rules = [] }] of Object.entries(RESOURCES)) {
      if (kind === 'Cluster') continue
      const all = [spec, status].flatMap((schema) => (schema === undefined ? [] : parts(schema)))
      for (const rule of [...rules, ...all.flatMap((schema) => schema.rules ?? [])]) {
        assert.ok(rule.holds !== undefined || rule.allows !== undefined, `${kind}: ${rule.message}`)
      }
    }
  })
})
