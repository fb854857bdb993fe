/** A Kafka and its node pools become one Cluster, whose brokers are all alike. */
import { isDeepStrictEqual } from 'node:util'
import { isBrokerConfigName } from '../../../config/broker-configs.ts'
import { configText } from '../../../config/config-text.ts'
import { checkStaticConfig } from '../../../config/static-config.ts'
import type { SourceField } from '../source-field.ts'
import { isLostGuard } from '../verdict.ts'
import { convertListeners } from './listeners.ts'
import { belongsTo, convertConfig, copyFields, unlessEmpty, type Converted, type Related } from './resource.ts'
import { convertAuthorization } from './security.ts'
import { convertStorage } from './storage.ts'
import { convertTieredStorage } from './tiered-storage.ts'

const NO_QUORUM = 'not needed: Ottla keeps its metadata in the Kubernetes API'
const OVERRIDDEN = 'not converted: the node pools override it'
/** Their annotations and labels can keep a load balancer or route private. */
const EXPOSURE_TEMPLATE = /^(externalBootstrap|perPod)(Service|Route|Ingress)$/
const POD_FIELDS = [
  'tolerations',
  'priorityClassName',
  'schedulerName',
  'imagePullSecrets',
  'hostAliases',
  'dnsPolicy',
  'dnsConfig',
]

export function convertKafka(source: SourceField, related: Related): Converted {
  const kafka = source.at('spec', 'kafka')
  const pools = brokerPools(source, related)
  source.at('spec', 'zookeeper').skip(NO_QUORUM)
  source.at('spec', 'entityOperator').skip('not needed: the Ottla operator does this work')
  /** A pool's field overrides the Kafka's. */
  const fromPools = (path: readonly string[], convert: (field: SourceField) => unknown): unknown => {
    const values = pools.map((pool) => convert((pool.at(...path).isPresent ? pool : kafka).at(...path)))
    for (const [index, pool] of pools.entries()) {
      if (!isDeepStrictEqual(values[index], values[0]))
        pool.at(...path).note("not converted: all brokers use the first pool's value")
    }
    if (pools.every((pool) => pool !== kafka && pool.at(...path).isPresent)) kafka.at(...path).skip(OVERRIDDEN)
    return values[0]
  }
  for (const [name, template] of [kafka, ...pools].flatMap((each) => each.at('template').entries()))
    if (EXPOSURE_TEMPLATE.test(name))
      template.widens("not converted: if it keeps an address private, set the listener's annotations")
  const tieredStorage = convertTieredStorage(source)
  return {
    kind: 'Cluster',
    spec: {
      brokers: pools.reduce((sum, pool) => sum + (pool.at('replicas').integer() ?? 0), 0),
      storage: convertStorage(pools.map((pool) => pool.at('storage'))),
      resources: fromPools(['resources'], convertResources),
      rack: unlessEmpty(copyFields(kafka.at('rack'), 'topologyKey')),
      ...convertListeners(kafka.at('listeners'), convertAuthorization(kafka.at('authorization'))),
      config: unlessEmpty(convertBrokerConfig(kafka.at('config'))),
      template: fromPools(['template', 'pod'], convertPod),
      tieredStorage,
      serviceAccountAnnotations:
        tieredStorage && kafka.at('template', 'serviceAccount', 'metadata', 'annotations').take(),
    },
  }
}

/** The specs of the pools with brokers; `spec.kafka` for a Kafka without pools. */
function brokerPools(source: SourceField, related: Related): SourceField[] {
  const kafka = source.at('spec', 'kafka')
  const pools: SourceField[] = []
  for (const pool of related.pools.filter((each) => belongsTo(each, source))) {
    const roles = pool
      .at('spec', 'roles')
      .items()
      .map((role) => role.string())
    if (roles.length === 0 || roles.some((role) => role !== 'broker' && role !== 'controller')) {
      throw pool.at('spec', 'roles').error('must list broker, controller or both')
    }
    if (roles.includes('broker')) pools.push(pool.at('spec'))
    else pool.skip(NO_QUORUM)
  }
  if (pools.length > 0) {
    for (const key of ['replicas', 'storage']) kafka.at(key).skip(OVERRIDDEN)
    return pools
  }
  if (!kafka.at('replicas').isPresent) throw source.error('has no brokers: add the files with its KafkaNodePools')
  return [kafka]
}

export function convertResources(resources: SourceField): object | undefined {
  const quantities = (key: string): object | undefined =>
    unlessEmpty(
      Object.fromEntries(
        resources
          .at(key)
          .entries()
          .map(([name, field]) => [name, field.string()]),
      ),
    )
  return unlessEmpty({ requests: quantities('requests'), limits: quantities('limits') })
}

export function convertPod(pod: SourceField): object | undefined {
  for (const field of [pod.at('affinity', 'podAntiAffinity'), pod.at('topologySpreadConstraints')]) {
    field.skip(
      "not converted: it selects Strimzi's pods. By default, Ottla prefers to spread brokers over nodes and zones",
    )
  }
  const affinity = unlessEmpty(copyFields(pod.at('affinity'), 'nodeAffinity', 'podAffinity'))
  return unlessEmpty({
    metadata: unlessEmpty(copyFields(pod.at('metadata'), 'labels', 'annotations')),
    spec: unlessEmpty({ ...copyFields(pod, ...POD_FIELDS), affinity }),
  })
}

function convertBrokerConfig(source: SourceField): Record<string, string> {
  for (const [name, field] of source.entries())
    if (field.isPresent && isLostGuard(name, configText(field.take())))
      field.widens('Kafka refuses clients or requests with it')
  const { ignored, problems } = checkStaticConfig(convertConfig(source, () => undefined))
  // Falling back to the default of a config such as log.retention.ms could delete records.
  const invalid = problems.filter(({ configName }) => isBrokerConfigName(configName))
  if (invalid.length > 0) throw source.error(invalid.map(({ message }) => message).join('; '))
  return convertConfig(
    source,
    (key) =>
      ignored.find(({ name }) => name === key)?.reason ??
      problems.find(({ configName }) => configName === key)?.message,
  )
}
