/** Which topics are tiered, as the operator decides it. Pure. */
import { isDeepStrictEqual } from 'node:util'
import type { BrokerConfig } from '../../../config/resolve.ts'
import { enablesTiering } from '../../../config/tiering-configs.ts'
import { isTieringFinalized } from '../../../crds/rules/features.ts'
import type { ClusterState } from '../../../crds/types/cluster-state.ts'
import { isInternalTopic, topicNameOf, type Topic } from '../../../crds/types/topic.ts'
import type { LocatedEntry } from '../slice-view.ts'

/** As in Kafka, a config that was accepted stays valid when the cluster's defaults change. Throws `ConfigError`. */
export function validateTieringChange(topic: Topic, config: BrokerConfig, state: ClusterState | undefined): void {
  const before = topic.status?.lastValidConfig
  if (isDeepStrictEqual(before, topic.spec.config)) return
  const isInternal = isInternalTopic(topicNameOf(topic))
  config.validateTiering(topic.spec.config, { before, isInternal, isAvailable: isTieringFinalized(state) })
}

/** Whether the bucket may hold records of this topic id. The entries count too, since a status can be lost. */
export function wasTiered({ status }: Topic, topicId: string | undefined, entries: readonly LocatedEntry[]): boolean {
  return (status?.tiered === true && status.topicId === topicId) || entries.some(({ entry }) => entry.tiered === true)
}

/** Whether all entries of a topic with a valid config get `tiered`. */
export function mustTier(
  topic: Topic,
  topicId: string | undefined,
  entries: readonly LocatedEntry[],
  state: ClusterState | undefined,
): boolean {
  return isTieringFinalized(state) && (enablesTiering(topic.spec.config) || wasTiered(topic, topicId, entries))
}
