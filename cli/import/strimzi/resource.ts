/** What the converters of all Strimzi kinds share. */
import { configText } from '../../../config/config-text.ts'
import type { ImportedKind } from '../manifests.ts'
import type { SourceField } from '../source-field.ts'

/** Undefined members of `spec` are left out of the manifest. */
export interface Converted {
  readonly kind: ImportedKind
  /** Default: the source's name. */
  readonly name?: string
  readonly spec: object
}

/** The resources that converters look up. */
export interface Related {
  readonly kafkas: readonly SourceField[]
  readonly pools: readonly SourceField[]
  readonly users: readonly SourceField[]
  readonly connects: readonly SourceField[]
  /** The names of the KafkaTopics converted so far, by namespace and topic name. */
  readonly topicClaims: Map<string, string>
}

/** Copying these would make Strimzi, Helm, Argo CD or Flux treat the new resource as theirs. */
const TOOL_METADATA =
  /^(([^/]+\.)?(strimzi\.io|helm\.sh|fluxcd\.io|kubectl\.kubernetes\.io)\/|argocd\.argoproj\.io\/(tracking-id|instance)$|app\.kubernetes\.io\/(managed-by|instance)$)/

export function convertMetadata(source: SourceField): {
  readonly name: string
  readonly namespace: string | undefined
} {
  const metadata = source.at('metadata')
  metadata.skip()
  const name = metadata.at('name').string()
  if (name === undefined) throw metadata.at('name').error('is missing')
  const copy = (key: string): object | undefined => {
    const own = metadata
      .at(key)
      .entries()
      .filter(([each]) => !TOOL_METADATA.test(each))
    return unlessEmpty(Object.fromEntries(own.map(([each, field]) => [each, field.string()])))
  }
  const copied = { labels: copy('labels'), annotations: copy('annotations') }
  return { name, namespace: metadata.at('namespace').string(), ...copied }
}

/** A resource without a namespace may be applied to any. */
export function belongsTo(source: SourceField, kafka: SourceField): boolean {
  const [own, other] = [source, kafka].map((each) => each.at('metadata', 'namespace').string())
  if (own !== undefined && other !== undefined && own !== other) return false
  return source.at('metadata', 'labels', 'strimzi.io/cluster').string() === kafka.at('metadata', 'name').string()
}

/** Copies the configs for which `problemOf` returns nothing, and reports the others. */
export function convertConfig(
  config: SourceField,
  problemOf: (name: string, value: string) => string | undefined,
): Record<string, string> {
  const converted: Record<string, string> = {}
  for (const [name, field] of config.entries()) {
    if (!field.isPresent) continue
    const value = configText(field.take())
    const problem = problemOf(name, value)
    if (problem === undefined) converted[name] = value
    else field.note(`not converted: ${problem}`)
  }
  return converted
}

/** Copies fields that have the same name and form in Ottla. */
export function copyFields(source: SourceField, ...keys: readonly string[]): Record<string, unknown> {
  return Object.fromEntries(keys.map((key) => [key, source.at(key).take()]))
}

export function unlessEmpty<T extends object>(value: T): T | undefined {
  return Object.values(value).some((member) => member !== undefined) ? value : undefined
}
