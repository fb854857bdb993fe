/** CreateTopics, versions 2 to 7: defaults with -1 (KIP-464), manual assignments, validate-only, the topic's configs in the answer (KIP-525). */
import { ErrorCode } from '../protocol/error-codes.ts'
import { createTopicsApi, type CreateTopicsRequest } from '../protocol/messages/19-create-topics.ts'
import { CONFIG_SOURCE_CODES } from '../../config/resolve.ts'
import { defineApi, type ApiHandler } from '../network/api-handler.ts'
import type { BrokerContext } from './support/broker-context.ts'
import type { TopicToCreate } from '../admin/topic-admin.ts'
import { distinctBy } from '../../common/duplicates.ts'

/** From it on a client understands that a topic was refused for its quota (KIP-599). */
const FIRST_VERSION_WITH_QUOTA_ERROR = 6

export function createTopicsHandler(broker: BrokerContext): ApiHandler {
  return defineApi(createTopicsApi, {
    handle: async (request, context) => {
      const quota = broker.quotas.mutationQuota(context, context.apiVersion >= FIRST_VERSION_WITH_QUOTA_ERROR)
      const outcomes = await broker.topics.createTopics(request.topics.map(topicToCreate), {
        timeoutMs: Math.max(0, request.timeoutMs),
        isValidateOnly: request.validateOnly,
        charge: (count) => quota.charge(count),
      })
      const results = request.topics.map(({ name, configs }, i) => {
        const outcome = outcomes[i]
        if (outcome === undefined) return { name, errorCode: ErrorCode.UNKNOWN_SERVER_ERROR }
        const { errorCode, errorMessage, topicId, partitions, replicationFactor } = outcome
        if (errorCode !== ErrorCode.NONE) return { name, errorCode, errorMessage }
        return {
          name,
          errorCode,
          errorMessage,
          topicId,
          numPartitions: partitions,
          replicationFactor,
          configs: broker.config
            .describeTopic(ownConfigs(configs))
            .map(({ name: key, value, source, isReadOnly, isSensitive }) => ({
              name: key,
              value,
              readOnly: isReadOnly,
              configSource: CONFIG_SOURCE_CODES[source],
              isSensitive,
            })),
        }
      })
      return { throttleTimeMs: quota.throttleMs, topics: distinctBy(results, ({ name }) => name) }
    },
    errorResponse: (request, errorCode, errorMessage) => ({
      topics: request.topics.map(({ name }) => ({ name, errorCode, errorMessage })),
    }),
  })
}

type Wanted = CreateTopicsRequest['topics'][number]

function topicToCreate({ name, numPartitions, replicationFactor, assignments, configs }: Wanted): TopicToCreate {
  return {
    name,
    partitions: numPartitions,
    replicationFactor,
    assignments:
      assignments.length === 0
        ? undefined
        : assignments.map(({ partitionIndex, brokerIds }) => [partitionIndex, brokerIds] as const),
    configs: ownConfigs(configs),
    nullConfigs: configs.filter(({ value }) => value === null).map((config) => config.name),
  }
}

function ownConfigs(configs: Wanted['configs']): Record<string, string> {
  return Object.fromEntries(configs.flatMap(({ name, value }) => (value === null ? [] : [[name, value]])))
}
