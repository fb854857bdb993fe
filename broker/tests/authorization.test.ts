import assert from 'node:assert/strict'
import { setTimeout as sleep } from 'node:timers/promises'
import { ErrorCode } from '../protocol/error-codes.ts'
import { produceApi } from '../protocol/messages/00-produce.ts'
import { fetchApi } from '../protocol/messages/01-fetch.ts'
import { metadataApi } from '../protocol/messages/03-metadata.ts'
import { findCoordinatorApi } from '../protocol/messages/10-find-coordinator.ts'
import { deleteAclsApi } from '../protocol/messages/31-delete-acls.ts'
import { alterClientQuotasApi } from '../protocol/messages/49-alter-client-quotas.ts'
import { alterUserScramCredentialsApi } from '../protocol/messages/51-alter-user-scram-credentials.ts'
import { consumerGroupHeartbeatApi } from '../protocol/messages/68-consumer-group-heartbeat.ts'
import { describeTopicPartitionsApi } from '../protocol/messages/75-describe-topic-partitions.ts'
import { encodeBatch } from '../protocol/records/encode-batch.ts'
import { connectionOf, startSecuredCluster, type SecuredCluster } from '../testing/secured-cluster.ts'

const { NONE, TOPIC_AUTHORIZATION_FAILED: DENIED, CLUSTER_AUTHORIZATION_FAILED } = ErrorCode

describe('authorization', () => {
  let world: SecuredCluster
  let topicId: string
  const app = connectionOf('app')
  beforeEach(async () => {
    world = await startSecuredCluster()
    topicId = await world.cluster.createTopic('t')
  })
  afterEach(() => world.cluster.close())

  const records = encodeBatch({ records: [{ timestamp: Date.now(), key: null, value: 'v' }] })
  const topicData = (names: string[]) => names.map((name) => ({ name, partitionData: [{ records }] }))
  const produce = async (caller = app, names = ['t']) => {
    const { responses } = await world.cluster.call(
      produceApi,
      9,
      { acks: -1, timeoutMs: 5000, topicData: topicData(names) },
      caller,
    )
    return Object.fromEntries(responses.map(({ name, partitionResponses }) => [name, partitionResponses[0]?.errorCode]))
  }
  const fetch = (body: object, caller = app) => world.cluster.call(fetchApi, 16, body, caller)
  const openSession = () => fetch({ sessionEpoch: 0, topics: [{ topicId, partitions: [{ partitionMaxBytes: 1000 }] }] })
  const metadata = async (names: string[], version = 12) => {
    const { topics } = await world.cluster.call(metadataApi, version, { topics: names.map((name) => ({ name })) }, app)
    return topics.map(({ name, errorCode }) => [name, errorCode])
  }

  it('appends only the allowed part of a request, and closes a denied acks=0 producer', async () => {
    await world.cluster.createTopic('other')
    await world.grant([{ operation: 'Write' }])
    assert.deepEqual(await produce(app, ['other', 't', 'absent']), { t: NONE, other: DENIED, absent: DENIED })
    const unacknowledged = connectionOf('app')
    await world.cluster.send(produceApi.request, 9, { acks: 0, topicData: topicData(['other', 't']) }, unacknowledged)
    assert.ok(unacknowledged.isClosed)
    assert.deepEqual(
      ['t', 'other'].map((name) => world.cluster.broker.replicas.partition(name, 0)?.log.logEndOffset),
      [2, 0],
    )
  })

  it('gives a waiting fetch no records once its ACL is gone', async () => {
    await world.grant([{}])
    const { sessionId } = await openSession()
    const waiting = fetch({ sessionId, sessionEpoch: 1, minBytes: 1, maxWaitMs: 60_000 })
    await world.revoke()
    await produce(world.cluster.connection)
    const denied = (await waiting).responses[0]?.partitions[0]
    assert.deepEqual([denied?.errorCode, denied?.records?.length ?? 0], [DENIED, 0])
    await world.grant([{}])
    assert.equal(
      (await fetch({ sessionId, sessionEpoch: 2 })).responses[0]?.partitions[0]?.records?.length,
      records.length,
    )
  })

  it("lets no principal use or close another's fetch session", async () => {
    await world.grant([{ principal: '*' }])
    const { sessionId } = await openSession()
    assert.equal(
      (await fetch({ sessionId, sessionEpoch: 1 }, connectionOf('b'))).errorCode,
      ErrorCode.FETCH_SESSION_ID_NOT_FOUND,
    )
    await fetch({ sessionId, sessionEpoch: -1 }, connectionOf('b'))
    assert.equal((await fetch({ sessionId, sessionEpoch: 1 })).errorCode, NONE)
  })

  it('hides topics, and auto-creates only with Create', async () => {
    await world.grant([
      { name: 'new', patternType: 'Prefixed' },
      { name: 'new-a', operation: 'Create' },
    ])
    assert.deepEqual(await metadata(['new-a', 'new-b']), [
      ['new-a', NONE],
      ['new-b', DENIED],
    ])
    assert.deepEqual(await metadata([], 0), [['new-a', NONE]])
    assert.deepEqual(await metadata(['t'], 0), [['t', DENIED]])
    const page = await world.cluster.call(describeTopicPartitionsApi, 0, { responsePartitionLimit: 1 }, app)
    assert.deepEqual([page.topics.map(({ name }) => name), page.nextCursor], [['new-a'], null])
  })

  it('limits a regex subscription to describable topics, and follows ACL changes', async () => {
    const otherId = await world.cluster.createTopic('t2')
    await world.grant([{}, { resourceType: 'Group', name: 'g' }])
    await world.cluster.call(findCoordinatorApi, 3, { key: 'g' })
    let memberEpoch = 0
    const assigned = async (): Promise<Set<string>> => {
      const body = {
        groupId: 'g',
        memberId: 'm',
        rebalanceTimeoutMs: 9000,
        subscribedTopicRegex: 't.*',
        topicPartitions: [],
      }
      for (;;) {
        const response = await world.cluster.call(consumerGroupHeartbeatApi, 1, { ...body, memberEpoch }, app)
        const isNew = response.memberEpoch > memberEpoch
        if (isNew) memberEpoch = response.memberEpoch
        const ids = new Set(response.assignment?.topicPartitions.map((each) => each.topicId))
        if (isNew && ids.size > 0) return ids
        await sleep(5)
      }
    }
    assert.deepEqual(await assigned(), new Set([topicId]))
    await world.grant([{ name: 't2' }])
    assert.deepEqual(await assigned(), new Set([topicId, otherId]))
    await world.revoke({ resourceNameFilter: 't' })
    assert.deepEqual(await assigned(), new Set([otherId]))
  })

  it('only logs denials in Audit mode', async () => {
    world.audit.length = 0
    for (const authorization of ['Disabled', 'Audit', 'Enforce'] as const) {
      world.access.configure({ authorization, superUsers: [] })
      assert.deepEqual(await produce(), { t: authorization === 'Enforce' ? DENIED : NONE })
    }
    assert.deepEqual(
      world.audit.map(({ outcome, principal, api, operation, resource }) =>
        [outcome, principal, api, operation, resource].join(' '),
      ),
      ['WouldDeny User:app Produce Write Topic:t', 'Denied User:app Produce Write Topic:t'],
    )
  })

  it('lets only an authenticated administrator change ACLs and passwords, in every mode', async () => {
    const users = ['ANONYMOUS', 'shop/app', 'system:serviceaccount:shop:app']
    for (const authorization of ['Disabled', 'Audit', 'Enforce'] as const) {
      world.access.configure({ authorization, superUsers: users.map((user) => `User:${user}`) })
      for (const caller of [app, ...users.map(connectionOf)]) {
        const { results } = await world.cluster.call(alterUserScramCredentialsApi, 0, { deletions: [{}] }, caller)
        const { filterResults } = await world.cluster.call(deleteAclsApi, 3, { filters: [{}] }, caller)
        const errors = [...(await world.grant([{}], caller)), results[0]?.errorCode, filterResults[0]?.errorCode]
        assert.deepEqual(errors, Array(3).fill(CLUSTER_AUTHORIZATION_FAILED))
      }
    }
  })

  it("applies a user's quota to that principal alone", async () => {
    await world.grant([{ principal: '*', operation: 'Write' }])
    const entries = [
      { entity: [{ entityType: 'user', entityName: 'slow' }], ops: [{ key: 'producer_byte_rate', value: 1 }] },
    ]
    await world.cluster.call(alterClientQuotasApi, 1, { entries })
    const callers = ['slow', 'fast'].map(connectionOf)
    for (const caller of callers) await produce(caller)
    assert.deepEqual(
      callers.map(({ throttledMs }) => throttledMs > 0),
      [true, false],
    )
  })
})
