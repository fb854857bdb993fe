import assert from 'node:assert/strict'
import { newPartitionMirror } from './partition-states.ts'

const ORIGIN = { name: 'old', clusterId: 'c', topicId: 't' }
const FOLLOWING = { ...ORIGIN, state: 'following' } as const
const PROMOTED = { ...ORIGIN, state: 'promoted', offsetGap: 7, endOffset: 3 } as const

describe('the mirror state of a new partition', () => {
  it('comes from the Topic only for a new topic', () => {
    assert.deepEqual(newPartitionMirror([], ORIGIN), FOLLOWING)
    assert.equal(newPartitionMirror([{}], ORIGIN), undefined)
    assert.equal(newPartitionMirror([{ mirror: PROMOTED }, {}], ORIGIN), undefined)
  })

  it('follows its siblings, without their progress', () => {
    const stopped = { mirror: { ...FOLLOWING, stopped: 'Stale', caughtUpMs: 1 } } as const
    assert.deepEqual(newPartitionMirror([stopped], undefined), FOLLOWING)
    const sealing = { ...ORIGIN, state: 'sealing', offsetGap: 7 }
    assert.deepEqual(newPartitionMirror([stopped, { mirror: PROMOTED }], undefined), sealing)
  })
})
