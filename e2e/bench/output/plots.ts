/** SVG plots of each cell's three ratios to Kafka. The axis is logarithmic, so a loss is as long as the matching win. */
import { describeCell, isPaced } from '../matrix/cells.ts'
import { comparisons, cpu, cpuPerBatch, type Figure, p99, summarize, throughput } from '../matrix/statistics.ts'
import type { CellResult, Results } from '../results.ts'

export interface Plot {
  readonly title: string
  /** Relative to the report. */
  readonly path: string
  readonly svg: string
}

const COLORS = ['#00805a', '#b86e00', '#0b5cad']
const SERIES = comparisons.map((comparison, index) => ({ ...comparison, color: COLORS[index] ?? '' }))
const WIDTH = 1000
const CENTER = 620
const HALF_AXIS = 210
const TOP = 84
const ROW_HEIGHT = 34

export function createPlots({ cells, quick }: Results): Plot[] {
  const compared = cells.filter(({ samples }) => samples.kafka !== undefined)
  const withCpu = compared.filter(({ cell }) => cell.kind !== 'latency')
  return [
    {
      name: 'throughput',
      subject: 'Throughput',
      figure: throughput,
      rows: compared.filter(({ cell }) => !isPaced(cell)),
    },
    { name: 'cpu', subject: 'Broker CPU', figure: cpu, rows: withCpu },
    {
      name: 'latency',
      subject: 'End-to-end p99 latency',
      figure: p99,
      rows: compared.filter(({ cell }) => isPaced(cell)),
    },
  ]
    .filter(({ rows }) => rows.length > 0)
    .map(({ name, subject, figure, rows }) => {
      const title = `${subject} relative to Kafka${quick ? ' (quick run, not warmed up)' : ''}`
      return { title, path: `images/bench-${name}.svg`, svg: draw(title, figure, rows) }
    })
}

function draw(title: string, figure: Figure, results: readonly CellResult[]): string {
  const rowY = (row: number): number => TOP + (row + 0.5) * ROW_HEIGHT
  const marks = results.flatMap((result, row) => {
    const shown = figure === cpu && result.cell.client === 'fleet' ? cpuPerBatch : figure
    return SERIES.map(({ color, ...names }, series) => {
      const kafka = summarize(result, names.kafka, shown).median
      const { median, min, max } = summarize(result, names.ottla, shown)
      return { color, row, series, median: median / kafka, min: min / kafka, max: max / kafka }
    }).filter(({ median, min }) => Number.isFinite(median) && min > 0)
  })
  const octaves = Math.ceil(Math.max(1, ...marks.flatMap(({ min, max }) => [-Math.log2(min), Math.log2(max)])))
  const x = (ratio: number): number => Math.round(CENTER + (HALF_AXIS * Math.log2(ratio)) / octaves)
  const bottom = TOP + results.length * ROW_HEIGHT
  const worseLeft = figure.better === 'higher' ? CENTER - HALF_AXIS : CENTER
  const worseCenter = worseLeft + HALF_AXIS / 2
  const ticks = Array.from({ length: 2 * octaves + 1 }, (_, index) => 2 ** (index - octaves))
  return [
    `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 ${WIDTH} ${bottom + 30}" font-family="Helvetica, Arial, sans-serif" font-size="13">`,
    '<rect width="100%" height="100%" fill="#fff"/>',
    `<text x="12" y="24" font-size="16" font-weight="bold">${title}</text>`,
    text(12, 48, 'Median and range of Ottla’s rounds', 'start'),
    ...SERIES.map((each, index) => text(CENTER + (index - 1) * 160, 48, `● ${each.title}`, 'middle', each.color)),
    `<rect x="${worseLeft}" y="${TOP}" width="${HALF_AXIS}" height="${bottom - TOP}" fill="#fdeeee"/>`,
    text(worseCenter, TOP - 8, 'worse than Kafka'),
    text(2 * CENTER - worseCenter, TOP - 8, 'better than Kafka'),
    ...ticks.flatMap((tick) => [
      `<path d="M${x(tick)} ${TOP}V${bottom}" stroke="${tick === 1 ? '#777' : '#ddd'}"/>`,
      text(x(tick), bottom + 18, tick < 1 ? `1/${1 / tick}` : `${tick}×`),
    ]),
    ...results.flatMap(({ cell }, row) => [
      `<path d="M12 ${rowY(row + 0.5)}H${WIDTH - 12}" stroke="#ddd"/>`,
      text(12, rowY(row) + 4, describeCell(cell), 'start'),
    ]),
    ...marks.flatMap(({ color, row, series, median, min, max }) => {
      const y = rowY(row) + (series - 1) * 9
      return [
        `<path d="M${x(min)} ${y}H${x(max)}" stroke="${color}" stroke-width="2"/>`,
        `<circle cx="${x(median)}" cy="${y}" r="4" fill="${color}"/>`,
        text(WIDTH - 108 + 48 * series, rowY(row) + 4, median.toFixed(2), 'end', color),
      ]
    }),
    '</svg>\n',
  ].join('\n')
}

function text(x: number, y: number, content: string, anchor = 'middle', color = '#222'): string {
  return `<text x="${x}" y="${y}" text-anchor="${anchor}" fill="${color}">${content}</text>`
}
