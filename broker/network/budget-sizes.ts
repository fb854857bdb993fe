/** How a broker divides the memory outside the JavaScript heap. The log cleaner's part is `log.cleaner.dedupe.buffer.size`. */
import { availableParallelism } from 'node:os'
import type { BrokerConfig } from '../../config/resolve.ts'
import { DEFAULT_MAX_DECOMPRESSED_BYTES } from '../protocol/compression/compression.ts'
import { DEFAULT_SETTINGS } from '../storage/log-manager-options.ts'
import { READ_PART } from './memory-budget.ts'

export interface BudgetSizes {
  /** Requests in progress and unsent responses. */
  readonly requestBytes: number
  /** Requests that are incomplete or not admitted yet. The largest allowed request has to fit. */
  readonly receiveBytes: number
  /** Records read for consumers. They become responses, and must leave room for requests. Followers get as much again. */
  readonly readBytes: number
  readonly tailCacheBytes: number
  readonly maxTailCacheBytes: number
  readonly indexCacheBytes: number
  /** What partitions remember of idempotent producers. */
  readonly producerStateBytes: number
  /** Downloads from tiered storage. */
  readonly remoteCacheBytes: number
  /** Of each batch that is being validated. */
  readonly maxDecompressedBytes: number
  /** Two, so that a slow batch leaves one free; up to four if memory allows. Each starts only when the others are busy. */
  readonly validationThreads: number
  /** The heap of the console's decoder process. */
  readonly decoderHeapBytes: number
  /** Transactional ids. Unlike the rest, they are on the heap. */
  readonly transactionStateBytes: number
}

export function budgetSizesOf(config: BrokerConfig): BudgetSizes {
  const { memoryLimitBytes = Infinity } = config.layers
  const share = (fraction: number, maxBytes: number): number =>
    Math.min(maxBytes, Math.floor(memoryLimitBytes * fraction))
  const queuedBytes = config.get('queued.max.request.bytes')
  const requestBytes = queuedBytes < 0 ? Infinity : queuedBytes
  return {
    requestBytes,
    receiveBytes: Math.max(requestBytes, config.get('socket.request.max.bytes')),
    readBytes: Math.floor(requestBytes * READ_PART),
    tailCacheBytes: share(1 / 32, DEFAULT_SETTINGS.tailCacheBytes),
    maxTailCacheBytes: share(1 / 16, 128 * 1024 * 1024),
    indexCacheBytes: share(1 / 32, DEFAULT_SETTINGS.indexCacheBytes),
    producerStateBytes: share(1 / 8, Infinity),
    remoteCacheBytes: share(1 / 16, 128 * 1024 * 1024),
    decoderHeapBytes: Math.max(16 * 1024 * 1024, share(1 / 16, 64 * 1024 * 1024)),
    transactionStateBytes: config.get('ottla.transaction.state.bytes.max') || share(1 / 8, 256 * 1024 * 1024),
    validationThreads: Math.max(2, share(1 / 8 / DEFAULT_MAX_DECOMPRESSED_BYTES, Math.min(4, availableParallelism()))),
    maxDecompressedBytes: share(1 / 8, DEFAULT_MAX_DECOMPRESSED_BYTES),
  }
}
