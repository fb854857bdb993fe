import assert from 'node:assert/strict'
import { recordingLogger } from '../../../common/testing/recording-logger.ts'
import { TruncationLog } from './truncation-log.ts'

const ENTRY = { partition: 't-0', leaderEpoch: 1, from: 9, to: 7, isFull: false }

describe('TruncationLog', () => {
  it('names each partition once, a hundred to a line', () => {
    const { logger, lines } = recordingLogger()
    const log = new TruncationLog()
    const entries = Array.from({ length: 250 }, (_, i) => ({ ...ENTRY, partition: `t-${i}` }))
    for (const entry of entries) log.add('diverged', entry)
    log.flush(logger, 2)
    log.flush(logger, 2)
    assert.deepEqual(
      lines.map(({ partitions }) => partitions),
      [0, 100, 200].map((i) => entries.slice(i, i + 100)),
    )
  })

  it('keeps reasons and losses apart', () => {
    const { logger, lines } = recordingLogger()
    const log = new TruncationLog()
    for (const cause of ['diverged', 'leftover', 'missing', 'tiered', 'diverged'] as const) log.add(cause, ENTRY)
    log.add('diverged', { ...ENTRY, highWatermark: 8, lost: 1 })
    log.flush(logger, 2)
    const expected = [
      /^info truncating .* an earlier leader$/,
      /^info truncating .* an earlier assignment/,
      /^info truncating .* are missing/,
      /^info skipping .* only in tiered storage$/,
      /^warn committed records are lost.* an earlier leader$/,
    ]
    assert.equal(lines.length, expected.length)
    for (const [i, { level, msg, reason }] of lines.entries())
      assert.match(`${level} ${msg} ${String(reason)}`, expected[i] ?? /^$/)
  })
})
