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

  const UNLIMITED = '9223372036854775807'
  const limits = (before: string, after: string) => ({
    'message.timestamp.before.max.ms': before,
    'message.timestamp.after.max.ms': after,
  })
  const difference = (ms: string) => ({ 'message.timestamp.difference.max.ms': ms })
  const zstd = { 'compression.type': 'zstd', 'compression.zstd.level': '9' }
  for (const [what, source, expected] of [
    ['the unlimited timestamps of Kafka 3.5', difference(UNLIMITED), limits(UNLIMITED, UNLIMITED)],
    ['the timestamp limit of Kafka 3.5', difference('5000'), limits('5000', '5000')],
    [
      'the old and new timestamp limits of Kafka 3.9',
      { ...difference('5000'), ...limits(UNLIMITED, '7') },
      limits('5000', '7'),
    ],
    ['the timestamp limits of Kafka 4', limits(UNLIMITED, '3600000'), limits(UNLIMITED, '3600000')],
    ['a segment size that only Kafka 3 allows', { 'segment.bytes': '1024' }, { 'segment.bytes': '1048576' }],
    ['recompression', { ...zstd, 'compression.gzip.level': '-1' }, zstd],
    ["the producer's compression", { ...zstd, 'compression.type': 'producer' }, {}],
  ] as const) {
    it(`translate ${what}`, () => {
      assert.deepEqual(copyConfig({}, described({ ...SOURCE, ...source })), { ...SOURCE, ...expected })
    })
  }

  it('never fall back to the local retention', () => {
    assert.throws(() => copyConfig({}, described({ 'cleanup.policy': 'delete' })), { reason: 'InvalidResponse' })
    assert.throws(() => copyConfig({}, undefined), { reason: 'InvalidResponse' })
  })
})
