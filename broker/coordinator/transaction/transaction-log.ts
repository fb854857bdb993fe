/** The records of `__transaction_state`, in Kafka's format: key and value each start with an int16, the type and the version. */
import { decodeMessage } from '../../protocol/codec.ts'
import {
  array,
  data,
  FIRST_PRIVATE_TAG,
  int16,
  int32,
  int64,
  int8,
  string,
  type Decoded,
} from '../../protocol/schema.ts'
import { Reader } from '../../protocol/wire/reader.ts'
import type { RecordSerde } from '../runtime/coordinator-shard.ts'
import { decodeVersioned, encodePrefixed } from '../runtime/record-codec.ts'
import { NO_TOPICS, TRANSACTION_STATES, type TransactionMetadata } from './transaction-metadata.ts'

export interface TransactionRecord {
  readonly transactionalId: string
  /** Undefined in a tombstone. */
  readonly metadata: TransactionMetadata | undefined
}

const KEY_TYPE = 0
const VALUE_VERSION = 1

export const transactionLogKey = data({
  name: 'TransactionLogKey',
  versions: '0',
  fields: { transactionalId: string('0') },
})

export const transactionLogValue = data({
  name: 'TransactionLogValue',
  versions: '0-1',
  flexible: '1+',
  fields: {
    producerId: int64('0+'),
    previousProducerId: int64('1+', { default: -1, tag: 0 }),
    nextProducerId: int64('1+', { default: -1, tag: 1 }),
    producerEpoch: int16('0+'),
    nextProducerEpoch: int16('1+', { default: -1, tag: 3 }),
    transactionTimeoutMs: int32('0+'),
    transactionStatus: int8('0+'),
    transactionPartitions: array('0+', { topic: string('0+'), partitionIds: array('0+', 'int32') }, { nullable: true }),
    transactionLastUpdateTimestampMs: int64('0+'),
    transactionStartTimestampMs: int64('0+'),
    clientTransactionVersion: int16('1+', { tag: 2 }),
    previousProducerEpoch: int16('1+', {
      default: -1,
      tag: FIRST_PRIVATE_TAG,
      about: 'Lets a retry survive a failover (T4).',
    }),
  },
})
type TransactionLogValue = Decoded<typeof transactionLogValue>

export const transactionRecordSerde: RecordSerde<TransactionRecord> = {
  encode: ({ transactionalId, metadata }) => ({
    key: encodePrefixed(KEY_TYPE, transactionLogKey, 0, { transactionalId }),
    value:
      metadata === undefined
        ? null
        : encodePrefixed(VALUE_VERSION, transactionLogValue, VALUE_VERSION, valueOf(metadata)),
  }),

  decode({ records, keyStart, keyLength, valueStart, valueLength }) {
    if (keyLength < 0) return undefined
    const key = new Reader(records, keyStart, keyStart + keyLength)
    if (key.int16() !== KEY_TYPE) return undefined
    const { transactionalId } = decodeMessage(transactionLogKey, 0, key)
    if (valueLength < 0) return { transactionalId, metadata: undefined }
    const value = decodeVersioned(transactionLogValue, new Reader(records, valueStart, valueStart + valueLength))
    return { transactionalId, metadata: metadataOf(value) }
  },
}

function valueOf(metadata: TransactionMetadata): TransactionLogValue {
  return {
    producerId: metadata.producerId,
    producerEpoch: metadata.producerEpoch,
    previousProducerId: metadata.previousProducerId,
    previousProducerEpoch: metadata.previousProducerEpoch,
    nextProducerId: metadata.nextProducerId,
    nextProducerEpoch: -1,
    transactionTimeoutMs: metadata.timeoutMs,
    transactionStatus: TRANSACTION_STATES.indexOf(metadata.state),
    transactionPartitions: metadata.topics.map(({ name, partitions }) => ({ topic: name, partitionIds: partitions })),
    transactionLastUpdateTimestampMs: metadata.updatedAtMs,
    transactionStartTimestampMs: metadata.startedAtMs,
    clientTransactionVersion: metadata.transactionVersion,
  }
}

function metadataOf(value: TransactionLogValue): TransactionMetadata {
  const state = TRANSACTION_STATES[value.transactionStatus]
  if (state === undefined) throw new RangeError(`unknown transaction status ${value.transactionStatus}`)
  return {
    producerId: value.producerId,
    producerEpoch: value.producerEpoch,
    previousProducerId: value.previousProducerId,
    previousProducerEpoch: value.previousProducerEpoch,
    nextProducerId: value.nextProducerId,
    state,
    timeoutMs: value.transactionTimeoutMs,
    topics:
      value.transactionPartitions?.map(({ topic, partitionIds }) => ({ name: topic, partitions: partitionIds })) ??
      NO_TOPICS,
    startedAtMs: value.transactionStartTimestampMs,
    updatedAtMs: value.transactionLastUpdateTimestampMs,
    transactionVersion: value.clientTransactionVersion,
  }
}
