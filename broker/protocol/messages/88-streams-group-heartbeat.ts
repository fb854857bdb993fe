/**
 * StreamsGroupHeartbeat (API key 88): a Kafka Streams thread joins a group with its topology, reports its tasks and
 * receives its assignment (KIP-1071).
 *
 * A field that is null has not changed since the last heartbeat.
 */
import {
  api,
  array,
  bool,
  int8,
  int16,
  int32,
  int64,
  string,
  struct,
  uint16,
  type Decoded,
  type Input,
} from '../schema.ts'

/** The values of `statusCode`. */
export const StreamsStatus = {
  STALE_TOPOLOGY: 0,
  MISSING_SOURCE_TOPICS: 1,
  INCORRECTLY_PARTITIONED_TOPICS: 2,
  MISSING_INTERNAL_TOPICS: 3,
  SHUTDOWN_APPLICATION: 4,
  ASSIGNMENT_DELAYED: 5,
} as const

const optional = { nullable: true, default: null } as const
const topicPartitions = { topic: string('0+'), partitions: array('0+', 'int32') }

export const keyValue = { key: string('0+'), value: string('0+') }
export const endpoint = { host: string('0+'), port: uint16('0+') }
export const taskIds = { subtopologyId: string('0+'), partitions: array('0+', 'int32') }
export const taskOffset = { subtopologyId: string('0+'), partition: int32('0+'), offset: int64('0+') }
export const topicInfo = {
  name: string('0+'),
  partitions: int32('0+', { about: '0 lets the coordinator decide.' }),
  replicationFactor: int16('0+', { about: '0 for the default.' }),
  topicConfigs: array('0+', keyValue),
}
export const subtopology = {
  subtopologyId: string('0+'),
  sourceTopics: array('0+', 'string'),
  sourceTopicRegex: array('0+', 'string'),
  stateChangelogTopics: array('0+', topicInfo),
  repartitionSinkTopics: array('0+', 'string'),
  repartitionSourceTopics: array('0+', topicInfo),
  copartitionGroups: array(
    '0+',
    {
      sourceTopics: array('0+', 'int16'),
      sourceTopicRegex: array('0+', 'int16'),
      repartitionSourceTopics: array('0+', 'int16'),
    },
    { about: 'Topics that need equal partition counts, as indexes into the lists of the same name.' },
  ),
}

export const streamsGroupHeartbeatApi = api(88, {
  name: 'StreamsGroupHeartbeat',
  versions: '0',
  flexible: '0+',
  request: {
    groupId: string('0+'),
    memberId: string('0+'),
    memberEpoch: int32('0+', { about: '0 to join, -1 to leave, -2 to leave as a static member that comes back.' }),
    endpointInformationEpoch: int32('0+'),
    instanceId: string('0+', optional),
    rackId: string('0+', optional),
    rebalanceTimeoutMs: int32('0+', { default: -1 }),
    topology: struct('0+', { epoch: int32('0+'), subtopologies: array('0+', subtopology) }, optional),
    activeTasks: array('0+', taskIds, optional),
    standbyTasks: array('0+', taskIds, optional),
    warmupTasks: array('0+', taskIds, optional),
    processId: string('0+', { ...optional, about: 'Members of one process share a state directory.' }),
    userEndpoint: struct('0+', endpoint, optional),
    clientTags: array('0+', keyValue, optional),
    taskOffsets: array('0+', taskOffset, optional),
    taskEndOffsets: array('0+', taskOffset, optional),
    shutdownApplication: bool('0+'),
  },
  response: {
    throttleTimeMs: int32('0+'),
    errorCode: int16('0+'),
    errorMessage: string('0+', optional),
    memberId: string('0+'),
    memberEpoch: int32('0+'),
    heartbeatIntervalMs: int32('0+'),
    acceptableRecoveryLag: int32('0+'),
    taskOffsetIntervalMs: int32('0+'),
    status: array('0+', { statusCode: int8('0+'), statusDetail: string('0+') }, { nullable: true }),
    activeTasks: array('0+', taskIds, optional),
    standbyTasks: array('0+', taskIds, optional),
    warmupTasks: array('0+', taskIds, optional),
    endpointInformationEpoch: int32('0+'),
    partitionsByUserEndpoint: array(
      '0+',
      {
        userEndpoint: struct('0+', endpoint),
        activePartitions: array('0+', topicPartitions),
        standbyPartitions: array('0+', topicPartitions),
      },
      optional,
    ),
  },
})
export type StreamsGroupHeartbeatRequest = Decoded<typeof streamsGroupHeartbeatApi.request>
export type StreamsGroupHeartbeatResponse = Decoded<typeof streamsGroupHeartbeatApi.response>
export type StreamsGroupHeartbeatResponseInput = Input<typeof streamsGroupHeartbeatApi.response>
