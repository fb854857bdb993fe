/**
 * AlterReplicaLogDirs (API key 34): moves replicas between the log directories of one broker (KIP-113).
 */
import { api, array, int16, int32, string, type Decoded } from '../schema.ts'

export const alterReplicaLogDirsApi = api(34, {
  name: 'AlterReplicaLogDirs',
  versions: '1-2',
  flexible: '2+',
  request: {
    dirs: array('0+', {
      path: string('0+', { about: 'The absolute path of the destination.' }),
      topics: array('0+', {
        name: string('0+'),
        partitions: array('0+', 'int32'),
      }),
    }),
  },
  response: {
    throttleTimeMs: int32('0+', { about: 'How long the client is throttled by a quota.' }),
    results: array('0+', {
      topicName: string('0+'),
      partitions: array('0+', {
        partitionIndex: int32('0+'),
        errorCode: int16('0+'),
      }),
    }),
  },
})
export type AlterReplicaLogDirsRequest = Decoded<typeof alterReplicaLogDirsApi.request>
