/** The parts of a group's page that only a share group has. */
import { configTable } from './configs.js'
import { h, setText } from './dom.js'
import { formatCount } from './format.js'
import { nextRecordsRoute, partitionLagText } from './groups.js'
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
  ['exhausted', 'Out of attempts', `Records that reached the delivery limit, ${SINCE_START}`],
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

/** The elements stay empty for other groups. @param {string} groupId */
export function shareDelivery(groupId) {
  const numbers = facts(
    COUNTS.map(([, title]) => title),
    COUNTS.map(([, , hint]) => hint),
  )
  /** @type {Table<Partition>} */
  const table = new Table({
    caption: 'Partitions of the share group',
    columns: [
      {
        id: 'topic',
        title: 'Topic',
        value: (row) => row.topicName,
        href: (row) => nextRecordsRoute(groupId, row),
        tip: () => 'Opens the record that the group reads next',
      },
      { id: 'partition', title: 'Partition', value: (row) => row.partition, isNumeric: true },
      countColumn('Start', 'The first unfinished offset', (row) => row.committedOffset ?? undefined, true),
      {
        ...countColumn('Lag', 'Offsets that are neither accepted nor archived', (row) => row.lag ?? undefined, false),
        text: partitionLagText,
      },
      ...COUNTS.map(([key, title, hint]) => countColumn(title, hint, (row) => row.delivery?.[key], key !== 'inFlight')),
    ],
    keyOf: (row) => `${row.topicName}-${row.partition}`,
    sort: { column: 'topic', isDescending: false },
  })
  const configs = configTable()
  const link = h('a')
  const deadLetters = h('p', { class: 'note' }, 'Dead-letter topic: ', link)
  const [totals, partitions, configuration] = [h('div'), h('div'), h('div')]

  /** @param {Group} group */
  const update = ({ delivery, partitions: rows, configs: inForce = [] }) => {
    if (delivery === undefined) {
      for (const part of [totals, partitions, configuration]) part.replaceChildren()
      return
    }
    if (!totals.hasChildNodes()) {
      totals.append(numbers.element, deadLetters)
      configuration.append(h('h2', {}, 'Configuration'), configs.element)
      partitions.append(table.element)
    }
    for (const [key, title] of COUNTS) numbers.set(title, formatCount(delivery[key]))
    table.update(rows)
    table.element.hidden = rows.length === 0
    configs.update(inForce)
    configuration.hidden = inForce.length === 0
    const topic = inForce.find(({ name }) => name === 'errors.deadletterqueue.topic.name')?.value ?? ''
    deadLetters.hidden = topic === ''
    link.href = routeTo(['topics', topic])
    setText(link, topic)
  }
  return { totals, partitions, configuration, update }
}
