/** A `read_committed` consumer that records in the history what it reads. */
import { ErrorCode } from '../../broker/protocol/error-codes.ts'
import { readEndTransactionMarker } from '../../broker/protocol/records/control-record.ts'
import * as recordBatch from '../../broker/protocol/records/record-batch.ts'
import { decodeRecords } from '../../broker/protocol/records/record.ts'
import type { SimClient } from '../client.ts'
import * as apis from './apis.ts'
import { GROUP, INPUT, type TransactionContext } from './context.ts'
import type { CommittedRead } from './history.ts'

export class SimConsumer {
  readonly client: SimClient
  readonly #context: TransactionContext

  constructor(context: TransactionContext) {
    this.#context = context
    this.client = context.newClient()
  }

  /** From a leader or a follower; undefined if it fails. Below the log start it returns an empty range at the log start. */
  async fetch(
    brokerId: number,
    topic: string,
    fetchOffset: number,
    maxBytes = 2000,
  ): Promise<CommittedRead | undefined> {
    const { history, ledger, brokers } = this.#context
    const topics = [{ topic, partitions: [{ partition: 0, fetchOffset, partitionMaxBytes: maxBytes }] }]
    const body = {
      maxWaitMs: 100,
      minBytes: 1,
      maxBytes,
      isolationLevel: 1,
      sessionId: 0,
      sessionEpoch: -1,
      topics,
      forgottenTopicsData: [],
      rackId: '',
    }
    const outcome = await this.client.call(brokerId, apis.fetch, body, ({ responses }) => {
      const found = responses[0]?.partitions[0]
      if (found?.errorCode === ErrorCode.OFFSET_OUT_OF_RANGE) return 'out of range'
      if (found?.errorCode !== ErrorCode.NONE) return undefined
      const read = {
        topic,
        brokerId,
        ...dropAborted(found.records ?? Buffer.alloc(0), found.abortedTransactions ?? [], fetchOffset),
      }
      const topicId = brokers[brokerId]?.broker?.replicas.partition(topic, 0)?.topicId
      if (topicId !== undefined)
        for (const [offset, value] of read.values) ledger.read({ topicId, partition: 0 }, offset, value)
      history.read(read)
      return read
    })
    if (outcome !== 'out of range') return outcome
    const startOffset = await this.client.logStartOffset(brokerId, topic, 0)
    if (startOffset === undefined || startOffset <= fetchOffset) return undefined
    return { topic, brokerId, startOffset, endOffset: startOffset, values: new Map() }
  }

  /** The next input of the group. */
  async poll(): Promise<CommittedRead> {
    for (;;) {
      const read = await this.fetch(this.client.anyBroker(), INPUT, await this.stableOffset())
      if (read !== undefined) return read
      await this.client.sleep(300)
    }
  }

  /** Waits until the group's offset is not pending. */
  async stableOffset(): Promise<number> {
    for (;;) {
      const brokerId = await this.client.coordinator(GROUP)
      const offset = brokerId === undefined ? undefined : await this.fetchOffset(brokerId, true)
      if (offset !== undefined) return offset
      await this.client.sleep(700)
    }
  }

  /** Undefined if it fails. */
  async fetchOffset(brokerId: number, requireStable: boolean): Promise<number | undefined> {
    const request = { groupId: GROUP, topics: [{ name: INPUT, partitionIndexes: [0] }], requireStable }
    const found = await this.client.call(brokerId, apis.offsetFetch, request, ({ errorCode, topics }) =>
      errorCode === ErrorCode.NONE ? topics[0]?.partitions[0] : undefined,
    )
    return found?.errorCode === ErrorCode.NONE ? Math.max(0, Number(found.committedOffset)) : undefined
  }
}

/** As Kafka's consumer: a producer's batches are dropped from a listed first offset up to its next abort marker. */
export function dropAborted(
  buffer: Buffer,
  aborted: readonly { readonly producerId: number; readonly firstOffset: number }[],
  startOffset: number,
): Omit<CommittedRead, 'topic' | 'brokerId'> {
  const upcoming = new Set(aborted)
  const aborting = new Set<number>()
  const values = new Map<number, string>()
  let endOffset = startOffset
  for (const position of recordBatch.batchPositions(buffer)) {
    endOffset = recordBatch.nextOffset(buffer, position)
    for (const txn of upcoming) if (txn.firstOffset < endOffset && upcoming.delete(txn)) aborting.add(txn.producerId)
    const producerId = recordBatch.producerId(buffer, position)
    if (recordBatch.isControlBatch(buffer, position)) {
      if (readEndTransactionMarker(buffer, position)?.marker.type === 'ABORT') aborting.delete(producerId)
    } else if (!aborting.has(producerId)) {
      for (const { offset, value } of decodeRecords(buffer, position))
        if (offset >= startOffset) values.set(offset, String(value))
    }
  }
  return { startOffset, endOffset, values }
}
