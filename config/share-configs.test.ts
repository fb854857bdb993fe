import assert from 'node:assert/strict'
import { shareGroupConfig, validateGroupConfig } from './group-configs.ts'
import { BrokerConfig } from './resolve.ts'
import { parseOffsetReset, SHARE_BROKER_CONFIGS } from './share-configs.ts'
import { checkStaticConfig, withoutIgnoredConfigs } from './static-config.ts'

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
  })

  describe('that earlier releases ignored', () => {
    const prefixed = (config: Record<string, string>) =>
      Object.fromEntries(Object.entries(config).map(([name, text]) => [`group.share.${name}`, text]))
    const names = [...Object.keys(SHARE_BROKER_CONFIGS).filter((name) => name.startsWith('group.')), 'group.share.x']

    it('get the nearest bound or the default, with a warning', () => {
      const cases: [given: Record<string, string>, used: Record<string, string>][] = [
        [{ 'partition.max.record.locks': '5000' }, { 'partition.max.record.locks': '4000' }],
        [{ 'record.lock.duration.ms': '1000' }, { 'record.lock.duration.ms': '15000' }],
        [{ 'max.size': '9'.repeat(50) }, { 'max.size': '1000' }],
        [{ 'max.size': 'many' }, {}],
        [
          { 'max.session.timeout.ms': '9000' },
          { 'max.session.timeout.ms': '9000', 'min.session.timeout.ms': '9000', 'session.timeout.ms': '9000' },
        ],
        [{ 'min.session.timeout.ms': '1', 'session.timeout.ms': '5000' }, {}],
      ]
      for (const [given, used] of cases) {
        const { config, ignored, problems } = checkStaticConfig(prefixed(given))
        assert.deepEqual([config, problems, ignored.length > 0], [prefixed(used), [], true])
      }
      const usable = prefixed({ 'partition.max.record.locks': ' 05000', 'max.partition.max.record.locks': '5000' })
      assert.deepEqual(checkStaticConfig(usable), { config: usable, ignored: [], problems: [] })
    })

    it('start with any value, and need no second correction', () => {
      for (const name of names) {
        for (const text of ['', 'x', '-1', '1', '1.5', '20000', '2147483647', '2147483648']) {
          const { config, problems } = checkStaticConfig({ [name]: text })
          assert.deepEqual([problems, checkStaticConfig(config)], [[], { config, ignored: [], problems: [] }], name)
        }
      }
    })

    it('are accepted by the alter APIs, and not stored', () => {
      const { config, ignored } = withoutIgnoredConfigs(Object.fromEntries(names.map((name) => [name, '5000'])))
      assert.deepEqual([config, ignored.map(({ name }) => name)], [{}, names])
    })
  })
})
