import assert from 'node:assert/strict'
import { brokersAt, entryOf, PlannedCluster, range } from '../testing/planned-cluster.ts'
import { drainElections, nextSteps } from './next-steps.ts'

const GIB = 2 ** 30
const clusterOf = (entry = entryOf([1, 0, 2])) =>
  new PlannedCluster(
    brokersAt('a', 'a', 'a', 'a', 'a'),
    range(300).map((index) => [`t-${index}`, entry]),
  )
const movesOf = (bytes: number, to = [1, 3, 2]) =>
  range(300).map((index) => ({ partition: `t-${index}`, from: [1, 0, 2], to, bytes, goal: 'Spread' as const }))

describe('the next steps of a plan', () => {
  it('copy more at once where the reports show that replicas are small', () => {
    const { facts } = clusterOf()
    assert.deepEqual(
      [0, GIB / 64, GIB].map((bytes) => nextSteps(movesOf(bytes), facts).changes.size),
      [256, 64, 10],
    )
    assert.equal(nextSteps(movesOf(0), { ...facts, reports: new Map() }).changes.size, 10)
  })

  it('wait for copies in progress, but not for a dead broker', () => {
    const cluster = clusterOf(entryOf([1, 0, 2], { isr: [1, 0] })).set(2, { isLive: false })
    const step = (to?: number[]): number => {
      const { changes } = nextSteps(movesOf(GIB, to), cluster.facts)
      cluster.apply(changes)
      return changes.size
    }
    assert.deepEqual([step(), step()], [10, 0])
    cluster.catchUp()
    assert.deepEqual([step(), step([1, 4, 2])], [10, 0])
    cluster.set(3, { isLive: false })
    assert.equal(step([1, 4, 2]), 10)
  })

  it('do not wait for the throttled copies of a rebalance, whose mark goes when they end', () => {
    const cluster = clusterOf()
    const marked = (): number => cluster.entries.filter(([, { rebalancing }]) => rebalancing).length
    cluster.apply(nextSteps(movesOf(GIB), cluster.facts, true).changes)
    assert.deepEqual([marked(), nextSteps(movesOf(GIB), cluster.facts, true).changes.size], [10, 0])
    assert.equal(nextSteps(movesOf(GIB), cluster.facts).changes.size, 10)
    cluster.catchUp()
    assert.equal(marked(), 0)
  })

  it('of a rebalance change no leader from which share groups have begun to read', () => {
    const cluster = clusterOf()
    cluster.queues = ['t']
    const started = (to: number[]): number => nextSteps(movesOf(GIB, to), cluster.facts, true).changes.size
    assert.deepEqual([started([1, 3, 2]), started([3, 0, 2]), started([0, 1, 2])], [10, 0, 0])
  })

  it('copy nothing to a full disk', () => {
    assert.equal(nextSteps(movesOf(1), { ...clusterOf().facts, isDiskFull: (id) => id === 3 }).queued.length, 300)
  })

  it('drop a move whose partition has other replicas by now', () => {
    const { changes, queued } = nextSteps(movesOf(1), clusterOf(entryOf([1, 0, 2, 4])).facts)
    assert.deepEqual([changes.size, queued], [0, []])
  })

  it('take only so many leaderships off a draining broker, for in-sync replicas', () => {
    const elected = (isr: number[]): number[] => {
      const { entries, facts } = clusterOf(entryOf([1, 0, 2], { isr }))
      return [...drainElections(entries, facts, new Set([1])).values()].map(({ leader }) => leader)
    }
    assert.deepEqual([elected([1, 2]), elected([1])], [range(100).fill(2), []])
  })
})
