/**
 * Where partitions end for their readers (the high watermark): those that this broker leads as they are at the moment, others
 * as their leaders last said. Leaders are asked by who wants to tell the lag of groups, before he does.
 */
import { mapInTurns } from '../../common/map-in-turns.ts'
import { createTurnQueue } from '../../common/turn-queue.ts'
import { PeerPool, type PeerPoolOptions } from '../peers/peer-pool.ts'
import { ErrorCode } from '../protocol/error-codes.ts'
import { listOffsetsApi } from '../protocol/messages/02-list-offsets.ts'
import type { UnifiedLog } from '../storage/log/unified-log.ts'
import { recordEndOf, refreshRecordEnd } from './record-ends.ts'
import type { ReplicaManager } from './replica-manager.ts'

/** The offsets that lag is measured to, by topic and partition; see `record-ends.ts`. */
export type Ends = ReadonlyMap<string, readonly (number | undefined)[]>

export interface PartitionEndsOptions extends PeerPoolOptions {
  readonly brokerId: number
  readonly replicas: Pick<ReplicaManager, 'partition' | 'partitions'>
}

interface RemoteEnd {
  readonly highWatermark: number
  readonly recordEndOffset: number
  readonly logStartOffset: number
}

type Partitions = Map<string, number[]>

const LIST_OFFSETS = { ...listOffsetsApi, apiVersion: 7 } as const
const LATEST = -1
/** Who asks for metrics does not wait for a leader that is gone. */
const TIMEOUT_MS = 1000

export class PartitionEnds {
  readonly #options: PartitionEndsOptions
  readonly #pool: PeerPool
  readonly #turns = createTurnQueue()
  /** By topic and partition. */
  readonly #told = new Map<string, Map<number, RemoteEnd>>()

  constructor(options: PartitionEndsOptions) {
    this.#options = options
    this.#pool = new PeerPool(options, 1)
  }

  /** Undefined where another broker leads, and did not answer. */
  highWatermark(topicName: string, partition: number): number | undefined {
    const replica = this.#options.replicas.partition(topicName, partition)
    return replica?.isLeader === true ? replica.highWatermark : this.#told.get(topicName)?.get(partition)?.highWatermark
  }

  logStartOffset(topicName: string, partition: number): number | undefined {
    const replica = this.#options.replicas.partition(topicName, partition)
    return (replica?.isLeader === true ? replica.log : this.#told.get(topicName)?.get(partition))?.logStartOffset
  }

  /** All that are known, as of now. */
  all(): Ends {
    const ends = new Map<string, (number | undefined)[]>()
    const put = (topicName: string, partition: number, end: number): void => {
      let ofTopic = ends.get(topicName)
      if (ofTopic === undefined) ends.set(topicName, (ofTopic = []))
      ofTopic[partition] = end
    }
    for (const [topicName, told] of this.#told)
      for (const [partition, end] of told) put(topicName, partition, end.recordEndOffset)
    for (const { topicName, partition, isLeader, log } of this.#options.replicas.partitions())
      if (isLeader) put(topicName, partition, recordEndOf(log))
    return ends
  }

  /**
   * How many offsets lie between a committed one and the end; at least 0, since the end may have been told before the commit.
   * Undefined where the end is not known. With `skipsDeleted`, the offsets below the log start do not count.
   */
  lag(
    topicName: string,
    partition: number,
    committedOffset: number,
    options?: { readonly skipsDeleted?: boolean },
  ): number | undefined | 'no-partition' {
    const replica = this.#options.replicas.partition(topicName, partition)
    const end =
      replica?.isLeader === true ? recordEndOf(replica.log) : this.#told.get(topicName)?.get(partition)?.recordEndOffset
    const start = options?.skipsDeleted ? this.logStartOffset(topicName, partition) : undefined
    if (end !== undefined) return Math.max(0, end - Math.max(committedOffset, start ?? committedOffset))
    return this.#options.metadata.partition(topicName, partition) === undefined ? 'no-partition' : undefined
  }

  /** Asks the leaders of the partitions of these topics, unless that is this broker. Resolves when all have answered or are late. */
  async refresh(topicNames: ReadonlySet<string>): Promise<void> {
    const { brokerId, metadata } = this.#options
    for (const name of this.#told.keys()) if (metadata.topic(name) === undefined) this.#told.delete(name)
    const byLeader = new Map<number, Partitions>()
    const marked: UnifiedLog[] = []
    await mapInTurns([...topicNames], (name) => {
      for (const [partition, { leader }] of metadata.topic(name)?.partitions ?? []) {
        if (leader === brokerId) {
          const log = this.#options.replicas.partition(name, partition)?.log
          if (log?.hasMarkers === true) marked.push(log)
          continue
        }
        const partitions: Partitions = byLeader.get(leader) ?? new Map<string, number[]>()
        byLeader.set(leader, partitions)
        const indexes = partitions.get(name)
        if (indexes === undefined) partitions.set(name, [partition])
        else indexes.push(partition)
      }
    })
    for (const log of marked) await refreshRecordEnd(log)
    await Promise.all([...byLeader].map(([leader, partitions]) => this.#ask(leader, partitions)))
  }

  close(): void {
    this.#pool.close()
  }

  async #ask(leader: number, partitions: Partitions): Promise<void> {
    // Each request may name thousands of partitions, so each is made in a turn of its own.
    await this.#turns(() => undefined)
    const isAlive = this.#options.metadata.brokersById().get(leader)?.isFenced === false
    const topics = [...partitions].map(([name, indexes]) => ({
      name,
      partitions: indexes.map((partitionIndex) => ({ partitionIndex, timestamp: LATEST })),
    }))
    const request = { replicaId: -1, topics, includeRecordEnd: true }
    const response = isAlive ? await this.#pool.send(leader, LIST_OFFSETS, request, TIMEOUT_MS) : undefined
    for (const [name, indexes] of partitions) for (const partition of indexes) this.#told.get(name)?.delete(partition)
    for (const { name, partitions: answered } of response?.topics ?? []) {
      const ends = this.#told.get(name) ?? new Map<number, RemoteEnd>()
      this.#told.set(name, ends)
      for (const { partitionIndex, errorCode, offset, recordEndOffset, logStartOffset } of answered)
        if (errorCode === ErrorCode.NONE)
          ends.set(partitionIndex, {
            logStartOffset,
            highWatermark: offset,
            recordEndOffset: recordEndOffset < 0 ? offset : recordEndOffset,
          })
    }
  }
}
