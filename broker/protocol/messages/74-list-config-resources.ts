/**
 * ListConfigResources (API key 74): the names of the resources that have configs (KIP-1142). Version 0 lists those of
 * client metrics only.
 */
import { api, array, int16, int32, int8, string, type Decoded, type Input } from '../schema.ts'

export const listConfigResourcesApi = api(74, {
  name: 'ListConfigResources',
  versions: '0-1',
  flexible: '0+',
  request: {
    resourceTypes: array('1+', 'int8', { about: 'Empty for all types.' }),
  },
  response: {
    throttleTimeMs: int32('0+', { about: 'How long the client is throttled by a quota.' }),
    errorCode: int16('0+'),
    configResources: array('0+', {
      resourceName: string('0+'),
      resourceType: int8('1+', {
        default: 16,
        ignorable: true,
        about: '2: topic; 4: broker; 8: broker logger; 16: client metrics; 32: group.',
      }),
    }),
  },
})
export type ListConfigResourcesRequest = Decoded<typeof listConfigResourcesApi.request>
export type ListConfigResourcesResponse = Decoded<typeof listConfigResourcesApi.response>
export type ListConfigResourcesResponseInput = Input<typeof listConfigResourcesApi.response>
