/** Checks and prints the resources that an import yields. Pure. */
import { Document, visit } from 'yaml'
import { CONNECT_RESOURCES } from '../../crds/schemas/connect.ts'
import { RESOURCES } from '../../crds/schemas/definitions.ts'
import { API_VERSION } from '../../crds/types/resource.ts'
import { checkValue } from '../../store/local/check.ts'
import type { JsonObject } from '../../store/local/json-value.ts'
import { StoreError } from '../../store/resource-store.ts'

const DEFINITIONS = { ...RESOURCES, ...CONNECT_RESOURCES }
export type ImportedKind = keyof typeof DEFINITIONS

/** YAML forbids these or reads them as line breaks, or they reorder text on a terminal. JSON does not escape them. */
const UNSAFE_CHARACTERS = /[\x7f-\x9f\u2028-\u202e\u2066-\u2069\ufeff\ufffe\uffff]/g
/** Anything but printable ASCII, and what only some parsers read as a number or an operator. */
const NEEDS_QUOTES = /[^ -~]|^[-+]?0[box]|^(=|<<)$/i

/** Undefined members are left out. */
export function validManifest(
  metadata: object,
  { kind, spec }: { readonly kind: ImportedKind; readonly spec: object },
  errorOf: (message: string) => Error,
): JsonObject {
  const json = JSON.stringify({ apiVersion: API_VERSION, kind, metadata, spec }, (_key, value: unknown) =>
    typeof value === 'bigint' ? Number(value) : value,
  )
  const manifest = JSON.parse(json) as JsonObject & { readonly spec: JsonObject }
  try {
    checkValue(DEFINITIONS[kind].spec, manifest.spec, undefined, 'spec')
  } catch (error) {
    if (!(error instanceof StoreError)) throw error
    throw errorOf(`the resulting ${kind} would be invalid: ${error.message}`)
  }
  return manifest
}

/** Every string reads back the same in YAML 1.2, and in kubectl's YAML 1.1, where "on" needs quotes. */
export function yamlText(values: readonly object[]): string {
  const texts = values.map((value) => {
    const document = new Document(value, { version: '1.1', compat: 'core', aliasDuplicateObjects: false })
    visit(document, {
      Scalar(_key, node) {
        if (typeof node.value === 'string' && NEEDS_QUOTES.test(node.value)) node.type = 'QUOTE_DOUBLE'
      },
    })
    return document.toString({ lineWidth: 0, doubleQuotedAsJSON: true })
  })
  return texts
    .join('---\n')
    .replace(UNSAFE_CHARACTERS, (char) => `\\u${char.charCodeAt(0).toString(16).padStart(4, '0')}`)
}
