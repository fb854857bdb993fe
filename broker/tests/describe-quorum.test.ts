import assert from 'node:assert/strict'
import { brokerObjectName } from '../../crds/types/broker.ts'
import { LOCAL_NAMESPACE } from '../../crds/types/resource.ts'
import { ErrorCode } from '../protocol/error-codes.ts'
import { describeQuorumApi } from '../protocol/messages/55-describe-quorum.ts'
import { TestCluster } from '../testing/test-cluster.ts'

describe('DescribeQuorum', () => {
  let cluster: TestCluster
  beforeEach(async () => {
    cluster = await TestCluster.start({ brokers: 2 })
    await cluster.stopControllers()
  })
  afterEach(() => cluster.close())

  const ask = (version: number, topicName = '__cluster_metadata', partitionIndex = 0) => {
    const topics = [{ topicName, partitions: [{ partitionIndex }] }]
    return cluster.call(describeQuorumApi, version, { topics }, cluster.connection, cluster.brokers[1])
  }

  async function state(version: number): Promise<object> {
    const { leaderId, currentVoters } = (await ask(version)).topics[0]?.partitions[0] ?? assert.fail()
    const areRecent = currentVoters.map((each) => Math.abs(Date.now() - each.lastCaughtUpTimestamp) < 10_000)
    return { leaderId, offsets: currentVoters.map((each) => each.logEndOffset), areRecent }
  }

  async function fence(brokerId: number): Promise<void> {
    const value = [{ type: 'Fenced', status: 'True', reason: 'LeaseExpired', message: '', lastTransitionTime: '' }]
    const ref = { namespace: LOCAL_NAMESPACE, name: brokerObjectName(brokerId) }
    await cluster.store.patch('Broker', ref, [{ op: 'add', path: '/status/conditions', value }], {
      subresource: 'status',
    })
    for (const { metadata } of cluster.brokers)
      await metadata.waitFor(() => metadata.brokers()[brokerId]?.isFenced === true)
  }

  it('lists the brokers as voters, and shows which are fenced', async () => {
    assert.deepEqual(await state(0), { leaderId: 0, offsets: [0, 0], areRecent: [false, false] })
    assert.deepEqual(await state(1), { leaderId: 0, offsets: [0, 0], areRecent: [true, true] })
    await fence(0)
    assert.deepEqual(await state(2), { leaderId: 1, offsets: [-1, 0], areRecent: [false, true] })
    await fence(1)
    assert.equal((await ask(2)).errorCode, ErrorCode.LEADER_NOT_AVAILABLE)
  })

  it('fails without the metadata store', async () => {
    Object.defineProperty(cluster.brokers[1], 'storeContactAgeMs', { value: 60_000 })
    const { errorCode, errorMessage } = await ask(2)
    assert.equal(errorCode, ErrorCode.LEADER_NOT_AVAILABLE)
    assert.match(errorMessage ?? '', /lost contact/)
  })

  it('knows no other partition', async () => {
    for (const { topics } of [await ask(2, 'orders'), await ask(2, undefined, 1)])
      assert.equal(topics[0]?.partitions[0]?.errorCode, ErrorCode.UNKNOWN_TOPIC_OR_PARTITION)
  })
})
