import assert from 'node:assert/strict'
import { boundedGroupConfig, validateGroupConfig } from './group-configs.ts'
import { BrokerConfig } from './resolve.ts'
import { checkStaticConfig, withoutIgnoredConfigs } from './static-config.ts'
import { STREAMS_BROKER_CONFIGS } from './streams-configs.ts'

describe('the configs of streams groups', () => {
  const broker = new BrokerConfig({
    staticBroker: { 'group.streams.num.standby.replicas': '1', 'group.streams.min.session.timeout.ms': '1' },
  })

  it("may be 0, stay within the broker's bounds, and take its default if unset or invalid", () => {
    const name = 'streams.num.standby.replicas'
    const used = ['0', '9', '', 'x', '-1', '1.5'].map((text) => boundedGroupConfig(name, { [name]: text }, broker))
    assert.deepEqual(used, [0, 2, 1, 1, 1, 1])
    assert.equal(boundedGroupConfig('streams.initial.rebalance.delay.ms', {}, broker), 3000)
  })

  it('refuse bad values, also where they have no effect', () => {
    for (const [name, value, message] of [
      ['streams.num.standby.replicas', '3', /less than or equal to group\.streams\.max\.standby\.replicas/],
      ['streams.session.timeout.ms', '5000', /greater than streams\.heartbeat\.interval\.ms/],
      ['streams.num.warmup.replicas', '-1', /at least 0/],
    ] as const)
      assert.throws(() => validateGroupConfig({ [name]: value }, broker), message)
  })

  it('accept any broker value, as earlier releases did, and store none that those would not know', () => {
    for (const name of [...Object.keys(STREAMS_BROKER_CONFIGS), 'group.streams.x']) {
      for (const text of ['x', '-1', '1', '2147483648']) {
        const { config, problems } = checkStaticConfig({ [name]: text })
        assert.deepEqual([problems, checkStaticConfig(config)], [[], { config, ignored: [], problems: [] }], name)
        validateGroupConfig({}, new BrokerConfig({ staticBroker: config }))
      }
      assert.deepEqual(withoutIgnoredConfigs({ [name]: '1' }).config, {})
    }
  })
})
