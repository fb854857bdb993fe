/** `#/mirrors`: each Mirror with its topics, their lag, and what blocks their promotion. */
import { getMirrors } from './api.js'
import { h, replace, setText } from './dom.js'
import { formatCount, formatDuration } from './format.js'
import { emptyState, facts, filterBox, replaceAddress } from './parts.js'
import { routeTo } from './route.js'
import { Table } from './table.js'

/** @typedef {import('../api/mirrors.ts').MirrorView} Mirror */
/** @typedef {import('../api/mirrors.ts').MirroredTopicView & { caughtUpAgeMs: number | undefined }} Row */

const TONES = { NotCopied: 'bad', Following: '', Stopped: 'bad', Promoting: 'busy', Promoted: 'good' }

/** @type {readonly import('./table.js').Column<Row>[]} */
const COLUMNS = [
  {
    id: 'topic',
    title: 'Topic',
    value: (row) => row.name,
    href: (row) =>
      row.state === 'NotCopied' ? routeTo(['topics'], { filter: row.name }) : routeTo(['topics', row.name]),
  },
  { id: 'state', title: 'State', value: (row) => row.state, tone: (row) => `word ${TONES[row.state]}` },
  { id: 'partitions', title: 'Partitions', value: (row) => row.partitions, isNumeric: true, isMinor: true },
  {
    id: 'lag',
    title: 'Lag',
    hint: 'Offsets that the copy is behind the source',
    value: (row) => row.lag,
    text: (row) => (isCopying(row) ? countText(row.lag) : '–'),
    isNumeric: true,
  },
  {
    id: 'caught-up',
    title: 'Caught up',
    hint: "When the copy last had all of the source's records",
    value: (row) => row.caughtUpAgeMs,
    text: (row) => (isCopying(row) ? ageText(row.caughtUpAgeMs) : '–'),
    isNumeric: true,
    isMinor: true,
  },
  {
    id: 'lost',
    title: 'Lost',
    hint: 'Offsets that the source deleted before they were copied',
    value: (row) => row.lostOffsets ?? 0,
    text: (row) => formatCount(row.lostOffsets ?? 0),
    appliesTo: (row) => row.lostOffsets !== undefined,
    isNumeric: true,
  },
  { id: 'promotion', title: 'Promotion', value: promotionText, isMinor: true },
  {
    id: 'problem',
    title: 'Problem',
    value: (row) => (row.problem === undefined ? '' : problemText(row.problem)),
    tone: () => 'bad',
    appliesTo: (row) => row.problem !== undefined,
  },
]

/** @param {import('./route.js').Route} route @returns {import('./parts.js').View} */
export function mirrorsView({ params }) {
  /** By name. @type {Map<string, ReturnType<typeof mirrorSection>>} */
  let sections = new Map()
  /** @type {string | undefined} */
  let shownNames
  const place = h('div')
  const orphans = h('p', { class: 'note' })
  const filter = filterBox('Filter topics', params.get('filter') ?? '', (value) => {
    replaceAddress(routeTo(['mirrors'], { filter: value }))
    for (const { table } of sections.values()) table.setFilter(value)
  })
  return {
    page: 'mirrors',
    title: 'Mirrors',
    filter,
    element: h('section', {}, h('div', { class: 'head' }, h('h1', {}, 'Mirrors'), filter), place, orphans),
    refresh: async (signal) => {
      const { mirrors, nowMs, orphanedCopies = [] } = await getMirrors(signal)
      const copies = orphanedCopies.map(({ topic, mirror }) => `${topic} (${mirror})`).join(', ')
      setText(
        orphans,
        copies && `Read-only copies of deleted Mirrors: ${copies}. Create the Mirror again, or delete them.`,
      )
      sections = new Map(mirrors.map(({ name }) => [name, sections.get(name) ?? mirrorSection(name, filter.value)]))
      for (const mirror of mirrors) sections.get(mirror.name)?.update(mirror, nowMs)
      // Replacing the elements would drop the focus.
      const names = [...sections.keys()].join()
      if (names === shownNames) return
      shownNames = names
      const advice = h(
        'p',
        {},
        'A Mirror copies topics and group offsets from Kafka or another Ottla, and keeps every offset.',
      )
      if (mirrors.length === 0) replace(place, emptyState('No Mirrors', advice))
      else replace(place, ...[...sections.values()].map(({ element }) => element))
    },
    escape: () => {
      if (filter.value === '') return false
      filter.value = ''
      filter.dispatchEvent(new Event('input'))
      return true
    },
  }
}

/** @param {string} name @param {string} filter */
function mirrorSection(name, filter) {
  const health = h('p')
  const summary = facts(['Source', 'Topics promoted', 'Lag', 'Groups', 'Offsets copied'])
  const note = h('p', { class: 'note' })
  /** @type {Table<Row>} */
  const table = new Table({
    caption: `Topics of ${name}`,
    columns: COLUMNS,
    keyOf: (row) => row.name,
    sort: { column: 'topic', isDescending: false },
  })
  table.setFilter(filter)
  return {
    table,
    element: h('section', {}, h('h2', {}, name), health, summary.element, table.element, note),
    /** @param {Mirror} mirror @param {number} nowMs */
    update({ bootstrapServers, isCurrent, problem, offsets, topics }, nowMs) {
      const ageOf = (/** @type {string | undefined} */ time) =>
        time === undefined ? undefined : Math.max(0, nowMs - Date.parse(time))
      health.className = `health ${problem ? 'bad' : isCurrent ? 'good' : 'busy'}`
      setText(
        health,
        problem ? problemText(problem) : isCurrent ? 'Ready' : 'The status does not reflect the latest spec yet',
      )
      const lags = topics.filter(isCopying).map(({ lag }) => lag ?? NaN)
      const lag = lags.reduce((sum, each) => sum + each, 0)
      summary.set('Source', bootstrapServers.join(', '))
      summary.set('Topics promoted', `${topics.filter(({ state }) => state === 'Promoted').length} of ${topics.length}`)
      summary.set('Lag', lags.length === 0 ? '–' : countText(Number.isNaN(lag) ? undefined : lag))
      summary.set('Groups', offsets ? formatCount(offsets.groups) : '–')
      summary.set('Offsets copied', offsets ? ageText(ageOf(offsets.copiedAt)) : 'off', offsets?.problem && 'bad')
      setText(note, offsets?.skippedGroups ? skippedText(offsets) : '')
      table.update(topics.map((topic) => ({ ...topic, caughtUpAgeMs: ageOf(topic.caughtUpAt) })))
      table.element.hidden = topics.length === 0
    },
  }
}

/** @param {NonNullable<Mirror['offsets']>} offsets */
function skippedText({ skippedGroups, skippedGroupNames }) {
  const more = skippedGroups - skippedGroupNames.length
  const names = [...skippedGroupNames, ...(more > 0 ? [`${formatCount(more)} more`] : [])].join(', ')
  return `Groups that are left alone, because they have members or commits here: ${names}`
}

/** @param {Pick<Row, 'state'>} row */
function isCopying({ state }) {
  return state === 'Following' || state === 'Stopped'
}

/** @param {Row} row */
function promotionText({ state, promotion, blockedBy, blockedByMessage }) {
  if (state === 'Promoted') return 'Done'
  if (state === 'NotCopied') return '–'
  const wait = blockedBy === 'Problem' ? 'a problem' : blockedByMessage
  if (promotion === undefined && state !== 'Promoting') return wait ? `Blocked: ${wait}` : 'Ready'
  return `${promotion ?? 'Under way'}${wait ? `, waiting: ${wait}` : ''}`
}

/** @param {{ reason: string, message: string }} problem */
function problemText({ reason, message }) {
  return message === '' ? reason : `${reason}: ${message}`
}

/** @param {number | undefined} count */
function countText(count) {
  return count === undefined ? 'unknown' : formatCount(count)
}

/** @param {number | undefined} ageMs */
function ageText(ageMs) {
  return ageMs === undefined ? 'unknown' : `${formatDuration(ageMs)} ago`
}
