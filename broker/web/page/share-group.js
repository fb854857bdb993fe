/** The parts of a group's page that only a share group has. */
import { h } from './dom.js'
import { formatCount } from './format.js'
import { facts } from './parts.js'
import { routeTo } from './route.js'
import { Table } from './table.js'

/** @typedef {import('../cluster/views.ts').ClusterGroup} Group */
/** @typedef {Group['partitions'][number]} Partition */

const SINCE_START = 'since the brokers started'

/** @type {readonly (readonly [keyof import('../api/deliveries.ts').Delivery, title: string, hint: string])[]} */
const COUNTS = [
  ['inFlight', 'In flight', 'Records that members hold'],
  ['redelivered', 'Redelivered', `Deliveries after a record's first, ${SINCE_START}`],
  ['rejected', 'Rejected', `Records that members rejected, ${SINCE_START}`],
  ['exhausted', 'At the limit', `Records that reached the delivery limit, ${SINCE_START}`],
  ['deadLettered', 'Dead-lettered', `Records written to the dead-letter topic, ${SINCE_START}`],
  ['pendingDeadLetters', 'Pending dead letters', 'Records that wait for their dead letter to be written'],
]

/** @param {string} title @param {string} hint @param {(row: Partition) => number | undefined} value @param {boolean} isMinor */
function countColumn(title, hint, value, isMinor) {
  const text = (/** @type {Partition} */ row) => {
    const count = value(row)
    return count === undefined ? '–' : formatCount(count)
  }
  return { id: title, title, hint, value, text, isNumeric: true, isMinor }
}

/** Both elements stay empty for other groups. */
export function shareDelivery() {
  const numbers = facts(COUNTS.map(([, title]) => title))
  /** @type {Table<Partition>} */
  const table = new Table({
    caption: 'Partitions of the share group',
    columns: [
      {
        id: 'topic',
        title: 'Topic',
        value: (row) => row.topicName,
        href: (row) => routeTo(['topics', row.topicName, 'records'], { partition: row.partition }),
      },
      { id: 'partition', title: 'Partition', value: (row) => row.partition, isNumeric: true },
      countColumn('Start', 'The first unfinished offset', (row) => row.committedOffset ?? undefined, true),
      countColumn('Lag', 'Offsets that are neither accepted nor archived', (row) => row.lag ?? undefined, false),
      ...COUNTS.map(([key, title, hint]) => countColumn(title, hint, (row) => row.delivery?.[key], key !== 'inFlight')),
    ],
    keyOf: (row) => `${row.topicName}-${row.partition}`,
    sort: { column: 'topic', isDescending: false },
  })
  const [totals, partitions] = [h('div'), h('div')]

  /** @param {Group} group */
  const update = ({ delivery, partitions: rows }) => {
    if (delivery === undefined) {
      numbers.element.remove()
      table.element.remove()
      return
    }
    if (!totals.hasChildNodes()) {
      totals.append(numbers.element)
      partitions.append(table.element)
    }
    for (const [key, title] of COUNTS) numbers.set(title, formatCount(delivery[key]))
    table.update(rows)
    table.element.hidden = rows.length === 0
  }
  return { totals, partitions, update }
}
