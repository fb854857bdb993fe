/** Wires a broker's two roles in transactions, coordinator and partition leader. T-numbers refer to docs/design/transactions.md. */
import { CoordinatorClient } from './coordinator-client.ts'
import { MarkerSender, type MarkerSenderOptions } from './marker-sender.ts'
import { MarkerWriter, type MarkerWriterOptions } from './marker-writer.ts'
import { TransactionCoordinator, type TransactionCoordinatorOptions } from './transaction-coordinator.ts'
import { TransactionVerifier } from './transaction-verifier.ts'

export type TransactionsOptions = Omit<
  TransactionCoordinatorOptions & MarkerSenderOptions & MarkerWriterOptions,
  'markers' | 'writer'
>

export class Transactions {
  readonly coordinator: TransactionCoordinator
  readonly verifier: TransactionVerifier
  readonly markerWriter: MarkerWriter
  readonly #markerSender: MarkerSender
  readonly #client: CoordinatorClient

  constructor(options: TransactionsOptions) {
    this.markerWriter = new MarkerWriter(options)
    this.#markerSender = new MarkerSender({ ...options, writer: this.markerWriter })
    this.coordinator = new TransactionCoordinator({ ...options, markers: this.#markerSender })
    this.#client = new CoordinatorClient({ ...options, coordinator: this.coordinator })
    this.verifier = new TransactionVerifier(this.#client, this.markerWriter)
  }

  start(): void {
    this.coordinator.start()
  }

  close(): void {
    this.coordinator.close()
    this.#markerSender.close()
    this.#client.close()
  }
}
