/**
 * Raises the replication factor of internal topics as brokers join, up to the configured one. It changes `spec.replicas` only;
 * the topic controller moves the partitions.
 *
 * Each size is acted on once, and recorded in an annotation. So a user or a scale-in can lower `spec.replicas`,
 * and it stays there until the cluster grows again. Topics that a user declared or assigned are left alone.
 */
import type { Logger } from '../../../common/logger.ts'
import type { PeriodicTask } from '../../../common/periodic-task.ts'
import type { Timers } from '../../../common/timers.ts'
import type { LiveConfig } from '../../../config/live-config.ts'
import { configuredReplicationFactor } from '../../../crds/rules/internal-topic-replicas.ts'
import { targetOf } from '../../../crds/rules/replica-moves.ts'
import { refOf } from '../../../crds/types/resource.ts'
import {
  INTERNAL_LABEL,
  INTERNAL_TOPICS,
  MAX_REPLICAS,
  topicNameOf,
  topicObjectName,
  type Topic,
} from '../../../crds/types/topic.ts'
import { annotate } from '../../../store/annotations.ts'
import type { ResourceStore } from '../../../store/resource-store.ts'
import { setReplicas } from '../../../store/topic-patches.ts'
import type { BrokerFacts } from '../broker-facts.ts'
import { periodicController } from '../periodic-controller.ts'
import type { SliceCache } from '../slice-cache.ts'
import { outcomeOf } from '../slice-edits.ts'
import type { TopicView } from './topic-view.ts'

export const SIZED_FOR_ANNOTATION = 'ottla.dev/sized-for-brokers'
const TICK_MS = 2000

export interface InternalTopicOptions {
  readonly store: ResourceStore
  readonly timers: Timers
  readonly logger: Logger
  readonly config: LiveConfig
  readonly topics: TopicView
  readonly slices: SliceCache
  readonly brokers: () => BrokerFacts
  /** Whether the views are complete and this operator may write. */
  readonly isActing: () => boolean
}

/** One for each internal topic, so that a failure of one does not hold up another. */
export function internalTopicControllers(options: InternalTopicOptions): PeriodicTask[] {
  const { store, timers, topics, logger, isActing } = options
  return [...INTERNAL_TOPICS].map((name) => {
    const tick = async (): Promise<void> => {
      const topic = topics.get(`${store.namespace}/${topicObjectName(name)}`)
      if (!isActing() || topic === undefined || !isManaged(topic)) return
      try {
        await reconcile(options, topic)
      } catch (error) {
        if (outcomeOf(error) === 'retry') throw error
        // If another writer came first, the next tick decides on its version.
        const current = await store.get('Topic', refOf(topic))
        if (current?.metadata.resourceVersion === topic.metadata.resourceVersion) throw error
      }
    }
    const warn = (err: Error): void => logger.warn({ err, topic: name }, 'could not resize an internal topic; retrying')
    return periodicController(timers, TICK_MS, tick, warn)
  })
}

async function reconcile(options: InternalTopicOptions, topic: Topic): Promise<void> {
  const { store, config, slices, logger } = options
  const topicName = topicNameOf(topic)
  const { replicas } = topic.spec
  const brokers = options.brokers().placement()
  const ceiling = Math.min(configuredReplicationFactor(topicName, config.current), brokers.length, MAX_REPLICAS)
  const target = Math.min(ceiling, brokers.filter(({ isUsable, isLive }) => isUsable && isLive).length)
  const sizedFor = Number(topic.metadata.annotations?.[SIZED_FOR_ANNOTATION]) || 0
  if (ceiling < sizedFor) await resizeInternalTopic(store, topic, replicas, ceiling)
  if (target <= sizedFor) return
  // A new spec.replicas would shrink partitions that were reassigned to more replicas than that.
  const wouldShrink = slices.view.topic(topicName).some(({ entry }) => targetOf(entry).length > target)
  const isRaised = target > replicas && !wouldShrink
  await resizeInternalTopic(store, topic, isRaised ? target : replicas, target)
  if (isRaised)
    logger.info({ topic: topicName, replicas: target }, 'raised the replication factor of an internal topic')
}

/** Errors: StoreError. */
export async function resizeInternalTopic(
  store: ResourceStore,
  topic: Topic,
  replicas: number,
  sizedFor: number,
): Promise<void> {
  await store.patch('Topic', refOf(topic), [
    { op: 'test', path: '/metadata/resourceVersion', value: topic.metadata.resourceVersion },
    ...setReplicas(topic, replicas),
    ...annotate(topic.metadata, SIZED_FOR_ANNOTATION, String(sizedFor)),
  ])
}

/** The internal Topics whose replication factor follows the cluster's size. Errors: StoreError. */
export async function readManagedTopics(store: ResourceStore): Promise<Topic[]> {
  const refs = [...INTERNAL_TOPICS].map((name) => ({ namespace: store.namespace, name: topicObjectName(name) }))
  const topics = await Promise.all(refs.map((ref) => store.get('Topic', ref)))
  return topics.filter((topic) => topic !== undefined).filter(isManaged)
}

function isManaged({ metadata, spec, status }: Topic): boolean {
  const isPlaced = status?.replicationFactor !== undefined && metadata.deletionTimestamp === undefined
  return isPlaced && metadata.labels?.[INTERNAL_LABEL] === 'true' && spec.assignments === undefined
}
