/** What the converters share. */
import { DEFAULT_REPLICAS } from '../../../crds/types/topic.ts'
import type { ClientSettings } from '../../client/connection.ts'
import type { Kafka } from './describe-kafka.ts'
import type { KafkaFiles } from './kafka-files.ts'
import type { Report } from './report.ts'

export interface Conversion {
  readonly kafka: Kafka
  readonly files: KafkaFiles
  /** How the command reached Kafka. */
  readonly settings: Pick<ClientSettings, 'servers' | 'security'>
  readonly target: { readonly isStandalone: boolean; readonly brokers: number }
  readonly report: Report
}

/** On every imported resource. */
export const IMPORTED_LABEL = 'ottla.dev/imported-from'

/** The first broker's value; from `--server-config` if Kafka hides it. */
export function brokerSetting(
  {
    kafka: {
      brokers: [broker],
    },
    files,
  }: Conversion,
  name: string,
): string | undefined {
  return (broker.config.get(name) ?? broker.defaults.get(name) ?? files.serverConfig.get(name))?.trim()
}

export function superUsersOf(conversion: Conversion): Set<string> {
  return new Set(itemsOf(brokerSetting(conversion, 'super.users'), ';'))
}

/** As many as on Kafka, but more where a small cluster grows, and at most one on each broker. */
export function replicasFor({ kafka, target }: Conversion, onKafka: number): number {
  const isGrowing = kafka.brokers.length < Math.min(DEFAULT_REPLICAS, target.brokers)
  return Math.min(target.brokers, isGrowing ? Math.max(DEFAULT_REPLICAS, onKafka) : onKafka)
}

export function itemsOf(list = '', separator = ','): string[] {
  return list
    .split(separator)
    .map((each) => each.trim())
    .filter(Boolean)
}
