/** The state machine of a transactional id, as functions from a state and a request to the next state (T4). */
import { ErrorCode } from '../../protocol/error-codes.ts'
import {
  isPreparing,
  mergeTopics,
  NO_PRODUCER,
  NO_TOPICS,
  ownerOf,
  partitionCount,
  topicsBytes,
  type ProducerIdAndEpoch,
  type TopicPartitions,
  type TransactionMetadata,
} from './transaction-metadata.ts'

/** The epoch above it is reserved for the markers that fence this one. */
export const MAX_CLIENT_EPOCH = 32_766
/** Keeps every record of a transaction within a batch, and within the decoder's limit on array elements. */
const MAX_TOPICS_BYTES = 512 * 1024

export interface TransitionContext {
  readonly nowMs: number
  /** May throw a retriable KafkaError. */
  readonly newProducerId: () => number
  /** Partitions may know later epochs of such an id than the coordinator does (T16). */
  readonly predatesRestore: (producerId: number) => boolean
}

export interface Transition {
  readonly errorCode: ErrorCode
  /** The state to write. It is the current one for a retry, whose answer must be confirmed by a commit (T3). */
  readonly next?: TransactionMetadata
}

export interface InitRequest extends ProducerIdAndEpoch {
  readonly transactionTimeoutMs: number
}

export interface AddRequest extends ProducerIdAndEpoch {
  readonly topics: readonly TopicPartitions[]
  readonly verifyOnly: boolean
}

export interface EndRequest extends ProducerIdAndEpoch {
  readonly committed: boolean
  /** EndTxn 5 and later. */
  readonly bumpsEpoch: boolean
}

const CONCURRENT: Transition = { errorCode: ErrorCode.CONCURRENT_TRANSACTIONS }
const FENCED: Transition = { errorCode: ErrorCode.PRODUCER_FENCED }
const INVALID_STATE: Transition = { errorCode: ErrorCode.INVALID_TXN_STATE }
const UNKNOWN_PRODUCER: Transition = { errorCode: ErrorCode.INVALID_PRODUCER_ID_MAPPING }

/** A request without a producer id comes from a new instance, and fences all earlier ones. */
export function initProducer(
  current: TransactionMetadata | undefined,
  request: InitRequest,
  context: TransitionContext,
): Transition {
  if (current !== undefined) {
    const isRetry = isPrevious(current, request)
    if (request.producerId >= 0 && !isRetry && !isOwner(current, request)) return FENCED
    if (isPreparing(current)) return CONCURRENT
    if (current.state === 'Ongoing') return { ...CONCURRENT, next: prepareWithBump(current, false, request, context) }
    if (isRetry) return moveTo(empty(current, request, context))
  }
  const owner =
    current === undefined || current.producerEpoch >= MAX_CLIENT_EPOCH || context.predatesRestore(current.producerId)
      ? { producerId: context.newProducerId(), producerEpoch: 0 }
      : { producerId: current.producerId, producerEpoch: current.producerEpoch + 1 }
  return moveTo(empty(owner, request, context))
}

export function addPartitions(
  current: TransactionMetadata | undefined,
  request: AddRequest,
  { nowMs }: TransitionContext,
): Transition {
  if (current === undefined || !isOwner(current, request)) return rejectProducer(current, request)
  if (isPreparing(current)) return CONCURRENT
  const topics = mergeTopics([...current.topics, ...request.topics.filter(({ partitions }) => partitions.length > 0)])
  if (partitionCount(topics) === partitionCount(current.topics)) return { errorCode: ErrorCode.NONE }
  if (request.verifyOnly || topicsBytes(topics) > MAX_TOPICS_BYTES)
    return { errorCode: ErrorCode.TRANSACTION_ABORTABLE }
  return moveTo({
    ...current,
    state: 'Ongoing',
    topics,
    previousProducerId: NO_PRODUCER.producerId,
    previousProducerEpoch: NO_PRODUCER.producerEpoch,
    startedAtMs: current.state === 'Ongoing' ? current.startedAtMs : nowMs,
    updatedAtMs: nowMs,
  })
}

export function endTransaction(
  current: TransactionMetadata | undefined,
  request: EndRequest,
  context: TransitionContext,
): Transition {
  if (current === undefined) return UNKNOWN_PRODUCER
  const { committed, bumpsEpoch } = request
  const isSameOutcome = current.state.endsWith(committed ? 'Commit' : 'Abort')
  if (isPrevious(current, request)) {
    // Before version 5 the response can't carry the new epoch, but a commit that happened must not be reported as failed.
    if (isSameOutcome && (bumpsEpoch || committed)) return moveTo(current)
    // A commit after a timeout is fenced: Kafka Streams recovers from that, while INVALID_TXN_STATE ends its thread.
    return bumpsEpoch && !committed && current.state !== 'Empty' ? INVALID_STATE : FENCED
  }
  if (!isOwner(current, request)) return rejectProducer(current, request)
  if (current.state === 'Ongoing') {
    return moveTo(
      bumpsEpoch ? prepareWithBump(current, committed, request, context) : prepare(current, committed, context),
    )
  }
  if (bumpsEpoch && !committed) {
    // The client can't know whether a Produce is still on its way to start a transaction. The bump fences it.
    if (isPreparing(current)) return CONCURRENT
    return moveTo(prepareWithBump({ ...current, startedAtMs: context.nowMs }, false, request, context))
  }
  const isRetry = isSameOutcome && (!bumpsEpoch || current.transactionVersion < 2)
  return isRetry ? moveTo(current) : INVALID_STATE
}

/** The producer may recover with its old epoch (KIP-360). */
export function timeOut(current: TransactionMetadata, context: TransitionContext): TransactionMetadata {
  return prepareWithBump(current, false, current, context)
}

export function complete(current: TransactionMetadata, { nowMs }: TransitionContext): TransactionMetadata {
  const state = current.state === 'PrepareCommit' ? 'CompleteCommit' : 'CompleteAbort'
  return { ...current, ...ownerOf(current), nextProducerId: -1, state, topics: NO_TOPICS, updatedAtMs: nowMs }
}

function empty(owner: ProducerIdAndEpoch, request: InitRequest, { nowMs }: TransitionContext): TransactionMetadata {
  return {
    producerId: owner.producerId,
    producerEpoch: owner.producerEpoch,
    previousProducerId: request.producerId,
    previousProducerEpoch: request.producerEpoch,
    nextProducerId: -1,
    state: 'Empty',
    timeoutMs: request.transactionTimeoutMs,
    topics: NO_TOPICS,
    startedAtMs: -1,
    updatedAtMs: nowMs,
    transactionVersion: 0,
  }
}

function prepare(current: TransactionMetadata, isCommit: boolean, { nowMs }: TransitionContext): TransactionMetadata {
  return { ...current, state: isCommit ? 'PrepareCommit' : 'PrepareAbort', updatedAtMs: nowMs, transactionVersion: 0 }
}

function prepareWithBump(
  current: TransactionMetadata,
  isCommit: boolean,
  previous: ProducerIdAndEpoch,
  context: TransitionContext,
): TransactionMetadata {
  return {
    ...prepare(current, isCommit, context),
    producerEpoch: current.producerEpoch + 1,
    previousProducerId: previous.producerId,
    previousProducerEpoch: previous.producerEpoch,
    nextProducerId: current.producerEpoch >= MAX_CLIENT_EPOCH ? context.newProducerId() : -1,
    transactionVersion: 2,
  }
}

function moveTo(next: TransactionMetadata): Transition {
  return { errorCode: ErrorCode.NONE, next }
}

function isOwner(current: TransactionMetadata, { producerId, producerEpoch }: ProducerIdAndEpoch): boolean {
  const owner = ownerOf(current)
  return producerId === owner.producerId && producerEpoch === owner.producerEpoch
}

function isPrevious(current: TransactionMetadata, { producerId, producerEpoch }: ProducerIdAndEpoch): boolean {
  return producerId >= 0 && producerId === current.previousProducerId && producerEpoch === current.previousProducerEpoch
}

function rejectProducer(current: TransactionMetadata | undefined, { producerId }: ProducerIdAndEpoch): Transition {
  const isKnown = producerId >= 0 && (producerId === current?.producerId || producerId === current?.previousProducerId)
  return isKnown ? FENCED : UNKNOWN_PRODUCER
}
