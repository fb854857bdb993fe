/** Questions to the coordinator of groups, as raw requests, which are repeated while it is not ready. */
import { ErrorCode, errorInfo } from '../../broker/protocol/error-codes.ts'
import { offsetFetchApi } from '../../broker/protocol/messages/09-offset-fetch.ts'
import { findCoordinatorApi } from '../../broker/protocol/messages/10-find-coordinator.ts'
import { describeGroupsApi } from '../../broker/protocol/messages/15-describe-groups.ts'
import { consumerGroupDescribeApi } from '../../broker/protocol/messages/69-consumer-group-describe.ts'
import { type Address, WireClient } from '../bench/wire-client.ts'
import { waitFor } from '../../common/testing/wait.ts'
import type { GroupDescription, MemberView, Protocol } from './group-ledger.ts'
import type { Position } from './offset-ledger.ts'

/** How soon after a start the coordinator must be ready. */
const readyTimeoutMs = 30_000

/** Asks for the coordinator of a group, which makes the topic of offsets. */
export async function findCoordinator(address: Address, group: string): Promise<void> {
  await askUntilReady(`the coordinator of ${group}`, address, async (client) => {
    const request = { coordinatorKeys: [group], keyType: 0 }
    const { coordinators } = await client.call(findCoordinatorApi, 4, request)
    return coordinators.every(({ errorCode }) => errorCode === 0) ? true : undefined
  })
}

/** All positions of groups in the topic of positions, by group and partition. */
export async function fetchPositions(
  address: Address,
  groups: readonly string[],
): Promise<Map<string, Map<number, Position>>> {
  return askUntilReady('the positions of all groups', address, (client) => tryToFetchPositions(client, groups))
}

/** Undefined while the broker is not ready. */
async function tryToFetchPositions(
  client: WireClient,
  groups: readonly string[],
): Promise<Map<string, Map<number, Position>> | undefined> {
  const answer = await client.call(offsetFetchApi, 8, {
    groups: groups.map((groupId) => ({ groupId, topics: null })),
    requireStable: false,
  })
  const found = new Map<string, Map<number, Position>>()
  for (const { groupId, errorCode, topics } of answer.groups) {
    if (isLoading(errorCode)) return undefined
    if (errorCode !== 0) throw new Error(`OffsetFetch of ${groupId}: ${errorInfo(errorCode).name}`)
    const positions = new Map<number, Position>()
    for (const each of topics.flatMap(({ partitions }) => partitions)) {
      const { partitionIndex, committedOffset, metadata } = each
      if (each.errorCode !== 0) throw new Error(`OffsetFetch of ${groupId}: ${errorInfo(each.errorCode).name}`)
      if (committedOffset >= 0) positions.set(partitionIndex, { offset: Number(committedOffset), metadata })
    }
    found.set(groupId, positions)
  }
  return found
}

/** What the broker says of a group. The classic protocol doesn't tell epochs: those of its members are as in `views`. */
export function describeGroup(
  address: Address,
  group: string,
  protocol: Protocol,
  views: readonly MemberView[],
): Promise<GroupDescription> {
  return askUntilReady(`a description of ${group}`, address, (client) =>
    protocol === 'classic' ? describeClassic(client, group, views) : describeConsumer(client, group),
  )
}

async function describeClassic(
  client: WireClient,
  group: string,
  views: readonly MemberView[],
): Promise<GroupDescription | undefined> {
  const request = { groups: [group], includeAuthorizedOperations: false }
  const { groups } = await client.call(describeGroupsApi, 5, request)
  const [found] = groups
  if (found === undefined || isLoading(found.errorCode)) return undefined
  return {
    state: found.errorCode === 0 ? found.groupState : errorInfo(found.errorCode).name,
    epoch: undefined,
    members: found.members.map(({ memberId, memberAssignment }) => ({
      id: memberId,
      epoch: views.find(({ id }) => id === memberId)?.epoch ?? 0,
      owned: Array.from({ length: memberAssignment.length / 4 }, (_, index) => memberAssignment.readInt32LE(index * 4)),
    })),
  }
}

async function describeConsumer(client: WireClient, group: string): Promise<GroupDescription | undefined> {
  const request = { groupIds: [group], includeAuthorizedOperations: false }
  const { groups } = await client.call(consumerGroupDescribeApi, 1, request)
  const [found] = groups
  if (found === undefined || isLoading(found.errorCode)) return undefined
  return {
    state: found.errorCode === 0 ? found.groupState : errorInfo(found.errorCode).name,
    epoch: found.errorCode === 0 ? found.groupEpoch : undefined,
    members: found.members.map(({ memberId, memberEpoch, assignment }) => ({
      id: memberId,
      epoch: memberEpoch,
      owned: assignment.topicPartitions.flatMap(({ partitions }) => partitions),
    })),
  }
}

/** Undefined as an answer: ask again. */
async function askUntilReady<T>(
  what: string,
  address: Address,
  ask: (client: WireClient) => Promise<T | undefined>,
): Promise<T> {
  const client = await WireClient.connect(address)
  try {
    return await waitFor(what, readyTimeoutMs, () => ask(client))
  } finally {
    await client.close()
  }
}

/** Whether a coordinator asks for patience. */
export function isLoading(code: number): boolean {
  return (
    code === ErrorCode.COORDINATOR_LOAD_IN_PROGRESS ||
    code === ErrorCode.COORDINATOR_NOT_AVAILABLE ||
    code === ErrorCode.NOT_COORDINATOR
  )
}
