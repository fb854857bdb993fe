/** Failures of group coordinators. Random runs often have no coordinator for much of their time, and so see few rebalances. */
import assert from 'node:assert/strict'
import { consumerGroupHeartbeatApi } from '../../broker/protocol/messages/68-consumer-group-heartbeat.ts'
import type { BrokerNode } from '../broker-node.ts'
import type { SimClient } from '../client.ts'
import type { SimCluster } from '../cluster.ts'
import { TOPIC } from './application.ts'
import type { SimGroup } from './group.ts'

interface Drill {
  readonly cluster: SimCluster
  readonly client: SimClient
  readonly groups: readonly SimGroup[]
}

const HEARTBEAT = { ...consumerGroupHeartbeatApi, apiVersion: 1 }

const DRILLS = {
  restartedCoordinators: (drill) => churn(drill, restart),

  /** Each is replaced, and wakes up with its groups as they were. */
  pausedCoordinators: (drill) =>
    churn(drill, ({ process }) => {
      process.freeze()
      drill.client.process.schedule(9000, () => process.thaw())
    }),

  /** One of two members dies together with the coordinator, and nothing else starts a rebalance. */
  async deathDuringFailover(drill) {
    for (const group of drill.groups) group.startMember()
    const victims = drill.groups.map((group) => [group, group.startMember()] as const)
    for (const group of drill.groups) await group.untilSettled()
    for (const [group, member] of victims) group.removeMember(member, 'dies')
    for (const node of drill.cluster.brokers) restart(node)
  },

  /** A static member stalls, is replaced within its session, and wakes up. */
  async staticZombie({ groups: [group], client }) {
    assert.ok(group)
    const zombie = group.startMember('instance')
    await group.untilSettled()
    zombie.client.process.freeze()
    group.removeMember(zombie, 'leaves')
    group.startMember('instance')
    await client.sleep(3000)
    zombie.client.process.thaw()
    await client.sleep(2000)
  },

  /** A static member returns with another assignor, to a coordinator that has restarted. */
  async otherAssignor({ cluster, client }) {
    const member = { groupId: 'redeployed', memberId: 'm', instanceId: 'i', memberEpoch: 0, rebalanceTimeoutMs: 60_000 }
    const join = (serverAssignor: string): Promise<number> =>
      client.until('a member joins', async () => {
        const coordinator = await client.until('a group has a coordinator', () => client.coordinator(member.groupId))
        const body = { ...member, serverAssignor, subscribedTopicNames: [TOPIC], topicPartitions: [] }
        return await client.call(
          coordinator,
          HEARTBEAT,
          body,
          ({ assignment, memberEpoch }) => assignment?.topicPartitions.length === 1 && memberEpoch,
        )
      })
    const epoch = await join('uniform')
    for (const node of cluster.brokers) restart(node)
    assert.ok((await join('range')) > epoch, 'another assignor begins an epoch')
  },

  /** The last member of the consumer protocol leaves, and the coordinator fails before the classic one hears of it. */
  async failoverAfterDowngrade(drill) {
    const group = drill.groups.at(-1) ?? assert.fail('no group')
    const staying = group.startMember(null, 'classic')
    const leaving = group.startMember(null, 'consumer')
    await group.untilSettled()
    staying.client.process.freeze()
    group.removeMember(leaving, 'leaves')
    await drill.client.until('a member leaves', () => leaving.client.process.isDead)
    restart(await coordinatorOf(drill, group))
    staying.client.process.thaw()
  },
} satisfies Record<string, (drill: Drill) => Promise<void>>

export type GroupDrill = keyof typeof DRILLS
export const GROUP_DRILLS = Object.keys(DRILLS) as GroupDrill[]

export function runGroupDrill(name: GroupDrill, cluster: SimCluster, groups: readonly SimGroup[]): Promise<void> {
  return DRILLS[name]({ cluster, groups, client: cluster.newClient() })
}

/** Members come and go, while the coordinator of each group fails in turn. */
async function churn(drill: Drill, fail: (node: BrokerNode) => void): Promise<void> {
  const { cluster, client, groups } = drill
  for (const group of groups) void group.run()
  for (const group of groups) {
    cluster.workload.isPaused = false
    await client.sleep(3000)
    cluster.workload.isPaused = true
    await client.sleep(15_000)
    fail(await coordinatorOf(drill, group))
  }
}

async function coordinatorOf({ cluster, client }: Drill, { history }: SimGroup): Promise<BrokerNode> {
  return await client.until(
    'a group has a coordinator',
    async () => cluster.brokers[(await client.coordinator(history.groupId)) ?? -1],
  )
}

function restart(node: BrokerNode): void {
  node.crash(true)
  node.start()
}
