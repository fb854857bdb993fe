/**
 * Hands out producer ids. Ids come in blocks, taken from the Cluster resource by compare-and-swap, so that no two
 * brokers, and no two incarnations of one, ever give the same id. A counter that is not above all ids that this broker knows of
 * was restored from a backup: the next block then starts far above them, since others were given of which no log knows yet, and
 * brokers that run on still have blocks of before.
 */
import type { Logger } from '../../common/logger.ts'
import type { ObjectRef } from '../../crds/types/resource.ts'
import { StoreError, type ResourceStore } from '../../store/resource-store.ts'
import { ErrorCode, KafkaError } from '../protocol/error-codes.ts'
import { higherProducerId } from '../protocol/producer-ids.ts'

const BLOCK_SIZE = 100_000
/** The next block is prefetched when this many ids are left, so that they last through a store outage. */
const PREFETCH_REMAINING_IDS = 50_000
/** More than may have been given since a backup, and a tiny part of all ids. */
const RESTORE_GAP = 100_000_000_000
const MAX_ATTEMPTS = 20

/** Whether the counter has skipped since the id was given, as it does in a recovery and after a restore (V11, R34). */
export function predatesRestore(producerId: number, nextProducerId: number): boolean {
  return nextProducerId - producerId > RESTORE_GAP / 2
}

export class ProducerIdAllocator {
  readonly #store: ResourceStore
  readonly #cluster: ObjectRef
  readonly #highestKnownId: () => number
  readonly #logger: Logger
  #next = 0
  #end = 0
  /** The first id of a block that is reserved but not yet in use. */
  #reserved: number | undefined
  #refill: Promise<void> | undefined

  /** `highestKnownId`: the highest producer id in any broker's logs, or -1. */
  constructor(store: ResourceStore, cluster: ObjectRef, highestKnownId: () => number, logger: Logger) {
    this.#store = store
    this.#cluster = cluster
    this.#highestKnownId = highestKnownId
    this.#logger = logger
  }

  /**
   * Errors: KafkaError COORDINATOR_LOAD_IN_PROGRESS while no block can be had. Kafka's clients try again after that; after
   * COORDINATOR_NOT_AVAILABLE they look for a coordinator, which an idempotent producer has none of, and Java's breaks.
   */
  async next(): Promise<number> {
    while (this.#next >= this.#end && this.#reserved === undefined) await this.#take()
    return this.nextNow()
  }

  /** As {@link next}, but fails instead of waiting for a block. */
  nextNow(): number {
    if (this.#next >= this.#end && this.#reserved !== undefined) {
      this.#next = this.#reserved
      this.#end = this.#reserved + BLOCK_SIZE
      this.#reserved = undefined
    }
    if (this.#end - this.#next <= PREFETCH_REMAINING_IDS) {
      this.prepare().catch((error: unknown) => this.#logger.error({ err: error }, 'prefetching producer ids failed'))
    }
    if (this.#next >= this.#end) throw new KafkaError(ErrorCode.COORDINATOR_LOAD_IN_PROGRESS)
    return this.#next++
  }

  /** Takes the next block before anybody asks, so that producers can begin while the store is away. Never rejects. */
  async prepare(): Promise<void> {
    try {
      if (this.#reserved === undefined && this.#end - this.#next <= PREFETCH_REMAINING_IDS) await this.#take()
    } catch (error) {
      // The next producer asks again.
      if (!(error instanceof KafkaError) && !(error instanceof StoreError)) throw error
    }
  }

  #take(): Promise<void> {
    this.#refill ??= this.#takeBlock().finally(() => (this.#refill = undefined))
    return this.#refill
  }

  async #takeBlock(): Promise<void> {
    for (let attempt = 0; attempt < MAX_ATTEMPTS; attempt++) {
      try {
        const cluster = await this.#store.get('ClusterState', this.#cluster)
        if (cluster === undefined) break
        const { nextProducerId } = cluster.spec
        const highestGivenId = higherProducerId(this.#end - 1, this.#highestKnownId())
        const first = highestGivenId < nextProducerId ? nextProducerId : highestGivenId + 1 + RESTORE_GAP
        await this.#store.patch('ClusterState', this.#cluster, [
          { op: 'test', path: '/spec/nextProducerId', value: nextProducerId },
          { op: 'replace', path: '/spec/nextProducerId', value: first + BLOCK_SIZE },
        ])
        this.#reserved = first
        return
      } catch (error) {
        // Invalid: another broker was first. An unknown outcome costs at most a block of ids.
        if (!(error instanceof StoreError) || error.reason === 'NotFound') throw error
        if (error.reason === 'Unavailable') break
      }
    }
    this.#logger.warn({}, 'could not allocate a block of producer ids from the metadata store')
    throw new KafkaError(
      ErrorCode.COORDINATOR_LOAD_IN_PROGRESS,
      'No producer id is available, because the metadata store cannot be written. Retry later',
    )
  }
}
