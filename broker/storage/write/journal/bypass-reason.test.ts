import assert from 'node:assert/strict'
import { bypassReason, type BypassReason, type JournalFacts, type LogFacts } from './bypass-reason.ts'

const USUAL: LogFacts & JournalFacts = {
  prefersSegment: false,
  isSegmentDurable: true,
  readyBytes: 1000,
  status: 'running',
  isAheadOfRetirement: false,
  hasRevocations: false,
  hasWriteBacklog: false,
}
const KIB = 1024

type Expected = BypassReason | undefined
const CASES: readonly [facts: Partial<typeof USUAL>, atAppend: Expected, atCommit: Expected][] = [
  [{}, undefined, undefined],
  [{ prefersSegment: true }, 'flush_policy', undefined],
  [{ isSegmentDurable: false }, 'new_segment', undefined],
  [{ status: 'disabled' }, 'disabled', 'disabled'],
  [{ status: 'low_space' }, 'low_space', 'low_space'],
  [{ status: 'not_started' }, 'not_started', 'not_started'],
  // Appends that would not use a running journal do not start one.
  [{ status: 'not_started', prefersSegment: true }, 'flush_policy', 'not_started'],
  [{ status: 'not_started', isSegmentDurable: false }, 'new_segment', 'not_started'],
  [{ readyBytes: 256 * KIB - 1 }, undefined, undefined],
  [{ readyBytes: 256 * KIB }, undefined, 'large_write'],
  [{ hasWriteBacklog: true }, undefined, 'write_backlog'],
  [{ hasRevocations: true }, undefined, undefined],
  [{ isAheadOfRetirement: true }, undefined, undefined],
  [{ isAheadOfRetirement: true, hasRevocations: true }, undefined, 'revocation'],
  [{ isAheadOfRetirement: true, hasWriteBacklog: true }, undefined, undefined],
  [{ isAheadOfRetirement: true, readyBytes: 256 * KIB }, undefined, 'large_write'],
]

describe('bypassReason', () => {
  for (const [changes, atAppend, atCommit] of CASES) {
    it(`is ${atAppend ?? 'none'} at an append and ${atCommit ?? 'none'} at a commit with ${JSON.stringify(changes)}`, () => {
      const facts = { ...USUAL, ...changes }
      assert.equal(bypassReason('append', facts, facts), atAppend)
      assert.equal(bypassReason('commit', facts, facts), atCommit)
    })
  }
})
