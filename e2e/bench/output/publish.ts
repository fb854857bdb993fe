/** Writes a run's report and plots, beside its results or into the documentation. */
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { dirname, join, posix } from 'node:path'

import { formatted } from '../../../scripts/format.ts'

import type { Part } from '../options.ts'
import type { Results } from '../results.ts'
import { manualSection, markdownReport, ownSection, queuesSection } from './markdown.ts'
import { createPlots, type Plot } from './plots.ts'
import { headline } from './summary.ts'

export const PERFORMANCE_PAGE = 'docs/reference/performance.md'
export const RESULTS_PAGE = 'e2e/bench/results.md'

/** Each has a block of its name on the results page. */
const OWN_SECTIONS: readonly Part[] = ['tiering', 'backups', 'mirroring', 'queues', 'testing', 'commands']

/** Writes the plots to `images` under `base`, which is relative to the Markdown file's `directory`. Returns them with paths from there. */
function writePlots(results: Results, directory: string, base: string): Plot[] {
  const plots = createPlots(results).map((plot) => ({ ...plot, path: posix.join(base, plot.path) }))
  mkdirSync(join(directory, base, 'images'), { recursive: true })
  for (const { path, svg } of plots) writeFileSync(join(directory, path), svg)
  return plots
}

/** Writes the plots under `directory`, and returns the Markdown that refers to them. */
export function renderReport(results: Results, directory: string): string {
  return markdownReport(results, writePlots(results, directory, '.'))
}

/** Replaces the generated blocks of both pages and of the README in the checkout at `root`, as far as the run covers them. */
export async function publish(results: Results, root: string): Promise<void> {
  if (results.quick) throw new Error('--docs refuses the results of --quick: Kafka was not warmed up')
  const page = join(root, RESULTS_PAGE)
  const failure = results.failures.find((each) => OWN_SECTIONS.some((part) => each.startsWith(part)))
  if (failure !== undefined) throw new Error(`--docs refuses a run that failed: ${failure}`)
  const compared = results.measurements.filter(({ part }) => !OWN_SECTIONS.includes(part))
  if (compared.length === results.measurements.length || results.cells.length > 0) {
    await publishComparison({ ...results, measurements: compared }, root, page)
  }
  for (const section of OWN_SECTIONS) {
    const measurements = results.measurements.filter(({ part }) => part === section)
    const render = section === 'queues' ? queuesSection : ownSection
    if (measurements.length > 0) await replaceBlock(page, section, render({ ...results, measurements }))
  }
}

async function publishComparison(results: Results, root: string, page: string): Promise<void> {
  // First, because it refuses an incomplete run.
  const summary = headline(results)
  await replaceBlock(join(root, 'README.md'), 'headline', summary)
  await replaceBlock(join(root, PERFORMANCE_PAGE), 'headline', summary)
  await replaceBlock(page, 'bench', manualSection(results, writePlots(results, dirname(page), '../../docs')))
}

export async function replaceBlock(path: string, name: string, content: string): Promise<void> {
  const block = new RegExp(`(?<=<!-- ${name}:start -->).*(?=<!-- ${name}:end -->)`, 's')
  const before = readFileSync(path, 'utf8')
  if (!block.test(before)) throw new Error(`${path} lacks the ${name}:start and ${name}:end comments`)
  const after = before.replace(block, () => `\n\n${content}\n\n`)
  writeFileSync(path, await formatted(path, after))
}
