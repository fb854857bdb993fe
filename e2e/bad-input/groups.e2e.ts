/**
 * Groups that ask for too much, and members that don't do their part: Kafka's errors, bounded memory, nobody else harmed.
 * That single bad requests are answered as by Kafka is shown by `e2e/interop/group-errors.e2e.ts`.
 */
import assert from 'node:assert/strict'
import { ErrorCode } from '../../broker/protocol/error-codes.ts'
import { offsetCommitApi } from '../../broker/protocol/messages/08-offset-commit.ts'
import { offsetFetchApi } from '../../broker/protocol/messages/09-offset-fetch.ts'
import { joinGroupApi } from '../../broker/protocol/messages/11-join-group.ts'
import { heartbeatApi } from '../../broker/protocol/messages/12-heartbeat.ts'
import { leaveGroupApi } from '../../broker/protocol/messages/13-leave-group.ts'
import { syncGroupApi } from '../../broker/protocol/messages/14-sync-group.ts'
import { listGroupsApi } from '../../broker/protocol/messages/16-list-groups.ts'
import { deleteGroupsApi } from '../../broker/protocol/messages/42-delete-groups.ts'
import { consumerGroupHeartbeatApi } from '../../broker/protocol/messages/68-consumer-group-heartbeat.ts'
import type { Decoded, Input } from '../../broker/protocol/schema.ts'
import { waitForCoordinator } from '../lib/coordinator.ts'
import type { RawClient } from '../../broker/testing/raw-client.ts'
import { TOPIC, world } from './world.ts'

type Joined = Decoded<typeof joinGroupApi.response>

const MANY_MEMBERS = 1000
const MANY_GROUPS = 10_000
/** Requests of one connection that wait for their answers at a time; the broker allows for 256. */
const WINDOW = 200

function join(client: RawClient, groupId: string, body: Input<typeof joinGroupApi.request> = {}): Promise<Joined> {
  return client.call(
    joinGroupApi,
    9,
    {
      ...{ groupId, sessionTimeoutMs: 30_000, rebalanceTimeoutMs: 60_000, protocolType: 'consumer' },
      protocols: [{ name: 'range', metadata: Buffer.alloc(100) }],
      ...body,
    },
    60_000,
  )
}

/** Joins with the id that the first answer brings. */
async function joinNew(
  client: RawClient,
  groupId: string,
  body: Input<typeof joinGroupApi.request> = {},
): Promise<Joined> {
  const { errorCode, memberId } = await join(client, groupId, body)
  assert.equal(errorCode, ErrorCode.MEMBER_ID_REQUIRED)
  return join(client, groupId, { ...body, memberId })
}

async function sync(
  client: RawClient,
  groupId: string,
  { memberId, generationId, members, protocolType, protocolName }: Joined,
): Promise<Decoded<typeof syncGroupApi.response>> {
  const assignments = members.map((member) => ({ memberId: member.memberId, assignment: Buffer.from(member.memberId) }))
  const body = { groupId, memberId, generationId, protocolType, protocolName, assignments }
  return client.call(syncGroupApi, 5, body)
}

async function heartbeat(client: RawClient, groupId: string, { memberId, generationId }: Joined): Promise<number> {
  const body = { groupId, memberId, generationId }
  return (await client.call(heartbeatApi, 4, body)).errorCode
}

/** Runs `action` for the numbers below `count`, a window of them at a time. */
async function forMany(count: number, action: (i: number) => Promise<void>): Promise<void> {
  for (let start = 0; start < count; start += WINDOW) {
    await Promise.all(Array.from({ length: Math.min(WINDOW, count - start) }, (_, i) => action(start + i)))
  }
}

describe('groups', () => {
  before(async () => {
    const client = await world().connect()
    await waitForCoordinator(client)
    await client.close()
  })

  it('goes on without a member that never polls, and without one that is silent', async function () {
    this.timeout(60_000)
    const groupId = 'never-polls'
    // The sessions outlast the test, so only the rebalance timeout can remove a member.
    const body = { rebalanceTimeoutMs: 1000, sessionTimeoutMs: 120_000 }
    const [idle, silent, good] = await Promise.all([world().connect(), world().connect(), world().connect()])
    const [idleJoined, silentJoined] = await Promise.all([
      joinNew(idle, groupId, body),
      joinNew(silent, groupId, { ...body, groupInstanceId: null }),
    ])
    const both = [sync(idle, groupId, idleJoined), sync(silent, groupId, silentJoined)]
    for (const { errorCode } of await Promise.all(both)) assert.equal(errorCode, ErrorCode.NONE)

    // A third one comes. The first goes on with its heartbeats alone, as a consumer does whose application hangs.
    const joining = joinNew(good, groupId, body)
    assert.equal(await heartbeat(idle, groupId, idleJoined), ErrorCode.NONE)
    const joined = await joining
    assert.deepEqual(
      joined.members.map(({ memberId }) => memberId),
      [joined.memberId],
    )
    assert.equal(await heartbeat(idle, groupId, idleJoined), ErrorCode.UNKNOWN_MEMBER_ID)
    assert.equal((await sync(good, groupId, joined)).errorCode, ErrorCode.NONE)
    assert.equal(await heartbeat(good, groupId, joined), ErrorCode.NONE)
    await world().expectProblems()
  })

  it(`lets ${MANY_MEMBERS} members into one classic group`, async function () {
    this.timeout(120_000)
    const groupId = 'crowd'
    const clients = await Promise.all(Array.from({ length: MANY_MEMBERS }, () => world().connect()))
    const joined = await Promise.all(clients.map((client) => joinNew(client, groupId)))
    // Those who came after the first rebalance had begun made another one necessary; all are in the last.
    const last = Math.max(...joined.map(({ generationId }) => generationId))
    const members = joined.filter(({ generationId }) => generationId === last)
    assert.equal(members.length, MANY_MEMBERS)
    const synced = await Promise.all(clients.map((client, i) => sync(client, groupId, joined[i] as Joined)))
    for (const [i, { errorCode, assignment }] of synced.entries()) {
      assert.equal(errorCode, ErrorCode.NONE)
      assert.equal(assignment.toString(), joined[i]?.memberId)
    }
    const codes = await Promise.all(clients.map((client, i) => heartbeat(client, groupId, joined[i] as Joined)))
    assert.deepEqual(new Set(codes), new Set([ErrorCode.NONE]))
    const [client] = clients
    assert.ok(client !== undefined)
    const everybody = joined.map(({ memberId }) => ({ memberId }))
    const body = { groupId, members: everybody }
    const left = await client.call(leaveGroupApi, 5, body)
    assert.ok(left.members.every(({ errorCode }) => errorCode === ErrorCode.NONE))
    await world().expectProblems()
  })

  it(`lets ${MANY_MEMBERS} members into one consumer group`, async function () {
    this.timeout(120_000)
    const groupId = 'consumer-crowd'
    const client = await world().connect()
    const joining = { memberEpoch: 0, rebalanceTimeoutMs: 60_000, subscribedTopicNames: [TOPIC], topicPartitions: [] }
    await forMany(MANY_MEMBERS, async (i) => {
      const body = { groupId, memberId: `member-${i}`, ...joining }
      assert.equal((await client.call(consumerGroupHeartbeatApi, 1, body)).errorCode, ErrorCode.NONE)
    })
    await forMany(MANY_MEMBERS, async (i) => {
      const body = { groupId, memberId: `member-${i}`, memberEpoch: -1 }
      assert.equal((await client.call(consumerGroupHeartbeatApi, 1, body)).errorCode, ErrorCode.NONE)
    })
    await world().expectProblems()
  })

  it(`keeps ${MANY_GROUPS} groups, each with a member and an offset, and deletes them`, async function () {
    this.timeout(120_000)
    const client = await world().connect()
    const groupIds = Array.from({ length: MANY_GROUPS }, (_, i) => `many-${i}`)
    const beforeMib = world().ottla.residentMib()
    await forMany(MANY_GROUPS, async (i) => {
      const identity = { groupId: groupIds[i] ?? '', memberId: 'member' }
      const joined = await client.call(consumerGroupHeartbeatApi, 1, {
        ...{ ...identity, memberEpoch: 0, rebalanceTimeoutMs: 60_000 },
        ...{ subscribedTopicNames: [TOPIC], topicPartitions: [] },
      })
      assert.equal(joined.errorCode, ErrorCode.NONE)
    })
    await forMany(MANY_GROUPS, async (i) => {
      const committed = await client.call(offsetCommitApi, 9, {
        ...{ groupId: groupIds[i] ?? '', memberId: 'member', generationIdOrMemberEpoch: 1 },
        topics: [{ name: TOPIC, partitions: [{ partitionIndex: 0, committedOffset: i, committedMetadata: '' }] }],
      })
      assert.equal(committed.topics[0]?.partitions[0]?.errorCode, ErrorCode.NONE)
    })
    const grownMib = world().ottla.residentMib() - beforeMib
    assert.ok(grownMib < 400, `${MANY_GROUPS} groups took ${grownMib} MiB`)
    const { groups } = await client.call(listGroupsApi, 5, {})
    const known = new Set(groups.map(({ groupId }) => groupId))
    assert.ok(groupIds.every((groupId) => known.has(groupId)))
    const fetched = await client.call(offsetFetchApi, 9, {
      groups: groupIds.map((groupId) => ({ groupId, topics: null })),
    })
    assert.deepEqual(
      fetched.groups.map(({ topics }) => topics[0]?.partitions[0]?.committedOffset),
      groupIds.map((_, i) => i),
    )
    await forMany(MANY_GROUPS, async (i) => {
      const body = { groupId: groupIds[i] ?? '', memberId: 'member', memberEpoch: -1 }
      assert.equal((await client.call(consumerGroupHeartbeatApi, 1, body)).errorCode, ErrorCode.NONE)
    })
    const deletion = deleteGroupsApi
    const { results } = await client.call(deletion, 2, { groupsNames: groupIds }, 60_000)
    assert.deepEqual(new Set(results.map(({ errorCode }) => errorCode)), new Set([ErrorCode.NONE]))
    await world().expectProblems()
  })
})
