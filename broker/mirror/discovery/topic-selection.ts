/** Which topics of the source a Mirror copies. A name that is in use here is never taken over (M9). */
import { isSelected } from '../../../crds/rules/mirror-selection.ts'
import {
  MAX_MIRRORED_TOPICS,
  type Mirror,
  type MirroredFrom,
  type MirrorProblem,
  type MirrorSpec,
} from '../../../crds/types/mirror.ts'
import { topicNameProblem } from '../../../crds/types/topic.ts'
import type { MetadataCache } from '../../metadata/metadata-cache.ts'
import { SourceError } from '../../peers/source-error.ts'
import { ErrorCode } from '../../protocol/error-codes.ts'
import { refusal } from '../refusal.ts'
import type { SourceMetadata, SourceTopic } from '../source-metadata.ts'

export interface Selection {
  /** The topics to create or to keep up to date, by name. */
  readonly followed: Map<string, SourceTopic>
  readonly promoted: Map<string, SourceTopic>
  readonly problems: Map<string, MirrorProblem>
}

interface Copy {
  readonly origin: MirroredFrom
  readonly isFollowing: boolean
}

export function selectTopics(mirror: Mirror, source: SourceMetadata, metadata: MetadataCache): Selection {
  const { spec } = mirror
  const selection: Selection = { followed: new Map(), promoted: new Map(), problems: new Map() }
  const offered = [...source.topics].filter(
    ([name, { isInternal }]) => !isInternal && topicNameProblem(name) === undefined && isSelected(spec, name),
  )
  const copies = new Map<string, Copy>()
  for (const name of new Set([...metadata.topicNames(), ...offered.map(([name]) => name)])) {
    const copy = copyOf(name, metadata)
    if (copy?.origin.name === mirror.metadata.name) copies.set(name, copy)
  }
  for (const [name, { origin, isFollowing }] of copies) {
    const topic = source.original(name, origin)
    if (topic instanceof SourceError) {
      if (isFollowing) selection.problems.set(name, topic.problem)
    } else if (isFollowing) selection.followed.set(name, topic)
    else if (isSelected(spec, name)) selection.promoted.set(name, topic)
  }
  const others = offered.filter(([name]) => !copies.has(name)).sort(([a], [b]) => (a < b ? -1 : 1))
  const room = Math.max(0, MAX_MIRRORED_TOPICS - copies.size)
  for (const [name, topic] of others.slice(0, room)) {
    const problem = creationProblem(name, topic, spec, metadata)
    if (problem === undefined) selection.followed.set(name, topic)
    else selection.problems.set(name, problem)
  }
  const [firstLeftOut] = others[room] ?? []
  if (firstLeftOut !== undefined) {
    const message = `a Mirror has at most ${MAX_MIRRORED_TOPICS} topics: create another one for the ${others.length - room} from this name on`
    selection.problems.set(firstLeftOut, { reason: 'TooManyTopics', message })
  }
  return selection
}

/** The entries decide, once there are any. */
function copyOf(name: string, metadata: MetadataCache): Copy | undefined {
  const mirrors = [...(metadata.topic(name)?.partitions.values() ?? [])].map(({ mirror }) => mirror)
  const origin = mirrors.length === 0 ? metadata.topicResource(name)?.spec.mirror : mirrors.find((mirror) => mirror)
  return origin && { origin, isFollowing: mirrors.every((mirror) => mirror?.state === 'following') }
}

function creationProblem(
  name: string,
  topic: SourceTopic,
  spec: MirrorSpec,
  metadata: MetadataCache,
): MirrorProblem | undefined {
  if (topic.errorCode === ErrorCode.UNKNOWN_TOPIC_OR_PARTITION)
    return { reason: 'TopicNotFound', message: "the source has no such topic: correct the name in the Mirror's topics" }
  if (topic.errorCode !== ErrorCode.NONE) return refusal(topic.errorCode, 'the topic').problem
  const other = copyOf(name, metadata)
  if (other?.isFollowing === true) {
    const message = `the topic is a copy of the Mirror ${other.origin.name}: only a Mirror of that name continues or promotes it`
    return { reason: 'NameConflict', message }
  }
  if (metadata.topic(name) !== undefined || metadata.topicResource(name) !== undefined) {
    const message = 'this cluster has another topic of that name: delete that topic, or add the name to excludeTopics'
    return { reason: 'NameConflict', message }
  }
  if (spec.promote?.some((promotion) => promotion.topic === name)) {
    // A promotion that was meant for an earlier copy would promote the new one, and perhaps while it is empty.
    return {
      reason: 'ListedInPromote',
      message: "the topic is in the Mirror's promote, so it is not created: remove it there to copy it",
    }
  }
  return undefined
}
