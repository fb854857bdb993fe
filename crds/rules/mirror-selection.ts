/** Whether a Mirror's spec selects a topic of the source. */
import type { MirrorSpec } from '../types/mirror.ts'
import { isInternalTopic } from '../types/topic.ts'
import { matchesAny } from './name-patterns.ts'

export function isSelected(
  { topics, excludeTopics = [] }: Pick<MirrorSpec, 'topics' | 'excludeTopics'>,
  name: string,
): boolean {
  if (isInternalTopic(name) || matchesAny(excludeTopics, name)) return false
  return name.startsWith('__') ? topics.includes(name) : matchesAny(topics, name)
}
