/**
 * SyncGroup (API key 14): hands the leader's assignment to the members of a group of the classic protocol.
 */
import { api, array, bytes, int16, int32, string, type Decoded, type Input } from '../schema.ts'

export const syncGroupApi = api(14, {
  name: 'SyncGroup',
  versions: '0-5',
  flexible: '4+',
  request: {
    groupId: string('0+'),
    generationId: int32('0+'),
    memberId: string('0+'),
    groupInstanceId: string('3+', { nullable: true, default: null, about: 'Null unless the member is static.' }),
    protocolType: string('5+', { nullable: true, default: null, ignorable: true }),
    protocolName: string('5+', { nullable: true, default: null, ignorable: true }),
    assignments: array(
      '0+',
      {
        memberId: string('0+'),
        assignment: bytes('0+'),
      },
      { about: 'Empty but from the leader.' },
    ),
  },
  response: {
    throttleTimeMs: int32('1+', { ignorable: true, about: 'How long the client is throttled by a quota.' }),
    errorCode: int16('0+'),
    protocolType: string('5+', { nullable: true, default: null, ignorable: true }),
    protocolName: string('5+', { nullable: true, default: null, ignorable: true }),
    assignment: bytes('0+'),
  },
})
export type SyncGroupRequest = Decoded<typeof syncGroupApi.request>
export type SyncGroupResponse = Decoded<typeof syncGroupApi.response>
export type SyncGroupResponseInput = Input<typeof syncGroupApi.response>
