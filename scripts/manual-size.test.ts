import assert from 'node:assert/strict'
import { globSync, readFileSync } from 'node:fs'
import { join } from 'node:path'

const docs = join(import.meta.dirname, '../docs')
const MAX_WORDS = 60_000

/** A word is whatever stands between spaces and has a letter or digit, also in code and tables. */
const countWords = (text: string): number => text.split(/\s+/).filter((word) => /[\p{L}\p{N}]/u.test(word)).length

describe('the size of the manual', () => {
  it(`is at most ${MAX_WORDS} words, without the designs`, () => {
    const pages = globSync('**/*.md', { cwd: docs, exclude: ['design/**'] })
    assert.ok(pages.includes('reference/configs.md'))
    const words = pages.reduce((sum, page) => sum + countWords(readFileSync(join(docs, page), 'utf8')), 0)
    assert.ok(words <= MAX_WORDS, `guides and reference have ${words} words; cut ${words - MAX_WORDS}`)
  })

  it('counts code and table cells, but not their markup', () => {
    assert.equal(countWords('# Two words\n\n| `a.b` | 3 |\n| --- | --: |\n\n```\nottla --help\n```\n'), 6)
  })
})
