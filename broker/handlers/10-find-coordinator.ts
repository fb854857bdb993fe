/**
 * FindCoordinator, versions 0 to 6: who coordinates a group or a transactional id. The first request creates the internal topic.
 * There is no share coordinator: a share group's own coordinator keeps its state.
 */
import { GROUP_METADATA_TOPIC } from '../../crds/types/topic.ts'
import { ErrorCode, KafkaError } from '../protocol/error-codes.ts'
import {
  findCoordinatorApi,
  type FindCoordinatorRequest,
  type FindCoordinatorResponseInput,
} from '../protocol/messages/10-find-coordinator.ts'
import { defineApi, type ApiHandler, type RequestContext } from '../network/api-handler.ts'
import type { BrokerContext } from './support/broker-context.ts'
import { ensureInternalTopic, ensureTransactionLog } from './support/internal-topics.ts'

const FIRST_BATCHED_VERSION = 4
const GROUP = 0
const TRANSACTION = 1
const SHARE = 2

type Coordinator = NonNullable<FindCoordinatorResponseInput['coordinators']>[number]

export function findCoordinatorHandler(broker: BrokerContext): ApiHandler {
  const handle = async (
    request: FindCoordinatorRequest,
    context: RequestContext,
  ): Promise<FindCoordinatorResponseInput> => {
    checkKeyType(request.keyType)
    if (request.keyType === TRANSACTION) {
      const { coordinator } = broker.transactions
      coordinator.checkEnabled()
      await ensureTransactionLog(broker)
      return answer(request, context, (id) => nodeOf(broker, coordinator.coordinatorOf(id), context.listener))
    }
    await ensureInternalTopic(broker, GROUP_METADATA_TOPIC)
    return answer(request, context, (groupId) => nodeOf(broker, broker.groups.coordinatorOf(groupId), context.listener))
  }

  return defineApi(findCoordinatorApi, {
    handle,
    errorResponse: (request, errorCode, errorMessage, context) =>
      answer(request, context, () => nowhere(errorCode, errorMessage)),
  })
}

function checkKeyType(keyType: number): void {
  if (keyType === GROUP || keyType === TRANSACTION) return
  if (keyType === SHARE)
    throw new KafkaError(ErrorCode.UNSUPPORTED_VERSION, "A share group's state is kept by its group coordinator")
  throw new KafkaError(ErrorCode.INVALID_REQUEST, `Unknown coordinator key type ${keyType}`)
}

function nodeOf(broker: BrokerContext, nodeId: number | undefined, listener: string): Coordinator {
  const node = broker.metadata.aliveBrokers(listener).find(({ brokerId }) => brokerId === nodeId)
  if (node === undefined) return nowhere(ErrorCode.COORDINATOR_NOT_AVAILABLE, 'The coordinator is not available.')
  return { errorCode: ErrorCode.NONE, errorMessage: null, nodeId: node.brokerId, ...node.endpoint }
}

function nowhere(errorCode: number, errorMessage: string | null): Coordinator {
  return { errorCode, errorMessage, nodeId: -1, host: '', port: -1 }
}

function answer(
  { key, coordinatorKeys }: FindCoordinatorRequest,
  { apiVersion }: RequestContext,
  coordinatorOfKey: (key: string) => Coordinator,
): FindCoordinatorResponseInput {
  if (apiVersion < FIRST_BATCHED_VERSION) return coordinatorOfKey(key)
  return { coordinators: coordinatorKeys.map((one) => ({ ...coordinatorOfKey(one), key: one })) }
}
