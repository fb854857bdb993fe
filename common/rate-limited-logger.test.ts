import assert from 'node:assert/strict'
import { createLogger } from './logger.ts'
import { rateLimitedLogger } from './rate-limited-logger.ts'
import { ManualTime } from './testing/manual-time.ts'

describe('the rate-limited logger', () => {
  it('limits each message across children, reports what it dropped, and starts over', async () => {
    const lines: string[] = []
    const time = new ManualTime()
    const logger = rateLimitedLogger(createLogger('info', { write: (line) => lines.push(line) }), time)
    for (let i = 0; i < 1000; i++) logger.child({ i }).warn({}, 'flood')
    logger.error({}, 'rare')
    await time.advance(60_000)
    logger.warn({}, 'flood')
    assert.equal(lines.length, 503)
    assert.match(lines.slice(500).join(''), /"rare".*\n.*"line":"flood","suppressed":500.*\n.*"msg":"flood"/)
  })
})
