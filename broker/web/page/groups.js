/** `#/groups`: the groups of the cluster. */
import { getGroups } from './api.js'
import { h, setText } from './dom.js'
import { formatCount } from './format.js'
import { listView, MAX_ROWS } from './list.js'
import { emptyState } from './parts.js'
import { routeTo } from './route.js'
import { Table } from './table.js'

/** @typedef {import('../api/groups.ts').GroupSummary} Group */

/** @type {import('./table.js').Column<Group>[]} */
const COLUMNS = [
  {
    id: 'group',
    title: 'Group',
    value: (row) => row.groupId,
    text: (row) => row.groupId || '(no name)',
    href: (row) => routeTo(['group'], { id: row.groupId }),
  },
  { id: 'state', title: 'State', value: (row) => row.state, tone: (row) => toneOfState(row.state) },
  { id: 'type', title: 'Type', value: typeText, isMinor: true },
  {
    id: 'members',
    title: 'Members',
    value: (row) => row.memberCount,
    text: (row) => formatCount(row.memberCount),
    isNumeric: true,
  },
  { id: 'topics', title: 'Topics', value: (row) => row.topicCount, isNumeric: true, isMinor: true },
  {
    id: 'lag',
    title: 'Lag',
    hint: 'Offsets that the group has yet to commit or acknowledge, in all partitions',
    value: (row) => row.maxLag ?? row.lag,
    text: lagText,
    tip: (row) =>
      row.unknownLagCount > 0
        ? `${row.unknownLagCount} partitions have no committed offset, or their leader did not respond`
        : '',
    isNumeric: true,
  },
]

/** @param {import('./route.js').Route} route @returns {import('./parts.js').View} */
export function groupsView({ params }) {
  /** @type {import('./list.js').ListOptions<Group>} */
  const options = {
    page: 'groups',
    title: 'Groups',
    noun: 'group',
    params,
    columns: COLUMNS,
    keyOf: (row) => row.groupId,
    load: async (filter, signal) => {
      const { groups, total } = await getGroups(MAX_ROWS, filter, signal)
      return { rows: groups, total }
    },
    whenEmpty: () =>
      emptyState(
        'No groups yet',
        h('p', {}, 'A consumer with a group.id creates one when it subscribes or commits its first offset.'),
      ),
  }
  return listView(options)
}

/** The groups that read one topic. @returns {import('./topic.js').Panel} */
export function consumersPanel() {
  const table = new Table({
    caption: 'Groups that read the topic',
    columns: COLUMNS.filter(({ id }) => id !== 'topics'),
    keyOf: (row) => row.groupId,
    sort: { column: 'lag', isDescending: true },
  })
  const note = h('p', { class: 'note' })
  return {
    element: h('div', {}, table.element, note),
    refresh: async ({ name }, signal) => {
      const { groups, total } = await getGroups(MAX_ROWS, '', signal, name)
      table.update(groups)
      table.element.hidden = total === 0
      const cut = total > groups.length ? ` Only the first ${formatCount(groups.length)} groups are shown.` : ''
      setText(note, total === 0 ? 'No group reads this topic.' : `Lag counts this topic only.${cut}`)
    },
  }
}

/** A classic group's protocol type is left out if it is `consumer`, which would read as KIP-848. @param {Group} group */
export function typeText({ type, protocolType }) {
  if (type === 'consumer') return 'consumer (KIP-848)'
  return ['', 'consumer', type].includes(protocolType) ? type : `${type} (${protocolType})`
}

/** The records that a group reads next. @param {string} group @param {import('../api/groups.ts').GroupPartitionView} row */
export function nextRecordsRoute(group, { topicName, partition, committedOffset, logStartOffset }) {
  const offset = committedOffset ?? logStartOffset
  return routeTo(['topics', topicName, 'records'], { partition, ...(offset !== null && { offset, group }) })
}

/** @param {Group} group */
export function lagText({ lag, maxLag, unknownLagCount, topicCount }) {
  if (topicCount === 0) return '–'
  if (unknownLagCount === 0 && (maxLag === undefined || maxLag === lag)) return formatCount(lag)
  return maxLag ? `${formatCount(lag)} to ${formatCount(maxLag)}` : `≥ ${formatCount(lag)}`
}

/** @param {import('../api/groups.ts').GroupPartitionView} row */
export function partitionLagText({ lag, maxLag }) {
  if (lag !== null) return formatCount(lag)
  return maxLag ? `0 to ${formatCount(maxLag)}` : '–'
}

/** @param {string} state */
export function toneOfState(state) {
  if (state === 'Stable') return 'good'
  return state === 'Empty' || state === 'Dead' ? 'quiet' : 'busy'
}
