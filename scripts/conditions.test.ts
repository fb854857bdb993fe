import assert from 'node:assert/strict'
import { globSync, readFileSync } from 'node:fs'
import { join } from 'node:path'

const root = join(import.meta.dirname, '..')
const PAGE = 'docs/reference/conditions.md'
/** Brokers report the reasons of tiered storage; those of Mirrors are a type in `crds/`. */
const SOURCES = ['{operator,crds,broker/tiering}/**/*.ts', 'broker/storage/remote/object-store.ts']

const read = (path: string): string => readFileSync(join(root, path), 'utf8')
const captures = (text: string, pattern: RegExp): string[] => [...text.matchAll(pattern)].map(([, first = '']) => first)

/** A reason is a string in upper camel case that is assigned to something named after reasons, or passed as a parameter `reason`. */
function reasonsIn(source: string): Set<string> {
  const code = source.replaceAll(/\/\*.*?\*\/|^\s*\/\/[^\n]*|[!=]== '\w+'|\.includes\('\w+'\)/gms, '')
  const callees = [
    ...captures(code, /(\w+)(?: = )?\(\s*reason\b/g),
    ...captures(code, /class (\w+)[^}]*?constructor\(\s*(?:readonly )?reason\b/g),
  ]
  const expressions = [
    ...captures(code, /(?:\breason|type \w+(?:Reason|Problem|Blocker))(?:: \w+)?(?::| =)((?:[^,}\n]|\n\s*[|?:])*)/g),
    ...captures(code, new RegExp(`\\b(?:${callees.join('|')})\\(\\s*([^,)]*)`, 'g')),
    ...captures(code, /\(\s*'(?:True|False|Unknown)',\s*('\w+'),/g),
    ...captures(code, /\b([A-Z_]+)\[reason\]/g),
  ]
  const computed = expressions.filter((expression) => /^\s*`[\w${}.]*`/.test(expression))
  assert.deepEqual(computed, [], 'write each reason out, so that a search finds it')
  const constants = expressions.flatMap((expression) => captures(expression, /\b([A-Z][A-Z_]+)\b/g))
  const values = constants.flatMap((name) => captures(code, new RegExp(`const ${name} = ({[^}]*}|.*)`, 'g')))
  const literals = [...expressions, ...values].flatMap((text) => captures(text, /'([A-Z][a-z]\w*)'/g))
  return new Set([...literals, ...values.flatMap((text) => captures(text, /^ +([A-Z][a-z]\w*):/gm))])
}

describe('the index of condition reasons', () => {
  it('has the reasons of the source, and no others', () => {
    const paths = globSync(SOURCES, { cwd: root, exclude: ['**/*.test.ts', '**/testing'] })
    const inSource = reasonsIn(paths.map(read).join('\n'))
    const inIndex = new Set(captures(read(PAGE), /^\| (`[^|]*)/gm).flatMap((cell) => captures(cell, /`(\w+)`/g)))
    assert.deepEqual([...inSource.difference(inIndex)], [], `add these to ${PAGE}`)
    assert.deepEqual([...inIndex.difference(inSource)], [], `remove these from ${PAGE}`)
  })

  it('finds reasons in fields, types, constants and arguments, but not in comparisons', () => {
    const source = `
      const WAITING = 'Waiting'
      type StopReason =
        | 'Ended'
      function fail(reason: string) {}
      const condition = { reason: error.reason === 'NotFound' ? 'Gone' : WAITING, status: 'True' }
      fail('Broken', 'Message')`
    assert.deepEqual([...reasonsIn(source)].sort(), ['Broken', 'Ended', 'Gone', 'Waiting'])
  })
})
