import type { Logger } from '../../common/logger.ts'
import type { TopicAdmin, TopicToCreate } from '../admin/topic-admin.ts'
import { ErrorCode } from '../protocol/error-codes.ts'

export type InitialTopic = TopicToCreate

const TIMEOUT_MS = 30_000

/** Topics that exist stay as they are. Resolves with those that failed, each with the reason. */
export async function createInitialTopics(
  topics: readonly InitialTopic[],
  admin: TopicAdmin,
  logger: Logger,
): Promise<Map<string, string | undefined>> {
  const failed = new Map<string, string | undefined>()
  for (const topic of topics) {
    const [outcome] = await admin.createTopics([topic], { timeoutMs: TIMEOUT_MS, isValidateOnly: false })
    if (outcome?.errorCode === ErrorCode.NONE || outcome?.errorCode === ErrorCode.TOPIC_ALREADY_EXISTS) continue
    logger.error({ topic: topic.name, reason: outcome?.errorMessage }, 'cannot create a topic of KAFKA_CREATE_TOPICS')
    failed.set(topic.name, outcome?.errorMessage ?? undefined)
  }
  return failed
}
