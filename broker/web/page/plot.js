/** A line plot of the samples that the open page has collected. */
import { h, replace, setText } from './dom.js'
import { formatTime } from './format.js'

const WINDOW_MS = 15 * 60_000

/** @param {string} tag @param {Record<string, string>} attributes */
function svg(tag, attributes) {
  const element = document.createElementNS('http://www.w3.org/2000/svg', tag)
  for (const [name, value] of Object.entries(attributes)) element.setAttribute(name, value)
  return element
}

/** @param {string} title @param {readonly string[]} series @param {(value: number) => string} format */
export function plot(title, series, format) {
  /** @type {{ atMs: number, values: (number | undefined)[] }[]} */
  let samples = []
  const area = svg('svg', { viewBox: '0 0 100 100', preserveAspectRatio: 'none', role: 'img', 'aria-label': title })
  const top = h('span')
  const times = h('div', { class: 'times' }, 'Collecting samples…')
  const legend = series.map((name, index) => h('span', { class: `series-${index}` }, name))
  return {
    element: h(
      'figure',
      { class: 'plot' },
      h('figcaption', {}, h('b', {}, title), ...legend),
      h('div', { class: 'scale' }, top, h('span', {}, '0')),
      area,
      times,
    ),
    /** @param {(number | undefined)[]} values one for each series; undefined leaves a gap */
    add(...values) {
      const nowMs = Date.now()
      if (samples.length === 0 && values.every((value) => value === undefined)) return
      samples = [...samples.filter(({ atMs }) => atMs > nowMs - WINDOW_MS), { atMs: nowMs, values }]
      const startMs = samples[0]?.atMs ?? nowMs
      const max = Math.max(1, ...samples.flatMap((sample) => sample.values.map((value) => value ?? 0)))
      const lines = series.map((_name, index) => {
        const steps = samples.map((sample, at) => {
          const value = sample.values[index]
          if (value === undefined) return ''
          const command = samples[at - 1]?.values[index] === undefined ? 'M' : 'L'
          return `${command}${(100 * (sample.atMs - startMs)) / Math.max(1, nowMs - startMs)} ${100 - (100 * value) / max}h0`
        })
        return svg('path', { d: steps.join(''), class: `series-${index}` })
      })
      replace(area, ...lines)
      setText(top, format(max))
      replace(times, ...[startMs, nowMs].map((ms) => h('span', {}, formatTime(ms).slice(11, 19))))
    },
  }
}
