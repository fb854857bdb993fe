import { closestName, ConfigError } from '../../../config/config-def.ts'
import { enablesTiering } from '../../../config/tiering-configs.ts'
import { parseTopicConfig, TOPIC_CONFIGS } from '../../../config/topic-configs.ts'
import { DEFAULT_REPLICAS, isInternalTopic } from '../../../crds/types/topic.ts'
import type { SourceField } from '../source-field.ts'
import { belongsTo, convertConfig, type Converted, type Related } from './resource.ts'
import { convertTieredStorage } from './tiered-storage.ts'

const STRIMZI_TOPIC = /^(__strimzi[-_]|strimzi\.cruisecontrol\.)/

export function convertKafkaTopic(source: SourceField, { kafkas, topicClaims }: Related): Converted | undefined {
  const spec = source.at('spec')
  const topicName = spec.at('topicName').string()
  const resourceName = source.at('metadata', 'name').string() ?? ''
  const name = topicName ?? resourceName
  if (isInternalTopic(name) || STRIMZI_TOPIC.test(name)) {
    source.skip('not converted: an internal topic of Kafka or Strimzi')
    return undefined
  }
  if (source.at('metadata', 'annotations', 'strimzi.io/managed').take() === 'false') {
    source.gap('not converted: Strimzi does not manage it, so its spec may be outdated')
    return undefined
  }
  // Strimzi follows the oldest claim. New resources have no such order, so an ignored retention could take effect.
  const claim = `${source.at('metadata', 'namespace').string() ?? ''}/${name}`
  const other = topicClaims.get(claim)
  if (other !== undefined)
    throw source.error(`KafkaTopic ${other} also claims the topic ${name}: keep only the one that is Ready`)
  topicClaims.set(claim, resourceName)
  const kafka = kafkas.find((each) => belongsTo(source, each))
  const count = (key: string, brokerConfig: string, fallback: number): number => {
    const value = spec.at(key).integer() ?? kafka?.at('spec', 'kafka', 'config', brokerConfig).string()
    if (value === undefined) spec.at(key).note(`not set, and the input has no ${brokerConfig}: using ${fallback}`)
    return Number(value ?? fallback)
  }
  const problemOf = (key: string, value: string): string | undefined =>
    enablesTiering({ [key]: value }) && (kafka === undefined || convertTieredStorage(kafka) === undefined)
      ? 'the input has no Kafka with an S3 bucket. Brokers keep all records on their volumes until you set it'
      : configProblem(source, key, value)
  return {
    kind: 'Topic',
    spec: {
      topicName,
      partitions: count('partitions', 'num.partitions', 1),
      replicas: count('replicas', 'default.replication.factor', DEFAULT_REPLICAS),
      config: convertConfig(spec.at('config'), problemOf),
    },
  }
}

function configProblem(source: SourceField, name: string, value: string): string | undefined {
  try {
    parseTopicConfig(name, value)
    return undefined
  } catch (error) {
    if (!(error instanceof ConfigError)) throw error
    // Falling back to the default of a config such as retention.ms could delete records.
    const intended = closestName(name, Object.keys(TOPIC_CONFIGS))
    if (intended !== undefined && !intended.startsWith('remote.')) throw source.error(error.message)
    return error.message
  }
}
