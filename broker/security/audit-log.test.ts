import assert from 'node:assert/strict'
import { ManualTime } from '../../common/testing/manual-time.ts'
import { AuditLog } from './audit-log.ts'

describe('AuditLog', () => {
  it('collapses repeats, counts drops, and keeps room for admin changes', async () => {
    const time = new ManualTime()
    const lines: unknown[] = []
    const audit = new AuditLog(time, time, (line) => lines.push(JSON.parse(line)))
    const origin = { user: 'a\n"b', remoteAddress: '::ffff:10.0.0.1', listener: 'L' }
    const event = { outcome: 'Denied', api: 'DeleteTopics', operation: 'Delete', resource: 'Topic:t' } as const
    for (let i = 0; i < 1005; i++) {
      audit.authorization(origin, event)
      audit.authorization(origin, { ...event, resource: `Topic:${i}` })
    }
    audit.authorization(origin, { ...event, outcome: 'Allowed' })
    await time.advance(10_000)
    const line = { audit: 'Authorization', principal: 'User:a\n"b', address: '10.0.0.1', listener: 'L', ...event }
    assert.deepEqual(lines.slice(1000), [
      { time: '2026-01-01T00:00:00.000Z', ...line, outcome: 'Allowed' },
      { time: '2026-01-01T00:00:10.000Z', ...line, repeats: 1004 },
      { time: '2026-01-01T00:00:10.000Z', audit: 'Dropped', count: 6 },
    ])
  })

  it('keeps room for ACL and password changes when allowed requests fill the window', () => {
    const time = new ManualTime()
    let last = ''
    const audit = new AuditLog(time, time, (line) => (last = line))
    const origin = { user: 'shop/app', remoteAddress: '10.0.0.1', listener: 'L' }
    const event = { outcome: 'Allowed', api: 'DeleteGroups', operation: 'Delete' } as const
    for (let i = 0; i <= 10_000; i++) audit.authorization(origin, { ...event, resource: `Group:shop.${i}` })
    audit.authorization(origin, { ...event, api: 'DeleteAcls', resource: 'Topic:t', detail: 'Deny User:a Read' })
    assert.match(last, /Deny User:a Read/)
    assert.equal(audit.counts.Dropped, 1)
  })
})
