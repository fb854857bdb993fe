/**
 * ListGroups (API key 16): the groups that a broker coordinates, filtered by state (version 4) and type (version 5).
 */
import { api, array, int16, int32, string, type Decoded, type Input } from '../schema.ts'

export const listGroupsApi = api(16, {
  name: 'ListGroups',
  versions: '0-5',
  flexible: '3+',
  request: {
    statesFilter: array('4+', 'string', { about: 'Empty for all states.' }),
    typesFilter: array('5+', 'string', { about: 'Empty for all types.' }),
  },
  response: {
    throttleTimeMs: int32('1+', { ignorable: true, about: 'How long the client is throttled by a quota.' }),
    errorCode: int16('0+'),
    groups: array('0+', {
      groupId: string('0+'),
      protocolType: string('0+'),
      groupState: string('4+', { ignorable: true }),
      groupType: string('5+', { ignorable: true }),
    }),
  },
})
export type ListGroupsRequest = Decoded<typeof listGroupsApi.request>
export type ListGroupsResponse = Decoded<typeof listGroupsApi.response>
export type ListGroupsResponseInput = Input<typeof listGroupsApi.response>
