/**
 * Produce, versions 0 to 13. Phase one, when called: all records are validated, given offsets and queued for writing, in
 * the order of the connection's requests. Phase two, later: the response, once they are acknowledged.
 * Large compressed batches wait for a thread first (see `validated-produce.ts`).
 * A batch that opens a transaction waits for its coordinator first (see `transactional-produce.ts`).
 * Versions 0 to 2 are advertised, and refused before they get here (see `legacy-produce.ts`).
 */
import { ApiKey } from '../protocol/api-keys.ts'
import { ErrorCode } from '../protocol/error-codes.ts'
import {
  produceRequest,
  produceResponse,
  type ProduceRequest,
  type ProduceResponseInput,
} from '../protocol/messages/00-produce.ts'
import { AppendTracker } from '../replication/produce/append-tracker.ts'
import type { Partition } from '../replication/partition.ts'
import { failedAppend, type PartitionAppendResult } from '../replication/produce/delayed-produce.ts'
import type { PartitionRecords } from '../replication/produce/append-partitions.ts'
import { defineApi, type ApiHandler, type RequestContext } from '../network/api-handler.ts'
import type { BrokerContext } from './support/broker-context.ts'
import { currentLeader, nodeEndpoints } from './support/leader-hints.ts'
import { FIRST_VERSION_WITH_TOPIC_IDS } from './support/topic-ids.ts'
import { isTransactionalBatch, produceInTransaction } from './support/transactional-produce.ts'
import { validateThen } from './support/validated-produce.ts'

const EMPTY = Buffer.alloc(0)

export function produceHandler(broker: BrokerContext): ApiHandler {
  const tracker = new AppendTracker(broker.timers)

  const handle = (request: ProduceRequest, context: RequestContext): Promise<ProduceResponseInput | null> => {
    const refusal = refusalOf(request, broker)
    if (refusal !== undefined) return Promise.resolve(answer(request, context, refuseAll(request, ...refusal)))
    const wanted: PartitionRecords[] = []
    const hasIds = context.apiVersion >= FIRST_VERSION_WITH_TOPIC_IDS.Produce
    for (const { name, topicId, partitionData } of request.topicData) {
      for (const { index, records } of partitionData)
        wanted.push({
          topicName: name,
          topicId: hasIds ? topicId : undefined,
          partition: index,
          records: records ?? EMPTY,
        })
    }
    const { transactionalId } = request
    return validateThen(broker, wanted, context, () =>
      transactionalId === null
        ? handlePlain(request, wanted, context)
        : handleTransactional(request, transactionalId, wanted, context),
    )
  }

  const handlePlain = (
    request: ProduceRequest,
    wanted: readonly PartitionRecords[],
    context: RequestContext,
  ): Promise<ProduceResponseInput | null> => {
    const { promise, resolve } = Promise.withResolvers<ProduceResponseInput | null>()
    broker.replicas.append(wanted, request.acks, Math.max(0, request.timeoutMs), context.apiVersion, (results) => {
      resolve(answer(request, context, results))
    })
    if (context.trackAppend(detachRecords(request))) tracker.track(ledPartitions(broker, wanted), promise, context)
    return promise
  }

  const handleTransactional = (
    request: ProduceRequest,
    transactionalId: string,
    batches: readonly PartitionRecords[],
    context: RequestContext,
  ): Promise<ProduceResponseInput | null> => {
    const produce = { transactionalId, batches, acks: request.acks, timeoutMs: Math.max(0, request.timeoutMs) }
    const { appended, results } = produceInTransaction(broker, produce, context)
    const partitions = ledPartitions(broker, batches)
    if (context.trackAppend(detachRecords(request))) {
      void appended.then(() => {
        // A partition that was stopped meanwhile would never report its writes.
        const led = partitions.filter(({ isLeader }) => isLeader)
        tracker.track(led, Promise.allSettled([results]), context)
      })
    }
    return results.then((all) => answer(request, context, all))
  }

  const answer = (
    request: ProduceRequest,
    context: RequestContext,
    results: readonly PartitionAppendResult[],
  ): ProduceResponseInput | null => {
    if (request.acks === 0) {
      // There is no response to carry an error, so the connection says it (as Kafka does).
      const failed = results.find(({ errorCode }) => errorCode !== ErrorCode.NONE)
      if (failed !== undefined)
        context.closeConnection(`acks=0 produce to ${failed.topicName} failed with error ${failed.errorCode}`)
      return null
    }
    return response(broker, context, request, results)
  }

  return defineApi({
    apiKey: ApiKey.Produce,
    name: 'Produce',
    versions: [0, 13],
    request: produceRequest,
    response: produceResponse,
    isPipelined: true,
    handle,
    errorResponse: (request, error, message, context) => answer(request, context, refuseAll(request, error, message)),
  })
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

function ledPartitions({ replicas }: BrokerContext, appended: readonly PartitionRecords[]): Partition[] {
  return appended
    .map(({ topicName, partition }) => replicas.findLeader(topicName, partition, -1))
    .filter((found) => typeof found !== 'number')
}

/** Why the whole request is refused, if it is. */
function refusalOf(request: ProduceRequest, broker: BrokerContext): [code: number, message: string] | undefined {
  if (request.acks < -1 || request.acks > 1) {
    return [ErrorCode.INVALID_REQUIRED_ACKS, 'Required acks must be -1, 0 or 1']
  }
  if (request.transactionalId === null && hasTransactionalRecords(request)) {
    return [ErrorCode.TRANSACTIONAL_ID_AUTHORIZATION_FAILED, 'Transactional records need a transactional id']
  }
  if (hasDuplicates(request)) {
    // No client sends such a request, and each mention would be one more batch to decompress at once.
    return [ErrorCode.INVALID_REQUEST, 'A partition is named more than once']
  }
  if (!broker.hasSpaceForProducers()) {
    // Retriable: clients wait until there is room again.
    return [ErrorCode.NOT_ENOUGH_REPLICAS, 'The free disk space of the broker is below its floor; no records are taken']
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

function refuseAll(request: ProduceRequest, errorCode: number, errorMessage: string | null): PartitionAppendResult[] {
  return request.topicData.flatMap(({ name, partitionData }) =>
    partitionData.map(({ index }) => failedAppend(name, index, errorCode, errorMessage)),
  )
}

/** Results stand in the order of the request's partitions. */
function response(
  broker: BrokerContext,
  context: RequestContext,
  request: ProduceRequest,
  results: readonly PartitionAppendResult[],
): ProduceResponseInput {
  let next = 0
  const leaders = new Set<number>()
  const topics = request.topicData.filter(({ partitionData }) => partitionData.length > 0)
  const responses = topics.map(({ name, topicId, partitionData }) => ({
    name,
    topicId,
    partitionResponses: partitionData.map(({ index }) => {
      const result = results[next++]
      if (result === undefined) return { index, errorCode: ErrorCode.UNKNOWN_SERVER_ERROR, baseOffset: -1 }
      const leader = currentLeader(broker, result)
      if (leader !== undefined) leaders.add(leader.leaderId)
      return {
        index,
        errorCode: result.errorCode,
        baseOffset: result.baseOffset,
        logAppendTimeMs: result.logAppendTimeMs,
        logStartOffset: result.logStartOffset,
        recordErrors: result.recordErrors.map(({ batchIndex, message }) => ({
          batchIndex,
          batchIndexErrorMessage: message,
        })),
        errorMessage: result.errorMessage,
        ...(leader !== undefined && context.apiVersion >= 10 && { currentLeader: leader }),
      }
    }),
  }))
  return {
    responses,
    ...(leaders.size > 0 &&
      context.apiVersion >= 10 && { nodeEndpoints: nodeEndpoints(broker.metadata, context.listener, leaders) }),
  }
}
