/** DescribeShareGroupOffsets (API key 90): the start offsets and lag of share groups (KIP-932, KIP-1226). */
import { api, array, int16, int32, int64, string, uuid, type Decoded, type Input } from '../schema.ts'

export const describeShareGroupOffsetsApi = api(90, {
  name: 'DescribeShareGroupOffsets',
  versions: '0-1',
  flexible: '0+',
  request: {
    groups: array('0+', {
      groupId: string('0+'),
      topics: array(
        '0+',
        {
          topicName: string('0+'),
          partitions: array('0+', 'int32'),
        },
        { nullable: true },
      ),
    }),
  },
  response: {
    throttleTimeMs: int32('0+'),
    groups: array('0+', {
      groupId: string('0+'),
      topics: array('0+', {
        topicName: string('0+'),
        topicId: uuid('0+'),
        partitions: array('0+', {
          partitionIndex: int32('0+'),
          startOffset: int64('0+'),
          leaderEpoch: int32('0+'),
          lag: int64('1+', { default: -1, ignorable: true }),
          errorCode: int16('0+'),
          errorMessage: string('0+', { nullable: true, default: null }),
        }),
      }),
      errorCode: int16('0+'),
      errorMessage: string('0+', { nullable: true, default: null }),
    }),
  },
})
export type DescribeShareGroupOffsetsRequest = Decoded<typeof describeShareGroupOffsetsApi.request>
export type DescribeShareGroupOffsetsResponse = Decoded<typeof describeShareGroupOffsetsApi.response>
export type DescribeShareGroupOffsetsResponseInput = Input<typeof describeShareGroupOffsetsApi.response>
