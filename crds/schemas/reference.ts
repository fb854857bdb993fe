import { API_VERSION } from '../types/resource.ts'
import { CONNECT_RESOURCES } from './connect.ts'
import { RESOURCES, type CustomResource, type ResourceDefinition } from './definitions.ts'
import type { AnySchema } from './schema.ts'

const HEAD = `# Resource reference

All kinds have the API version \`${API_VERSION}\`; \`kubectl explain\` shows the same descriptions, and \`kubectl get ottla\` lists all
Ottla resources. Fields in **bold** are required. This page has the fields that you write. For those that Ottla writes, run
\`kubectl explain topic.status\`, for example.

For examples, see [Installing on Kubernetes](../start/kubernetes.md). [Condition reasons](conditions.md) explains \`status.conditions\`.
`

/** Only Ottla writes these, so the page leaves out their fields. */
const INTERNAL_KINDS = new Set(['PartitionSlice', 'ClusterState', 'VolumeReport', 'LoadReport'])

/** The page for users, in Markdown. */
export function fieldReference(): string {
  const sections = Object.entries({ ...RESOURCES, ...CONNECT_RESOURCES }).flatMap(([kind, definition]) =>
    definition.custom === undefined ? [] : [section(kind, definition, definition.custom)],
  )
  return [HEAD, ...sections].join('\n')
}

function section(kind: string, { spec }: ResourceDefinition, custom: CustomResource): string {
  const names = [custom.plural, ...custom.shortNames].map((name) => `\`${name}\``).join(', ')
  const head = `## ${kind}\n\n${custom.description} kubectl names: ${names}.\n`
  if (INTERNAL_KINDS.has(kind)) return head
  return [head, '| Field | Type | Description |', '|---|---|---|', ...rows('spec', spec), ''].join('\n')
}

function rows(path: string, schema: AnySchema): string[] {
  const inner = schema.items?.items === undefined ? (schema.items ?? schema.values ?? schema) : schema
  const suffix = schema.items === undefined ? (schema.values === undefined ? '' : '.*') : '[]'
  return Object.entries(inner.fields ?? {}).flatMap(([name, { schema: field, isOptional }]) => {
    const at = `${path}${suffix}.${name}`
    const isRequired = !isOptional && field.default === undefined && field.isFilledOnRead !== true
    const shown = isRequired ? `**\`${at}\`**` : `\`${at}\``
    const row = `| ${shown} | ${typeWords(field)} | ${cell(field)} |`
    return field.kubernetesType === undefined ? [row, ...rows(at, field)] : [row]
  })
}

function typeWords({ type, items, values, enum: options, writtenAs, kubernetesType }: AnySchema): string {
  if (kubernetesType !== undefined) return `[${kubernetesType.name}](${kubernetesType.url})`
  if (writtenAs !== undefined) return writtenAs.join(' or ')
  if (options !== undefined) return options.map((option) => `\`${option}\``).join(', ')
  if (items !== undefined) return `list of ${typeWords(items)}`
  if (values !== undefined) return `map of ${typeWords(values)}`
  return type
}

function cell({ description = '', default: value, min, max }: AnySchema): string {
  const parts = [description]
  if (min !== undefined && max !== undefined && max < 1_000_000) parts.push(`${min} to ${max}.`)
  if (value !== undefined && typeof value !== 'object') parts.push(`Default: ${JSON.stringify(value)}.`)
  return parts.join(' ').trim().replaceAll('|', '\\|')
}
