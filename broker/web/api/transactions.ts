/** The open transactions that this broker coordinates. */
import { KafkaError } from '../../protocol/error-codes.ts'
import type { ApiSources } from '../web-sources.ts'
import { ApiError } from './api-error.ts'
import { namePage } from './query.ts'

export interface TransactionView {
  readonly transactionalId: string
  readonly state: string
  readonly producerId: number
  readonly coordinator: number
  readonly ageMs: number
  readonly timeoutMs: number
  /** Up to 100. */
  readonly topics: readonly string[]
}

export interface TransactionsPage {
  readonly total: number
  readonly next: string | null
  readonly transactions: readonly TransactionView[]
}

const OPEN_STATES = new Set(['Ongoing', 'PrepareCommit', 'PrepareAbort'])
const MAX_TOPICS = 100

export async function listTransactions(
  { broker, brokerId, access, clock }: ApiSources,
  query: URLSearchParams,
): Promise<TransactionsPage> {
  const all = await broker.transactions.coordinator.list().catch((error: unknown) => {
    throw error instanceof KafkaError ? new ApiError(503, 'LOADING', error.message) : error
  })
  const open = new Map(
    all.filter(
      ([id, { state }]) => OPEN_STATES.has(state) && access?.sees('Describe', 'TransactionalId', id) !== false,
    ),
  )
  const { total, next, names } = namePage(open.keys(), query)
  const transactions = names.flatMap((transactionalId) => {
    const found = open.get(transactionalId)
    if (found === undefined) return []
    const { state, producerId, timeoutMs, startedAtMs } = found
    const topics = found.topics
      .map(({ name }) => name)
      .filter((name) => access?.sees('Describe', 'Topic', name) ?? true)
      .slice(0, MAX_TOPICS)
    const ageMs = Math.max(0, clock.wallMs() - startedAtMs)
    return { transactionalId, state, producerId, coordinator: brokerId, ageMs, timeoutMs, topics }
  })
  return { total, next, transactions }
}
