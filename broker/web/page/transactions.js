/** `#/transactions`: the open transactions of the cluster. */
import { getTransactions } from './api.js'
import { formatDuration } from './format.js'
import { listView, MAX_ROWS } from './list.js'
import { emptyState } from './parts.js'

/** @param {import('./route.js').Route} route @returns {import('./parts.js').View} */
export function transactionsView({ params }) {
  /** @type {import('./list.js').ListOptions<import('../api/transactions.ts').TransactionView>} */
  const options = {
    page: 'transactions',
    title: 'Open transactions',
    noun: 'transaction',
    params,
    columns: [
      { id: 'id', title: 'Transactional id', value: (row) => row.transactionalId },
      { id: 'state', title: 'State', value: (row) => row.state },
      { id: 'topics', title: 'Topics', value: (row) => row.topics.join(', ') },
      { id: 'age', title: 'Open for', value: (row) => row.ageMs, text: (row) => formatDuration(row.ageMs) },
      { id: 'timeout', title: 'Timeout', value: (row) => row.timeoutMs, text: (row) => formatDuration(row.timeoutMs) },
      { id: 'producer', title: 'Producer id', value: (row) => row.producerId, isNumeric: true, isMinor: true },
      { id: 'coordinator', title: 'Coordinator', value: (row) => row.coordinator, isNumeric: true, isMinor: true },
    ],
    keyOf: (row) => row.transactionalId,
    load: (filter, signal) => getTransactions(MAX_ROWS, filter, signal),
    whenEmpty: () => emptyState('No open transactions'),
  }
  return listView(options)
}
