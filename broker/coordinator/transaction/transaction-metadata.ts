/** The state of one transactional id (KIP-98). Immutable: each record of the transaction log holds all of it. */

/** The index is the status in the transaction log. */
export const TRANSACTION_STATES = [
  'Empty',
  'Ongoing',
  'PrepareCommit',
  'PrepareAbort',
  'CompleteCommit',
  'CompleteAbort',
] as const
export type TransactionState = (typeof TRANSACTION_STATES)[number]

export interface ProducerIdAndEpoch {
  readonly producerId: number
  readonly producerEpoch: number
}

export interface TransactionalProducer extends ProducerIdAndEpoch {
  readonly transactionalId: string
}

export interface TopicPartitions {
  readonly name: string
  readonly partitions: readonly number[]
}

export interface TransactionMetadata extends ProducerIdAndEpoch {
  readonly state: TransactionState
  /** The id and epoch before the last bump, with which their owner may retry; -1 once it is fenced or has moved on. */
  readonly previousProducerId: number
  readonly previousProducerEpoch: number
  /** Replaces an id whose epochs are exhausted, once the markers are written; otherwise -1. */
  readonly nextProducerId: number
  readonly timeoutMs: number
  readonly topics: readonly TopicPartitions[]
  /** Wall clock; -1 before the first transaction. */
  readonly startedAtMs: number
  readonly updatedAtMs: number
  /** 2 if ending the transaction bumped the epoch (KIP-890), otherwise 0. */
  readonly transactionVersion: number
}

export const NO_PRODUCER: ProducerIdAndEpoch = { producerId: -1, producerEpoch: -1 }
export const NO_TOPICS: readonly TopicPartitions[] = []

export function isPreparing({ state }: TransactionMetadata): boolean {
  return state === 'PrepareCommit' || state === 'PrepareAbort'
}

/** The id and epoch that the producer is to use next. */
export function ownerOf({ producerId, producerEpoch, nextProducerId }: TransactionMetadata): ProducerIdAndEpoch {
  return nextProducerId < 0 ? { producerId, producerEpoch } : { producerId: nextProducerId, producerEpoch: 0 }
}

export function mergeTopics(topics: readonly TopicPartitions[]): TopicPartitions[] {
  return [...Map.groupBy(topics, ({ name }) => name)].map(([name, group]) => ({
    name,
    partitions: [...new Set(group.flatMap(({ partitions }) => partitions))],
  }))
}

export function partitionCount(topics: readonly TopicPartitions[]): number {
  return topics.reduce((count, { partitions }) => count + partitions.length, 0)
}

/** An estimate of their size in memory, and an upper bound of their size in a record. */
export function topicsBytes(topics: readonly TopicPartitions[]): number {
  return topics.reduce((bytes, { name, partitions }) => bytes + 64 + name.length + 8 * partitions.length, 0)
}
