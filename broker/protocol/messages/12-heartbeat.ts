/**
 * Heartbeat (API key 12): keeps a member of a group of the classic protocol alive.
 */
import { api, int16, int32, string, type Decoded, type Input } from '../schema.ts'

export const heartbeatApi = api(12, {
  name: 'Heartbeat',
  versions: '0-4',
  flexible: '4+',
  request: {
    groupId: string('0+'),
    generationId: int32('0+'),
    memberId: string('0+'),
    groupInstanceId: string('3+', { nullable: true, default: null, about: 'Null unless the member is static.' }),
  },
  response: {
    throttleTimeMs: int32('1+', { ignorable: true, about: 'How long the client is throttled by a quota.' }),
    errorCode: int16('0+'),
  },
})
export type HeartbeatRequest = Decoded<typeof heartbeatApi.request>
export type HeartbeatResponse = Decoded<typeof heartbeatApi.response>
export type HeartbeatResponseInput = Input<typeof heartbeatApi.response>
