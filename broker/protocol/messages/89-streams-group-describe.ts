/** StreamsGroupDescribe (API key 89): the topology, members and tasks of streams groups (KIP-1071). */
import { api, array, bool, int16, int32, string, struct, type Decoded, type Input } from '../schema.ts'
import { endpoint, keyValue, taskIds, taskOffset, topicInfo } from './88-streams-group-heartbeat.ts'

const optional = { nullable: true, default: null } as const
const assignment = {
  activeTasks: array('0+', taskIds),
  standbyTasks: array('0+', taskIds),
  warmupTasks: array('0+', taskIds),
}
const subtopology = {
  subtopologyId: string('0+'),
  sourceTopics: array('0+', 'string'),
  repartitionSinkTopics: array('0+', 'string'),
  stateChangelogTopics: array('0+', topicInfo),
  repartitionSourceTopics: array('0+', topicInfo),
}

export const streamsGroupDescribeApi = api(89, {
  name: 'StreamsGroupDescribe',
  versions: '0',
  flexible: '0+',
  request: {
    groupIds: array('0+', 'string'),
    includeAuthorizedOperations: bool('0+'),
  },
  response: {
    throttleTimeMs: int32('0+'),
    groups: array('0+', {
      errorCode: int16('0+'),
      errorMessage: string('0+', optional),
      groupId: string('0+'),
      groupState: string('0+'),
      groupEpoch: int32('0+'),
      assignmentEpoch: int32('0+'),
      topology: struct('0+', { epoch: int32('0+'), subtopologies: array('0+', subtopology, optional) }, optional),
      members: array('0+', {
        memberId: string('0+'),
        memberEpoch: int32('0+'),
        instanceId: string('0+', optional),
        rackId: string('0+', optional),
        clientId: string('0+'),
        clientHost: string('0+'),
        topologyEpoch: int32('0+'),
        processId: string('0+'),
        userEndpoint: struct('0+', endpoint, optional),
        clientTags: array('0+', keyValue),
        taskOffsets: array('0+', taskOffset),
        taskEndOffsets: array('0+', taskOffset),
        assignment: struct('0+', assignment),
        targetAssignment: struct('0+', assignment),
        isClassic: bool('0+'),
      }),
      authorizedOperations: int32('0+', { default: -2147483648 }),
    }),
  },
})
export type StreamsGroupDescribeRequest = Decoded<typeof streamsGroupDescribeApi.request>
export type StreamsGroupDescribeResponse = Decoded<typeof streamsGroupDescribeApi.response>
export type StreamsGroupDescribeResponseInput = Input<typeof streamsGroupDescribeApi.response>
