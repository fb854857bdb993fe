import assert from 'node:assert/strict'
import { POD } from '../api.ts'
import { TestWorld } from '../testing/test-world.ts'
import { movePolicyOf } from './move-policy.ts'

describe('a Cluster with several brokers on a node', () => {
  let world: TestWorld

  async function start(...nodes: readonly string[]): Promise<void> {
    world = new TestWorld({ brokers: nodes.length })
    await world.rounds(4)
    for (const [ordinal, nodeName] of nodes.entries()) {
      const pod = (await world.api.get(POD, { namespace: 'kafka', name: `ottla-${ordinal}` })) ?? assert.fail()
      world.api.put(POD, { ...pod, spec: { ...pod.spec, nodeName } })
    }
    await world.rounds(2)
  }
  async function reportOf(replicas: number[]): Promise<unknown[]> {
    await world.place({ 't-0': [replicas, replicas, 1] })
    await world.rounds(1)
    return [await world.reason('CollocatedReplicas'), world.controller.collocatedPartitions]
  }

  it('reports partitions for which another node is free', async () => {
    await start('a', 'a', 'b', 'c')
    assert.deepEqual(await reportOf([0, 2, 3]), ['NoSharedNode', 0])
    assert.deepEqual(await reportOf([0, 1, 2]), ['NodeFree', 1])
    assert.match(await world.message('CollocatedReplicas'), /^replicas of t-0 share a node/)
    await world.change({ placementRepair: { enabled: false } })
    assert.deepEqual(await reportOf([0, 1, 2]), ['RepairDisabled', 1])
    assert.deepEqual([await world.reason('Ready'), world.evictions()], ['BrokersReady', []])
  })

  it('warns only if there are too few nodes for a topic', async () => {
    await start('a', 'a', 'b', 'c')
    await reportOf([0, 2, 3])
    assert.equal(await world.eventCount('BrokersShareNode'), 0)
    assert.deepEqual(await reportOf([0, 1, 2, 3]), ['NoNodeFree', 0])
    assert.equal(await world.eventCount('BrokersShareNode'), 1)
  })

  it('is not repaired during a rolling restart, or when that is off', async () => {
    await start('a', 'a', 'b')
    assert.equal(movePolicyOf(await world.cluster()).repairDelayMs, 300_000)
    await world.change({ image: 'ottla:2', placementRepair: { delaySeconds: 7 } })
    await world.rounds(2)
    assert.equal(movePolicyOf(await world.cluster()).isRestarting, true)
    await world.rounds(8)
    assert.equal(movePolicyOf(await world.cluster()).isRestarting, false)
    assert.equal(movePolicyOf(await world.cluster()).repairDelayMs, 7000)
    await world.change({ placementRepair: { enabled: false } })
    assert.equal(movePolicyOf(await world.cluster()).repairDelayMs, undefined)
  })
})
