/** The part of `#/brokers` that shows each broker's load, the skew and a rebalance. */
import { ApiFailure, getBalance } from './api.js'
import { h, setText } from './dom.js'
import { formatByteRate, formatBytes, formatCount } from './format.js'
import { facts } from './parts.js'
import { Table } from './table.js'

/** @typedef {import('../api/balance-view.ts').BalanceView} Balance */
/** @typedef {import('../../../crds/types/cluster-balance.ts').BrokerLoad} Load */

const SKEWS = /** @type {const} */ ([
  ['Disk skew', 'disk'],
  ['Bytes in skew', 'bytesIn'],
  ['Bytes out skew', 'bytesOut'],
])

/** `refresh` returns at once: a slow metadata store must not hold up the list of brokers. */
export function balanceSection() {
  const summary = facts(['Balanced', ...SKEWS.map(([name]) => name)])
  const message = h('p', { class: 'note' })
  const progress = h('p', { class: 'note' })
  const table = loadTable()
  const legend = h(
    'p',
    { class: 'note' },
    'As of the last check, with moves in progress counted as done. Skew is the highest broker over the mean. ',
    h('code', {}, 'ottla rebalance'),
    ' checks now, and previews the moves.',
  )
  const measured = h('div', { hidden: true }, summary.element, table.element, legend)
  let mayRead = true

  /** @param {Balance} balance */
  const draw = ({ condition, load, rebalance }) => {
    measured.hidden = load === undefined
    setText(message, condition?.message ?? (load ? '' : 'The operator has not checked the balance.'))
    message.hidden = condition?.reason === 'Rebalancing'
    setText(progress, rebalance ? progressText(rebalance) : '')
    if (load === undefined) return
    if (condition === undefined) summary.set('Balanced', 'unknown')
    else if (condition.status === 'True') summary.set('Balanced', 'yes', 'good')
    else summary.set('Balanced', `${condition.status === 'False' ? 'no' : 'unknown'} (${condition.reason})`, 'busy')
    for (const [name, measure] of SKEWS) summary.set(name, load.skew[measure].toFixed(2))
    table.update(load.brokers)
  }

  const read = async () => {
    mayRead = false
    try {
      draw(await getBalance())
      mayRead = true
    } catch (error) {
      if (!(error instanceof ApiFailure)) throw error
      draw({ requests: {} })
      setText(message, `The load cannot be shown. ${error.message}`)
      // Each denial is a line in the audit log.
      mayRead = error.code !== 'FORBIDDEN'
    }
  }

  return {
    element: h('section', { id: 'balance' }, h('h2', {}, 'Load'), message, progress, measured),
    refresh() {
      if (mayRead) void read()
    },
  }
}

/** @param {NonNullable<Balance['rebalance']>} rebalance */
function progressText({ state, doneCount, moveCount, doneBytes, bytes, message = '' }) {
  const subject = state === 'Waiting' || state === 'Running' ? 'A rebalance' : 'The last rebalance'
  const moves = `${formatCount(doneCount)} of ${formatCount(moveCount)} moves`
  return `${subject} is ${state.toLowerCase()}: ${moves}, ${formatBytes(doneBytes)} of ${formatBytes(bytes)}. ${message}`
}

/** @returns {Table<Load>} */
function loadTable() {
  const share = (/** @type {Load} */ row) => (row.capacityBytes ? row.sizeBytes / row.capacityBytes : undefined)
  /** @type {import('./table.js').Column<Load>[]} */
  const columns = [
    { id: 'broker', title: 'Broker', value: (row) => row.brokerId },
    {
      id: 'size',
      title: 'Size',
      value: (row) => row.sizeBytes,
      text: (row) => formatBytes(row.sizeBytes),
      isNumeric: true,
    },
    {
      id: 'share',
      title: 'Of volume',
      hint: 'Without a load report, the size and rates are estimates',
      value: share,
      text: (row) => share(row)?.toLocaleString('en', { style: 'percent', maximumFractionDigits: 1 }) ?? 'no report',
      isNumeric: true,
      isMinor: true,
    },
    {
      id: 'in',
      title: 'In',
      hint: 'Appended as leader or follower',
      value: (row) => row.bytesInPerSecond,
      text: (row) => formatByteRate(row.bytesInPerSecond),
      isNumeric: true,
    },
    {
      id: 'out',
      title: 'Out',
      hint: 'Sent to consumers and followers',
      value: (row) => row.bytesOutPerSecond,
      text: (row) => formatByteRate(row.bytesOutPerSecond),
      isNumeric: true,
    },
  ]
  return new Table({
    caption: 'Load',
    columns,
    keyOf: (row) => String(row.brokerId),
    sort: { column: 'broker', isDescending: false },
  })
}
