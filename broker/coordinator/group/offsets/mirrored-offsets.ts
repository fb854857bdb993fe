/**
 * Commits the offsets that a Mirror read from its source (docs/design/mirroring.md, M10 and M17).
 *
 * Invariants:
 * - A group's offsets in a topic are left alone once one of them was committed here, and, unless a consumer is about to
 *   read them, while a member subscribes to it.
 * - An unchanged offset is written again only to keep it from expiring.
 */
import { KafkaError } from '../../../protocol/error-codes.ts'
import type { CoordinatorResult } from '../../runtime/coordinator-shard.ts'
import type { Group } from '../group.ts'
import type { GroupShardContext } from '../group-shard-context.ts'
import type { GroupRecord } from '../records/group-record.ts'
import type { GroupOffsets } from './group-offsets.ts'

export interface MirroredTopicOffsets {
  readonly name: string
  /** Of the local topic. */
  readonly topicId: string
  readonly partitions: readonly { readonly partition: number; readonly offset: number; readonly metadata: string }[]
}

export interface MirroredCommit {
  /** False if the batch was full: the same call writes the rest. */
  readonly isDone: boolean
  /** Whether a topic was left alone because the group is in use here. */
  readonly isSkipped: boolean
}

const RENEWALS_PER_RETENTION = 10
const MAX_BATCH_BYTES = 256 * 1024
/** Besides the group, the topic and the metadata. */
const RECORD_BYTES = 128

export function commitMirrored(
  context: GroupShardContext,
  offsets: { readonly committed: GroupOffsets; readonly pending: GroupOffsets<unknown> },
  groupId: string,
  topics: readonly MirroredTopicOffsets[],
  isAwaited: boolean,
): CoordinatorResult<GroupRecord, MirroredCommit> {
  const nowMs = context.clock.wallMs()
  const renewBeforeMs = nowMs - context.config().offsetsRetentionMs / RENEWALS_PER_RETENTION
  const group = context.groups.get(groupId)
  const records: GroupRecord[] = []
  let sizeBytes = 0
  let isSkipped = false
  for (const { name, topicId, partitions } of topics) {
    if (context.topics.topic(name)?.topicId !== topicId) continue
    const committed = offsets.committed.of(groupId).get(name)
    const hasLocalCommit =
      offsets.pending.of(groupId).has(name) || committed?.values().some(({ isMirrored }) => !isMirrored) === true
    if (hasLocalCommit || (group !== undefined && isInUse(group, name, isAwaited))) {
      isSkipped = true
      continue
    }
    // The source's leader epochs mean nothing here, and a Java consumer waits for an epoch that is too high.
    const fields = { leaderEpoch: -1, commitTimestamp: nowMs, expireTimestamp: -1, topicId, isMirrored: true }
    for (const { partition, offset, metadata } of partitions) {
      const last = committed?.get(partition)
      const isSame = last?.offset === offset && last.metadata === metadata && last.topicId === topicId
      if (isSame && last.commitTimestamp >= renewBeforeMs) continue
      if (sizeBytes >= MAX_BATCH_BYTES) return { records, reply: { isDone: false, isSkipped } }
      sizeBytes += RECORD_BYTES + Buffer.byteLength(groupId + name + metadata)
      const key = { group: groupId, topic: name, partition }
      records.push({ type: 'OffsetCommit', key, value: { offset, metadata, ...fields } })
    }
  }
  return { records, reply: { isDone: true, isSkipped } }
}

/** The rule of OffsetDelete, which also protects groups of other protocols. */
function isInUse(group: Group, topicName: string, isAwaited: boolean): boolean {
  try {
    group.validateOffsetDelete()
  } catch (error) {
    if (error instanceof KafkaError) return true
    throw error
  }
  return !isAwaited && group.memberCount > 0 && group.isSubscribedTo(topicName)
}
