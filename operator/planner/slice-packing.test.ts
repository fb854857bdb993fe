import assert from 'node:assert/strict'
import { OPEN_SLICES, SlicePacker, type SliceContent } from './slice-packing.ts'

function slice(name: string, size: number, ...assignments: readonly number[][]): SliceContent {
  return { name, size, assignments }
}

describe('slice packing', () => {
  it('packs by preferred leader, fills existing slices first, and never more than 64', () => {
    const packer = new SlicePacker([slice('broker-1-0', 62, [1, 0]), slice('broker-2-0', 64, [2, 0])], 3)
    const names = Array.from({ length: 70 }, () => packer.allocate([1, 2]))
    const counts = (name: string): number => names.filter((each) => each === name).length
    assert.deepEqual([counts('broker-1-0'), counts('broker-1-1'), counts('broker-1-2')], [2, 64, 4])
    assert.equal(packer.allocate([2, 1]), 'broker-2-1')
  })

  it('fills the room that deletions left, and slices that they emptied', () => {
    const packer = new SlicePacker([slice('broker-1-4', 63, [1, 2, 3]), slice('broker-1-0', 0)], 100)
    assert.deepEqual([packer.allocate([1, 3, 2]), packer.allocate([1, 3, 2])], ['broker-1-4', 'broker-1-0'])
  })

  it('uses a mixed slice only for brokers that it names already', () => {
    const packer = new SlicePacker([slice('broker-1-0', 3, [1, 2, 3], [1, 4, 5], [1, 6, 7])], 100)
    assert.deepEqual([packer.allocate([1, 7, 2]), packer.allocate([1, 7, 8])], ['broker-1-0', 'broker-1-1'])
  })

  it('opens no slice for each of many given assignments', () => {
    const packer = new SlicePacker([], 100)
    const names = new Set(Array.from({ length: 49 }, (_, index) => packer.allocate([0, 1 + index, 50 + index])))
    assert.equal(names.size, OPEN_SLICES + 1)
  })
})
