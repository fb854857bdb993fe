/**
 * Bad requests about groups, to Ottla and to Apache Kafka: both must answer the same. What such requests do to the broker
 * and to others is the matter of `e2e/bad-input/groups.e2e.ts`.
 */
import assert from 'node:assert/strict'
import { rmSync } from 'node:fs'
import { join } from 'node:path'

import { createTopicsApi } from '../../broker/protocol/messages/19-create-topics.ts'
import { RawClient } from '../../broker/testing/raw-client.ts'
import type { BrokerKind, BrokerProcess } from '../lib/broker.ts'
import { waitForCoordinator } from '../lib/coordinator.ts'
import { createBroker } from '../lib/create-broker.ts'
import { makeRunFolder } from '../lib/paths.ts'
import { GroupRequests, RANGE } from './group-requests.ts'
import { world } from './world.ts'

const TOPIC = 'there'
const MISSING = 'missing'
const KINDS = ['ottla', 'kafka'] as const

describe('bad requests about groups', function () {
  this.timeout(180_000)
  const brokers = new Map<BrokerKind, BrokerProcess>()
  let folder = ''

  before(async () => {
    folder = makeRunFolder('group-errors')
    const config = { 'group.initial.rebalance.delay.ms': '0' }
    for (const kind of KINDS) {
      const broker = await createBroker(kind, world().tools, { folder: join(folder, kind), config })
      brokers.set(kind, broker)
      await broker.start()
      const client = await RawClient.connect(broker.port)
      await client.call(createTopicsApi, 7, {
        topics: [{ name: TOPIC, numPartitions: 2, replicationFactor: 1 }],
        timeoutMs: 30_000,
      })
      await waitForCoordinator(client)
      await client.close()
    }
  })

  after(async () => {
    for (const broker of brokers.values()) await broker.kill().catch(() => undefined)
    rmSync(folder, { recursive: true, force: true })
  })

  /** Both brokers are asked the same, and must answer the same. */
  function compare(what: string, groupId: string, ask: (group: GroupRequests) => Promise<void>): void {
    it(what, async () => {
      const answers = new Map<BrokerKind, readonly string[]>()
      for (const [kind, { port }] of brokers) {
        const client = await RawClient.connect(port)
        const group = new GroupRequests(client, groupId)
        await ask(group).finally(() => client.close())
        answers.set(kind, group.answers)
      }
      assert.ok((answers.get('kafka')?.length ?? 0) > 0)
      assert.deepEqual(answers.get('ottla'), answers.get('kafka'))
    })
  }

  /** All that a member may ask, in the name of one that is none. */
  async function askAsStranger(group: GroupRequests, memberId: string): Promise<void> {
    const member = { memberId, generationId: 1 }
    await group.join('as a member', { memberId })
    await group.sync('as a member', member)
    await group.heartbeat('as a member', member)
    await group.leave('as a member', { members: [{ memberId }] })
    await group.leave('alone', { memberId }, 2)
    await group.commit('as a member', TOPIC, { memberId, generationIdOrMemberEpoch: 1 })
    await group.commit('as a member, an older version', TOPIC, { memberId, generationIdOrMemberEpoch: 1 }, 8)
    await group.fetch('as a member', TOPIC, { memberId, memberEpoch: 1 })
    await group.fetch('from outside', TOPIC)
    await group.deleteOffsets('', TOPIC)
    await group.deleteGroup('')
    await group.describe('')
    await group.beat('as a member', { memberId, memberEpoch: 1 })
    await group.beat('to leave', { memberId, memberEpoch: -1 })
  }

  compare('the empty group id', '', async (group) => {
    await group.join('first', {})
    await askAsStranger(group, 'stranger')
    await group.beat('first', { memberId: 'stranger', memberEpoch: 0 })
    await group.commit('from outside', TOPIC)
    await group.fetch('from outside', TOPIC)
    await group.deleteOffsets('', TOPIC)
    await group.deleteGroup('')
  })

  compare('a group that is not there', 'unknown', (group) => askAsStranger(group, 'stranger'))

  compare('a group id of 10 KB', 'x'.repeat(10_240), async (group) => {
    await askAsStranger(group, 'stranger')
    await group.commit('from outside', TOPIC)
    await group.fetch('from outside', TOPIC)
    const { memberId, generationId } = await group.joinProperly('properly')
    const member = { memberId, generationId }
    await group.sync('properly', { ...member, assignments: [{ memberId, assignment: Buffer.alloc(0) }] })
    await group.heartbeat('properly', member)
    await group.commit('properly', TOPIC, { memberId, generationIdOrMemberEpoch: generationId })
    await group.leave('properly', { members: [{ memberId }] })
    await group.deleteGroup('')
  })

  compare('a classic group: wrong generations, members, protocols, offsets', 'classic', async (group) => {
    for (const sessionTimeoutMs of [-1, 0, 5999, 1_800_001]) {
      await group.join(`with a session of ${sessionTimeoutMs} ms`, { sessionTimeoutMs })
    }
    await group.join('without protocols', { protocols: [] })
    await group.join('without a protocol type', { protocolType: '' })
    const { memberId, generationId } = await group.joinProperly('properly')
    const member = { memberId, generationId }
    const committer = { memberId, generationIdOrMemberEpoch: generationId }
    await group.commit('before the assignment', TOPIC, committer)
    await group.sync('with another protocol', { ...member, protocolName: 'roundrobin' })
    await group.sync('with another protocol type', { ...member, protocolType: 'connect' })
    await group.sync('properly', { ...member, assignments: [{ memberId, assignment: Buffer.alloc(0) }] })
    await askAsStranger(group, 'stranger')
    await group.join('with another protocol type', { protocolType: 'connect' })
    await group.join('with other protocols', { protocols: [{ ...RANGE, name: 'other' }] })
    for (const wrong of [generationId - 1, generationId + 1, -1]) {
      const about = wrong < 0 ? 'with no generation' : `with generation ${wrong - generationId}`
      await group.heartbeat(about, { memberId, generationId: wrong })
      await group.sync(about, { memberId, generationId: wrong })
      await group.commit(about, TOPIC, { memberId, generationIdOrMemberEpoch: wrong })
    }
    await group.commit('from outside', TOPIC)
    await group.commit('with an instance id', TOPIC, { ...committer, groupInstanceId: 'nobody' })
    await group.heartbeat('with an instance id', { ...member, groupInstanceId: 'nobody' })
    await group.commit('of a missing topic', MISSING, committer)
    await group.commit('of a topic without a name', '', committer)
    const commitOf = (about: string, partition: Parameters<typeof group.commit>[4]): Promise<void> =>
      group.commit(about, TOPIC, committer, 9, partition)
    await commitOf('of partition -1', { partitionIndex: -1 })
    await commitOf('of partition 2', { partitionIndex: 2 })
    await commitOf('of offset -1', { committedOffset: -1 })
    await commitOf('with much metadata', { committedMetadata: 'x'.repeat(4096) })
    await commitOf('with too much metadata', { committedMetadata: 'x'.repeat(4097) })
    await commitOf('with no metadata', { committedMetadata: null })
    await group.fetch('from outside', TOPIC)
    await group.deleteOffsets('of a missing topic', MISSING)
    await group.deleteOffsets('of a missing partition', TOPIC, 2)
    await group.leave('twice', { members: [{ memberId }, { memberId }] })
    await group.heartbeat('after leaving', member)
    await group.deleteGroup('')
    await group.deleteGroup('again')
  })

  compare('two static members with one id', 'static', async (group) => {
    const groupInstanceId = 'one'
    const first = await group.join('first', { groupInstanceId })
    const older = { memberId: first.memberId, generationId: first.generationId, groupInstanceId }
    await group.sync('first', { ...older, assignments: [{ memberId: first.memberId, assignment: Buffer.alloc(0) }] })
    const second = await group.join('second', { groupInstanceId })
    const newer = { memberId: second.memberId, generationId: second.generationId, groupInstanceId }
    assert.notEqual(second.memberId, first.memberId)
    for (const [about, { memberId, generationId }] of [
      ['as the first', older],
      ['as the second', newer],
    ] as const) {
      await group.heartbeat(about, { memberId, generationId, groupInstanceId })
      await group.heartbeat(`${about}, without the instance id`, { memberId, generationId })
      await group.sync(about, { memberId, generationId, groupInstanceId })
      await group.commit(about, TOPIC, { memberId, generationIdOrMemberEpoch: generationId, groupInstanceId })
    }
    await group.join('as the first', { memberId: first.memberId, groupInstanceId })
    await group.leave('as the first', { members: [{ memberId: first.memberId, groupInstanceId }] })
    await group.leave('by the instance id', { members: [{ memberId: '', groupInstanceId }] })
    await group.leave('by the instance id again', { members: [{ memberId: '', groupInstanceId }] })
  })

  compare('a consumer group: wrong epochs, members, heartbeats', 'consumer', async (group) => {
    const memberId = 'member'
    const joining = { memberId, memberEpoch: 0 }
    await group.beat('without a member id', { memberEpoch: 0 })
    await group.beat('with an empty instance id', { ...joining, instanceId: '' })
    await group.beat('with an empty rack', { ...joining, rackId: '' })
    await group.beat('without a rebalance timeout', { ...joining, rebalanceTimeoutMs: -1 })
    await group.beat('without a subscription', { ...joining, subscribedTopicNames: null })
    await group.beat('without partitions', { ...joining, topicPartitions: null })
    await group.beat('with a wrong pattern', {
      ...joining,
      subscribedTopicNames: null,
      subscribedTopicRegex: '(',
    })
    await group.beat('with an unknown assignor', { ...joining, serverAssignor: 'mine' })
    await group.beat('with epoch -3', { memberId, memberEpoch: -3 })
    await group.beat('to leave for a while, without an instance id', { memberId, memberEpoch: -2 })
    const { memberEpoch } = await group.beat('properly', joining)
    await askAsStranger(group, 'stranger')
    await group.beat('with a greater epoch', { memberId, memberEpoch: memberEpoch + 1 })
    await group.commit('properly', TOPIC, { memberId, generationIdOrMemberEpoch: memberEpoch })
    await group.commit('in an older version', TOPIC, { memberId, generationIdOrMemberEpoch: memberEpoch }, 8)
    await group.commit('with a greater epoch', TOPIC, { memberId, generationIdOrMemberEpoch: memberEpoch + 1 })
    await group.commit('from outside', TOPIC)
    await group.commit('of a missing topic', MISSING, { memberId, generationIdOrMemberEpoch: memberEpoch })
    await group.fetch('properly', TOPIC, { memberId, memberEpoch })
    await group.fetch('with a greater epoch', TOPIC, { memberId, memberEpoch: memberEpoch + 1 })
    await group.heartbeat('of the classic protocol', { memberId, generationId: memberEpoch })
    await group.sync('of the classic protocol', { memberId, generationId: memberEpoch })
    await group.join('of another protocol type', { protocolType: 'connect' })
    await group.join('without a subscription', { protocols: [{ name: 'range', metadata: Buffer.alloc(0) }] })
    await group.deleteOffsets('', TOPIC)
    await group.deleteGroup('')
    await group.leave('of the classic protocol', { members: [{ memberId }] })
    await group.beat('after leaving', { memberId, memberEpoch })
    await group.deleteGroup('')
  })

  compare('two static members of a consumer group with one id', 'consumer-static', async (group) => {
    const instanceId = 'one'
    const { memberEpoch } = await group.beat('first', { memberId: 'first', memberEpoch: 0, instanceId })
    await group.beat('second', { memberId: 'second', memberEpoch: 0, instanceId })
    await group.beat('second, as a member', { memberId: 'second', memberEpoch, instanceId })
    await group.beat('first', { memberId: 'first', memberEpoch, instanceId })
    await group.beat('first leaves for a while', { memberId: 'first', memberEpoch: -2, instanceId })
    const second = await group.beat('second', { memberId: 'second', memberEpoch: 0, instanceId })
    await group.beat('first again', { memberId: 'first', memberEpoch, instanceId })
    await group.beat('second', { memberId: 'second', memberEpoch: second.memberEpoch, instanceId })
    await group.beat('second leaves', { memberId: 'second', memberEpoch: -1, instanceId })
  })

  compare('a group of another protocol', 'connect', async (group) => {
    const { memberId, generationId } = await group.joinProperly('properly', { protocolType: 'connect' })
    const named = { protocolType: 'connect', assignments: [{ memberId, assignment: Buffer.alloc(0) }] }
    await group.sync('properly', { memberId, generationId, ...named })
    await group.beat('to join', { memberId: 'consumer', memberEpoch: 0 })
    await group.deleteOffsets('', TOPIC)
    await group.leave('properly', { members: [{ memberId }] })
    await group.deleteGroup('')
  })
})
