import assert from 'node:assert/strict'
import type { PartitionEntry } from '../../../crds/types/partition-slice.ts'
import { brokersAt, entriesOf, entryOf, PlannedCluster, range } from '../testing/planned-cluster.ts'
import { planMoves } from './plan-moves.ts'

/** Each broker is a rack, followed by any of: d (draining), l (lost), c (cordoned), x (down), f (full). */
async function outcome(layout: string, entry: PartitionEntry, isPinned = false) {
  const states = layout.split(' ')
  const cluster = new PlannedCluster(brokersAt(...states.map((each) => each.charAt(0))), [['t-0', entry]])
  const leaving = new Map<number, 'Drain' | 'Heal'>()
  for (const [id, state] of states.entries()) {
    cluster.set(id, { isUsable: !/[dlc]/.test(state), isLive: !/[lx]/.test(state) })
    if (/[dl]/.test(state)) leaving.set(id, state.includes('d') ? 'Drain' : 'Heal')
  }
  cluster.loads.set('t-0', { sizeBytes: 95 })
  cluster.capacities = states.map((state) => (state.includes('f') ? 100 : 1000))
  if (isPinned) cluster.pinned.add('t-0')
  const { moves, stuck } = await planMoves(cluster.facts, { leaving })
  return [...(moves[0]?.to ?? []), ...stuck.map(({ reason }) => reason)]
}

describe('a replica of a draining or lost broker', () => {
  const moving = entryOf([1, 2, 0], { addingReplicas: [1], removingReplicas: [0], leader: 2, isr: [2, 0] })
  const short = entryOf([1, 0], { isr: [1] })
  for (const [what, layout, entry, expected] of [
    ['goes to a free rack', 'Ad B B C', entryOf([1, 0]), [1, 3]],
    ['is drained into a used rack if there is no other', 'Ad B B', entryOf([1, 0]), [1, 2]],
    ['avoids cordoned, draining, dead and full brokers', 'Ad A Ac Ad Ax Af A', entryOf([1, 0]), [1, 6]],
    ['is not drained onto a volume that it would fill', 'Ad B Af B', entryOf([1, 0]), ['NotEnoughBrokers']],
    ['is drained off a dead broker', 'Adx A A', short, [1, 2]],
    ['stays if the only other broker is cordoned', 'Ad A Ac', entryOf([1, 0]), ['NotEnoughBrokers']],
    ['moves as far as there are brokers', 'Ad Ad A A', entryOf([2, 0, 1]), [2, 3, 1, 'NotEnoughBrokers']],
    ['is drained if it is the only one', 'Ad A', entryOf([0]), [1]],
    ['that is still being copied gets another target', 'A Ad A A', moving, [3, 2]],
    ['that is still being copied goes back if it must', 'A Al B', moving, [0, 2]],
    ['is rebuilt in its rack', 'Al B B A', short, [1, 3]],
    ['is not rebuilt in a used rack', 'Al B B', short, ['NotEnoughBrokers']],
    ['is not rebuilt on a full volume', 'Al B Af', short, ['NotEnoughBrokers']],
    ['stays if it is the only one', 'Al A A', entryOf([0], { leader: -1 }), ['LastCopy']],
    ['stays if only it is in sync', 'Al A A', entryOf([0, 1], { leader: -1, isr: [0] }), ['LastCopy']],
    ['stays after an unclean election', 'Al A A', { ...short, unclean: 1 }, ['LastCopy']],
    ['stays after a recovery without it', 'Al A A', { ...short, recovery: 1 }, ['LastCopy']],
  ] as const) {
    it(what, async () => assert.deepEqual(await outcome(layout, entry), expected))
  }

  it('that is pinned is drained, but not rebuilt', async () => {
    assert.deepEqual(await outcome('Ad A A', short, true), [1, 2])
    assert.deepEqual(await outcome('Al A A', short, true), ['Pinned'])
  })

  it('goes where its topic has least', async () => {
    const cluster = new PlannedCluster(brokersAt('a', 'a', 'a', 'a'), entriesOf(range(12).map(() => [0])))
    await cluster.set(0, { isUsable: false }).run({ leaving: new Map([[0, 'Drain']]) })
    assert.deepEqual(cluster.counts('leaders'), [0, 4, 4, 4])
  })
})
