import assert from 'node:assert/strict'
import { KNOWN_FEATURES, SUPPORTED_FEATURES, supports, withoutVolumeFeatures } from './features.ts'

describe('the feature table', () => {
  it('gives the levels that brokers report, store and show to clients', () => {
    const shared = {
      'int64.version': 1,
      'mirror.version': 1,
      'topic.backup.version': 1,
      'share.version': 2,
      'streams.version': 1,
      'tiered.storage.version': 1,
      'transaction.version': 2,
    }
    assert.deepEqual(KNOWN_FEATURES, {
      ...shared,
      'security.version': 2,
      'journal.version': 1,
    })
    assert.deepEqual(withoutVolumeFeatures(KNOWN_FEATURES), shared)
    assert.deepEqual(SUPPORTED_FEATURES, {
      'mirror.version': 1,
      'topic.backup.version': 1,
      'transaction.version': 2,
      'share.version': 2,
      'streams.version': 1,
      'tiered.storage.version': 1,
    })
  })

  it("reads a broker's level from the field that the gate names", () => {
    const features = { supported: { 'int64.version': 1, 'transaction.version': 1 }, onVolume: {} }
    assert.equal(supports({ features }, 'int64.version'), true)
    assert.equal(supports({ features }, 'transaction.version'), false)
    assert.equal(supports({ features }, 'topic.spec.version'), false)
    assert.equal(supports({ topicSpecVersion: 2 }, 'topic.spec.version'), true)
    assert.equal(supports(undefined, 'int64.version'), false)
  })
})
