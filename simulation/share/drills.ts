/**
 * The interleavings that the rules of docs/design/share-groups.md exist for, each arranged step by step. Afterwards a worker
 * finishes what is left, and the invariants of an ordinary run judge the result.
 */
import assert from 'node:assert/strict'
import { groupPartition } from '../../broker/coordinator/group/group-coordinator.ts'
import { ErrorCode } from '../../broker/protocol/error-codes.ts'
import { AcknowledgeType } from '../../broker/share/acknowledgements.ts'
import { HOLD_FEATURES_ANNOTATION } from '../../crds/rules/features.ts'
import { clusterStateRef } from '../../crds/types/cluster-state.ts'
import { LOCAL_NAMESPACE } from '../../crds/types/resource.ts'
import { GROUP_METADATA_TOPIC } from '../../crds/types/topic.ts'
import type { BrokerNode } from '../broker-node.ts'
import { COORDINATOR_PARTITIONS } from '../transactions/context.ts'
import { DEAD_LETTERS, type ShareContext } from './context.ts'
import { readDeadLetters } from './dead-letters.ts'
import { DrillCluster, type DrillOptions } from './drill-cluster.ts'
import type { SimShareGroup } from './group.ts'
import type { SimMember } from './member.ts'

const { Accept, Release, Reject } = AcknowledgeType
const WRITE = 'WriteShareGroupStateRequest'

/** A new member that holds the records of a new batch. */
async function holder(cluster: DrillCluster, count: number): Promise<SimMember> {
  await cluster.produce(count)
  const member = await cluster.join()
  assert.equal((await cluster.fetch(member)).length, count)
  return member
}

async function succeeds(acknowledgement: Promise<number | undefined>): Promise<void> {
  assert.equal(await acknowledgement, ErrorCode.NONE, "a holder's acknowledgement succeeds")
}

const DRILLS = {
  /** Q1: a leader that has not heard of its successor takes an acceptance. */
  async deposedLeader(cluster) {
    const first = await holder(cluster, 1)
    // The follower learns the high watermark.
    await cluster.client.sleep(1000)
    cluster.leader.storeLink.isCut = true
    await cluster.electFollower()
    const second = await cluster.join()
    const fetched = cluster.fetch(second)
    // The successor has loaded the state, and waits for the lease to end.
    await cluster.client.sleep(400)
    await cluster.acknowledge(first, Accept, [0], cluster.leader.brokerId)
    assert.deepEqual(await fetched, [0])
    await succeeds(cluster.acknowledge(second, Release, [0]))
    await succeeds(cluster.acknowledge(second, Accept, await cluster.fetch(second)))
    cluster.leader.storeLink.isCut = false
  },

  /** Q2: the write of a release arrives after that of the acceptance. */
  async lateWrite(cluster) {
    const member = await holder(cluster, 2)
    const intercepted = cluster.intercept(WRITE)
    const released = cluster.acknowledge(member, Release, [1])
    const late = await intercepted
    late.fail()
    await succeeds(released)
    assert.deepEqual(await cluster.fetch(member), [1])
    await succeeds(cluster.acknowledge(member, Accept, [1]))
    await late.deliver()
    await cluster.failOver()
  },

  /** Q3: an acceptance dies with its leader. */
  async lostAcceptance(cluster) {
    const member = await holder(cluster, 1)
    void cluster.intercept(WRITE, true)
    await cluster.acknowledge(member, Accept, [0])
    await cluster.failOver()
  },

  /** Q4: with `latest`, the first start offset dies with its leader. */
  async earlyFailover(cluster) {
    const member = await cluster.join()
    void cluster.intercept(WRITE, true)
    // The load's lease outlasts this fetch.
    await cluster.fetch(member, { maxWaitMs: 100 })
    await cluster.produce(2)
    await cluster.fetch(member)
    await cluster.failOver()
  },

  /** Q5: the leader still has the old state, for a session that outlives its member. */
  async resetBehindSession(cluster) {
    const member = await holder(cluster, 3)
    await succeeds(cluster.acknowledge(member, Accept, [0, 1, 2]))
    await member.heartbeat(true)
    await cluster.group.reset(new Map([[0, 1]]))
  },

  /** Q6: one record of a batch is released, and the others are still held. */
  async partlyHeldBatch(cluster) {
    const first = await holder(cluster, 4)
    await succeeds(cluster.acknowledge(first, Release, [0]))
    const second = await cluster.join()
    const offsets = await cluster.fetch(second)
    await succeeds(cluster.acknowledge(first, Accept, [1, 2, 3]))
    await succeeds(cluster.acknowledge(second, Accept, offsets))
  },

  /** Q7: a member acknowledges its own record together with another member's. */
  async foreignRecord(cluster) {
    const members = [await holder(cluster, 2), await holder(cluster, 1)] as const
    assert.equal(
      await cluster.acknowledge(members[0], Accept, [0, 2]),
      ErrorCode.INVALID_RECORD_STATE,
      'only its holder acknowledges a record',
    )
    await succeeds(cluster.acknowledge(members[0], Release, [0, 1]))
    assert.deepEqual(await cluster.fetch(members[1]), [0, 1])
    for (const { client } of members) client.process.kill()
  },

  /** Q8: the oldest record is released while the span is at its limit. */
  async lockLimit(cluster) {
    await cluster.produce(150)
    const member = await cluster.join()
    const offsets = await cluster.fetch(member, { isStrict: true })
    await succeeds(cluster.acknowledge(member, Accept, offsets.slice(1)))
    assert.deepEqual([offsets.length, await cluster.fetch(member, { isStrict: true })], [100, []])
    await succeeds(cluster.acknowledge(member, Release, [0]))
  },

  /** Q9: one record kills every member that gets it. Its neighbours must not share its fate. */
  async poisonRecord(cluster) {
    await cluster.produce(8)
    for (;;) {
      const member = await cluster.join()
      const offsets = await cluster.fetch(member)
      if (offsets.length === 0) break
      if (!offsets.includes(3)) await succeeds(cluster.acknowledge(member, Accept, offsets))
      member.client.process.kill()
    }
    assert.deepEqual(
      [...(await readDeadLetters(cluster.client)).keys()],
      ['drill 0 3'],
      'only the poison record is dead-lettered',
    )
  },

  /** Q10: later records are accepted, and the stored state says nothing of the earlier ones. */
  async holeInState(cluster) {
    await succeeds(cluster.acknowledge(await holder(cluster, 4), Accept, [2, 3]))
    await cluster.failOver()
  },

  /** Q11: the records of a member that vanishes come back long before their locks run out. */
  async closedConnection(cluster) {
    const member = await holder(cluster, 2)
    member.client.process.kill()
    assert.deepEqual(await cluster.fetch(await cluster.join()), [0, 1], 'a closed connection releases its records')
  },

  /** Q12: the first fetches find the coordinator down. */
  async absentCoordinator(cluster) {
    await cluster.produce(2)
    const member = await cluster.join()
    cluster.coordinator.crash(false)
    while ((await cluster.fetch(member)).length === 0) await cluster.client.sleep(100)
    member.client.process.kill()
  },

  /** Q13: a dead letter dies with the leader that writes it. */
  async lostDeadLetter(cluster) {
    const member = await holder(cluster, 1)
    void cluster.intercept('ProduceRequest', true)
    await succeeds(cluster.acknowledge(member, Reject, [0]))
    await cluster.client.sleep(500)
    await cluster.failOver()
  },

  /** Q15: a record is rejected just after the group got its dead-letter topic, of which the leader has not heard. */
  async lateConfig(cluster) {
    await cluster.setDeadLetterTopic('')
    await cluster.client.sleep(1000)
    const member = await holder(cluster, 1)
    cluster.leader.storeLink.isCut = true
    await cluster.setDeadLetterTopic(DEAD_LETTERS)
    await succeeds(cluster.acknowledge(member, Reject, [0]))
    await cluster.client.sleep(1500)
    cluster.leader.storeLink.isCut = false
  },

  /** Q16: a leader that has not heard of its successor, and has just renewed its lease, is asked for a finished record. */
  async deposedDelivery(cluster) {
    const { brokerId, storeLink } = cluster.leader
    await cluster.produce(2)
    const [first, second] = [await cluster.join(), await cluster.join()]
    assert.deepEqual(await cluster.fetch(first, { isStrict: true, maxRecords: 1 }), [0])
    // The follower learns the high watermark.
    await cluster.client.sleep(1000)
    storeLink.isCut = true
    await cluster.electFollower()
    await succeeds(cluster.acknowledge(first, Accept, [0], brokerId))
    assert.deepEqual(await cluster.fetch(second), [1])
    await succeeds(cluster.acknowledge(second, Accept, [1]))
    await cluster.client.sleep(1)
    await cluster.fetch(first, {}, brokerId)
    storeLink.isCut = false
  },

  /** Q17: a reassignment raises the leader epoch under a member's locks. The next leader must keep what is accepted afterwards. */
  async removedFollower(cluster) {
    const member = await holder(cluster, 2)
    await cluster.reassign(cluster.leader, cluster.follower)
    await cluster.client.untilSeen(() => cluster.leader.broker?.metadata.partition('queue', 0)?.replicas.length === 2)
    await succeeds(cluster.acknowledge(member, Accept, [0, 1]))
    await cluster.produce(1)
    assert.deepEqual(await cluster.fetch(member), [2])
    await succeeds(cluster.acknowledge(member, Accept, [2]))
    await cluster.failOver()
  },

  /** The leader reports the topic, so that a rebalance leaves it the leadership. */
  async reportedQueue(cluster) {
    await holder(cluster, 1)
    await cluster.client.sleep(16_000)
    const reports = (await cluster.context.world.store.current?.list('LoadReport')) ?? []
    assert.deepEqual(
      reports.flatMap(({ spec }) => spec.queues ?? []),
      ['queue'],
    )
  },

  /** Q17: locks outlast every move that keeps the leader. A move of the leader redelivers only what is still locked. */
  async movedReplicas(cluster) {
    const { leader, follower, coordinator, client, context, group } = cluster
    const member = await holder(cluster, 6)
    const other = await cluster.join()
    const untilOn = (...nodes: BrokerNode[]): Promise<unknown> =>
      client.untilSeen(
        () => context.probe.leader('queue', 0)?.entry.replicas.join() === nodes.map(({ brokerId }) => brokerId).join(),
      )
    const stillLocked = async (offset: number): Promise<void> => {
      assert.deepEqual(await cluster.fetch(other), [])
      await succeeds(cluster.acknowledge(member, Accept, [offset]))
    }
    const targets = [
      [leader, coordinator, follower],
      [leader, follower],
      [leader, coordinator],
    ]
    for (const [offset, target] of targets.entries()) {
      await cluster.reassign(...target)
      await untilOn(...target)
      await stillLocked(offset)
    }
    // A copy that cannot begin is cancelled.
    follower.process.freeze()
    await cluster.reassign(leader, follower)
    await untilOn(leader, follower, coordinator)
    await cluster.reassign(leader, coordinator)
    await untilOn(leader, coordinator)
    follower.process.thaw()
    await stillLocked(3)
    await cluster.move(GROUP_METADATA_TOPIC, groupPartition(group.plan.groupId, COORDINATOR_PARTITIONS), [
      follower,
      leader,
    ])
    await client.untilSeen(() => group.coordinatorId === follower.brokerId)
    await stillLocked(4)
    await cluster.reassign(follower, coordinator)
    await untilOn(follower, coordinator)
    assert.deepEqual(await cluster.fetch(other), [5])
    await succeeds(cluster.acknowledge(other, Accept, [5]))
  },

  /** Q18: a dead letter is pending at a failover, and no member fetches from the next leader. */
  async orphanedDeadLetter(cluster) {
    const member = await holder(cluster, 1)
    void cluster.intercept('ProduceRequest', true)
    await succeeds(cluster.acknowledge(member, Reject, [0]))
    member.client.process.kill()
    await cluster.failOver()
    await cluster.client.sleep(10_000)
    assert.deepEqual(
      [...(await readDeadLetters(cluster.client)).keys()],
      ['drill 0 0'],
      'dead letters are written without a fetch',
    )
  },

  /** No share group is stored while features are held, so a rollback stays possible. */
  async heldFeatures(cluster) {
    const { world, brokers } = cluster.context
    const hold = (value: object) =>
      world.store.current?.patch('ClusterState', clusterStateRef(LOCAL_NAMESPACE), [
        { op: 'add', path: '/metadata/annotations', value },
      ])
    await hold({ [HOLD_FEATURES_ANNOTATION]: 'true' })
    await cluster.produce(1)
    const member = cluster.group.newMember()
    for (let attempt = 0; attempt < 3; attempt++) assert.equal(await member.heartbeat(), false)
    assert.deepEqual(
      brokers.map(({ broker }) => broker?.groups.groupCount),
      [0, 0, 0],
    )
    await hold({})
  },

  /** An unclean election gives the offsets of accepted records to new ones. */
  async uncleanElection(cluster) {
    const { follower, context, at } = cluster
    await succeeds(cluster.acknowledge(await holder(cluster, 2), Accept, [0, 1]))
    follower.crash(false)
    await cluster.client.untilSeen(() => cluster.leader.broker?.metadata.partition('queue', 0)?.isr.length === 1)
    await succeeds(cluster.acknowledge(await holder(cluster, 2), Accept, [2, 3]))
    const elected = cluster.failOver()
    follower.start()
    await elected
    context.ledger.mayLose(at, 2)
    cluster.group.isResetting = true
    await cluster.produce(3)
    const member = await cluster.join()
    await cluster.client.sleep(100)
    cluster.group.history.reset(at, 2)
    assert.deepEqual(await cluster.fetch(member), [2, 3, 4], 'new records at lost offsets are delivered')
    cluster.group.isResetting = false
    member.client.process.kill()
  },
} satisfies Record<string, (cluster: DrillCluster) => Promise<void>>

export type ShareDrill = keyof typeof DRILLS
export const SHARE_DRILLS = Object.keys(DRILLS) as ShareDrill[]

const OPTIONS: Partial<Record<ShareDrill, DrillOptions>> = {
  earlyFailover: { autoOffsetReset: 'latest' },
  uncleanElection: { isUnclean: true },
}

/** Needs three brokers. */
export async function runShareDrill(
  drill: ShareDrill,
  context: ShareContext,
  onGroup: (group: SimShareGroup) => void,
): Promise<void> {
  const options = OPTIONS[drill] ?? {}
  const cluster = new DrillCluster(context, options)
  onGroup(cluster.group)
  await cluster.start(options)
  await DRILLS[drill](cluster)
  for (const node of context.brokers) if (!node.isStarted) node.start()
}
