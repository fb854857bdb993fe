import assert from 'node:assert/strict'
import { clusterBalanceRef } from '../../../crds/types/cluster-balance.ts'
import { ApiError } from '../../../store/kubernetes/api-error.ts'
import { TestWorld } from '../testing/test-world.ts'

const ref = clusterBalanceRef('kafka')
const LOAD_REPORT = { apiVersion: 'ottla.dev/v1alpha1', kind: 'LoadReport', plural: 'loadreports' }

describe("a Cluster's balance and load reports", () => {
  it('give it the condition Balanced', async () => {
    const world = new TestWorld()
    await world.store.create({ kind: 'ClusterBalance', metadata: ref, spec: {} })
    const value = { conditions: [{ type: 'Balanced', status: 'False', reason: 'Skewed', message: 'by 1.6' }] }
    await world.store.patch('ClusterBalance', ref, [{ op: 'add', path: '/status', value }], { subresource: 'status' })
    await world.rounds(1)
    assert.equal(await world.message('Balanced'), 'by 1.6')
    await world.store.delete('ClusterBalance', ref)
    await world.rounds(1)
    assert.equal(await world.reason('Balanced'), undefined)
  })

  it('go with a removed broker, and with deleted data', async () => {
    const world = new TestWorld({ storage: { size: '1Gi', deletionPolicy: 'Delete' } })
    await world.rounds(2)
    await world.store.create({ kind: 'ClusterBalance', metadata: ref, spec: {} })
    for (const name of ['broker-1', 'broker-2']) world.api.put(LOAD_REPORT, { metadata: { ...ref, name } })
    await world.change({ brokers: 2 })
    await world.sayDrained(2)
    await world.rounds(8)
    assert.deepEqual(
      (await world.store.list('LoadReport')).map(({ metadata }) => metadata.name),
      ['broker-1'],
    )
    await world.replaceCluster()
    await world.rounds(1)
    assert.deepEqual([await world.store.list('LoadReport'), await world.store.list('ClusterBalance')], [[], []])
  })

  for (const [what, status] of [
    ['CRDs', 404],
    ['rights', 403],
  ] as const) {
    it(`hold nothing up with the ${what} of an older release`, async () => {
      const world = new TestWorld()
      const refusal = (text: string): ApiError | undefined =>
        /loadreports|clusterbalances/.test(text) ? new ApiError('Unavailable', 'refused', status) : undefined
      world.api.failureOf = (_verb, resource) => refusal(resource)
      if (status === 403) world.api.refusalOf = (object) => refusal(JSON.stringify(object))
      await world.rounds(2)
      await world.change({ brokers: 2 })
      await world.sayDrained(2)
      await world.time.advance(120_000)
      await world.rounds(8)
      assert.deepEqual([await world.reason('Ready'), (await world.store.list('Broker')).length], ['BrokersReady', 2])
      assert.equal(await world.eventCount('BalancingForbidden'), Number(status === 403))
    })
  }
})
