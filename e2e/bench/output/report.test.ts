import assert from 'node:assert/strict'
import { cpSync, globSync, mkdtempDisposableSync, readFileSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

import { takesPart } from '../contestants.ts'
import { allCells, type Cell, defineCell, namedCells } from '../matrix/cells.ts'
import { hasStoppedFalling } from '../matrix/warm-up.ts'
import type { Sample } from '../matrix/workload.ts'
import { rotated } from '../measure.ts'
import { allContestants, type ContestantName, parseOptions } from '../options.ts'
import { type CellResult, readResults, type Results } from '../results.ts'
import { markdownReport } from './markdown.ts'
import { createPlots } from './plots.ts'
import { publish } from './publish.ts'

const PAGE = 'e2e/bench/results.md'
const FILES = ['README.md', 'docs/reference/performance.md', PAGE]
const single = defineCell(1, 'produce', 'generator')

type Rates = Partial<Record<ContestantName, number[]>>

/** One GB at each of the given rates in MB/s, on a disk of 600 MB/s. */
function measured(cell: Cell, rates: Rates, records = 1e6): CellResult {
  const sample = (name: ContestantName, rate: number): Sample => ({
    bytes: 1e9,
    records,
    seconds: 1000 / rate,
    storedBytes: 1e9,
    cpuSeconds: 2,
    compilerCpuSeconds: name.startsWith('kafka') ? 1 : 0,
    writeBackCpuSeconds: 1,
    ...(name.startsWith('ottla') && { eventLoopCpuSeconds: 1.5 }),
    peakResidentBytes: 5e8,
    peakPssBytes: name.startsWith('kafka') ? 4e8 : 1e8,
    idleContestantsShare: 0,
    p50Ms: 1,
    p99Ms: 2,
  })
  const names = allContestants.filter((name) => takesPart(name, cell))
  const samples = Object.fromEntries(names.map((name) => [name, (rates[name] ?? []).map((rate) => sample(name, rate))]))
  return { cell, samples, diskBytesPerSecond: cell.kind === 'sustained' ? [600e6] : [] }
}

function resultsOf(...cells: CellResult[]): Results {
  return { machine: 'a machine', kafkaVersion: '4', quick: false, warmUps: [], cells, measurements: [], failures: [] }
}

function fullRun(): Results {
  const rates = { kafka: [500], 'kafka-fsync': [100], 'ottla-fsync': [300], ottla: [550] }
  return resultsOf(...allCells.map((cell) => measured(cell, rates)))
}

function assertIncludes(text: string, ...parts: string[]): void {
  for (const part of parts) assert.ok(text.replaceAll(/ +/g, ' ').includes(part), `${part} is missing from\n${text}`)
}

/** A copy of the files that hold figures. */
function checkoutCopy(): ReturnType<typeof mkdtempDisposableSync> {
  const root = mkdtempDisposableSync(join(tmpdir(), 'ottla-bench-docs-'))
  for (const path of FILES) cpSync(join(import.meta.dirname, '../../..', path), join(root.path, path))
  return root
}

describe('benchmark report', () => {
  it('takes the geometric mean of median ratios, and shows the worst workload as a loss', () => {
    const results = resultsOf(
      measured(single, { kafka: [100], 'ottla-fsync': [450] }),
      measured(single, { kafka: [500, 100, 200], 'ottla-fsync': [100] }),
    )
    assertIncludes(
      markdownReport(results, []),
      '| Produce throughput, all workloads, 1 broker | | | 1.50 |',
      '| Produce throughput, worst workload | | | **0.50** |',
      '| 200 (100–500) | | 100 | | | | **0.50** |',
    )
  })

  it('compares each flush policy with its like, and sustained bulk with the disk', () => {
    assertIncludes(
      markdownReport(fullRun(), []),
      '| Fleet throughput, 3 brokers | 3.00 | 1.10 | **0.60** |',
      '| Memory under load, 1 broker | 0.25 | 0.25 | 0.25 |',
      'Kafka 0.83, Kafka fsync 0.17, Default 0.50, Relaxed 0.92.',
    )
  })

  it("counts write-back as CPU per GB but not per batch, and the JVM's compiler as neither", () => {
    assertIncludes(
      markdownReport(fullRun(), []),
      '| Produce CPU per GB | **1.50** |',
      '| CPU µs/batch | 1.00 | 1.00 | 2.00 | 2.00 | **2.00** |',
    )
  })

  it('counts 3,000 partitions only where both brokers ran them, and relates their cost to that of 100', () => {
    const results = resultsOf(
      measured(namedCells.fleet, { kafka: [100], 'kafka-fsync': [50], 'ottla-fsync': [200], ottla: [300] }),
      measured(namedCells.largeFleet, { kafka: [10], 'ottla-fsync': [80] }, 4e5),
    )
    assertIncludes(
      markdownReport(results, []),
      '| Fleet throughput, 1 broker | 4.00 | 3.00 | 4.00 |',
      '3,000 partitions, 1 broker | | | 8.00 |',
      'relative to 100 | 2.50 | | 2.50 | |',
      '| event loop s/GB | | | 1.50 | 1.50 | | | |',
    )
  })

  it('reports a failed workload, and no mean that depends on it', () => {
    const results = resultsOf(measured(single, { kafka: [100], ottla: [200] }), measured(single, { kafka: [100] }))
    results.failures.push('a cell: timeout')
    const plots = createPlots(results)
    const report = markdownReport(results, plots)
    assertIncludes(report, '**Failed:** a cell: timeout', '| Produce throughput, all workloads, 1 broker | | | |')
    assert.doesNotMatch(report + plots.map(({ svg }) => svg).join(''), /NaN|Infinity/)
  })

  it('replaces a failed workload and its warm-up with those of a later run', () => {
    using directory = mkdtempDisposableSync(join(tmpdir(), 'ottla-bench-results-'))
    const kept = measured(defineCell(3, 'produce', 'java'), { kafka: [1] })
    const repeated = measured(single, { kafka: [2] })
    const first = resultsOf(measured(single, {}), kept)
    first.failures.push(`${single.id}, kafka: timeout`, 'startup: timeout')
    const warmUp = { contestant: 'kafka', brokers: 3, cpuSecondsPerGb: [9], seconds: 60, isSteady: false } as const
    first.warmUps.push(warmUp, { ...warmUp, brokers: 1 })
    const paths = [first, resultsOf(repeated)].map((results, index) => {
      const path = join(directory.path, `${index}.json`)
      writeFileSync(path, JSON.stringify(results))
      return path
    })
    const { cells, failures, warmUps } = readResults(paths)
    assert.deepEqual(warmUps, [warmUp])
    assert.deepEqual({ cells, failures }, { cells: [repeated, kept], failures: ['startup: timeout'] })
  })

  it("writes the headline, the manual's section without the run's log, and the plots", async () => {
    using root = checkoutCopy()
    const results = fullRun()
    const warmUp = { contestant: 'kafka', brokers: 1, cpuSecondsPerGb: [9, 3], seconds: 60 } as const
    results.warmUps.push(
      { ...warmUp, isSteady: true },
      { ...warmUp, part: 'queues', isSteady: false },
      { ...warmUp, brokers: 3, isSteady: false },
      { ...warmUp, contestant: 'ottla', isSteady: false },
    )
    const slowest = results.cells.findIndex(({ cell }) => cell.partitions === 1000)
    results.cells[slowest] = measured(allCells[slowest] ?? single, {
      kafka: [500],
      'kafka-fsync': [50],
      'ottla-fsync': [150],
      ottla: [550],
    })
    await publish(results, root.path)
    const [readme = '', manual = '', page = ''] = FILES.map((path) => readFileSync(join(root.path, path), 'utf8'))
    for (const text of [readme, manual])
      assertIncludes(
        text,
        '| Defaults (only Ottla fsyncs) | 0.6× | 0.6× |\n| Neither fsyncs | 1.1× | 1.1× |\n| Both fsync | 3.0× | 3.0× |',
        'with defaults is 0.3×, at 1,000 partitions on 1 broker.',
        "25% of Kafka's memory on one broker, and 25% on three.",
      )
    assertIncludes(page, '](../../docs/images/bench-cpu.svg)')
    assert.deepEqual(
      globSync('**/*.svg', { cwd: root.path }).sort(),
      ['cpu', 'latency', 'throughput'].map((name) => `docs/images/bench-${name}.svg`),
    )
    assert.deepEqual(page.match(/On .* warming up|Warm-up of/g), ['On 3 brokers, Kafka was still warming up'])
    assert.doesNotMatch(page, /(?<!--)\b(target|aim|missed|contestant|cell|baseline|capped)s?\b/i)
  })

  it('changes nothing if the run lacks a figure of the headline', async () => {
    using root = checkoutCopy()
    const before = readFileSync(join(root.path, PAGE), 'utf8')
    const results = resultsOf(...fullRun().cells.filter(({ cell }) => cell.brokers === 1))
    await assert.rejects(publish(results, root.path), /lack a figure of the headline: .*3 brokers/)
    assert.equal(readFileSync(join(root.path, PAGE), 'utf8'), before)
    assert.deepEqual(globSync('**/*.svg', { cwd: root.path }), [])
  })

  for (const part of ['tiering', 'mirroring'] as const) {
    it(`writes the section on ${part} alone, unless a scenario failed`, async () => {
      using root = checkoutCopy()
      const read = (): string[] => ['README.md', PAGE].map((path) => readFileSync(join(root.path, path), 'utf8'))
      const withoutSection = (text: string): string => text.replace(new RegExp(`${part}:start.*${part}:end`, 's'), '')
      const before = read()
      const results = resultsOf()
      for (const [round, value] of [30, 10, 20].entries()) {
        const metrics = [{ name: 'sooner by', unit: 'times', better: 'higher', value }] as const
        const conditions = { contestant: 'ottla-fsync', round, foreignShare: 0, isDisturbed: false } as const
        results.measurements.push({ part, what: 'A replaced broker', metrics, ...conditions })
      }
      await assert.rejects(publish({ ...results, failures: [`${part}, catch-up: timeout`] }, root.path), /catch-up/)
      assert.deepEqual(read(), before)
      await publish(results, root.path)
      assertIncludes(read()[1] ?? '', '| A replaced broker | sooner by | times | 20.0 (10.0–30.0) |')
      assert.deepEqual(read().map(withoutSection), before.map(withoutSection))
    })
  }

  it('writes the section on share groups alone, with the ratios to Kafka', async () => {
    using root = checkoutCopy()
    const read = (): string => readFileSync(join(root.path, PAGE), 'utf8')
    const withoutSection = (): string => read().replace(/queues:start.*queues:end/s, '')
    const before = withoutSection()
    const results = resultsOf()
    for (const [contestant, value] of [
      ['kafka', 400],
      ['kafka-fsync', 100],
      ['ottla-fsync', 300],
    ] as const) {
      const metrics = [{ name: 'acknowledged', unit: 'records/s', better: 'higher', value }] as const
      const conditions = { contestant, round: 1, foreignShare: 0, isDisturbed: false }
      results.measurements.push({ part: 'queues', what: 'Single records', metrics, ...conditions })
    }
    results.warmUps.push({
      part: 'queues',
      contestant: 'kafka',
      brokers: 3,
      cpuSecondsPerGb: [],
      seconds: 1,
      isSteady: false,
    })
    await publish(results, root.path)
    assertIncludes(
      /queues:start.*queues:end/s.exec(read())?.[0] ?? '',
      'Kafka was still warming up',
      '| Single records | acknowledged | records/s | 400 | 100 | 300 | 3.00 | **0.75** |',
    )
    assert.equal(withoutSection(), before)
  })

  it('keeps quick runs out of the documentation', async () => {
    assert.throws(() => parseOptions(['--quick', '--docs']), /cannot be combined/)
    await assert.rejects(publish({ ...resultsOf(), quick: true }, 'absent'), /refuses/)
  })
})

describe('benchmark schedule', () => {
  it('warms up until two rounds bring no gain', () => {
    const histories = [
      [30, 30],
      [98, 45, 28],
      [45, 28, 28],
      [30, 28, 26],
      [45, 28, 29, 27],
    ]
    assert.deepEqual(histories.map(hasStoppedFalling), [false, false, false, false, true])
  })

  it('rotates the order', () => {
    assert.deepEqual(
      [0, 1, 2, 3].map((round) => rotated(['a', 'b', 'c'], round).join('')),
      ['abc', 'bca', 'cab', 'abc'],
    )
  })

  it('filters cells, and refuses a filter that matches none', () => {
    const { cells } = parseOptions(['--only', 'replication', '--cells', 'java'])
    assert.deepEqual(
      cells.map(({ id }) => id),
      ['rf3-produce-java-1024b-100p-none'],
    )
    assert.throws(() => parseOptions(['--cells', 'java,rf2']), /rf2: matches none/)
  })
})
