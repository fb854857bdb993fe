/** Parses a Protobuf schema. An import is one of the schema's references or built in: its name never becomes a path or a URL. */
import { readFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import protobuf, { type Root, type Type } from 'protobufjs'
import { addDescriptor, isDescriptor } from './protobuf-descriptor.ts'
import type { Schema } from './schema.ts'

/** The well-known types that protobufjs ships only as files. */
const SHIPPED_FILES = ['api', 'type', 'source_context'].map((name) => `google/protobuf/${name}.proto`)

/** Registries know these without a reference. */
const COMMON_FILES = new Map(
  Object.entries({
    'confluent/type/decimal': 'message Decimal { bytes value = 1; uint32 precision = 2; int32 scale = 3; }',
    'google/type/date': 'message Date { int32 year = 1; int32 month = 2; int32 day = 3; }',
    'google/type/decimal': 'message Decimal { string value = 1; }',
    'google/type/latlng': 'message LatLng { double latitude = 1; double longitude = 2; }',
    'google/type/money': 'message Money { string currency_code = 1; int64 units = 2; int32 nanos = 3; }',
    'google/type/timeofday':
      'message TimeOfDay { int32 hours = 1; int32 minutes = 2; int32 seconds = 3; int32 nanos = 4; }',
  }).map(([name, message]) => [
    `${name}.proto`,
    `syntax = "proto3"; package ${name.split('/', 2).join('.')}; ${message}`,
  ]),
)

/** The top-level messages of the schema's own file, in their order. */
export function parseProtobuf({ text, references }: Schema): readonly Type[] {
  const root = new protobuf.Root()
  const imports = new Set(references.map(({ name }) => name))
  const parse = (source: string): string | undefined => {
    const parsed = isDescriptor(source) ? addDescriptor(source, root) : protobuf.parse(source, root, { keepCase: true })
    for (const name of [...(parsed.imports ?? []), ...(parsed.weakImports ?? [])]) imports.add(name)
    return parsed.package
  }
  const packageName = parse(text)
  // Before the imports add theirs to the same package.
  const messages = messagesIn(packageName === undefined ? root : root.define(packageName))
  // Also visits the imports that are added meanwhile.
  for (const name of imports) {
    const source = references.find((reference) => reference.name === name)?.text ?? builtInText(name)
    if (source !== undefined) parse(source)
    else addWellKnown(root, name)
  }
  return messages
}

export function messagesIn({ nestedArray }: protobuf.NamespaceBase): Type[] {
  return nestedArray.filter((each) => each instanceof protobuf.Type)
}

function builtInText(name: string): string | undefined {
  if (!SHIPPED_FILES.includes(name)) return COMMON_FILES.get(name)
  return readFileSync(createRequire(import.meta.url).resolve(`protobufjs/${name}`), 'utf8')
}

/** Any other import is skipped: most only define options. */
function addWellKnown(root: Root, name: string): void {
  const nested = name.startsWith('google/protobuf/') ? protobuf.common.get(name)?.nested : undefined
  if (nested !== undefined) root.addJSON(nested)
}
