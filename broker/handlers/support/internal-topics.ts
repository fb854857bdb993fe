/** The topics that the broker itself keeps its state in: which they are, how they are made, and that clients leave them alone. */
import { internalTopicConfig, REQUIRED_TRANSACTION_LOG_CONFIG } from '../../../crds/rules/internal-topic-config.ts'
import { refOf } from '../../../crds/types/resource.ts'
import { StoreError } from '../../../store/resource-store.ts'
import { configuredReplicationFactor } from '../../../crds/rules/internal-topic-replicas.ts'
import { GROUP_METADATA_TOPIC, isInternalTopic, TRANSACTION_STATE_TOPIC } from '../../../crds/types/topic.ts'
import { ErrorCode, KafkaError } from '../../protocol/error-codes.ts'
import type { BrokerContext } from './broker-context.ts'
import type { TopicToCreate } from '../../admin/topic-admin.ts'

/** How long a request waits for an internal topic that it is the first to need; its client asks again afterwards. */
const CREATION_WAIT_MS = 5000

/** Makes an internal topic if it isn't there. Errors: COORDINATOR_NOT_AVAILABLE while it can't be had. */
export async function ensureInternalTopic(broker: BrokerContext, name: string): Promise<void> {
  const { metadata, timers } = broker
  const isThere = (): boolean => metadata.listedTopic(name) !== undefined
  if (isThere()) return
  const deadline = { timers, timeoutMs: CREATION_WAIT_MS }
  const topic = topicToCreate(broker, name)
  const [outcome] = await broker.topics.createTopics([topic], { timeoutMs: CREATION_WAIT_MS, isValidateOnly: false })
  // Another request may have been the first; then this one waits for it.
  if (outcome?.errorCode === ErrorCode.TOPIC_ALREADY_EXISTS) await metadata.waitFor(isThere, deadline)
  if (isThere()) return
  broker.logger.warn({ topic: name, reason: outcome?.errorMessage }, 'an internal topic could not be created')
  throw new KafkaError(ErrorCode.COORDINATOR_NOT_AVAILABLE)
}

/** How a topic is made that a client asks for, or that the broker needs. */
export function topicToCreate({ config, metadata }: BrokerContext, name: string): TopicToCreate {
  const defaults = { name, partitions: -1, replicationFactor: -1, assignments: undefined, configs: {} }
  if (!isInternalTopic(name)) return defaults
  // Those that are down, or were not up yet, count as well. The operator adds replicas as more brokers join.
  const brokerCount = Math.max(metadata.cluster?.spec.brokers ?? 1, metadata.brokers().length)
  const wanted = configuredReplicationFactor(name, config)
  return {
    ...defaults,
    partitions: config.get(
      name === GROUP_METADATA_TOPIC ? 'offsets.topic.num.partitions' : 'transaction.state.log.num.partitions',
    ),
    replicationFactor: Math.max(1, Math.min(wanted, brokerCount)),
    configs: internalTopicConfig(name, config),
  }
}

/**
 * Creates `__transaction_state`, or completes the configs of one that a client or an earlier release created with ordinary
 * defaults. Errors: COORDINATOR_NOT_AVAILABLE.
 */
export async function ensureTransactionLog(broker: BrokerContext): Promise<void> {
  await ensureInternalTopic(broker, TRANSACTION_STATE_TOPIC)
  const topic = broker.metadata.topicResource(TRANSACTION_STATE_TOPIC)
  const defaults = internalTopicConfig(TRANSACTION_STATE_TOPIC, broker.config)
  if (topic === undefined || Object.keys(defaults).every((key) => key in topic.spec.config)) return
  try {
    await broker.store.patch('Topic', refOf(topic), [
      { op: 'test', path: '/metadata/resourceVersion', value: topic.metadata.resourceVersion },
      {
        op: 'add',
        path: '/spec/config',
        value: { ...defaults, ...topic.spec.config, ...REQUIRED_TRANSACTION_LOG_CONFIG },
      },
    ])
  } catch (cause) {
    if (!(cause instanceof StoreError)) throw cause
    throw new KafkaError(
      ErrorCode.COORDINATOR_NOT_AVAILABLE,
      `${TRANSACTION_STATE_TOPIC} could not be configured: ${cause.message}`,
      { cause },
    )
  }
}
