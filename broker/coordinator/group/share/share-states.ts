/**
 * The stored delivery state of a shard's share groups: what partition leaders read and write, and what admins reset and delete
 * (docs/design/share-groups.md, Q1, Q2, Q4 and Q5). Operations return records, and throw the KafkaError that they are answered with.
 */
import { ErrorCode, KafkaError } from '../../../protocol/error-codes.ts'
import type { ReadShareGroupStateRequest } from '../../../protocol/messages/84-read-share-group-state.ts'
import type { WriteShareGroupStateRequest } from '../../../protocol/messages/85-write-share-group-state.ts'
import type { CoordinatorResult } from '../../runtime/coordinator-shard.ts'
import { limitReached } from '../group.ts'
import type { GroupShardContext } from '../group-shard-context.ts'
import type { MirroredCommit, MirroredTopicOffsets } from '../offsets/mirrored-offsets.ts'
import type { GroupRecord } from '../records/group-record.ts'
import type { SharePartitionState } from '../records/share-schemas.ts'
import type { NamedTopic } from '../topic-directory.ts'
import { MAX_SHARE_STATES, requireShareGroup, ShareGroup, shareGroupOrNew } from './share-group.ts'
import {
  isWellFormed,
  merged,
  MIRRORED_LEADER_EPOCH,
  newState,
  newStateEpoch,
  NO_START_OFFSET,
  pendingDeadLetterCount,
  reported,
  truncated,
  type Progress,
} from './stored-state.ts'

type Result<Reply> = CoordinatorResult<GroupRecord, Reply>
type StateRead = ReadShareGroupStateRequest['topics'][number]['partitions'][number]
type StateWrite = WriteShareGroupStateRequest['topics'][number]['partitions'][number]

export interface OffsetReset {
  readonly topic: NamedTopic
  readonly partition: number
  readonly startOffset: number
  readonly isMirrored?: true
}

/** So that a state fits one batch of records. Leaders stay below it. */
const MAX_STATE_BATCHES = 45_000
const REPLACED_AFTER_MS = 24 * 3_600_000
const MAX_OPERATION_BYTES = 512 * 1024
/** Of a state without batches, besides the group id. */
const MAX_RECORD_BYTES = 384

/** How many new or removed states of a group one operation may write. */
export function statesPerOperation(groupId: string): number {
  return Math.floor(MAX_OPERATION_BYTES / (MAX_RECORD_BYTES + Buffer.byteLength(groupId)))
}

export function stateRecord(
  groupId: string,
  topicId: string,
  partition: number,
  value: SharePartitionState | null,
): GroupRecord {
  return { type: 'SharePartitionState', key: { groupId, topicId, partition }, value }
}

export class ShareStates {
  readonly #context: GroupShardContext

  constructor(context: GroupShardContext) {
    this.#context = context
  }

  /** By topic id and partition. */
  of(groupId: string): ReadonlyMap<string, ReadonlyMap<number, SharePartitionState>> | undefined {
    const group = this.#context.groups.get(groupId)
    return group instanceof ShareGroup ? group.states : undefined
  }

  reported(groupId: string, state: SharePartitionState): Progress {
    return reported(state, this.#context.groupConfig(groupId))
  }

  /** Always writes: the commit fences earlier leaders, and shows that no other coordinator has a newer state (Q1). */
  read(
    groupId: string,
    topicId: string,
    { partition, leaderEpoch, leaderEpochs }: StateRead,
  ): Result<SharePartitionState> {
    const stored = this.#require(groupId, topicId, partition, leaderEpoch)
    // After an unclean election, the offsets beyond the end of the state's epoch hold other records.
    const next = stored.leaderEpoch < 0 ? undefined : leaderEpochs.find(({ epoch }) => epoch > stored.leaderEpoch)
    const cut = next && truncated(stored, next.startOffset)
    const state = { ...stored, leaderEpoch, ...(cut && { ...cut, stateEpoch: newStateEpoch(this.#context.random) }) }
    return { records: [stateRecord(groupId, topicId, partition, state)], reply: state }
  }

  write(groupId: string, topicId: string, write: StateWrite): Result<undefined> {
    const { partition, leaderEpoch } = write
    const stored = this.#require(groupId, topicId, partition, leaderEpoch)
    if (write.stateEpoch !== stored.stateEpoch) throw new KafkaError(ErrorCode.FENCED_STATE_EPOCH)
    if (!isWellFormed(write))
      throw new KafkaError(ErrorCode.INVALID_REQUEST, 'The state batches must ascend, and hold no acquired records.')
    const progress = merged(stored, write)
    const deadLetterWriter =
      pendingDeadLetterCount(progress) > 0 ? (write.deadLetterWriter ?? stored.deadLetterWriter) : null
    const state = {
      ...stored,
      ...progress,
      deadLetterWriter,
      leaderEpoch,
      writeTimestamp: this.#context.clock.wallMs(),
    }
    if (state.stateBatches.length > MAX_STATE_BATCHES)
      throw new KafkaError(
        ErrorCode.INVALID_REQUEST,
        `A share partition has at most ${MAX_STATE_BATCHES} state batches.`,
      )
    return { records: [stateRecord(groupId, topicId, partition, state)], reply: undefined }
  }

  /**
   * Gives a state to the partitions that have none, as many as one operation may. `ready` counts each topic up to the first that is left.
   * Beyond the coordinator's limit it throws if `isNewSubscription`, and otherwise leaves them without.
   */
  initialize(
    group: ShareGroup,
    topics: readonly NamedTopic[],
    isNewSubscription: boolean,
  ): { records: GroupRecord[]; ready: NamedTopic[]; isDone: boolean } {
    const missing = topics.flatMap((topic) => {
      const states = group.states.get(topic.topicId)
      const partitions = Array.from({ length: topic.partitionCount }, (_, partition) => partition)
      return partitions
        .filter((partition) => states?.has(partition) !== true)
        .map((partition) => ({ topic, partition }))
    })
    const hasRoom = this.#hasRoom(missing.length)
    if (!hasRoom && isNewSubscription) throw tooManyStates()
    const count = hasRoom ? statesPerOperation(group.groupId) : 0
    const records = missing.slice(0, count).map(({ topic, partition }) => {
      // Whatever a partition holds that was added later, the group has yet to read (Q4).
      const isAdded = partition >= initialPartitionCount(group, topic)
      return this.#newRecord(group, { topic, partition, startOffset: isAdded ? 0 : NO_START_OFFSET })
    })
    const firstLeft = new Map(
      missing
        .slice(count)
        .reverse()
        .map(({ topic, partition }) => [topic, partition]),
    )
    const ready = topics.map((topic) => ({ ...topic, partitionCount: firstLeft.get(topic) ?? topic.partitionCount }))
    return { records, ready: ready.filter(({ partitionCount }) => partitionCount > 0), isDone: missing.length === 0 }
  }

  /** Creates the group if there is none. */
  reset(groupId: string, resets: readonly OffsetReset[]): Result<undefined> {
    const group = shareGroupOrNew(this.#context, groupId)
    group.validateDelete()
    return { records: this.#resetRecords(group, resets), reply: undefined }
  }

  /**
   * Resets to the start offsets that a Mirror read from its source (docs/design/mirroring.md, M18). Members of other topics
   * may stay: no leader has loaded a state that this replaces.
   */
  commitMirrored(groupId: string, topics: readonly MirroredTopicOffsets[]): Result<MirroredCommit> {
    if (this.#context.groups.has(groupId) && this.of(groupId) === undefined)
      return { records: [], reply: { isDone: true, isSkipped: true } }
    const group = shareGroupOrNew(this.#context, groupId)
    const resets: OffsetReset[] = []
    let isSkipped = false
    for (const { name, topicId, partitions } of topics) {
      const local = this.#context.topics.topic(name)
      if (local?.topicId !== topicId) continue
      const states = group.states.get(topicId)
      if (group.isSubscribedTo(name) || (states !== undefined && !areMirrored(states))) {
        isSkipped = true
        continue
      }
      const topic = { ...local, topicName: name }
      for (const { partition, offset: startOffset } of partitions) {
        if (states?.get(partition)?.startOffset !== startOffset)
          resets.push({ topic, partition, startOffset, isMirrored: true })
      }
    }
    const records = this.#resetRecords(group, resets.slice(0, statesPerOperation(groupId)))
    return { records, reply: { isDone: records.length === resets.length, isSkipped } }
  }

  /** Removes the state of these topics, or of all, a part at a time. The reply has the ids of the topics that this part touched. */
  delete(groupId: string, topicIds?: ReadonlySet<string>): Result<ReadonlySet<string>> {
    const group = requireShareGroup(this.#context, groupId)
    group.validateDelete()
    const keys = removable(group, (topicId) => topicIds?.has(topicId) ?? true)
    return {
      records: keys.map(({ topicId, partition }) => stateRecord(groupId, topicId, partition, null)),
      reply: new Set(keys.map(({ topicId }) => topicId)),
    }
  }

  /**
   * Removes some of a group's state in deleted topics. This broker's view of topics may be late, so neither a topic's absence nor
   * another id under its name proves a deletion. The latter counts once the state has not been written for long.
   */
  removeLost(group: ShareGroup): GroupRecord[] {
    const { topics, clock } = this.#context
    const keys = removable(group, (topicId, { topicName, writeTimestamp }) => {
      const currentId = topics.topic(topicName)?.topicId
      if (currentId === topicId) return false
      return (
        topics.wasDeleted(topicId) || (currentId !== undefined && clock.wallMs() - writeTimestamp > REPLACED_AFTER_MS)
      )
    })
    return keys.map(({ topicId, partition }) => stateRecord(group.groupId, topicId, partition, null))
  }

  #hasRoom(count: number): boolean {
    return count === 0 || this.#context.shareTotals().stateCount + count <= MAX_SHARE_STATES
  }

  #resetRecords(group: ShareGroup, resets: readonly OffsetReset[]): GroupRecord[] {
    const added = resets.filter(({ topic, partition }) => group.states.get(topic.topicId)?.has(partition) !== true)
    if (!this.#hasRoom(added.length)) throw tooManyStates()
    return resets.map((reset) => this.#newRecord(group, reset))
  }

  #newRecord(group: ShareGroup, { topic, partition, startOffset, isMirrored }: OffsetReset): GroupRecord {
    const { clock, random } = this.#context
    const fields = {
      topicName: topic.topicName,
      initialPartitionCount: initialPartitionCount(group, topic),
      startOffset,
    }
    const state = newState({ ...fields, writeTimestamp: clock.wallMs() }, random)
    const value = isMirrored ? { ...state, leaderEpoch: MIRRORED_LEADER_EPOCH } : state
    return stateRecord(group.groupId, topic.topicId, partition, value)
  }

  #require(groupId: string, topicId: string, partition: number, leaderEpoch: number): SharePartitionState {
    const stored = this.of(groupId)?.get(topicId)?.get(partition)
    if (stored === undefined)
      throw new KafkaError(ErrorCode.UNKNOWN_TOPIC_OR_PARTITION, 'The share group has no state in this partition.')
    if (leaderEpoch < stored.leaderEpoch) throw new KafkaError(ErrorCode.FENCED_LEADER_EPOCH)
    return stored
  }
}

/** Whether a group's states in a topic are all as a Mirror copied them. */
export function areMirrored(states: ReadonlyMap<number, SharePartitionState>): boolean {
  return states.values().every(({ leaderEpoch }) => leaderEpoch === MIRRORED_LEADER_EPOCH)
}

function initialPartitionCount(group: ShareGroup, { topicId, partitionCount }: NamedTopic): number {
  return group.states.get(topicId)?.values().next().value?.initialPartitionCount ?? partitionCount
}

function removable(group: ShareGroup, isRemoved: (topicId: string, anyState: SharePartitionState) => boolean) {
  return group.states
    .entries()
    .filter(([topicId, partitions]) =>
      partitions
        .values()
        .take(1)
        .some((state) => isRemoved(topicId, state)),
    )
    .flatMap(([topicId, partitions]) => partitions.keys().map((partition) => ({ topicId, partition })))
    .take(statesPerOperation(group.groupId))
    .toArray()
}

function tooManyStates(): KafkaError {
  return limitReached('share', `${MAX_SHARE_STATES} partitions of share groups`)
}
