/** Writes a run's report and plots, beside its results or into the documentation. */
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'

import { format, resolveConfig } from 'prettier'

import type { Results } from '../results.ts'
import { markdownReport } from './markdown.ts'
import { createPlots } from './plots.ts'

const GENERATED = /(?<=<!-- bench:start -->).*(?=<!-- bench:end -->)/s

/** Writes the plots under `directory`, and returns the Markdown that refers to them. */
export function renderReport(results: Results, directory: string): string {
  const plots = createPlots(results)
  mkdirSync(join(directory, 'images'), { recursive: true })
  for (const { path, svg } of plots) writeFileSync(join(directory, path), svg)
  return markdownReport(results, plots)
}

/** Replaces the generated section of the Markdown file `page`. */
export async function publish(results: Results, page: string): Promise<void> {
  if (results.quick) throw new Error('--docs refuses the results of --quick: Kafka was not warmed up')
  const before = readFileSync(page, 'utf8')
  if (!GENERATED.test(before)) throw new Error(`${page} lacks the bench:start and bench:end comments`)
  const after = before.replace(GENERATED, () => `\n\n${renderReport(results, dirname(page))}\n`)
  writeFileSync(page, await format(after, { ...(await resolveConfig(page)), filepath: page }))
}
