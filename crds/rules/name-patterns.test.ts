import assert from 'node:assert/strict'
import { matchesAny } from './name-patterns.ts'

describe('name patterns', () => {
  it('match the whole name, and only `*` is special', () => {
    const names = ['', 'a', 'aa', 'aba', 'a.b', 'axb', 'b']
    const matching = (...patterns: string[]) => names.filter((name) => matchesAny(patterns, name))
    assert.deepEqual(matching('*'), names)
    assert.deepEqual(matching('a', 'a.b'), ['a', 'a.b'])
    assert.deepEqual(matching('a*a'), ['aa', 'aba'])
    assert.deepEqual(matching('*b*a'), ['aba'])
    assert.deepEqual(matching('*b'), ['a.b', 'axb', 'b'])
    assert.deepEqual(matching(), [])
  })
})
