import assert from 'node:assert/strict'
import { copyConfig, type DescribedConfig } from './copy-config.ts'

const SOURCE = { 'cleanup.policy': 'delete', 'retention.bytes': '-1', 'retention.ms': '9223372036854775807' }
const TIERED = { 'remote.storage.enable': 'true', 'local.retention.ms': '5000' }

function described(config: Record<string, string>): DescribedConfig {
  return { errorCode: 0, configs: Object.entries(config).map(([name, value]) => ({ name, value })) } as DescribedConfig
}

describe('the configs of a copy', () => {
  it("keep its own, but not against the source's", () => {
    const own = { 'min.insync.replicas': '2', 'retention.ms': '1' }
    assert.deepEqual(copyConfig(own, described(SOURCE), TIERED), { ...own, ...SOURCE, ...TIERED })
  })

  it('omit the tiering overrides that would be invalid', () => {
    const compacted = { ...SOURCE, 'cleanup.policy': 'compact,delete' }
    assert.deepEqual(copyConfig({}, described(compacted), TIERED), compacted)
    const short = { ...SOURCE, 'retention.ms': '1000' }
    assert.deepEqual(copyConfig(TIERED, described(short), TIERED), { ...short, 'remote.storage.enable': 'true' })
  })

  it('admit dead letters if the source does', () => {
    const source = { ...SOURCE, 'errors.deadletterqueue.group.enable': 'true' }
    assert.deepEqual(copyConfig({}, described(source)), source)
  })

  it('never fall back to the local retention', () => {
    assert.throws(() => copyConfig({}, described({ 'cleanup.policy': 'delete' })), { reason: 'InvalidResponse' })
    assert.throws(() => copyConfig({}, undefined), { reason: 'InvalidResponse' })
  })
})
