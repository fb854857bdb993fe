/** The examples of docs/use/testing.md, which the tests run as they stand. */
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { rootFolder } from '../lib/paths.ts'

/** The first code block in that language that contains `text`. */
export function example(language: string, text = ''): string {
  const page = readFileSync(join(rootFolder, 'docs/use/testing.md'), 'utf8')
  const blocks = [...page.matchAll(/^```(\w+)\n(.*?)^```$/gms)]
  const block = blocks.find(([, name, code]) => name === language && code?.includes(text))
  return block?.[2] ?? assert.fail(`the manual has no ${language} example with '${text}'`)
}
