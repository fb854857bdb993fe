import assert from 'node:assert/strict'
import { validateBrokerConfig } from './broker-configs.ts'
import { shareGroupConfig, validateGroupConfig } from './group-configs.ts'
import { BrokerConfig } from './resolve.ts'
import { parseOffsetReset } from './share-configs.ts'

describe('the configs of share groups', () => {
  const broker = new BrokerConfig({ staticBroker: { 'group.share.delivery.count.limit': '3' } })

  it("take the broker's defaults, and stay within its bounds", () => {
    const own = { 'share.record.lock.duration.ms': '90000', 'errors.deadletterqueue.topic.name': 'dlq.a' }
    assert.deepEqual(shareGroupConfig(own, broker), {
      autoOffsetReset: 'latest',
      isReadCommitted: false,
      recordLockDurationMs: 60_000,
      deliveryCountLimit: 3,
      partitionMaxRecordLocks: 2000,
      isRenewEnabled: true,
      deadLetterTopic: 'dlq.a',
      copiesDeadLetters: false,
    })
  })

  it('read durations as ISO 8601', () => {
    assert.deepEqual(parseOffsetReset('by_duration:P1DT2H3M4.5S'), { durationMs: 93_784_500 })
    for (const duration of ['', 'P', 'PT', 'P1DT', '-PT1S', 'P1M', `P${'9'.repeat(20)}D`])
      assert.equal(parseOffsetReset(`by_duration:${duration}`), undefined, duration)
  })

  it('refuse bad values', () => {
    for (const [name, value, message] of [
      ['share.auto.offset.reset', 'none', /either 'earliest', 'latest'/],
      ['share.isolation.level', 'committed', /one of/],
      ['share.delivery.count.limit', '11', /less than or equal to group\.share\.max\.delivery\.count\.limit/],
      ['share.record.lock.duration.ms', '14999', /greater than or equal to group\.share\.min/],
      ['errors.deadletterqueue.topic.name', '__consumer_offsets', /does not start with "__"/],
      ['errors.deadletterqueue.topic.name', 'orders', /Must start with "dlq\."/],
    ] as const)
      assert.throws(() => validateGroupConfig({ [name]: value }, broker), message)
    assert.throws(() => validateBrokerConfig({ 'group.share.record.lock.duration.ms': '1000' }), /must not be greater/)
  })
})
