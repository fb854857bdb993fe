import assert from 'node:assert/strict'
import { encodeHealthReport, HEALTH_REPORT_ANNOTATION, healthReportOf } from './health-report.ts'
import type { Lease } from '../types/lease.ts'

const leaseWith = (text: string): Lease =>
  ({ metadata: { annotations: { [HEALTH_REPORT_ANNOTATION]: text } } }) as unknown as Lease

describe('a health report', () => {
  const report = { reachable: [1], unreachable: [2], isDiskFull: true }
  const text = encodeHealthReport('a', report)

  it('counts only for the incarnation that wrote it', () => {
    assert.deepEqual(healthReportOf(leaseWith(text), 'a'), report)
    assert.equal(healthReportOf(leaseWith(text), 'b'), undefined)
  })

  it('has the usage of the volume only if that is plausible', () => {
    const read = (volume: unknown): unknown =>
      healthReportOf(leaseWith(JSON.stringify({ incarnation: 'a', ...report, volume })), 'a')
    const volume = { freeBytes: 0, totalBytes: 10, floorBytes: 0 }
    assert.deepEqual(read(volume), { ...report, volume })
    for (const bad of [
      null,
      7,
      {},
      { ...volume, totalBytes: 0 },
      { ...volume, freeBytes: -1 },
      { ...volume, floorBytes: '1' },
    ])
      assert.deepEqual(read(bad), report)
  })

  it('is ignored if truncated, mistyped or too long', () => {
    const prefixes = Array.from({ length: text.length }, (_, end) => text.slice(0, end))
    const mistyped = ['null', '7', '[]', text.replace('[2]', '["2"]'), text.replace('true', '1')]
    for (const bad of [...prefixes, ...mistyped, text.padEnd(40_000)])
      assert.equal(healthReportOf(leaseWith(bad), 'a'), undefined)
  })
})
