import assert from 'node:assert/strict'
import { exitCodeOf } from './verdict.ts'

describe("an import's exit code", () => {
  it('is 0 only if each finding is accepted, and an incomplete import replaces nothing', () => {
    const codeOf = (flags: readonly string[], isReplacing = false): number =>
      exitCodeOf({ widensAccess: true, isIncomplete: true }, { has: (name) => flags.includes(name) }, isReplacing)
    assert.throws(() => codeOf(['allow-incomplete']), /nothing was imported/)
    assert.equal(codeOf(['allow-wider-access']), 3)
    assert.throws(() => codeOf(['allow-wider-access'], true), /not replaced/)
    assert.equal(codeOf(['allow-wider-access', 'allow-incomplete'], true), 0)
  })
})
