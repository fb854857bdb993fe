/** Routes a produce to the partition's leader, and an offset reset to the group's coordinator. Nothing is retried. */
import { ApiError } from '../api/api-error.ts'
import { bodyParams } from '../api/query.ts'
import { findTopic } from '../api/topics.ts'
import { authorizeWrite, partitionParam, type PartitionOffset } from '../api/writes.ts'
import type { ApiSources } from '../web-sources.ts'
import { gather, runOn } from './fan-out.ts'
import { coordinatorOf } from './views.ts'

export async function produceToLeader(sources: ApiSources, topicName: string, body: unknown): Promise<PartitionOffset> {
  authorizeWrite(sources, 'Write', 'Topic', topicName)
  const query = bodyParams(body, {
    partition: ['number'],
    key: ['string', 'null', 'undefined'],
    value: ['string', 'null'],
  })
  query.set('topic', topicName)
  const topic = findTopic(sources, topicName)
  const leader = topic.partitions.get(partitionParam(topic, query))?.leader
  return await runOn(sources, leader, 'produce', query).catch(explainUnknownOutcome)
}

export async function resetOffsets(
  sources: ApiSources,
  groupId: string,
  body: unknown,
): Promise<{ offsets: PartitionOffset[] }> {
  authorizeWrite(sources, 'Read', 'Group', groupId)
  const query = bodyParams(body, { topic: ['string'], to: ['string', 'number'] })
  const { shares, missingBrokers } = await gather(sources, 'offsets', query)
  const offsets = shares.flat().sort((a, b) => a.partition - b.partition)
  const { partitions } = findTopic(sources, query.get('topic') ?? '')
  if (offsets.length !== partitions.size || offsets.some(({ partition }, index) => partition !== index)) {
    const reasons = [
      'Nothing was reset: a partition has no available leader.',
      ...missingBrokers.map(({ reason }) => reason),
    ]
    throw new ApiError(503, 'BROKER_UNAVAILABLE', reasons.join(' '))
  }
  query.set('id', groupId)
  query.set('offsets', offsets.map(({ offset }) => offset).join())
  await runOn(sources, coordinatorOf(sources, groupId), 'commit', query).catch(explainUnknownOutcome)
  return { offsets }
}

function explainUnknownOutcome(error: unknown): never {
  if (!(error instanceof ApiError) || error.code !== 'NO_RESPONSE') throw error
  throw new ApiError(error.status, error.code, `${error.message} The change may have been applied.`)
}
