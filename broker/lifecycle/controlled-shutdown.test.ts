import assert from 'node:assert/strict'
import { systemClock } from '../../common/clock.ts'
import { silentLogger } from '../../common/logger.ts'
import { systemRandom } from '../../common/random.ts'
import { TimingWheel } from '../../common/timing-wheel.ts'
import { brokerObjectName, FENCED_CONDITION } from '../../crds/types/broker.ts'
import { BrokerConfig } from '../../config/resolve.ts'
import type { PartitionEntry } from '../../crds/types/partition-slice.ts'
import { LOCAL_NAMESPACE } from '../../crds/types/resource.ts'
import { StoreError } from '../../store/resource-store.ts'
import { startControllers, type Controllers } from '../../operator/controllers/controller-manager.ts'
import { ErrorCode } from '../protocol/error-codes.ts'
import { produceApi } from '../protocol/messages/00-produce.ts'
import { encodeBatch } from '../protocol/records/encode-batch.ts'
import { hostOf, TestCluster } from '../testing/test-cluster.ts'

async function entries(cluster: TestCluster): Promise<PartitionEntry[]> {
  return (await cluster.store.list('PartitionSlice')).flatMap(({ spec }) => Object.values(spec.entries))
}

async function shuttingDown(cluster: TestCluster): Promise<number[]> {
  const brokers = await cluster.store.list('Broker')
  return brokers.filter(({ status }) => status?.shuttingDown !== undefined).map(({ spec }) => spec.brokerId)
}

describe('controlled shutdown', () => {
  it('of one of three brokers ends when others lead, who take it out of the ISRs', async () => {
    const cluster = await TestCluster.start({ brokers: 3 })
    try {
      await cluster.createTopic('orders', { partitions: 12, replicas: 3 })
      const [, leaving] = cluster.brokers
      assert.ok((await entries(cluster)).some(({ leader }) => leader === 1))
      await leaving?.controlledShutdown()
      for (const { leader } of await entries(cluster)) assert.ok(leader !== 1 && leader !== -1)
      const { metadata } = cluster.broker
      await metadata.waitFor(() => [...metadata.keys()].every((key) => !metadata.entry(key)?.isr.includes(1)))
      assert.deepEqual(await shuttingDown(cluster), [1])
    } finally {
      await cluster.close()
    }
  })

  it('tells clients who leads now before it ends', async () => {
    const cluster = await TestCluster.start({ brokers: 3 })
    try {
      await cluster.createTopic('orders', { partitions: 3, replicas: 3 })
      const leaving = cluster.brokers[1] ?? cluster.broker
      const leader = (index: number): number | undefined => leaving.metadata.partition('orders', index)?.leader
      const index = [0, 1, 2].findIndex((each) => leader(each) === 1)
      let hasEnded = false
      const end = leaving.controlledShutdown().then(() => (hasEnded = true))
      await leaving.metadata.waitFor(() => leader(index) !== 1)
      const records = encodeBatch({ records: [{ key: null, value: 'late', timestamp: 0 }] })
      const body = { acks: -1, timeoutMs: 5000, topicData: [{ name: 'orders', partitionData: [{ index, records }] }] }
      const answer = await cluster.call(produceApi, 10, body, cluster.connection, leaving)
      assert.equal(hasEnded, false)
      const told = answer.responses[0]?.partitionResponses[0]
      assert.equal(told?.errorCode, ErrorCode.NOT_LEADER_OR_FOLLOWER)
      assert.equal(told.currentLeader.leaderId, leader(index))
      assert.deepEqual(
        answer.nodeEndpoints.map(({ nodeId }) => nodeId),
        [leader(index)],
      )
      await end
    } finally {
      await cluster.close()
    }
  })

  it('of a broker that only follows ends when no leader waits for it any more', async () => {
    const cluster = await TestCluster.start({ brokers: 3 })
    try {
      await cluster.createTopic('orders', { partitions: 1, replicas: 3 })
      const leaving = cluster.brokers.findIndex(
        (_, id) => cluster.broker.metadata.partition('orders', 0)?.leader !== id,
      )
      await cluster.brokers[leaving]?.controlledShutdown()
      assert.ok((await entries(cluster)).every(({ isr }) => !isr.includes(leaving)))
    } finally {
      await cluster.close()
    }
  })

  it('of a broker that only follows waits for an operator that is not there yet', async () => {
    const cluster = await TestCluster.start({ brokers: 3 })
    const timers = new TimingWheel(systemClock)
    try {
      await cluster.createTopic('orders', { partitions: 1, replicas: 3 })
      await cluster.stopControllers()
      const leaving = cluster.brokers.findIndex(
        (_, id) => cluster.broker.metadata.partition('orders', 0)?.leader !== id,
      )
      const end = cluster.brokers[leaving]?.controlledShutdown()
      const { store } = cluster
      const config = new BrokerConfig({})
      const controllers = await new Promise<Controllers>((resolve) =>
        timers.schedule(1500, () =>
          resolve(
            startControllers({ store, clock: systemClock, timers, random: systemRandom, logger: silentLogger, config }),
          ),
        ),
      )
      await end
      assert.ok((await entries(cluster)).every(({ isr }) => !isr.includes(leaving)))
      await controllers.close()
    } finally {
      await cluster.close()
      timers.close()
    }
  })

  it('hands over partitions that nobody has written to for long: their followers are not silent', async () => {
    const cluster = await TestCluster.start({ brokers: 3, config: { 'replica.fetch.wait.max.ms': '200' } })
    try {
      await cluster.createTopic('orders', { partitions: 12, replicas: 3 })
      // Longer than a follower may be silent.
      await new Promise((resolve) => setTimeout(resolve, 1600))
      await cluster.brokers[1]?.controlledShutdown()
      for (const { leader } of await entries(cluster)) assert.ok(leader !== 1 && leader !== -1)
    } finally {
      await cluster.close()
    }
  })

  it('asks again when the store gave no answer', async () => {
    const cluster = await TestCluster.start({ brokers: 3 })
    const { store } = cluster
    const patch = store.patch.bind(store)
    try {
      await cluster.createTopic('orders', { partitions: 12, replicas: 3 })
      store.patch = async (kind, ref, operations, options) => {
        if (kind !== 'Broker') return await patch(kind, ref, operations, options)
        store.patch = patch
        throw new StoreError('UnknownOutcome', 'no answer')
      }
      await cluster.brokers[1]?.controlledShutdown()
      for (const { leader } of await entries(cluster)) assert.notEqual(leader, 1)
    } finally {
      await cluster.close()
    }
  })

  it('of the only broker asks nothing and waits for nothing', async () => {
    const cluster = await TestCluster.start()
    try {
      await cluster.createTopic('orders', { partitions: 3 })
      const before = await entries(cluster)
      await cluster.broker.controlledShutdown()
      assert.deepEqual(await shuttingDown(cluster), [])
      assert.deepEqual(await entries(cluster), before)
    } finally {
      await cluster.close()
    }
  })

  it('of all brokers at once ends at once, with leaders and ISRs as they were', async () => {
    const cluster = await TestCluster.start({ brokers: 3 })
    try {
      await cluster.createTopic('orders', { partitions: 12, replicas: 3 })
      const before = await entries(cluster)
      await Promise.all(cluster.brokers.map((broker) => broker.controlledShutdown()))
      assert.deepEqual(await entries(cluster), before)
    } finally {
      await cluster.close()
    }
  })

  it('of all brokers, one after the other, ends at once with the last, also without an operator', async () => {
    const cluster = await TestCluster.start({ brokers: 3 })
    try {
      await cluster.createTopic('orders', { partitions: 12, replicas: 3 })
      await cluster.stopControllers()
      const [last, ...first] = cluster.brokers
      const stops = first.map((broker) => broker.controlledShutdown())
      await last?.metadata.waitFor(() => last.metadata.brokers().every((b) => b.brokerId === 0 || b.isShuttingDown))
      await Promise.all([last?.controlledShutdown(), ...stops])
      assert.deepEqual(await shuttingDown(cluster), [0, 1, 2])
    } finally {
      await cluster.close()
    }
  })

  it('does not wait for a broker that has stopped and could not say so', async () => {
    const cluster = await TestCluster.start({ brokers: 3, config: { 'replica.fetch.wait.max.ms': '50' } })
    try {
      await cluster.createTopic('orders', { partitions: 12, replicas: 3 })
      await cluster.stopControllers()
      const [one, ...others] = cluster.brokers
      const stop = one?.controlledShutdown()
      await Promise.all(others.map((broker) => broker.close()))
      for (const id of [1, 2]) cluster.network.cutOff(hostOf(id))
      await stop
      assert.deepEqual(await shuttingDown(cluster), [0])
    } finally {
      await cluster.close()
    }
  })

  it('does not wait for a partition that nobody else can lead', async () => {
    const cluster = await TestCluster.start({ brokers: 2 })
    try {
      await cluster.createTopic('alone', { partitions: 4 })
      await Promise.all(cluster.brokers.slice(1).map((broker) => broker.controlledShutdown()))
      assert.ok(
        (await entries(cluster)).some(({ leader }) => leader === 1),
        'it leads on until its end',
      )
    } finally {
      await cluster.close()
    }
  })

  it('ends by its timeout when nobody moves the leaders', async () => {
    const config = { 'ottla.controlled.shutdown.timeout.ms': '50' }
    const cluster = await TestCluster.start({ brokers: 2, config })
    try {
      await cluster.createTopic('orders', { partitions: 4, replicas: 2 })
      await cluster.stopControllers()
      await cluster.brokers[1]?.controlledShutdown()
      assert.ok((await entries(cluster)).some(({ leader }) => leader === 1))
    } finally {
      await cluster.close()
    }
  })

  it('is left out where it is not wanted', async () => {
    const cluster = await TestCluster.start({ brokers: 2, config: { 'controlled.shutdown.enable': 'false' } })
    try {
      await cluster.createTopic('orders', { partitions: 2, replicas: 2 })
      await cluster.brokers[1]?.controlledShutdown()
      assert.deepEqual(await shuttingDown(cluster), [])
    } finally {
      await cluster.close()
    }
  })

  it('is not waited for by a broker that finds only fenced ones', async () => {
    const cluster = await TestCluster.start({ brokers: 2 })
    try {
      await cluster.createTopic('orders', { partitions: 2, replicas: 2 })
      const condition = { type: FENCED_CONDITION, status: 'True', reason: 'LeaseExpired', message: '' }
      const value = [{ ...condition, lastTransitionTime: '2026-01-01T00:00:00Z' }]
      const ref = { namespace: LOCAL_NAMESPACE, name: brokerObjectName(0) }
      await cluster.store.patch('Broker', ref, [{ op: 'add', path: '/status/conditions', value }], {
        subresource: 'status',
      })
      await cluster.brokers[1]?.metadata.waitFor(() => cluster.brokers[1]?.metadata.brokers()[0]?.isFenced === true)
      await cluster.brokers[1]?.controlledShutdown()
      assert.deepEqual(await shuttingDown(cluster), [])
    } finally {
      await cluster.close()
    }
  })
})
