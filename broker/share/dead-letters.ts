/**
 * Writes dead letters (KIP-1191) with Produce requests, also to this broker, so they pass every check that a client's records
 * do. A letter is written at least once.
 */
import { releaseAll } from '../../common/block-pool.ts'
import type { Clock } from '../../common/clock.ts'
import type { ShareGroupConfig } from '../../config/group-configs.ts'
import type { BrokerConfig } from '../../config/resolve.ts'
import type { MetadataCache } from '../metadata/metadata-cache.ts'
import type { PeerPool } from '../peers/peer-pool.ts'
import { ErrorCode, errorInfo } from '../protocol/error-codes.ts'
import { produceApi } from '../protocol/messages/00-produce.ts'
import { encodeBatch, type RecordToEncode } from '../protocol/records/encode-batch.ts'
import { batchPositions, lastOffset, RECORD_BATCH_OVERHEAD } from '../protocol/records/record-batch.ts'
import { RecordCursor } from '../protocol/records/record.ts'
import { RecordsError } from '../protocol/records/records-error.ts'
import type { Partition } from '../replication/partition.ts'
import type { ReadResult } from '../storage/log/log-types.ts'
import type { OffsetRange } from './acknowledgements.ts'
import { isDeadLetterTopic } from './dead-letter-topic.ts'
import type { AcquiredRange } from './delivery-state.ts'

export type MayWrite = (topicName: string) => boolean

export interface DeadLettersOptions {
  readonly metadata: MetadataCache
  readonly config: () => BrokerConfig
  readonly clock: Clock
}

export interface LetterSource {
  readonly groupId: string
  readonly replica: Partition
  /** The dead-letter topic. */
  readonly topicName: string
  readonly config: ShareGroupConfig
  readonly mayWrite: MayWrite
}

export interface WrittenLetters {
  /** The first of the records that were given; at least one. */
  readonly finished: readonly OffsetRange[]
  readonly letterCount: number
}

interface Original {
  readonly key: Buffer | null
  readonly value: Buffer | null
  /** The dead-letter topics that it has been in before. */
  readonly path: string | undefined
}

const PRODUCE = { ...produceApi, apiVersion: 12 }
const PRODUCE_TIMEOUT_MS = 5000
const MAX_BATCH_BYTES = 256 * 1024
/** The most that a record, or a header, adds to its bytes. */
const RECORD_OVERHEAD_BYTES = 32
const HEADER_OVERHEAD_BYTES = 6
const PATH_HEADER = '__dlq.errors.path'
const MAX_PATH_BYTES = 8192

export class DeadLetters {
  readonly #options: DeadLettersOptions
  readonly #pool: PeerPool

  constructor(options: DeadLettersOptions, pool: PeerPool) {
    this.#options = options
    this.#pool = pool
  }

  /** Writes one batch of letters, and resolves once it is committed. Rejects with what a person has to fix, or a passing error. */
  async write(source: LetterSource, ranges: readonly AcquiredRange[]): Promise<WrittenLetters> {
    const { metadata, config, clock } = this.#options
    const { replica, topicName } = source
    const partition = replica.partition % this.#checkedPartitionCount(topicName, source)
    const isLetter = isDeadLetterTopic(metadata, replica.topicName)
    const { originals, endOffset } =
      isLetter || source.config.copiesDeadLetters
        ? await readOriginals(replica, ranges)
        : { originals: undefined, endOffset: Infinity }
    const maxBytes = Number(config().topic(metadata.topicConfig(topicName)).text('max.message.bytes'))
    const letters: RecordToEncode[] = []
    const finished: OffsetRange[] = []
    let sizeBytes = RECORD_BATCH_OVERHEAD
    for (const [offset, deliveryCount] of offsetsOf(ranges)) {
      if (offset >= endOffset) break
      const original = originals?.get(offset)
      const path = isLetter ? [...(original?.path?.split(',') ?? []), replica.topicName] : []
      // The topic has this record already. Another letter could go round for ever (Q14).
      if (!path.includes(topicName)) {
        const bare = {
          timestamp: clock.wallMs(),
          key: null,
          value: null,
          headers: headersOf(source, offset, deliveryCount, path),
        }
        const copy = source.config.copiesDeadLetters ? { ...bare, ...original } : bare
        const letter = RECORD_BATCH_OVERHEAD + maxSizeOf(copy) <= maxBytes ? copy : bare
        sizeBytes += maxSizeOf(letter)
        if (letters.length > 0 && sizeBytes > Math.min(maxBytes, MAX_BATCH_BYTES)) break
        letters.push(letter)
      }
      finished.push({ firstOffset: offset, lastOffset: offset })
    }
    if (letters.length > 0) await this.#produce(topicName, partition, encodeBatch({ records: letters }))
    return { finished, letterCount: letters.length }
  }

  #checkedPartitionCount(topicName: string, { mayWrite }: LetterSource): number {
    const { metadata, config } = this.#options
    const prefix = config().get('errors.deadletterqueue.topic.name.prefix')
    const count = metadata.topic(topicName)?.partitions.size ?? 0
    if (!topicName.startsWith(prefix))
      throw new Error(
        `dead-letter topic ${topicName} must start with "${prefix}"; change the group's errors.deadletterqueue.topic.name`,
      )
    if (count === 0)
      throw new Error(
        `dead-letter topic ${topicName} does not exist; create it with errors.deadletterqueue.group.enable=true`,
      )
    if (!isDeadLetterTopic(metadata, topicName))
      throw new Error(
        `topic ${topicName} does not accept dead letters; set errors.deadletterqueue.group.enable=true on it`,
      )
    if (!mayWrite(topicName))
      throw new Error(`the group's members may not write to dead-letter topic ${topicName}; grant them Write on it`)
    return count
  }

  async #produce(name: string, index: number, records: Buffer): Promise<void> {
    const leaderId = this.#options.metadata.partition(name, index)?.leader ?? -1
    const topicData = [{ name, partitionData: [{ index, records }] }]
    const request = { transactionalId: null, acks: -1, timeoutMs: PRODUCE_TIMEOUT_MS, topicData }
    const result = (await this.#pool.send(leaderId, PRODUCE, request))?.responses[0]?.partitionResponses[0]
    if (result === undefined)
      throw new Error(`dead-letter partition ${name}-${index} has no leader that responds; check its replicas`)
    if (result.errorCode !== ErrorCode.NONE)
      throw new Error(
        `Produce to dead-letter partition ${name}-${index} failed: ${result.errorMessage ?? errorInfo(result.errorCode).name}`,
      )
  }
}

function* offsetsOf(ranges: readonly AcquiredRange[]): Generator<[offset: number, deliveryCount: number], void> {
  for (const range of ranges)
    for (let offset = range.firstOffset; offset <= range.lastOffset; offset++) yield [offset, range.deliveryCount]
}

function headersOf(
  { groupId, replica, config }: LetterSource,
  offset: number,
  deliveryCount: number,
  path: readonly string[],
) {
  const isExhausted = deliveryCount >= config.deliveryCountLimit
  // The names and values are Kafka's.
  const headers = Object.entries({
    topic: replica.topicName,
    partition: replica.partition,
    offset,
    group: groupId,
    'delivery.count': deliveryCount,
    message: isExhausted ? 'Offset delivery count exceeded the threshold.' : 'Offset rejected by client.',
  }).map(([name, value]) => ({ key: `__dlq.errors.${name}`, value: String(value) }))
  return path.length === 0 ? headers : [...headers, { key: PATH_HEADER, value: path.join(',') }]
}

function maxSizeOf({ key, value, headers = [] }: RecordToEncode): number {
  const bytes = (data: Buffer | string | null): number => (data === null ? 0 : Buffer.byteLength(data))
  return headers.reduce(
    (sum, header) => sum + HEADER_OVERHEAD_BYTES + bytes(header.key) + bytes(header.value),
    RECORD_OVERHEAD_BYTES + bytes(key) + bytes(value),
  )
}

/** Copies of the first records in `ranges`. Those below `endOffset` that are missing were deleted, or can't be decoded. */
async function readOriginals(
  { log }: Partition,
  ranges: readonly OffsetRange[],
): Promise<{ originals: Map<number, Original>; endOffset: number }> {
  const originals = new Map<number, Original>()
  const startOffset = ranges[0]?.firstOffset ?? 0
  if (startOffset < log.logStartOffset) return { originals, endOffset: log.logStartOffset }
  const options = { maxBytes: MAX_BATCH_BYTES, minOneMessage: true, upperBoundOffset: log.highWatermark }
  const read = await new Promise<ReadResult>((resolve) => log.read(startOffset, options, resolve))
  if (!read.ok) throw new Error(read.message)
  try {
    if (read.sizeBytes === 0)
      throw new Error(
        `the source record at offset ${startOffset} is not readable yet, as during a download from tiered storage`,
      )
    let [index, sizeBytes] = [0, 0]
    const isWanted = (offset: number): boolean => {
      while ((ranges[index]?.lastOffset ?? Infinity) < offset) index++
      return offset >= (ranges[index]?.firstOffset ?? Infinity)
    }
    for (const buffer of read.buffers) {
      for (const position of batchPositions(buffer)) {
        if (lastOffset(buffer, position) < (ranges[index]?.firstOffset ?? Infinity)) continue
        for (const cursor of recordsOf(buffer, position, log.config.maxDecompressedBytes)) {
          if (!isWanted(cursor.offset)) continue
          if (sizeBytes >= MAX_BATCH_BYTES) return { originals, endOffset: cursor.offset }
          sizeBytes += cursor.sizeInBytes
          const path = cursor
            .headers(7)
            .find(({ key }) => key === PATH_HEADER)
            ?.value?.toString('latin1', 0, MAX_PATH_BYTES)
          originals.set(cursor.offset, { key: copyOf(cursor.key()), value: copyOf(cursor.value()), path })
        }
      }
    }
    return { originals, endOffset: read.nextOffset }
  } finally {
    releaseAll(read.blocks)
  }
}

/** Ends early in a damaged batch. Clients reject such batches, and their letters must not block the partition. */
function* recordsOf(buffer: Buffer, position: number, maxBytes: number | undefined): Generator<RecordCursor, void> {
  try {
    const cursor = RecordCursor.of(buffer, position, maxBytes)
    while (cursor.next()) yield cursor
  } catch (error) {
    if (!(error instanceof RecordsError)) throw error
  }
}

function copyOf(bytes: Buffer | null): Buffer | null {
  return bytes && Buffer.from(bytes)
}
