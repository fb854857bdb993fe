/** The requests of share groups. Each case has its own group, and all read one topic of three batches with three records each. */
import assert from 'node:assert/strict'
import { waitFor } from '../../common/testing/wait.ts'
import type { Struct } from './edge-values.ts'
import { NO_MUTATIONS, type Scenario } from './scenario.ts'
import { TIMEOUT_MS, valuesOf, type Session } from './session.ts'

const topicName = 'queue'
const [GAP, ACCEPT, RELEASE, REJECT, RENEW] = [0, 1, 2, 3, 4]
const LIMITS = { maxWaitMs: 200, minBytes: 1, maxBytes: 10_000, maxRecords: 3, batchSize: 3 }
const NO_LIMITS = { maxWaitMs: 0, minBytes: 0, maxBytes: 0, maxRecords: 0, batchSize: 0 }

const range = (firstOffset: number, lastOffset: number, ...acknowledgeTypes: number[]): Struct => ({
  firstOffset,
  lastOffset,
  acknowledgeTypes,
})
const join = (groupId: string, memberId = 'member'): Struct => ({
  groupId,
  memberId,
  subscribedTopicNames: [topicName],
})
const reset = (groupId: string, startOffset: number): Struct => ({
  groupId,
  topics: [{ topicName, partitions: [{ startOffset }] }],
})
const describeOffsets = (groupId: string): Struct => ({
  groups: [{ groupId, topics: [{ topicName, partitions: [0] }] }],
})

async function topics(s: Session, acknowledgementBatches: readonly Struct[] = []): Promise<Struct[]> {
  const { topicId } = await s.topic(topicName, {}, 3)
  return [{ topicId, partitions: [{ acknowledgementBatches }] }]
}

/** A group without members that starts at offset 0. */
async function emptyGroup(s: Session, groupId: string): Promise<string> {
  await topics(s)
  await s.require('AlterShareGroupOffsets', 0, reset(groupId, 0))
  return groupId
}

/** The only member of a new group, once it has its assignment. */
async function member(s: Session, groupId: string): Promise<Struct> {
  await emptyGroup(s, groupId)
  let request = join(groupId)
  return waitFor('an assignment', TIMEOUT_MS, async () => {
    const { memberEpoch, assignment } = await s.require('ShareGroupHeartbeat', 1, request)
    request = { groupId, memberId: 'member', memberEpoch }
    return valuesOf(assignment, /^partitions$/).length > 0 ? request : undefined
  })
}

async function openSession(s: Session, groupId: string, memberId: string, maxWaitMs: number): Promise<unknown[]> {
  const request = { groupId, memberId, ...LIMITS, maxWaitMs, topics: await topics(s) }
  return valuesOf(await s.send('ShareFetch', 2, request), /^acquiredRecords$/).flat()
}

/** The next request of a member that holds offsets 0 to 2, while another holds 3 to 5. */
async function holder(s: Session, groupId: string, acknowledgements: readonly Struct[]): Promise<Struct> {
  await member(s, groupId)
  for (const memberId of ['member', 'other']) {
    assert.equal((await openSession(s, groupId, memberId, TIMEOUT_MS)).length, 1, `${memberId} acquired nothing`)
  }
  return { groupId, memberId: 'member', shareSessionEpoch: 1, topics: await topics(s, acknowledgements) }
}

/** Without the start offset, which Kafka stores one write late. */
async function remainingWork(s: Session, groupId: string): Promise<unknown> {
  return {
    lag: valuesOf(await s.send('DescribeShareGroupOffsets', 1, describeOffsets(groupId)), /^lag$/),
    next: await openSession(s, groupId, 'late', LIMITS.maxWaitMs),
  }
}

const offsets = (s: Session, groupId: string): Promise<Struct> =>
  s.send('DescribeShareGroupOffsets', 1, { groups: [{ groupId, topics: null }] })

const ACKNOWLEDGEMENTS: Readonly<Record<string, readonly Struct[]>> = {
  release: [range(0, 2, RELEASE)],
  reject: [range(0, 2, REJECT)],
  'by-offset': [range(0, 2, GAP, RELEASE, ACCEPT)],
  middle: [range(1, 1, ACCEPT)],
  'too-few-types': [range(0, 2, ACCEPT, ACCEPT)],
  overlapping: [range(0, 1, ACCEPT), range(1, 2, REJECT)],
  descending: [range(2, 2, ACCEPT), range(0, 1, ACCEPT)],
  foreign: [range(3, 5, ACCEPT)],
  'partly-foreign': [range(0, 2, ACCEPT), range(3, 3, ACCEPT)],
  undelivered: [range(6, 8, ACCEPT)],
  'undeclared-renewal': [range(0, 2, RENEW)],
}

const membership: Scenario[] = [
  // Kafka assigns a new topic only in a later heartbeat, so these groups have their offsets already.
  { api: 'ShareGroupHeartbeat', request: async (s, id) => join(await emptyGroup(s, id)) },
  { api: 'ShareGroupHeartbeat', variant: 'member', only: /^(?!.groupId)/, request: member },
  {
    api: 'ShareGroupDescribe',
    request: async (s, id) => ({ ...(await member(s, id)), groupIds: [id] }),
  },
]

const delivery: Scenario[] = [
  {
    api: 'ShareFetch',
    request: async (s, id) => ({ ...(await holder(s, id, [])), ...LIMITS, memberId: 'new', shareSessionEpoch: 0 }),
    only: /^(?!.*acknowledgementBatches\.|.forgottenTopicsData\.)/,
  },
  {
    api: 'ShareFetch',
    variant: 'accept',
    only: /^.(topics|forgottenTopicsData|shareSessionEpoch|isRenewAck)/,
    request: async (s, id) => ({ ...(await holder(s, id, [range(0, 2, ACCEPT)])), ...LIMITS }),
    effect: remainingWork,
  },
  {
    api: 'ShareFetch',
    variant: 'record-limit',
    only: /^.shareAcquireMode=1/,
    request: async (s, id) => ({ ...(await holder(s, id, [])), ...LIMITS, maxRecords: 2 }),
    effect: remainingWork,
  },
  {
    api: 'ShareFetch',
    variant: 'renew',
    only: /^.(isRenewAck=true|maxRecords=1)/,
    request: async (s, id) => ({ ...(await holder(s, id, [range(0, 2, RENEW)])), ...NO_LIMITS, isRenewAck: true }),
    effect: remainingWork,
  },
  { api: 'ShareAcknowledge', request: (s, id) => holder(s, id, [range(0, 2, ACCEPT)]), effect: remainingWork },
  ...Object.entries(ACKNOWLEDGEMENTS).map(([variant, ranges]): Scenario => ({
    api: 'ShareAcknowledge',
    variant,
    only: variant === 'undeclared-renewal' ? /^.isRenewAck=true/ : NO_MUTATIONS,
    request: (s, id) => holder(s, id, ranges),
    effect: remainingWork,
  })),
]

const changes: Readonly<Record<string, (groupId: string) => Struct>> = {
  AlterShareGroupOffsets: (groupId) => reset(groupId, 4),
  DeleteShareGroupOffsets: (groupId) => ({ groupId, topics: [{ topicName }] }),
}

/** Requests that name a share group where they expect another type. */
const otherTypes: Readonly<Record<string, (groupId: string) => Struct>> = {
  DescribeGroups: (groupId) => ({ groups: [groupId] }),
  ConsumerGroupDescribe: (groupId) => ({ groupIds: [groupId] }),
  ConsumerGroupHeartbeat: (groupId) => ({ ...join(groupId), rebalanceTimeoutMs: 60_000, topicPartitions: [] }),
  OffsetDelete: (groupId) => ({ groupId, topics: [{ name: topicName, partitions: [{}] }] }),
  DeleteGroups: (groupId) => ({ groupsNames: [groupId] }),
}

const administration: Scenario[] = [
  { api: 'DescribeShareGroupOffsets', request: async (s, id) => describeOffsets(await emptyGroup(s, id)) },
  ...Object.entries(changes).map(([api, body]): Scenario => ({
    api,
    request: async (s, id) => body(await emptyGroup(s, id)),
    effect: offsets,
  })),
  ...Object.entries({ ...changes, ...otherTypes }).map(([api, body]): Scenario => ({
    api,
    variant: 'active-share-group',
    only: NO_MUTATIONS,
    request: (s, id) => member(s, id).then(() => body(id)),
  })),
  {
    api: 'DeleteGroups',
    variant: 'empty-share-group',
    only: NO_MUTATIONS,
    request: async (s, id) => ({ groupsNames: [await emptyGroup(s, id)] }),
    effect: offsets,
  },
]

const betweenBrokers = ['ReadShareGroupState', 'WriteShareGroupState'].map((api): Scenario => ({
  api,
  request: async (s) => ({ groupId: 'absent', topics: await topics(s) }),
}))

export const shareScenarios: readonly Scenario[] = [...membership, ...delivery, ...administration, ...betweenBrokers]
