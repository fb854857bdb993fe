/** Creates the internal topics of streams groups in the background, with the rights and the quota of the member that needs them (G5). */
import { asError } from '../../../common/as-error.ts'
import type { AdminOutcome } from '../../admin/admin-outcome.ts'
import type { TopicToCreate } from '../../admin/topic-admin.ts'
import { listTopics, type TopicInfo } from '../../coordinator/group/streams/topology.ts'
import type { RequestContext } from '../../network/api-handler.ts'
import { ErrorCode } from '../../protocol/error-codes.ts'
import type { BrokerContext } from './broker-context.ts'

const MAX_ATTEMPTS = 10_000
/** So that one group does not fill the table. The rest follows with later heartbeats. */
const MAX_TOPICS_PER_HEARTBEAT = 1000
const MAX_PROBLEM_LENGTH = 500

export class StreamsTopicCreator {
  readonly #broker: BrokerContext
  /** By topic name: the attempts in flight, and those that have failed lately. */
  readonly #attempts = new Map<string, { readonly retryAtMs: number; readonly problem?: string }>()

  constructor(broker: BrokerContext) {
    this.#broker = broker
  }

  /** Starts the attempts that are due. Returns what is known to stand in the way. */
  create(topics: readonly TopicInfo[], context: RequestContext, retryMs: number): string[] {
    const access = this.#broker.access?.of(context, 'StreamsGroupHeartbeat')
    const nowMs = this.#broker.clock.monotonicMs()
    const problem = topics.map(({ name }) => this.#attempts.get(name)?.problem).find((each) => each !== undefined)
    for (const [name, { retryAtMs }] of this.#attempts) if (retryAtMs <= nowMs) this.#attempts.delete(name)
    const room = Math.min(MAX_TOPICS_PER_HEARTBEAT, MAX_ATTEMPTS - this.#attempts.size)
    const due = topics.filter(({ name }) => !this.#attempts.has(name)).slice(0, room)
    // A denial is not remembered, since another member may have the right.
    const { allowed, denied } = Object.groupBy(due, ({ name }) =>
      access?.allowsOnClusterOrTopic('Create', name) === false ? 'denied' : 'allowed',
    )
    if (allowed !== undefined) void this.#attempt(allowed, context, retryMs)
    const denial = denied && `the member is not authorized to create ${listTopics(denied.map(({ name }) => name))}`
    return [denial, problem].filter((each) => each !== undefined)
  }

  async #attempt(topics: readonly TopicInfo[], context: RequestContext, retryMs: number): Promise<void> {
    const { quotas, clock, logger } = this.#broker
    const quota = quotas.mutationQuota(context, true)
    for (const { name } of topics) this.#attempts.set(name, { retryAtMs: Infinity })
    const options = { timeoutMs: retryMs, isValidateOnly: false, charge: (count: number) => quota.charge(count) }
    const outcomes: AdminOutcome[] = await this.#broker.topics
      .createTopics(topics.map(topicToCreate), options)
      .catch((error: unknown) => {
        logger.warn({ err: error }, 'could not create the internal topics of a streams group')
        return topics.map(() => ({ errorCode: ErrorCode.UNKNOWN_SERVER_ERROR, errorMessage: asError(error).message }))
      })
    for (const [index, { name }] of topics.entries()) {
      const outcome = outcomes[index]
      if (outcome?.errorCode === ErrorCode.NONE) this.#attempts.delete(name)
      else {
        const problem = `could not create ${name}: ${outcome?.errorMessage?.slice(0, MAX_PROBLEM_LENGTH) ?? ''}`
        this.#attempts.set(name, { retryAtMs: clock.monotonicMs() + retryMs, problem })
      }
    }
  }
}

function topicToCreate({ name, partitions, replicationFactor, topicConfigs }: TopicInfo): TopicToCreate {
  const configs = Object.fromEntries(topicConfigs.map(({ key, value }) => [key, value]))
  return { name, partitions, replicationFactor: replicationFactor || -1, assignments: undefined, configs }
}
