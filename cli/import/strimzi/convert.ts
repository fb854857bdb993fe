/** Converts Strimzi resources to Ottla manifests. Pure. */
import type { Cluster } from '../../../crds/types/cluster.ts'
import { clusterProblem } from '../../../operator/resources/cluster-problem.ts'
import type { JsonObject } from '../../../store/local/json-value.ts'
import { validManifest } from '../manifests.ts'
import type { SourceField } from '../source-field.ts'
import type { Verdict } from '../verdict.ts'
import { convertKafkaConnect, convertKafkaConnector } from './kafka-connect.ts'
import { convertKafka } from './kafka.ts'
import { convertKafkaTopic } from './kafka-topic.ts'
import { convertKafkaUser } from './kafka-user.ts'
import { belongsTo, convertMetadata, type Converted, type Related } from './resource.ts'

/** Returns undefined if the resource has no manifest of its own. */
type Converter = (source: SourceField, related: Related) => Converted | Converted[] | undefined

const CONVERTERS = new Map<string | undefined, Converter>([
  ['Kafka', convertKafka],
  ['KafkaNodePool', checkNodePool],
  ['KafkaTopic', convertKafkaTopic],
  ['KafkaUser', convertKafkaUser],
  ['KafkaConnect', convertKafkaConnect],
  ['KafkaConnector', convertKafkaConnector],
])

const ALTERNATIVES = new Map<string | undefined, string>([
  ['KafkaMirrorMaker2', "write a ConnectCluster, and Connectors with MirrorMaker's classes (docs/use/connect.md)"],
])

/** `notes` lists what was changed or left out. Errors: UsageError. */
export function convertStrimzi(
  sources: readonly SourceField[],
): Verdict & { manifests: JsonObject[]; notes: string[] } {
  const byKind = Map.groupBy(sources, strimziKind)
  const related = {
    kafkas: byKind.get('Kafka') ?? [],
    pools: byKind.get('KafkaNodePool') ?? [],
    users: byKind.get('KafkaUser') ?? [],
    connects: byKind.get('KafkaConnect') ?? [],
    topicClaims: new Map<string, string>(),
  }
  const manifests: JsonObject[] = []
  const seen = new Set<string>()
  for (const source of sources) {
    const kind = strimziKind(source)
    const convert = CONVERTERS.get(kind)
    if (convert === undefined) {
      if (kind !== undefined) source.gap(`not converted: ${ALTERNATIVES.get(kind) ?? 'no equivalent'}`)
      else if (source.at('kind').string()?.endsWith('NetworkPolicy'))
        source.widens("not converted: check that it also selects Ottla's pods")
      else source.skip('not converted: no equivalent')
      continue
    }
    source.at('status').skip()
    const metadata = convertMetadata(source)
    const paused = source.at('metadata', 'annotations', 'strimzi.io/pause-reconciliation')
    if (paused.take() === 'true' && (kind === 'Kafka' || kind === 'KafkaUser'))
      paused.widens('Strimzi may not have applied this spec')
    const key = JSON.stringify([kind, metadata.namespace, kind === 'Kafka' ? '' : metadata.name])
    if (seen.has(key)) throw source.error(kind === 'Kafka' ? 'a namespace can have only one Cluster' : 'appears twice')
    seen.add(key)
    for (const converted of [convert(source, related) ?? []].flat()) {
      const manifest = validManifest({ ...metadata, name: converted.name ?? metadata.name }, converted, (message) =>
        source.error(message),
      )
      const problem = converted.kind === 'Cluster' && clusterProblem(manifest as unknown as Cluster)
      if (problem) source.at('metadata').gap(`the operator will refuse this Cluster: ${problem.message}`)
      manifests.push(manifest)
    }
  }
  const has = (mark: keyof Verdict): boolean => sources.some((source) => source.has(mark))
  return {
    manifests,
    notes: sources.flatMap((source) => source.report()),
    widensAccess: has('widensAccess'),
    isIncomplete: has('isIncomplete'),
  }
}

function strimziKind(source: SourceField): string | undefined {
  return source.at('apiVersion').string()?.startsWith('kafka.strimzi.io/') === true
    ? source.at('kind').string()
    : undefined
}

/** A pool is converted with its Kafka. */
function checkNodePool(pool: SourceField, { kafkas }: Related): undefined {
  if (!kafkas.some((kafka) => belongsTo(pool, kafka))) {
    pool.gap('not converted: its strimzi.io/cluster label names no Kafka in the input')
  }
}
