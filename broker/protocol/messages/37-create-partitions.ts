/**
 * CreatePartitions (API key 37): adds partitions to topics.
 */
import { api, array, bool, int16, int32, string, type Decoded } from '../schema.ts'

export const createPartitionsApi = api(37, {
  name: 'CreatePartitions',
  versions: '0-3',
  flexible: '2+',
  request: {
    topics: array('0+', {
      name: string('0+'),
      count: int32('0+', { about: 'The new number of all partitions.' }),
      assignments: array(
        '0+',
        {
          brokerIds: array('0+', 'int32'),
        },
        { nullable: true, about: 'For each new partition, or null to let the broker place them.' },
      ),
    }),
    timeoutMs: int32('0+'),
    validateOnly: bool('0+'),
  },
  response: {
    throttleTimeMs: int32('0+', { about: 'How long the client is throttled by a quota.' }),
    results: array('0+', {
      name: string('0+'),
      errorCode: int16('0+'),
      errorMessage: string('0+', { nullable: true, default: null }),
    }),
  },
})
export type CreatePartitionsRequest = Decoded<typeof createPartitionsApi.request>
export type CreatePartitionsResponse = Decoded<typeof createPartitionsApi.response>
