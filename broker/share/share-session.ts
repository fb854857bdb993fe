/** A member's session with this broker (Q11): the partitions that it fetches, and the epoch of its next request. */
import { ErrorCode, KafkaError } from '../protocol/error-codes.ts'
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
  /** The one that gave records longest ago comes first, so that none starves. */
  readonly #partitions = new Map<string, SessionPartition>()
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
    return [...this.#partitions.values()]
  }

  /** Throws {@link KafkaError} unless `epoch` is the next one. */
  advance(epoch: number): void {
    if (epoch === CLOSING_EPOCH) return
    if (epoch !== this.#nextEpoch) throw new KafkaError(ErrorCode.INVALID_SHARE_SESSION_EPOCH)
    this.#nextEpoch = epoch === MAX_EPOCH ? 1 : epoch + 1
  }

  add(topicId: string, partition: number): void {
    const key = topicId + String(partition)
    if (!this.#partitions.has(key)) this.#partitions.set(key, { topicId, partition, share: undefined })
  }

  forget(topicId: string, partition: number): void {
    const key = topicId + String(partition)
    this.#partitions.get(key)?.share?.removeReader(this)
    this.#partitions.delete(key)
  }

  /** Moves a partition to the end of the line. */
  served(served: SessionPartition): void {
    const key = served.topicId + String(served.partition)
    if (this.#partitions.delete(key)) this.#partitions.set(key, served)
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
