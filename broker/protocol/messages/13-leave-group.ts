/**
 * LeaveGroup (API key 13): leaves a group of the classic protocol: one member up to version 2, several from 3 on.
 */
import { api, array, int16, int32, string, type Decoded, type Input } from '../schema.ts'

export const leaveGroupApi = api(13, {
  name: 'LeaveGroup',
  versions: '0-5',
  flexible: '4+',
  request: {
    groupId: string('0+'),
    memberId: string('0-2'),
    members: array('3+', {
      memberId: string('3+'),
      groupInstanceId: string('3+', { nullable: true, default: null, about: 'Null unless the member is static.' }),
      reason: string('5+', {
        nullable: true,
        default: null,
        ignorable: true,
        about: 'Why the member leaves, for the log.',
      }),
    }),
  },
  response: {
    throttleTimeMs: int32('1+', { ignorable: true, about: 'How long the client is throttled by a quota.' }),
    errorCode: int16('0+'),
    members: array('3+', {
      memberId: string('3+'),
      groupInstanceId: string('3+', { nullable: true, about: 'Null unless the member is static.' }),
      errorCode: int16('3+'),
    }),
  },
})
export type LeaveGroupRequest = Decoded<typeof leaveGroupApi.request>
export type LeaveGroupResponse = Decoded<typeof leaveGroupApi.response>
export type LeaveGroupResponseInput = Input<typeof leaveGroupApi.response>
