/** A partition leader's way to a transaction's coordinator, on this broker or another. */
import { ErrorCode, errorCodeOf } from '../../protocol/error-codes.ts'
import { addPartitionsToTxnApi } from '../../protocol/messages/24-add-partitions-to-txn.ts'
import type { ClientSignal } from '../../replication/fetch/client-signal.ts'
import { PeerPool, type PeerPoolOptions } from '../../peers/peer-pool.ts'
import type { TransactionCoordinator } from './transaction-coordinator.ts'
import type { TransactionalProducer } from './transaction-metadata.ts'
import type { AddRequest } from './transitions.ts'

export interface CoordinatorClientOptions extends PeerPoolOptions {
  readonly brokerId: number
  readonly coordinator: TransactionCoordinator
}

export interface Confirmation {
  readonly errorCode: number
  readonly coordinatorEpoch: number
}

const ADD_PARTITIONS = { ...addPartitionsToTxnApi, apiVersion: 5 }
const UNAVAILABLE: Confirmation = { errorCode: ErrorCode.COORDINATOR_NOT_AVAILABLE, coordinatorEpoch: -1 }

export class CoordinatorClient {
  readonly #options: CoordinatorClientOptions
  readonly #pool: PeerPool

  constructor(options: CoordinatorClientOptions) {
    this.#options = options
    this.#pool = new PeerPool(options)
  }

  /** Succeeds if all of the partitions are in the producer's ongoing transaction, and that state is committed. */
  async confirm(request: AddRequest & TransactionalProducer, signal: ClientSignal): Promise<Confirmation> {
    const { coordinator, brokerId } = this.#options
    const coordinatorId = coordinator.coordinatorOf(request.transactionalId)
    if (coordinatorId === undefined) return UNAVAILABLE
    if (coordinatorId === brokerId) {
      return coordinator
        .addPartitions(request, signal)
        .catch((error: unknown) => ({ ...UNAVAILABLE, errorCode: errorCodeOf(error) }))
    }
    const response = await this.#pool.send(coordinatorId, ADD_PARTITIONS, { transactions: [request] })
    const result = response?.resultsByTransaction[0]
    const errorCode = result?.topicResults[0]?.resultsByPartition[0]?.partitionErrorCode
    return result === undefined || errorCode === undefined
      ? UNAVAILABLE
      : { errorCode, coordinatorEpoch: result.coordinatorEpoch }
  }

  close(): void {
    this.#pool.close()
  }
}
