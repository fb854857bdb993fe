/** DescribeConfigs, versions 1 to 4, of topics, brokers and groups: values, where each comes from, synonyms and documentation (KIP-226, KIP-569). */
import { mapInTurns } from '../../common/map-in-turns.ts'
import { createTurnQueue } from '../../common/turn-queue.ts'
import { elementOf, preEncoded } from '../protocol/codec.ts'
import { ErrorCode } from '../protocol/error-codes.ts'
import {
  describeConfigsApi,
  type DescribeConfigsRequest,
  type DescribeConfigsResponseInput,
} from '../protocol/messages/32-describe-configs.ts'
import { topicNameProblem } from '../../crds/types/topic.ts'
import { describeGroupConfigs } from '../../config/group-configs.ts'
import { CONFIG_SOURCE_CODES, CONFIG_TYPE_CODES, type DescribedConfig } from '../../config/resolve.ts'
import { defineApi, type ApiHandler, type RequestContext } from '../network/api-handler.ts'
import type { BrokerContext } from './support/broker-context.ts'
import { ConfigResourceType, parseBrokerId } from '../admin/config-resources.ts'
import { describeIdentity } from './support/identity-configs.ts'
import { distinctBy, mergeBy } from '../../common/duplicates.ts'

type Wanted = DescribeConfigsRequest['resources'][number]
type Result = NonNullable<DescribeConfigsResponseInput['results']>[number]
type Configs = NonNullable<Result['configs']>

const CONFIG_ELEMENT = elementOf(describeConfigsApi.response, 'results', 'configs')
/** A request for more waits for its turn, and is answered over many. */
const MAX_RESOURCES_AT_ONCE = 50

export function describeConfigsHandler(broker: BrokerContext): ApiHandler {
  const largeResponses = createTurnQueue()

  const describe = (wanted: Wanted): DescribedConfig[] | { errorCode: number; errorMessage: string } => {
    const { resourceType, resourceName, configurationKeys } = wanted
    const keys = configurationKeys ?? undefined
    if (resourceType === ConfigResourceType.Topic) {
      const problem = topicNameProblem(resourceName)
      if (problem !== undefined) {
        return { errorCode: ErrorCode.INVALID_TOPIC_EXCEPTION, errorMessage: `Topic name is invalid: ${problem}` }
      }
      if (broker.metadata.topic(resourceName) === undefined) {
        return {
          errorCode: ErrorCode.UNKNOWN_TOPIC_OR_PARTITION,
          errorMessage: 'This server does not host this topic-partition.',
        }
      }
      return broker.config.describeTopic(broker.metadata.topicConfig(resourceName), keys)
    }
    if (resourceType === ConfigResourceType.Broker) {
      // The default of all brokers.
      if (resourceName === '') return broker.config.describeDefaults(keys)
      const brokerId = parseBrokerId(resourceName)
      if (brokerId !== broker.brokerId) {
        return {
          errorCode: ErrorCode.INVALID_REQUEST,
          errorMessage: `Unexpected broker id, expected ${broker.brokerId} or empty string, but received ${resourceName}`,
        }
      }
      return [...describeIdentity(broker, keys), ...broker.config.describe(keys)]
    }
    if (resourceType === ConfigResourceType.Group) {
      if (resourceName === '') {
        return { errorCode: ErrorCode.INVALID_REQUEST, errorMessage: 'Group name must not be empty' }
      }
      return describeGroupConfigs(broker.metadata.groupConfig(resourceName), broker.config, keys)
    }
    // As for a subscription that was never set: clients send no metrics to this broker.
    if (resourceType === ConfigResourceType.ClientMetrics && resourceName !== '') return []
    if (resourceType === ConfigResourceType.BrokerLogger) {
      const errorMessage = 'Broker loggers are not supported. Set the log level at startup, with --log-level.'
      return { errorCode: ErrorCode.INVALID_REQUEST, errorMessage }
    }
    return { errorCode: ErrorCode.INVALID_REQUEST, errorMessage: `Unsupported resource type: ${resourceType}` }
  }

  const answer = (wanted: Wanted, request: DescribeConfigsRequest): Result => {
    const { resourceType, resourceName } = wanted
    const described = describe(wanted)
    if (!Array.isArray(described)) return { resourceType, resourceName, ...described }
    return {
      resourceType,
      resourceName,
      errorCode: ErrorCode.NONE,
      configs: described.map((config) => ({
        name: config.name,
        value: config.value,
        readOnly: config.isReadOnly,
        configSource: CONFIG_SOURCE_CODES[config.source],
        isSensitive: config.isSensitive,
        synonyms: request.includeSynonyms
          ? config.synonyms.map(({ name, value, source }) => ({ name, value, source: CONFIG_SOURCE_CODES[source] }))
          : [],
        configType: CONFIG_TYPE_CODES[config.type],
        documentation: request.includeDocumentation ? config.documentation : null,
      })),
    }
  }

  /** Most topics have the same settings as many others, and so share one encoded list of their configs. */
  const answerInTurns = async (
    request: DescribeConfigsRequest,
    context: RequestContext,
  ): Promise<DescribeConfigsResponseInput | null> => {
    if (context.signal.isClosed) return null
    const shared = new Map<string, Configs>()
    const answerShared = (wanted: Wanted): Result => {
      const { resourceType, resourceName, configurationKeys } = wanted
      const isTopic = resourceType === ConfigResourceType.Topic && broker.metadata.topic(resourceName) !== undefined
      if (!isTopic) return answer(wanted, request)
      const key = JSON.stringify([broker.metadata.topicConfig(resourceName), configurationKeys])
      const configs =
        shared.get(key) ?? preEncoded(CONFIG_ELEMENT, context.apiVersion, answer(wanted, request).configs ?? [])
      shared.set(key, configs)
      return { resourceType, resourceName, errorCode: ErrorCode.NONE, configs }
    }
    const resources = context.charged(() => merged(request.resources))
    return { results: await mapInTurns(resources, (wanted) => context.charged(() => answerShared(wanted))) }
  }

  return defineApi(describeConfigsApi, {
    handle: (request, context) =>
      request.resources.length > MAX_RESOURCES_AT_ONCE
        ? largeResponses(() => answerInTurns(request, context))
        : { results: merged(request.resources).map((wanted) => answer(wanted, request)) },
    errorResponse: (request, errorCode, errorMessage) => ({
      results: request.resources.map(({ resourceType, resourceName }) => ({
        resourceType,
        resourceName,
        errorCode,
        errorMessage,
      })),
    }),
  })
}

/** Each resource once, with the keys of all its mentions: a request that repeats one would get a response without bounds. */
function merged(resources: readonly Wanted[]): Wanted[] {
  const keyOf = ({ resourceType, resourceName }: Wanted): string => `${resourceType} ${resourceName}`
  // Null and an empty list ask for everything.
  const keys = mergeBy(resources, (each) => [
    keyOf(each),
    each.configurationKeys?.length ? each.configurationKeys : [null],
  ])
  return distinctBy(resources, keyOf).map((each) => {
    const wanted = [...(keys.get(keyOf(each)) ?? [])]
    return { ...each, configurationKeys: wanted.every((key) => key !== null) ? wanted : null }
  })
}
