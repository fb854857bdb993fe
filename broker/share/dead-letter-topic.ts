import type { MetadataCache } from '../metadata/metadata-cache.ts'

/** Whether the topic's owner lets share groups write their dead letters to it. */
export function isDeadLetterTopic(metadata: MetadataCache, topicName: string): boolean {
  return metadata.topicConfig(topicName)['errors.deadletterqueue.group.enable']?.trim().toLowerCase() === 'true'
}
