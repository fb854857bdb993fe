/**
 * DeleteGroups (API key 42): deletes groups that have no members.
 */
import { api, array, int16, int32, string, type Decoded, type Input } from '../schema.ts'

export const deleteGroupsApi = api(42, {
  name: 'DeleteGroups',
  versions: '0-2',
  flexible: '2+',
  request: {
    groupsNames: array('0+', 'string'),
  },
  response: {
    throttleTimeMs: int32('0+', { about: 'How long the client is throttled by a quota.' }),
    results: array('0+', {
      groupId: string('0+'),
      errorCode: int16('0+'),
    }),
  },
})
export type DeleteGroupsRequest = Decoded<typeof deleteGroupsApi.request>
export type DeleteGroupsResponse = Decoded<typeof deleteGroupsApi.response>
export type DeleteGroupsResponseInput = Input<typeof deleteGroupsApi.response>
