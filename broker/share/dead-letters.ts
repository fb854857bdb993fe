/**
 * Writes dead letters (KIP-1191) with Produce requests, also to this broker, so they pass every check that a client's records
 * do. A letter is written at least once.
 */
import { releaseAll } from '../../common/block-pool.ts'
import type { Clock } from '../../common/clock.ts'
import type { Logger } from '../../common/logger.ts'
import type { ShareGroupConfig } from '../../config/group-configs.ts'
import type { BrokerConfig } from '../../config/resolve.ts'
import type { MetadataCache } from '../metadata/metadata-cache.ts'
import type { PeerPool } from '../peers/peer-pool.ts'
import { ErrorCode, errorInfo } from '../protocol/error-codes.ts'
import { produceApi } from '../protocol/messages/00-produce.ts'
import type { DeadLetterWriter } from '../protocol/messages/dead-letter-writer.ts'
import { encodeBatch, type RecordToEncode } from '../protocol/records/encode-batch.ts'
import { batchPositions, lastOffset, RECORD_BATCH_OVERHEAD } from '../protocol/records/record-batch.ts'
import { RecordCursor } from '../protocol/records/record.ts'
import { RecordsError } from '../protocol/records/records-error.ts'
import type { Partition } from '../replication/partition.ts'
import type { ReadResult } from '../storage/log/log-types.ts'
import type { OffsetRange } from './acknowledgements.ts'
import { isDeadLetterTopic, OPT_IN_CONFIG } from './dead-letter-topic.ts'
import type { PendingRange } from './delivery-state.ts'

export interface DeadLettersOptions {
  readonly metadata: MetadataCache
  readonly config: () => BrokerConfig
  /** By the ACLs in force now. Undefined without security. */
  readonly mayWrite: ((writer: DeadLetterWriter, topicName: string) => boolean) | undefined
  /** With the broker's defaults. Resolves with the reason if it fails. */
  readonly createTopic: (name: string, configs: Readonly<Record<string, string>>) => Promise<string | undefined>
  readonly clock: Clock
  readonly logger: Logger
}

export interface LetterSource {
  readonly groupId: string
  readonly replica: Partition
  /** The dead-letter topic. */
  readonly topicName: string
  readonly config: ShareGroupConfig
  readonly writer: DeadLetterWriter | null
}

export interface WrittenLetters {
  /** Of the records that were given, those below it are done; at least one is. */
  readonly endOffset: number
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
  async write(source: LetterSource, ranges: readonly PendingRange[]): Promise<WrittenLetters> {
    const { metadata, config, clock, logger } = this.#options
    const { groupId, replica, topicName } = source
    const { copiesDeadLetters } = source.config
    const partition = replica.partition % (await this.#checkedPartitionCount(source))
    const isLetter = isDeadLetterTopic(metadata, replica.topicName)
    const read = isLetter || copiesDeadLetters ? await readOriginals(replica, ranges) : undefined
    const topicConfig = config().topic(metadata.topicConfig(topicName))
    const maxBytes = Number(topicConfig.text('max.message.bytes'))
    const needsKeys = topicConfig.text('cleanup.policy').includes('compact')
    const letters: RecordToEncode[] = []
    let [sizeBytes, endOffset, uncopiedCount] = [RECORD_BATCH_OVERHEAD, 0, 0]
    for (const [offset, range] of offsetsOf(ranges)) {
      if (offset >= (read?.endOffset ?? Infinity)) break
      const original = read?.originals.get(offset)
      const path = isLetter ? [...(original?.path?.split(',') ?? []), replica.topicName] : []
      // The topic has this record already. Another letter could go round for ever (Q14).
      if (!path.includes(topicName)) {
        const bare = {
          timestamp: clock.wallMs(),
          // A compacted topic refuses a record without a key, and would take one without a value for a tombstone.
          key: needsKeys ? `${groupId}:${replica.topicName}:${replica.partition}:${offset}` : null,
          value: needsKeys ? '' : null,
          headers: headersOf(source, offset, range, path),
        }
        const copy =
          copiesDeadLetters &&
          original &&
          (original.key === null ? { ...bare, value: original.value ?? bare.value } : { ...bare, ...original })
        const letter = copy && RECORD_BATCH_OVERHEAD + maxSizeOf(copy) <= maxBytes ? copy : bare
        sizeBytes += maxSizeOf(letter)
        if (letters.length > 0 && sizeBytes > Math.min(maxBytes, MAX_BATCH_BYTES)) break
        letters.push(letter)
        if (copiesDeadLetters && letter === bare) uncopiedCount++
      }
      endOffset = offset + 1
    }
    if (letters.length > 0) await this.#produce(topicName, partition, encodeBatch({ records: letters }))
    if (uncopiedCount > 0)
      logger.warn(
        { groupId, partition: replica.key, topic: topicName, count: uncopiedCount, endOffset },
        "wrote dead letters without the records' keys and values, which were deleted, corrupt or too large; check the source topic's retention and the dead-letter topic's max.message.bytes",
      )
    return { endOffset, letterCount: letters.length }
  }

  /** Creates the topic if the cluster allows that. */
  async #checkedPartitionCount({ topicName, writer }: LetterSource): Promise<number> {
    const { metadata, config, mayWrite, createTopic } = this.#options
    const prefix = config().get('errors.deadletterqueue.topic.name.prefix')
    if (!topicName.startsWith(prefix))
      throw new Error(
        `dead-letter topic ${topicName} must start with "${prefix}"; change the group's errors.deadletterqueue.topic.name`,
      )
    if (mayWrite !== undefined) {
      if (writer === null)
        throw new Error('no member is known whose ACLs could be checked; start a consumer of the group')
      if (!mayWrite(writer, topicName))
        throw new Error(
          `User:${writer.user} may not write to dead-letter topic ${topicName}; grant the group's members Write on it`,
        )
    }
    const mayCreate =
      metadata.topic(topicName) === undefined && config().get('errors.deadletterqueue.auto.create.topics.enable')
    const failure = mayCreate ? await createTopic(topicName, { [OPT_IN_CONFIG]: 'true' }) : undefined
    const count = metadata.listedTopic(topicName)?.partitions.size ?? 0
    if (count === 0 && failure !== undefined)
      throw new Error(`could not create dead-letter topic ${topicName}: ${failure}`)
    if (count === 0)
      throw new Error(`dead-letter topic ${topicName} does not exist; create it with ${OPT_IN_CONFIG}=true`)
    if (!isDeadLetterTopic(metadata, topicName))
      throw new Error(`topic ${topicName} does not accept dead letters; set ${OPT_IN_CONFIG}=true on it`)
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

function* offsetsOf(ranges: readonly PendingRange[]): Generator<[offset: number, range: PendingRange], void> {
  for (const range of ranges)
    for (let offset = range.firstOffset; offset <= range.lastOffset; offset++) yield [offset, range]
}

function headersOf(
  { groupId, replica }: LetterSource,
  offset: number,
  { deliveryCount, isExhausted }: PendingRange,
  path: readonly string[],
) {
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
  const options = {
    maxBytes: MAX_BATCH_BYTES,
    minOneMessage: true,
    upperBoundOffset: log.highWatermark,
    acceptsAnyEpoch: true,
  }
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
