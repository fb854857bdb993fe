/**
 * ShareFetch, versions 1 and 2 (KIP-932). Version 2 adds `record_limit` (KIP-1206) and renewals (KIP-1222).
 * Records are acquired after the request's acknowledgements are committed, so that no lock runs during that wait.
 */
import { sleep } from '../../common/timers.ts'
import { defineApi, type ApiHandler, type RequestContext } from '../network/api-handler.ts'
import { ErrorCode, KafkaError } from '../protocol/error-codes.ts'
import {
  shareFetchApi,
  type ShareFetchRequest,
  type ShareFetchResponseInput,
} from '../protocol/messages/78-share-fetch.ts'
import { PartitionMap } from '../replication/fetch/partition-map.ts'
import type { Acquisition } from '../share/acquire-batches.ts'
import type { ShareFetchResult } from '../share/share-fetch.ts'
import type { ShareManager } from '../share/share-manager.ts'
import { OPENING_EPOCH, type SessionPartition, type ShareSession } from '../share/share-session.ts'
import type { BrokerContext } from './support/broker-context.ts'
import {
  acknowledgeAll,
  checkedRequest,
  hasAcknowledgements,
  responsesOf,
  topicAccess,
  type PartitionResult,
} from './support/share-requests.ts'

const RECORD_LIMIT_MODE = 1
/** A response is in memory whole, as a Fetch's is. */
const PREFERRED_RESPONSE_BYTES = 8 * 1024 * 1024

interface FetchedPartition extends PartitionResult, Partial<Acquisition> {
  acknowledgeErrorCode?: number
  acknowledgeErrorMessage?: string | undefined
}

export function shareFetchHandler(broker: BrokerContext): ApiHandler {
  const handle = async (request: ShareFetchRequest, context: RequestContext): Promise<ShareFetchResponseInput> => {
    const { quotas, clock } = broker
    const { maxWaitMs, minBytes, maxRecords } = request
    const { groupId, memberId } = checkedRequest(request)
    checkFields(request)
    const deadlineMs = clock.monotonicMs() + maxWaitMs
    const shares = await broker.loadShares()
    const session =
      request.shareSessionEpoch === OPENING_EPOCH
        ? shares.openSession(groupId, memberId, context.signal)
        : shares.continueSession(groupId, memberId, request.shareSessionEpoch)
    if (session === undefined) return refuseLater(broker, maxWaitMs)
    const access = topicAccess(broker, context, 'ShareFetch')
    updateSession(shares, session, request)
    const acknowledged = await acknowledgeAll(
      shares,
      session,
      hasAcknowledgements(request) ? request : { ...request, topics: [] },
      access,
    )
    // Acquired records are always sent. It is the next fetch that gets none and is throttled, after its acknowledgements.
    const throttleTimeMs = quotas.isActive ? quotas.chargeFetch(context, 0) : 0
    const maxBytes = Math.min(request.maxBytes, broker.config.get('fetch.max.bytes'), quotas.maxFetchBytes(context))
    let fetched: ShareFetchResult | undefined
    if (throttleTimeMs === 0 && maxRecords > 0 && maxBytes > 0) {
      const params = {
        maxWaitMs: deadlineMs - clock.monotonicMs(),
        minBytes: Math.min(minBytes, maxBytes),
        maxBytes: Math.min(maxBytes, Math.max(0, minBytes) + PREFERRED_RESPONSE_BYTES),
        maxRecords,
        isStrict: request.shareAcquireMode === RECORD_LIMIT_MODE,
      }
      fetched = await shares.fetch(session, params, access)
      context.releaseWhenSent(fetched.held)
      if (quotas.isActive) quotas.recordFetch(context, fetched.sizeBytes)
    }
    // The first response of a session lists all its partitions.
    const listed = fetched !== undefined && request.shareSessionEpoch === OPENING_EPOCH ? session.partitions() : []
    return {
      throttleTimeMs,
      acquisitionLockTimeoutMs: shares.configOf(groupId)?.recordLockDurationMs,
      ...responsesOf(broker, context, merged(listed, acknowledged, fetched)),
    }
  }

  return defineApi(shareFetchApi, {
    handle,
    errorResponse: (_request, errorCode, errorMessage) => ({ errorCode, errorMessage }),
  })
}

/** Throws {@link KafkaError} (Q11). */
function checkFields(request: ShareFetchRequest): void {
  const { isRenewAck, maxBytes, minBytes, maxRecords, maxWaitMs } = request
  if (isRenewAck && (maxBytes !== 0 || minBytes !== 0 || maxRecords !== 0 || maxWaitMs !== 0))
    throw new KafkaError(
      ErrorCode.INVALID_REQUEST,
      'A renewal needs maxBytes, minBytes, maxRecords and maxWaitMs of 0.',
    )
  if (request.shareSessionEpoch === OPENING_EPOCH && hasAcknowledgements(request))
    throw new KafkaError(ErrorCode.INVALID_REQUEST, 'A request that opens a session must not have acknowledgements.')
}

function updateSession(shares: ShareManager, session: ShareSession, request: ShareFetchRequest): void {
  shares.updateSession(session, () => {
    for (const { topicId, partitions } of request.topics)
      for (const { partitionIndex } of partitions) session.add(topicId, partitionIndex)
    for (const { topicId, partitions } of request.forgottenTopicsData)
      for (const partition of partitions) session.forget(topicId, partition)
  })
}

/** As in Kafka, the wait keeps the client from asking again at once. */
async function refuseLater({ timers }: BrokerContext, maxWaitMs: number): Promise<never> {
  await sleep(timers, Math.min(Math.max(0, maxWaitMs), 1000))
  throw new KafkaError(ErrorCode.SHARE_SESSION_LIMIT_REACHED)
}

/** One entry per partition. */
function merged(
  listed: readonly SessionPartition[],
  acknowledged: readonly PartitionResult[],
  fetched: ShareFetchResult | undefined,
): Iterable<FetchedPartition> {
  const entries = new PartitionMap<FetchedPartition>()
  const entryOf = (topicId: string, partitionIndex: number): FetchedPartition => {
    const known = entries.get(topicId, partitionIndex)
    if (known !== undefined) return known
    const entry = { topicId, partitionIndex, errorCode: ErrorCode.NONE, records: [] }
    entries.add(topicId, partitionIndex, entry)
    return entry
  }
  for (const { topicId, partition } of listed) entryOf(topicId, partition)
  for (const [{ topicId, partition }, result] of fetched?.partitions ?? []) {
    const entry = entryOf(topicId, partition)
    if (typeof result === 'number') entry.errorCode = result
    else Object.assign(entry, { records: result.records, acquiredRecords: result.acquiredRecords })
  }
  for (const { topicId, partitionIndex, errorCode, errorMessage } of acknowledged) {
    const entry = entryOf(topicId, partitionIndex)
    entry.acknowledgeErrorCode = errorCode
    entry.acknowledgeErrorMessage = errorMessage
  }
  return entries.values()
}
