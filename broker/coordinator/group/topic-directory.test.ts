import assert from 'node:assert/strict'
import type { MetadataCache } from '../../metadata/metadata-cache.ts'
import { topicDirectory } from './topic-directory.ts'

describe('the topic directory', () => {
  it('calls a topic partial whether its status arrives before or after its slices (G4)', () => {
    const isPartial = (size: number, placedCount?: number, awaitsOwner = false): boolean => {
      const status = placedCount === undefined ? undefined : { summary: { partitions: placedCount } }
      const metadata = {
        topic: () => ({ partitions: { size } }),
        awaitsOwner: () => awaitsOwner,
        topicResource: () => ({ spec: { partitions: 4 }, status }),
      }
      return topicDirectory(metadata as unknown as MetadataCache, () => false).isPartial('t')
    }
    assert.deepEqual([isPartial(2), isPartial(2, 0), isPartial(2, 4)], [true, true, true])
    assert.equal(isPartial(4, 4, true), true)
    // The last is a topic whose growth the operator has not begun, or refuses.
    assert.deepEqual([isPartial(4), isPartial(4, 4), isPartial(2, 2)], [false, false, false])
  })
})
