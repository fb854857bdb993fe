/**
 * AlterConfigs (API key 33): replaces all configs of a resource. IncrementalAlterConfigs is its successor.
 */
import { api, array, bool, int16, int32, int8, string, type Decoded } from '../schema.ts'

export const alterConfigsApi = api(33, {
  name: 'AlterConfigs',
  versions: '0-2',
  flexible: '2+',
  request: {
    resources: array('0+', {
      resourceType: int8('0+', { about: '2: topic; 4: broker; 8: broker logger; 16: client metrics; 32: group.' }),
      resourceName: string('0+'),
      configs: array('0+', {
        name: string('0+'),
        value: string('0+', { nullable: true }),
      }),
    }),
    validateOnly: bool('0+'),
  },
  response: {
    throttleTimeMs: int32('0+', { about: 'How long the client is throttled by a quota.' }),
    responses: array('0+', {
      errorCode: int16('0+'),
      errorMessage: string('0+', { nullable: true }),
      resourceType: int8('0+', { about: '2: topic; 4: broker; 8: broker logger; 16: client metrics; 32: group.' }),
      resourceName: string('0+'),
    }),
  },
})
export type AlterConfigsRequest = Decoded<typeof alterConfigsApi.request>
export type AlterConfigsResponse = Decoded<typeof alterConfigsApi.response>
