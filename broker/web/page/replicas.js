/** `#/replicas`: a map of topics by brokers, with a tile for each replica. */
import { getReplicas } from './api.js'
import { h, replace, setText } from './dom.js'
import { formatCount } from './format.js'
import { filterBox } from './parts.js'
import { routeTo } from './route.js'

const MAX_TOPICS = 100
const MAX_TILES = 8
const ROLES = /** @type {const} */ ([
  ['leader', 'leader'],
  ['follower', 'in-sync follower'],
  ['outOfSync', 'out of sync'],
])

/** @returns {import('./parts.js').View} */
export function replicasView() {
  const filter = filterBox('Filter topics', '', () => dispatchEvent(new Event('refresh-now')))
  const table = h('table', { class: 'map' })
  const note = h('p', { class: 'note' })
  const legend = h(
    'p',
    {},
    'Partitions by role: ',
    ...ROLES.map(([role, label]) => h('span', { class: `tile ${role}` }, label)),
  )
  let drawn = ''
  return {
    page: 'replicas',
    title: 'Replicas',
    filter,
    element: h(
      'section',
      {},
      h('div', { class: 'head' }, h('h1', {}, 'Replicas'), filter),
      legend,
      h('div', { class: 'table' }, table),
      note,
    ),
    refresh: async (signal) => {
      const map = await getReplicas({ filter: filter.value, limit: MAX_TOPICS }, signal)
      // Redrawing would drop the keyboard focus.
      if (drawn === JSON.stringify(map)) return
      drawn = JSON.stringify(map)
      const { brokers, topics, total } = map
      const heads = [
        'Topic',
        ...brokers.map(({ brokerId, isAlive }) => `Broker ${brokerId}${isAlive ? '' : ' (down)'}`),
      ]
      const rows = topics.map(({ name, byBroker }) =>
        h(
          'tr',
          {},
          h('th', { scope: 'row' }, h('a', { class: 'row-link', href: routeTo(['topics', name, 'partitions']) }, name)),
          ...brokers.map(({ brokerId }) => h('td', {}, ...tiles(byBroker[brokerId]))),
        ),
      )
      replace(
        table,
        h('caption', { class: 'hidden' }, 'Replicas by topic and broker'),
        h('thead', {}, h('tr', {}, ...heads.map((title) => h('th', { scope: 'col' }, title)))),
        h('tbody', {}, ...rows),
      )
      setText(
        note,
        total > topics.length
          ? `The first ${topics.length} of ${formatCount(total)} topics. Filter to see others.`
          : '',
      )
    },
  }
}

/** @param {import('../api/replicas.ts').Placement | undefined} placement */
function tiles(placement) {
  return ROLES.flatMap(([role, title]) => {
    const indexes = placement?.[role].toSorted((a, b) => a - b) ?? []
    const labels = indexes.length > MAX_TILES ? [`${formatCount(indexes.length)} partitions`] : indexes
    return labels.map((label) => h('span', { class: `tile ${role}`, title }, label))
  })
}
