/** Writes a run's report and plots, beside its results or into the documentation. */
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { dirname, join, posix } from 'node:path'

import { format, resolveConfig } from 'prettier'

import type { Results } from '../results.ts'
import { manualSection, markdownReport } from './markdown.ts'
import { createPlots, type Plot } from './plots.ts'
import { headline } from './summary.ts'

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

/** Replaces the generated blocks of the performance page and of the README in the checkout at `root`. */
export async function publish(results: Results, root: string): Promise<void> {
  if (results.quick) throw new Error('--docs refuses the results of --quick: Kafka was not warmed up')
  const page = join(root, 'docs/reference/performance.md')
  // First, because it refuses an incomplete run.
  const summary = headline(results)
  await replaceBlock(join(root, 'README.md'), 'headline', summary)
  await replaceBlock(page, 'headline', summary)
  await replaceBlock(page, 'bench', manualSection(results, writePlots(results, dirname(page), '..')))
}

async function replaceBlock(path: string, name: string, content: string): Promise<void> {
  const block = new RegExp(`(?<=<!-- ${name}:start -->).*(?=<!-- ${name}:end -->)`, 's')
  const before = readFileSync(path, 'utf8')
  if (!block.test(before)) throw new Error(`${path} lacks the ${name}:start and ${name}:end comments`)
  const after = before.replace(block, () => `\n\n${content}\n\n`)
  writeFileSync(path, await format(after, { ...(await resolveConfig(path)), filepath: path }))
}
