/** A partition leader's way to the stored delivery state: the group's coordinator, on this broker or another. */
import type { GroupCoordinator } from '../coordinator/group/group-coordinator.ts'
import type { PeerPool } from '../peers/peer-pool.ts'
import { ErrorCode, errorCodeOf } from '../protocol/error-codes.ts'
import { readShareGroupStateApi } from '../protocol/messages/84-read-share-group-state.ts'
import { writeShareGroupStateApi } from '../protocol/messages/85-write-share-group-state.ts'
import type { DeadLetterWriter } from '../protocol/messages/dead-letter-writer.ts'
import type { Partition } from '../replication/partition.ts'
import type { StateBatch } from './delivery-state.ts'

export interface StateStoreOptions {
  readonly brokerId: number
  readonly groups: Pick<GroupCoordinator, 'coordinatorOf' | 'readShareState' | 'writeShareState'>
}

export interface StoredState {
  readonly stateEpoch: number
  /** -1 until a leader has written one. */
  readonly startOffset: number
  readonly stateBatches: readonly StateBatch[]
  readonly deadLetterWriter: DeadLetterWriter | null
}

const READ = { ...readShareGroupStateApi, apiVersion: 0 }
const WRITE = { ...writeShareGroupStateApi, apiVersion: 1 }
/** The coordinator finds in them where an unclean election has replaced records that the state refers to. */
const REPORTED_EPOCHS = 100

export class StateStore {
  readonly #options: StateStoreOptions
  readonly #pool: PeerPool

  constructor(options: StateStoreOptions, pool: PeerPool) {
    this.#options = options
    this.#pool = pool
  }

  /** Fences earlier leaders (Q1). Resolves with the state or an error code. */
  async read(groupId: string, replica: Partition): Promise<StoredState | number> {
    const { topicId, partition, leaderEpoch, log, epochStartOffset } = replica
    const earlier = log.recentEpochs(REPORTED_EPOCHS).filter(({ epoch }) => epoch < leaderEpoch)
    const leaderEpochs = [...earlier, { epoch: leaderEpoch, startOffset: epochStartOffset }]
    const topics = [{ topicId, partitions: [{ partition, leaderEpoch, leaderEpochs }] }]
    const request = { groupId, isReminder: false, topics }
    const result = await this.#ask(
      groupId,
      () => this.#options.groups.readShareState(request),
      (brokerId) => this.#pool.send(brokerId, READ, request),
    )
    if (typeof result === 'number') return result
    return result as StoredState
  }

  /** Resolves with NONE once the changes are committed, or with an error code. */
  async write(groupId: string, replica: Partition, leaderEpoch: number, state: StoredState): Promise<number> {
    const { topicId, partition } = replica
    const partitions = [{ partition, leaderEpoch, deliveryCompleteCount: -1, ...state }]
    const request = { groupId, topics: [{ topicId, partitions }] }
    const result = await this.#ask(
      groupId,
      () => this.#options.groups.writeShareState(request),
      (brokerId) => this.#pool.send(brokerId, WRITE, request),
    )
    return typeof result === 'number' ? result : ErrorCode.NONE
  }

  /** For a coordinator: asks a leader to load these partitions (Q18). A 0.3.0 broker takes it for a read, which epoch -1 fences. */
  remind(leaderId: number, groupId: string, partitions: readonly { topicId: string; partition: number }[]): void {
    const topics = partitions.map(({ topicId, partition }) => ({
      topicId,
      partitions: [{ partition, leaderEpoch: -1 }],
    }))
    void this.#pool.send(leaderId, READ, { groupId, isReminder: true, topics })
  }

  /** The result for the request's one partition, or an error code. */
  async #ask<Result extends { readonly errorCode?: number | undefined }>(
    groupId: string,
    local: () => Promise<Results<Result>>,
    remote: (brokerId: number) => Promise<Results<Result> | undefined>,
  ): Promise<Result | number> {
    const coordinatorId = this.#options.groups.coordinatorOf(groupId)
    if (coordinatorId === undefined) return ErrorCode.COORDINATOR_NOT_AVAILABLE
    const response = await (coordinatorId === this.#options.brokerId
      ? local().catch(errorCodeOf)
      : remote(coordinatorId))
    if (typeof response === 'number') return response
    const result = response?.results?.[0]?.partitions?.[0]
    return result === undefined ? ErrorCode.COORDINATOR_NOT_AVAILABLE : result.errorCode || result
  }
}

interface Results<Result> {
  readonly results?: readonly { readonly partitions?: readonly Result[] | undefined }[] | undefined
}

/** Whether the leader must drop its state. After any other error it tries again (Q2). */
export function isFencing(errorCode: number): boolean {
  return (
    errorCode === ErrorCode.FENCED_LEADER_EPOCH ||
    errorCode === ErrorCode.FENCED_STATE_EPOCH ||
    errorCode === ErrorCode.GROUP_ID_NOT_FOUND ||
    errorCode === ErrorCode.UNKNOWN_TOPIC_OR_PARTITION
  )
}
