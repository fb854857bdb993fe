import type { MetadataCache } from '../metadata/metadata-cache.ts'

export const OPT_IN_CONFIG = 'errors.deadletterqueue.group.enable'

/** Whether the topic's owner lets share groups write their dead letters to it. */
export function isDeadLetterTopic(metadata: MetadataCache, topicName: string): boolean {
  return metadata.topicConfig(topicName)[OPT_IN_CONFIG]?.trim().toLowerCase() === 'true'
}
