/** Lists the groups of a Mirror's source and reads their stable offsets. Everything here rejects with SourceError. */
import { SourceError } from '../../peers/source-error.ts'
import { ErrorCode } from '../../protocol/error-codes.ts'
import {
  offsetFetchRequest,
  offsetFetchResponse,
  type OffsetFetchResponse,
} from '../../protocol/messages/09-offset-fetch.ts'
import { findCoordinatorRequest, findCoordinatorResponse } from '../../protocol/messages/10-find-coordinator.ts'
import { listGroupsRequest, listGroupsResponse } from '../../protocol/messages/16-list-groups.ts'
import { refusal, type SourceCluster } from '../source-cluster.ts'

type Source = Pick<SourceCluster, 'send'>
export type SourceGroup = OffsetFetchResponse['groups'][number]

const LIST_GROUPS = { apiVersion: 4, request: listGroupsRequest, response: listGroupsResponse } as const
const FIND_COORDINATOR = { apiVersion: 4, request: findCoordinatorRequest, response: findCoordinatorResponse } as const
const OFFSET_FETCH = { apiVersion: 8, request: offsetFetchRequest, response: offsetFetchResponse } as const

/** Those that one broker coordinates and that the Mirror's user may describe. Share groups have no committed offsets. */
export async function listGroups(source: Source, nodeId: number): Promise<string[]> {
  const { errorCode, groups } = await source.send(nodeId, LIST_GROUPS, { statesFilter: [] })
  if (errorCode !== ErrorCode.NONE) throw refusal(errorCode, 'its list of groups')
  return groups.filter(({ protocolType }) => protocolType !== 'share').map(({ groupId }) => groupId)
}

/** The node id of each group's coordinator, or the error. */
export async function findCoordinators(
  source: Source,
  groupIds: readonly string[],
): Promise<Map<string, number | SourceError>> {
  const { coordinators } = await source.send(undefined, FIND_COORDINATOR, { keyType: 0, coordinatorKeys: groupIds })
  const byKey = new Map(coordinators.map((each) => [each.key, each]))
  return new Map(
    groupIds.map((groupId) => {
      const found = byKey.get(groupId)
      return [groupId, found?.errorCode === ErrorCode.NONE ? found.nodeId : groupError(found?.errorCode)]
    }),
  )
}

/** The offsets of each group, or the error. */
export async function fetchOffsets(
  source: Source,
  nodeId: number,
  groupIds: readonly string[],
): Promise<Map<string, SourceGroup['topics'] | SourceError>> {
  const groups = groupIds.map((groupId) => ({ groupId, topics: null }))
  const response = await source.send(nodeId, OFFSET_FETCH, { groups, requireStable: true })
  const byId = new Map(response.groups.map((each) => [each.groupId, each]))
  return new Map(
    groupIds.map((groupId) => {
      const found = byId.get(groupId)
      const isAnswer = found?.errorCode === ErrorCode.NONE || found?.errorCode === ErrorCode.GROUP_ID_NOT_FOUND
      return [groupId, isAnswer ? found.topics : groupError(found?.errorCode)]
    }),
  )
}

function groupError(errorCode: number | undefined): SourceError {
  return errorCode === undefined
    ? new SourceError('InvalidResponse', 'the source omitted a group from its response')
    : refusal(errorCode, 'a group in spec.groups')
}
