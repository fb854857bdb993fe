/**
 * The transaction coordinator of a broker: validates requests and routes them to the shard of their transactional id.
 * Requests reject with KafkaError when they are malformed or no shard can answer; the shard's own refusals are replies.
 */
import type { Clock } from '../../../common/clock.ts'
import type { Logger } from '../../../common/logger.ts'
import type { Timers } from '../../../common/timers.ts'
import type { BrokerConfig } from '../../../config/resolve.ts'
import { TRANSACTION_STATE_TOPIC } from '../../../crds/types/topic.ts'
import type { MetadataCache } from '../../metadata/metadata-cache.ts'
import { predatesRestore, type ProducerIdAllocator } from '../../metadata/producer-id-allocator.ts'
import { ErrorCode, KafkaError } from '../../protocol/error-codes.ts'
import type { ClientSignal } from '../../replication/fetch/client-signal.ts'
import type { ReplicaManager } from '../../replication/replica-manager.ts'
import { groupPartition } from '../group/group-coordinator.ts'
import { CoordinatorRuntime, type CoordinatorStats } from '../runtime/coordinator-runtime.ts'
import type { MarkerSender } from './marker-sender.ts'
import { transactionRecordSerde, type TransactionRecord } from './transaction-log.ts'
import type { TransactionalProducer, TransactionMetadata } from './transaction-metadata.ts'
import { TransactionShard, type Decide, type TransactionReply, type TransactionStats } from './transaction-shard.ts'
import {
  addPartitions,
  endTransaction,
  initProducer,
  type AddRequest,
  type EndRequest,
  type InitRequest,
} from './transitions.ts'
import { NO_PRODUCER } from './transaction-metadata.ts'

export interface TransactionCoordinatorOptions {
  readonly brokerId: number
  readonly metadata: MetadataCache
  readonly replicas: ReplicaManager
  readonly markers: MarkerSender
  readonly producerIds: ProducerIdAllocator
  /** Whether `transaction.version` is finalized (T15). */
  readonly isEnabled: () => boolean
  readonly maxSizeBytes: () => number
  readonly config: () => BrokerConfig
  readonly clock: Clock
  readonly timers: Timers
  readonly logger: Logger
}

const COMMIT_TIMEOUT_MS = 5000
/** How long a request waits for the previous transaction's markers before it gets CONCURRENT_TRANSACTIONS. */
const HOLD_MS = 100
/** The longest string that a record's key holds. */
const MAX_ID_BYTES = 32_767

export class TransactionCoordinator {
  readonly stats: TransactionStats = { commits: 0, aborts: 0, timeouts: 0 }
  readonly #options: TransactionCoordinatorOptions
  readonly #runtime: CoordinatorRuntime<TransactionShard, TransactionRecord>
  /** Outlives the Topic resource. */
  #partitionCount: number | undefined

  constructor(options: TransactionCoordinatorOptions) {
    this.#options = options
    const ids = {
      newProducerId: () => options.producerIds.nextNow(),
      predatesRestore: (id: number) => predatesRestore(id, options.metadata.cluster?.spec.nextProducerId ?? 0),
    }
    this.#runtime = new CoordinatorRuntime({
      ...options,
      topicName: TRANSACTION_STATE_TOPIC,
      serde: transactionRecordSerde,
      mayBeReplaced: (partition) => partition.mayBeReplaced,
      createShard: (timer, { leaderEpoch }) =>
        new TransactionShard({ ...options, ...ids, timer, coordinatorEpoch: leaderEpoch, stats: this.stats }),
    })
  }

  start(): void {
    this.#runtime.start()
  }

  close(): void {
    this.#runtime.close()
  }

  get isEnabled(): boolean {
    return this.#options.isEnabled()
  }

  /** The loaded shards. Their state may not be committed yet. */
  get shards(): TransactionShard[] {
    return Array.from(this.#runtime.shards(), ([, shard]) => shard)
  }

  get runtimeStats(): Readonly<CoordinatorStats> {
    return this.#runtime.stats
  }

  get sizeBytes(): number {
    return this.shards.reduce((sum, shard) => sum + shard.sizeBytes, 0)
  }

  /** At this size new transactional ids are refused. */
  get maxSizeBytes(): number {
    return this.#options.maxSizeBytes()
  }

  /** Errors: COORDINATOR_NOT_AVAILABLE. */
  checkEnabled(): void {
    if (this.isEnabled) return
    const message = 'Transactions are off until all brokers are upgraded and transaction.version is finalized.'
    throw new KafkaError(ErrorCode.COORDINATOR_NOT_AVAILABLE, message)
  }

  /** The broker that coordinates an id, if any does. */
  coordinatorOf(transactionalId: string): number | undefined {
    const partition = this.#partitionOf(transactionalId)
    if (partition === undefined) return undefined
    const leader = this.#options.metadata.partition(TRANSACTION_STATE_TOPIC, partition)?.leader
    return leader === undefined || leader < 0 ? undefined : leader
  }

  async initProducerId(request: InitRequest & TransactionalProducer, signal: ClientSignal): Promise<TransactionReply> {
    const { transactionalId, transactionTimeoutMs, producerId, producerEpoch } = request
    checkTransactionalId(transactionalId)
    if ((producerId === -1) !== (producerEpoch === -1)) throw new KafkaError(ErrorCode.INVALID_REQUEST)
    // No producer ever had such an id or epoch, and the transaction log must not record it.
    if (producerId < -1 || producerEpoch < -1 || !Number.isSafeInteger(producerId))
      return { ...NO_PRODUCER, errorCode: ErrorCode.PRODUCER_FENCED, coordinatorEpoch: -1 }
    if (transactionTimeoutMs <= 0 || transactionTimeoutMs > this.#options.config().get('transaction.max.timeout.ms')) {
      throw new KafkaError(ErrorCode.INVALID_TRANSACTION_TIMEOUT)
    }
    const decide: Decide = (current, context) =>
      current === undefined && !this.#admitsNewId()
        ? { errorCode: ErrorCode.POLICY_VIOLATION }
        : initProducer(current, request, context)
    const reply = await this.#apply(transactionalId, decide)
    if (reply.errorCode !== ErrorCode.CONCURRENT_TRANSACTIONS) return reply
    return this.#applyAfterMarkers(transactionalId, signal, decide)
  }

  /** Adds or verifies all of the partitions, or none. */
  addPartitions(request: AddRequest & TransactionalProducer, signal: ClientSignal): Promise<TransactionReply> {
    const decide: Decide = (current, context) => addPartitions(current, request, context)
    if (request.verifyOnly) return this.#apply(request.transactionalId, decide)
    return this.#applyAfterMarkers(request.transactionalId, signal, decide)
  }

  /** Resolves once the decision is committed; the markers follow. */
  endTransaction(request: EndRequest & TransactionalProducer): Promise<TransactionReply> {
    return this.#apply(request.transactionalId, (current, context) => endTransaction(current, request, context))
  }

  async describe(transactionalId: string): Promise<TransactionMetadata | undefined> {
    return this.#runtime.read(this.#route(transactionalId), COMMIT_TIMEOUT_MS, (shard) =>
      shard.transactions.get(transactionalId),
    )
  }

  /** All ids that this broker coordinates. Never a partial list: a missing transaction would be taken for a hanging one. */
  async list(): Promise<(readonly [transactionalId: string, metadata: TransactionMetadata])[]> {
    const { metadata, brokerId } = this.#options
    const reads = [...(metadata.topic(TRANSACTION_STATE_TOPIC)?.partitions ?? [])]
      .filter(([, { leader }]) => leader === brokerId)
      .map(([partition]) => this.#runtime.read(partition, COMMIT_TIMEOUT_MS, (shard) => [...shard.transactions]))
    try {
      return (await Promise.all(reads)).flat()
    } catch (cause) {
      if (!(cause instanceof KafkaError) || !cause.retriable) throw cause
      throw new KafkaError(ErrorCode.COORDINATOR_LOAD_IN_PROGRESS, undefined, { cause })
    }
  }

  async #apply(transactionalId: string, decide: Decide): Promise<TransactionReply> {
    const partition = this.#route(transactionalId)
    const reply = await this.#runtime.write(partition, COMMIT_TIMEOUT_MS, (shard) =>
      shard.apply(transactionalId, decide),
    )
    // A coordinator that is cut off stays in Prepare, and its client would never look for the new one.
    if (reply.errorCode === ErrorCode.CONCURRENT_TRANSACTIONS && this.#runtime.mayBeReplaced(partition)) {
      throw new KafkaError(ErrorCode.NOT_COORDINATOR)
    }
    return reply
  }

  async #applyAfterMarkers(transactionalId: string, signal: ClientSignal, decide: Decide): Promise<TransactionReply> {
    const completed = this.#runtime.shard(this.#route(transactionalId))?.whenCompleted(transactionalId, HOLD_MS)
    if (completed !== undefined) {
      await completed
      if (signal.isClosed) throw new KafkaError(ErrorCode.CONCURRENT_TRANSACTIONS)
    }
    return this.#apply(transactionalId, decide)
  }

  #admitsNewId(): boolean {
    const { sizeBytes, maxSizeBytes } = this
    if (sizeBytes < maxSizeBytes) return true
    const message =
      'refused a new transactional id; raise ottla.transaction.state.bytes.max or lower transactional.id.expiration.ms'
    this.#options.logger.warn({ sizeBytes, maxSizeBytes }, message)
    return false
  }

  #route(transactionalId: string): number {
    checkTransactionalId(transactionalId)
    this.checkEnabled()
    const partition = this.#partitionOf(transactionalId)
    if (partition === undefined) throw new KafkaError(ErrorCode.COORDINATOR_NOT_AVAILABLE)
    return partition
  }

  /** Kafka hashes transactional ids as it hashes group ids. */
  #partitionOf(transactionalId: string): number | undefined {
    this.#partitionCount =
      this.#options.metadata.topicResource(TRANSACTION_STATE_TOPIC)?.spec.partitions ?? this.#partitionCount
    return this.#partitionCount === undefined ? undefined : groupPartition(transactionalId, this.#partitionCount)
  }
}

/** Errors: INVALID_REQUEST. */
export function checkTransactionalId(transactionalId: string): void {
  if (transactionalId !== '' && Buffer.byteLength(transactionalId) <= MAX_ID_BYTES) return
  throw new KafkaError(ErrorCode.INVALID_REQUEST, `A transactional id must have 1 to ${MAX_ID_BYTES} bytes.`)
}
