/**
 * ElectLeaders (API key 43): elects leaders: the preferred ones, or, if no in-sync replica lives, any.
 */
import { api, array, int16, int32, int8, string, type Decoded } from '../schema.ts'

export const electLeadersApi = api(43, {
  name: 'ElectLeaders',
  versions: '0-2',
  flexible: '2+',
  request: {
    electionType: int8('1+', { about: '0: preferred; 1: unclean.' }),
    topicPartitions: array(
      '0+',
      {
        topic: string('0+'),
        partitions: array('0+', 'int32'),
      },
      { nullable: true, about: 'Null for all partitions.' },
    ),
    timeoutMs: int32('0+', { default: 60000 }),
  },
  response: {
    throttleTimeMs: int32('0+', { about: 'How long the client is throttled by a quota.' }),
    errorCode: int16('1+'),
    replicaElectionResults: array('0+', {
      topic: string('0+'),
      partitionResult: array('0+', {
        partitionId: int32('0+'),
        errorCode: int16('0+'),
        errorMessage: string('0+', { nullable: true }),
      }),
    }),
  },
})
export type ElectLeadersRequest = Decoded<typeof electLeadersApi.request>
export type ElectLeadersResponse = Decoded<typeof electLeadersApi.response>
