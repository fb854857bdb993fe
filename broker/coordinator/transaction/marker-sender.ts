/**
 * Delivers a decided transaction's markers to all its partitions, in parallel, and retries until each is committed (T2).
 * Markers for one broker that are due in the same turn share a request. Retries use their own connections, so that a partition
 * that can't commit doesn't delay other transactions.
 */
import { backoffMs } from '../../../common/backoff.ts'
import { sleep, type Timers } from '../../../common/timers.ts'
import { ErrorCode, errorInfo } from '../../protocol/error-codes.ts'
import { writeTxnMarkersApi } from '../../protocol/messages/27-write-txn-markers.ts'
import { DeletedPartitions, type DeletedPartitionsOptions } from './deleted-partitions.ts'
import type { Marker, MarkerTarget, MarkerWriter } from './marker-writer.ts'
import { PeerPool, type PeerPoolOptions } from '../../peers/peer-pool.ts'
import type { TopicPartitions } from './transaction-metadata.ts'

export interface MarkerSenderOptions extends PeerPoolOptions, DeletedPartitionsOptions {
  readonly brokerId: number
  readonly writer: MarkerWriter
  readonly timers: Timers
}

export interface Delivery {
  readonly marker: Marker
  readonly topics: readonly TopicPartitions[]
  readonly isCancelled: () => boolean
  /** Called once, never from within `deliver`, and not after a cancellation. */
  readonly onDelivered: () => void
}

interface QueuedMarker {
  readonly marker: Marker
  readonly target: MarkerTarget
  readonly resolve: (errorCode: number) => void
}

interface Lane {
  readonly pool: PeerPool
  /** By broker id: the request that is being filled. */
  readonly batches: Map<number, QueuedMarker[]>
}

const WRITE_MARKERS = { ...writeTxnMarkersApi, apiVersion: 2 }
const MAX_MARKERS_PER_REQUEST = 200
const FIRST_BACKOFF_MS = 10
const MAX_BACKOFF_MS = 500
const ATTEMPTS_PER_WARNING = 60

export class MarkerSender {
  readonly #options: MarkerSenderOptions
  readonly #firstAttempts: Lane
  readonly #retries: Lane
  readonly #deleted: DeletedPartitions

  constructor(options: MarkerSenderOptions) {
    this.#options = options
    this.#firstAttempts = { pool: new PeerPool(options), batches: new Map() }
    this.#retries = { pool: new PeerPool(options), batches: new Map() }
    this.#deleted = new DeletedPartitions(options)
  }

  deliver(delivery: Delivery): void {
    // The caller may be in the middle of advancing a high watermark.
    queueMicrotask(() => void this.#deliverAll(delivery))
  }

  close(): void {
    this.#firstAttempts.pool.close()
    this.#retries.pool.close()
  }

  async #deliverAll(delivery: Delivery): Promise<void> {
    await Promise.all(
      delivery.topics.flatMap(({ name, partitions }) =>
        partitions.map((index) => this.#deliverTo(delivery, name, index)),
      ),
    )
    if (!delivery.isCancelled()) delivery.onDelivered()
  }

  async #deliverTo({ marker, isCancelled }: Delivery, topicName: string, partition: number): Promise<void> {
    const { timers, logger } = this.#options
    for (let attempt = 1; !isCancelled(); attempt++) {
      const errorCode = await this.#attempt(
        attempt === 1 ? this.#firstAttempts : this.#retries,
        marker,
        topicName,
        partition,
      )
      if (errorCode === ErrorCode.NONE) return
      const fields = { topic: topicName, partition, producerId: marker.producerId, error: errorInfo(errorCode).name }
      if (errorCode === ErrorCode.INVALID_PRODUCER_EPOCH || errorCode === ErrorCode.TRANSACTION_COORDINATOR_FENCED) {
        logger.warn(fields, 'a transaction marker was superseded by a later one')
        return
      }
      if (attempt % ATTEMPTS_PER_WARNING === 0)
        logger.warn(fields, 'a transaction marker is still not written; retrying')
      const delayMs = backoffMs(attempt - 1, FIRST_BACKOFF_MS, MAX_BACKOFF_MS)
      await sleep(timers, delayMs)
    }
  }

  async #attempt(lane: Lane, marker: Marker, topicName: string, partition: number): Promise<number> {
    const { metadata, brokerId, writer } = this.#options
    const entry = metadata.partition(topicName, partition)
    if (entry === undefined)
      return (await this.#deleted.has(topicName, partition)) ? ErrorCode.NONE : ErrorCode.UNKNOWN_TOPIC_OR_PARTITION
    if (entry.leader < 0) return ErrorCode.LEADER_NOT_AVAILABLE
    const target = { topicName, partition, leaderEpoch: entry.leaderEpoch }
    if (entry.leader === brokerId) return writer.write(marker, target)
    return new Promise((resolve) => enqueue(lane, entry.leader, { marker, target, resolve }))
  }
}

function enqueue({ pool, batches }: Lane, brokerId: number, queued: QueuedMarker): void {
  const open = batches.get(brokerId)
  if (open !== undefined && open.length < MAX_MARKERS_PER_REQUEST) {
    open.push(queued)
    return
  }
  const batch = [queued]
  batches.set(brokerId, batch)
  queueMicrotask(() => {
    batches.delete(brokerId)
    void send(pool, brokerId, batch)
  })
}

/** One entry per partition; the response has them in the same order. */
async function send(pool: PeerPool, brokerId: number, batch: readonly QueuedMarker[]): Promise<void> {
  const markers = batch.map(({ marker, target }) => ({
    ...marker,
    transactionResult: marker.isCommit,
    topics: [{ name: target.topicName, partitionIndexes: [target.partition], leaderEpochs: [target.leaderEpoch] }],
  }))
  const response = await pool.send(brokerId, WRITE_MARKERS, { markers })
  for (const [i, { resolve }] of batch.entries()) {
    resolve(response?.markers[i]?.topics[0]?.partitions[0]?.errorCode ?? ErrorCode.NETWORK_EXCEPTION)
  }
}
