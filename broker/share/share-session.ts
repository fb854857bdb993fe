/** A member's session with this broker (Q11): the partitions that it fetches, and the epoch of its next request. */
import { ErrorCode, KafkaError } from '../protocol/error-codes.ts'
import { PartitionMap } from '../replication/fetch/partition-map.ts'
import type { SharePartition, ShareReader } from './share-partition.ts'

export interface SessionPartition {
  readonly topicId: string
  readonly partition: number
  /** Set once a fetch has used it. */
  share: SharePartition | undefined
}

export const OPENING_EPOCH = 0
export const CLOSING_EPOCH = -1
export const MAX_SESSION_PARTITIONS = 10_000
const MAX_EPOCH = 0x7fff_ffff

export class ShareSession implements ShareReader {
  readonly groupId: string
  readonly memberId: string
  readonly #partitions = new PartitionMap<SessionPartition>()
  /** The one that gave records longest ago comes first, so that none starves. */
  readonly #line = new Set<SessionPartition>()
  #nextEpoch = 1
  /** The fetch that is under way. */
  fetch: ShareReader | undefined
  isClosed = false

  constructor(groupId: string, memberId: string) {
    this.groupId = groupId
    this.memberId = memberId
  }

  get size(): number {
    return this.#partitions.size
  }

  partitions(): SessionPartition[] {
    return [...this.#line]
  }

  /** Throws {@link KafkaError} unless `epoch` is the next one. */
  advance(epoch: number): void {
    if (epoch === CLOSING_EPOCH) return
    if (epoch !== this.#nextEpoch) throw new KafkaError(ErrorCode.INVALID_SHARE_SESSION_EPOCH)
    this.#nextEpoch = epoch === MAX_EPOCH ? 1 : epoch + 1
  }

  add(topicId: string, partition: number): void {
    if (this.#partitions.get(topicId, partition) !== undefined) return
    const added = { topicId, partition, share: undefined }
    this.#partitions.add(topicId, partition, added)
    this.#line.add(added)
  }

  forget(topicId: string, partition: number): void {
    const found = this.#partitions.get(topicId, partition)
    if (found === undefined) return
    found.share?.removeReader(this)
    this.#partitions.delete(topicId, partition)
    this.#line.delete(found)
  }

  /** Moves a partition to the end of the line. */
  served(served: SessionPartition): void {
    if (this.#line.delete(served)) this.#line.add(served)
  }

  wake(): void {
    this.fetch?.wake()
  }

  close(): void {
    this.isClosed = true
    for (const { topicId, partition } of this.partitions()) this.forget(topicId, partition)
    this.wake()
  }
}
