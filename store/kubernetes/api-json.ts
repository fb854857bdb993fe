/**
 * Parses API server responses. Users can write their resources in several forms; the rest of the code sees one:
 * config values are strings, and a Topic has `spec.replicas`.
 */
import { configText } from '../../config/config-text.ts'
import { LAST_APPLIED_ANNOTATION } from '../../crds/rules/last-applied.ts'
import { API_VERSION } from '../../crds/types/resource.ts'
import { DEFAULT_REPLICAS, type StoredForm } from '../../crds/types/topic.ts'

const KINDS_WITH_CONFIG = new Set(['Topic', 'Cluster', 'ConnectCluster', 'Connector', 'Mirror'])

interface RawObject {
  readonly apiVersion?: string
  readonly kind?: string
  readonly metadata?: { readonly annotations?: Readonly<Record<string, string>> }
  readonly spec?: { config?: Record<string, unknown>; replicas?: number; readonly replicationFactor?: number }
  storedForm?: StoredForm
}

/** An object, a list or a watch event. */
type RawResponse = (RawObject & { readonly items?: readonly RawObject[] | null; readonly object?: RawObject }) | null

/** Errors: SyntaxError. */
export function parseApiJson(text: string): unknown {
  const response = JSON.parse(text) as RawResponse
  const objects = objectsWithConfig(response)
  const isRounded = objects.some(({ spec }) => Object.values(spec?.config ?? {}).some(isUnsafeInteger))
  // A reviver is slow, so it runs only if digits were lost.
  const exact = isRounded ? objectsWithConfig(JSON.parse(text, reviveInt64) as RawResponse) : objects
  for (const [index, object] of objects.entries()) normalize(object, exact[index]?.spec?.config)
  return response
}

function objectsWithConfig(response: RawResponse): RawObject[] {
  if (response === null) return []
  return (response.items ?? [response.object ?? response]).filter(
    ({ apiVersion, kind = '' }) => apiVersion === API_VERSION && KINDS_WITH_CONFIG.has(kind),
  )
}

function normalize(object: RawObject, config: Readonly<Record<string, unknown>> = {}): void {
  const { spec } = object
  if (spec === undefined) return
  const hasUnquotedConfig = Object.values(config).some((value) => typeof value !== 'string')
  if (hasUnquotedConfig) {
    spec.config = Object.fromEntries(
      Object.entries(config).map(([name, value]) => [name, configText(restoreDigits(object, name, value))]),
    )
  }
  if (object.kind !== 'Topic') return
  const lacksReplicas = spec.replicas === undefined
  spec.replicas ??= spec.replicationFactor ?? DEFAULT_REPLICAS
  if (hasUnquotedConfig || lacksReplicas) object.storedForm = { hasUnquotedConfig, lacksReplicas }
}

/** Client-side `kubectl apply` computes an update with float64s, but records the exact manifest in an annotation. */
function restoreDigits({ metadata }: RawObject, name: string, value: unknown): unknown {
  const manifest = metadata?.annotations?.[LAST_APPLIED_ANNOTATION]
  if (typeof value !== 'bigint' || manifest === undefined) return value
  try {
    const applied = (JSON.parse(manifest, reviveInt64) as RawObject | null)?.spec?.config?.[name]
    return typeof applied === 'bigint' && String(Number(applied)) === String(value) ? applied : value
  } catch {
    // An annotation can hold any text. One that kubectl did not write must not break a list or a watch.
    return value
  }
}

function isUnsafeInteger(value: unknown): boolean {
  return Number.isInteger(value) && !Number.isSafeInteger(value)
}

function reviveInt64(_key: string, value: unknown, { source = '' }: { readonly source?: string } = {}): unknown {
  return isUnsafeInteger(value) && /^-?\d+$/.test(source) ? BigInt(source) : value
}
