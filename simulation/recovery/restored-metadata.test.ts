import assert from 'node:assert/strict'
import { randomInt } from '../../common/random.ts'
import { SWEEP_STEP } from '../../common/testing/exhaustive.ts'
import { clusterStateRef } from '../../crds/types/cluster-state.ts'
import { refOf } from '../../crds/types/resource.ts'
import { EPOCH_GAP } from '../../operator/planner/rebuild/rebuilt-entry.ts'
import { CLUSTER_ID } from '../broker-node.ts'
import { NO_STORE_FAULTS } from '../faulty-store.ts'
import { OperatorNode } from '../operator-node.ts'
import { BACKED_UP_KINDS, RecoveryDrill } from './recovery-drill.ts'

const SEEDS = Number(process.env['OTTLA_RESTORE_SEEDS'] ?? Math.ceil(6 / SWEEP_STEP))
/** `Cluster` starts the operator's controllers and the brokers. */
const ALPHABETICAL = ([...BACKED_UP_KINDS, 'Cluster'] as const).toSorted()

/** Takes a backup, then outdates its topic ids, assignments and ISRs. */
async function staleBackup(drill: RecoveryDrill): ReturnType<RecoveryDrill['backUp']> {
  await drill.createTopic('orders')
  await drill.createTopic('replaced', { partitions: 3 })
  const backup = await drill.backUp()
  await drill.deleteTopic('replaced')
  await drill.createTopic('replaced', { partitions: 2 })
  await drill.createTopic('newer', { partitions: 1 })
  const broker = (await drill.store.list('Broker')).find(({ spec }) => spec.brokerId === 3) ?? assert.fail()
  await drill.store.patch('Broker', refOf(broker), [{ op: 'add', path: '/spec/drain', value: true }])
  await drill.until('the drain', async () =>
    Object.values(await drill.entries()).every(({ replicas }) => !replicas.includes(3)),
  )
  await drill.fail(0)
  await drill.write('orders')
  return backup
}

describe('a restore of an outdated backup', function () {
  this.timeout(120_000)

  for (const order of [ALPHABETICAL, [...BACKED_UP_KINDS, 'Cluster'] as const]) {
    it(`in the order ${order.join(', ')}`, () =>
      RecoveryDrill.run(4, async (drill) => {
        const backup = await staleBackup(drill)
        await drill.loseKubernetes()
        for (const kind of order) {
          await (kind === 'Cluster' ? drill.install() : drill.restore(backup, [kind]))
          if (order === ALPHABETICAL && kind === 'PartitionSlice') {
            const stale = Object.values(await drill.entries()).filter(({ leaderEpoch }) => leaderEpoch < EPOCH_GAP)
            assert.deepEqual(stale, [], 'slices that are restored after the recovery add nothing')
          }
          await drill.client.sleep(2000)
        }
        await drill.verify()
        assert.equal((await drill.state()).clusterId, CLUSTER_ID)
        await drill.until('Ready', async () => (await drill.readyReason('replaced')) === 'Placed')
      }))
  }

  it('keeps the security level that the cluster reached after the backup', () =>
    RecoveryDrill.run(3, async (drill) => {
      const record = (value: object): Promise<unknown> =>
        drill.store.patch('ClusterState', clusterStateRef(drill.store.namespace), [
          { op: 'add', path: '/spec/security', value },
        ])
      const closed = { plaintext: 'Disabled', authorization: 'Enforce' }
      await drill.createTopic('orders')
      await record({ plaintext: 'Enabled', authorization: 'Audit' })
      const backup = await drill.backUp()
      await record(closed)
      await drill.loseKubernetes()
      await drill.restore(backup)
      await drill.install()
      await drill.verify()
      assert.deepEqual((await drill.state()).security, closed)
    }))

  for (let seed = 1; seed <= SEEDS; seed++) {
    const script = async (drill: RecoveryDrill): Promise<void> => {
      const { random, storeFaults } = drill.world
      const steps = [...(await staleBackup(drill))].map((object) => () => drill.restore([object]))
      await drill.loseKubernetes()
      Object.assign(storeFaults, { unavailableRate: 0.05, unknownRate: 0.05, slowRate: 0.02 })
      steps.push(async () => {
        await drill.install()
        new OperatorNode('second-operator', drill.world).start()
      })
      while (steps.length > 0) {
        await steps.splice(randomInt(random, 0, steps.length - 1), 1)[0]?.()
        await drill.client.sleep(randomInt(random, 0, 1500))
        const node = drill.broker(randomInt(random, 0, 3))
        if (!node.isStarted || random.next() > 0.2) continue
        for (const victim of [node, drill.operator]) {
          victim.crash(true)
          victim.start()
        }
      }
      await drill.client.sleep(5000)
      Object.assign(storeFaults, NO_STORE_FAULTS)
      await drill.verify()
      await drill.untilInSync()
      await drill.write('replaced')
      await drill.verify()
    }
    it(`object by object in random order, with crashes, two operators and a faulty store (seed ${seed})`, () =>
      RecoveryDrill.run(4, script, seed))
  }

  it('keeps the new records of a deleted topic that was restored under its old topic id', () =>
    RecoveryDrill.run(3, async (drill) => {
      await drill.createTopic('orders')
      const backup = await drill.backUp()
      const topicId = (await drill.topic('orders'))?.status?.topicId
      await drill.deleteTopic('orders')
      await drill.until('the erasure', async () => (await drill.state()).deletions === undefined)
      for (const slice of await drill.store.list('PartitionSlice'))
        await drill.store.delete('PartitionSlice', refOf(slice))
      await drill.restore(backup, ['PartitionSlice'])
      await drill.createTopic('orders')
      assert.equal((await drill.topic('orders'))?.status?.topicId, topicId)
      await drill.loseKubernetes()
      await drill.install()
      await drill.verify()
    }))
})
