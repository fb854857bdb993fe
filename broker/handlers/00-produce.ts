/**
 * Produce, versions 0 to 13. Phase one, when called: all records are validated, given offsets and queued for writing, in
 * the order of the connection's requests. Phase two, later: the response, once they are acknowledged.
 * Large compressed batches wait for a thread first (see `validated-produce.ts`).
 * A batch that opens a transaction waits for its coordinator first (see `transactional-produce.ts`).
 * Versions 0 to 2 are advertised, and refused before they get here (see `legacy-produce.ts`).
 */
import { ErrorCode } from '../protocol/error-codes.ts'
import { produceApi, type ProduceRequest, type ProduceResponseInput } from '../protocol/messages/00-produce.ts'
import { appendToPartition, type PartitionRecords } from '../replication/produce/append-partition.ts'
import { FollowerStalls } from '../replication/produce/follower-stalls.ts'
import { PendingProduce } from '../replication/produce/pending-produce.ts'
import { ProduceResults, type Refusal } from '../replication/produce/produce-results.ts'
import { RefusedBatches } from '../replication/produce/refused-batches.ts'
import { defineApi, type ApiHandler, type Reply, type RequestContext } from '../network/api-handler.ts'
import type { BrokerContext } from './support/broker-context.ts'
import { ProduceReply, responseOf } from './support/produce-reply.ts'
import { FIRST_VERSION_WITH_TOPIC_IDS } from './support/topic-ids.ts'
import { isTransactionalBatch, produceInTransaction } from './support/transactional-produce.ts'
import { validateThen } from './support/validated-produce.ts'

const EMPTY = Buffer.alloc(0)

/** A request's entry for a partition. Once it is appended, only its index stays, so that no object outlives this turn of the event loop. */
type Entry = ProduceRequest['topicData'][number]['partitionData'][number] | number

export function produceHandler(broker: BrokerContext): ApiHandler {
  const dependencies = { timers: broker.timers, stalls: new FollowerStalls() }
  const refusedBatches = new RefusedBatches()

  const handle = (
    request: ProduceRequest,
    context: RequestContext<ProduceResponseInput>,
  ): Reply<ProduceResponseInput> => {
    const batches = batchesOf(request, context.apiVersion, broker)
    const refusal = refusalOf(request, broker)
    if (refusal !== undefined) {
      for (const batch of batches) refusedBatches.refused(batch, refusal)
      return refuseAll(request, context, refusal)
    }
    validateThen(broker, batches, context, () => append(request, batches, context))
    return context.pending
  }

  const append = (
    request: ProduceRequest,
    batches: readonly PartitionRecords[],
    context: RequestContext<ProduceResponseInput>,
  ): void => {
    const { transactionalId, timeoutMs } = request
    const produce = new PendingProduce(dependencies, batches.length, request.acks)
    const reply = new ProduceReply(broker, request, context)
    if (transactionalId !== null) {
      const appended = produceInTransaction(broker, { transactionalId, batches, produce }, context)
      context.trackAppend(detachRecords(request))
      void appended.then(produce.wait.bind(produce, timeoutMs, reply))
      return
    }
    let slot = 0
    for (const batch of batches) appendInOrder(batch, context.apiVersion, produce, slot++)
    context.trackAppend(detachRecords(request))
    for (const { partitionData } of request.topicData) keepIndexes(partitionData as Entry[])
    produce.wait(timeoutMs, reply)
  }

  const appendInOrder = (batch: PartitionRecords, version: number, produce: PendingProduce, slot: number): void => {
    const { results } = produce
    const earlier = refusedBatches.refusalFor(batch)
    if (earlier !== undefined) {
      results.refused(slot, batch.partition, earlier)
      return
    }
    appendToPartition(batch, version, produce, slot)
    const refusal = results.refusalAt(slot)
    if (refusal === undefined) refusedBatches.appended(batch)
    else results.replaceRefusal(slot, refusedBatches.refused(batch, refusal))
  }

  const refuseAll = (
    request: ProduceRequest,
    context: RequestContext,
    refusal: Refusal,
  ): ProduceResponseInput | null => {
    const entries = request.topicData.flatMap(({ partitionData }) => partitionData)
    const results = new ProduceResults(entries.length)
    for (const [slot, entry] of entries.entries()) results.refused(slot, indexOf(entry), refusal)
    return responseOf(broker, request, context, results)
  }

  return defineApi(produceApi, {
    versions: [0, 13],
    isPipelined: true,
    handle,
    errorResponse: (request, errorCode, message, context) => refuseAll(request, context, { errorCode, message }),
  })
}

function batchesOf({ topicData }: ProduceRequest, version: number, { replicas }: BrokerContext): PartitionRecords[] {
  const batches: PartitionRecords[] = []
  const hasIds = version >= FIRST_VERSION_WITH_TOPIC_IDS.Produce
  for (const { name, topicId, partitionData } of topicData) {
    for (const { index, records } of partitionData)
      batches.push({
        topicName: name,
        topicId: hasIds ? topicId : undefined,
        partition: index,
        replica: replicas.find(name, index),
        records: records ?? EMPTY,
      })
  }
  return batches
}

function indexOf(entry: Entry): number {
  return typeof entry === 'number' ? entry : entry.index
}

function keepIndexes(entries: Entry[]): void {
  let position = 0
  for (const entry of entries) entries[position++] = indexOf(entry)
}

/** Drops the request's views of its frame, which would keep it in memory until the response. Returns their size. */
function detachRecords({
  topicData,
}: {
  topicData: readonly { partitionData: readonly { records: Buffer | null }[] }[]
}): number {
  let bytes = 0
  for (const { partitionData } of topicData) {
    for (const data of partitionData) {
      bytes += data.records?.length ?? 0
      data.records = null
    }
  }
  return bytes
}

/** Why the whole request is refused, if it is. */
function refusalOf(request: ProduceRequest, broker: BrokerContext): Refusal | undefined {
  if (request.acks < -1 || request.acks > 1) {
    return { errorCode: ErrorCode.INVALID_REQUIRED_ACKS, message: 'Required acks must be -1, 0 or 1' }
  }
  if (request.transactionalId === null && hasTransactionalRecords(request)) {
    return {
      errorCode: ErrorCode.TRANSACTIONAL_ID_AUTHORIZATION_FAILED,
      message: 'Transactional records need a transactional id',
    }
  }
  if (hasDuplicates(request)) {
    // No client sends such a request, and each mention would be one more batch to decompress at once.
    return { errorCode: ErrorCode.INVALID_REQUEST, message: 'A partition is named more than once' }
  }
  if (!broker.hasSpaceForProducers()) {
    // Retriable: clients wait until there is room again.
    return {
      errorCode: ErrorCode.NOT_ENOUGH_REPLICAS,
      message:
        'The free disk space of the broker is below ottla.disk.free.bytes.min. Expand the volume or reduce retention',
    }
  }
  return undefined
}

function hasTransactionalRecords({ topicData }: ProduceRequest): boolean {
  return topicData.some(({ partitionData }) => partitionData.some(({ records }) => isTransactionalBatch(records)))
}

function hasDuplicates({ topicData }: ProduceRequest): boolean {
  const isOnePartition = topicData.length === 1 && topicData[0]?.partitionData.length === 1
  if (isOnePartition || topicData.length === 0) return false
  const partitionsOf = new Map<string, Set<number>>()
  for (const { name, topicId, partitionData } of topicData) {
    const key = name === '' ? topicId : name
    let seen = partitionsOf.get(key)
    if (seen === undefined) partitionsOf.set(key, (seen = new Set()))
    for (const { index } of partitionData) {
      if (seen.has(index)) return true
      seen.add(index)
    }
  }
  return false
}
