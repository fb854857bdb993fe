import assert from 'node:assert/strict'
import { waitFor } from '../../common/testing/wait.ts'
import { ErrorCode } from '../protocol/error-codes.ts'
import { produceApi } from '../protocol/messages/00-produce.ts'
import { offsetCommitApi } from '../protocol/messages/08-offset-commit.ts'
import { offsetFetchApi } from '../protocol/messages/09-offset-fetch.ts'
import { findCoordinatorApi } from '../protocol/messages/10-find-coordinator.ts'
import { deleteTopicsApi } from '../protocol/messages/20-delete-topics.ts'
import { encodeBatch } from '../protocol/records/encode-batch.ts'
import { ZERO_UUID } from '../protocol/wire/uuid.ts'
import { connectionOf, startSecuredCluster, type SecuredCluster } from '../testing/secured-cluster.ts'

const { NONE, UNKNOWN_TOPIC_ID, TOPIC_AUTHORIZATION_FAILED: DENIED } = ErrorCode
const UNKNOWN = 'AAAAAAAAAAAAAAAAAAABAA'

describe('topics named by id', () => {
  const app = connectionOf('app')
  let world: SecuredCluster
  let id: string
  let hiddenId: string

  const batch = (): Buffer => encodeBatch({ records: [{ timestamp: Date.now(), key: null, value: 'v' }] })
  const produce = async (...ids: string[]) => {
    const topicData = ids.map((topicId) => ({ topicId, partitionData: [{ records: batch() }] }))
    const body = { acks: -1, timeoutMs: 5000, topicData }
    const { responses } = await world.cluster.call(produceApi, 13, body, app)
    return Object.fromEntries(responses.map((each) => [each.topicId, each.partitionResponses[0]?.errorCode]))
  }
  const commit = async (...ids: string[]) => {
    const body = { groupId: 'g', topics: ids.map((topicId) => ({ topicId, partitions: [{ committedOffset: 7 }] })) }
    const { topics } = await world.cluster.call(offsetCommitApi, 10, body, app)
    return Object.fromEntries(topics.map(({ topicId, partitions }) => [topicId, partitions[0]?.errorCode]))
  }
  const committed = async (...ids: string[]) => {
    const topics = ids.length === 0 ? null : ids.map((topicId) => ({ topicId, partitionIndexes: [0] }))
    const { groups } = await world.cluster.call(offsetFetchApi, 10, { groups: [{ groupId: 'g', topics }] }, app)
    return Object.fromEntries(
      groups
        .flatMap((group) => group.topics)
        .map(({ topicId, partitions: [first] }) => [topicId, [first?.errorCode, first?.committedOffset]]),
    )
  }

  beforeEach(async () => {
    world = await startSecuredCluster()
    id = await world.cluster.createTopic('t')
    hiddenId = await world.cluster.createTopic('hidden')
    await world.grant([{ operation: 'All' }, { resourceType: 'Group', name: 'g' }])
    await world.cluster.call(findCoordinatorApi, 3, { key: 'g' })
    await waitFor('the coordinator', 10_000, async () => (await committed(id))[id], 5)
  })
  afterEach(() => world.cluster.close())

  it('are authorized by name, and an unknown id fails alone', async () => {
    const ids = [UNKNOWN, hiddenId, id, ZERO_UUID]
    const errors = { [UNKNOWN]: UNKNOWN_TOPIC_ID, [hiddenId]: DENIED, [id]: NONE, [ZERO_UUID]: UNKNOWN_TOPIC_ID }
    assert.deepEqual(await produce(...ids), errors)
    assert.deepEqual(
      ['t', 'hidden'].map((name) => world.cluster.broker.replicas.partition(name, 0)?.log.logEndOffset),
      [1, 0],
    )
    assert.deepEqual(await commit(...ids), errors)
    assert.deepEqual(await committed(UNKNOWN, hiddenId, id), {
      [UNKNOWN]: [UNKNOWN_TOPIC_ID, -1],
      [hiddenId]: [DENIED, -1],
      [id]: [NONE, 7],
    })
    assert.deepEqual(await committed(), { [id]: [NONE, 7] })
  })

  it('never stand for a later topic of the same name', async () => {
    const { cluster } = world
    await commit(id)
    await cluster.call(deleteTopicsApi, 5, { topicNames: ['t'], timeoutMs: 10_000 })
    const nextId = await cluster.createTopic('t')
    const check = async (): Promise<void> => {
      assert.deepEqual(await produce(id), { [id]: UNKNOWN_TOPIC_ID })
      assert.deepEqual(await commit(id), { [id]: UNKNOWN_TOPIC_ID })
      assert.deepEqual(await committed(nextId), { [nextId]: [NONE, -1] })
    }
    await check()
    // As for a request whose id was resolved just before the topic was replaced.
    cluster.broker.metadata.topicNameById = () => 't'
    await check()
    await commit(nextId)
    assert.deepEqual(await committed(id), { [id]: [NONE, -1] })
    assert.equal(cluster.broker.replicas.partition('t', 0)?.log.logEndOffset, 0)
  })

  it('are denied in every mention of a repeated group', async () => {
    const groups = [hiddenId, id].map((topicId) => ({ groupId: 'g', topics: [{ topicId, partitionIndexes: [0] }] }))
    const response = await world.cluster.call(offsetFetchApi, 10, { groups }, app)
    assert.deepEqual(
      response.groups.map(({ topics }) => topics[0]?.partitions[0]?.errorCode),
      [DENIED, NONE],
    )
  })
})
