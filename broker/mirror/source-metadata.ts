/** What one Metadata response of a source says. */
import type { MirroredFrom } from '../../crds/types/mirror.ts'
import { SourceError } from '../peers/source-error.ts'
import { ErrorCode } from '../protocol/error-codes.ts'
import type { MetadataResponse } from '../protocol/messages/03-metadata.ts'
import { refusal } from './refusal.ts'

export type SourceTopic = MetadataResponse['topics'][number]

export const OTHER_CLUSTER = "the source's cluster id has changed: check source.bootstrapServers"
const KEEP_OR_COPY = 'Promote the copy by force to keep it, or delete it'

export class SourceMetadata {
  readonly clusterId: string
  /** By name. One that was asked for and cannot be described has an error code. */
  readonly topics: ReadonlyMap<string, SourceTopic>

  constructor(clusterId: string, topics: ReadonlyMap<string, SourceTopic>) {
    this.clusterId = clusterId
    this.topics = topics
  }

  /** The topic of that name, if it is still the one with these ids (M6). */
  original(name: string, from: Omit<MirroredFrom, 'name'>): SourceTopic | SourceError {
    if (this.clusterId !== from.clusterId) return new SourceError('SourceGone', OTHER_CLUSTER)
    const topic = this.topics.get(name)
    if (topic === undefined || topic.errorCode === ErrorCode.UNKNOWN_TOPIC_OR_PARTITION) {
      const message = `${name} was deleted on the source, or the Mirror's user may no longer describe it. ${KEEP_OR_COPY}`
      return new SourceError('SourceGone', message)
    }
    if (topic.errorCode !== ErrorCode.NONE) return refusal(topic.errorCode, name)
    if (topic.topicId === from.topicId) return topic
    return new SourceError('SourceGone', `${name} was recreated on the source. ${KEEP_OR_COPY}`)
  }
}
