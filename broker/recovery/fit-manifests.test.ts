import assert from 'node:assert/strict'
import { jsonBytes } from '../../common/largest-over.ts'
import type { SavedTopic } from '../../crds/types/volume-contents.ts'
import { fitManifests } from './fit-manifests.ts'

describe('the Topics in a metadata snapshot', () => {
  const MAX_BYTES = 5000
  const config = { 'retention.ms': '1000', 'remote.storage.enable': 'true' }
  const owner = { 'meta.helm.sh/release-name': 'shop' }
  const topic = (name: string, metadata: object = {}, spec: object = {}): SavedTopic => ({
    ...{ name, topicId: name, partitions: {} },
    resource: {
      metadata: { namespace: 'shop', name, ...metadata },
      spec: { partitions: 1, replicas: 1, config, ...spec },
    },
  })
  const innocent = topic('innocent', { annotations: { note: 'a'.repeat(2000) } })
  /** Control characters take six bytes each. */
  const large = '\u0001'.repeat(1000)

  function fitted(largest: SavedTopic): SavedTopic['resource'] {
    const topics = fitManifests([innocent, largest, { name: 'retained', topicId: 'r', partitions: {} }], MAX_BYTES)
    assert.ok(jsonBytes(topics.map(({ resource }) => resource)) <= MAX_BYTES)
    assert.deepEqual([topics[0], topics.length], [innocent, 3])
    return topics[1]?.resource
  }

  it('lose the longest labels and annotations of the largest, and nothing else', () => {
    const metadata = { annotations: { large, ...owner }, labels: { large, team: 'a' } }
    assert.deepEqual(fitted(topic('a', metadata)), topic('a', { annotations: owner, labels: { team: 'a' } }).resource)
  })

  it('lose assignments that are too long', () => {
    assert.deepEqual(fitted(topic('a', {}, { assignments: Array(5000).fill([0]) }))?.spec, topic('a').resource?.spec)
  })

  it('keep all records of a topic whose config is too long', () => {
    assert.partialDeepStrictEqual(fitted(topic('a', {}, { config: { ...config, 'cleanup.policy': large } })), {
      metadata: { labels: { 'ottla.dev/config-lost': 'true' } },
      spec: { config: { 'cleanup.policy': 'delete', 'retention.ms': '-1', 'remote.storage.enable': 'true' } },
    })
  })
})
