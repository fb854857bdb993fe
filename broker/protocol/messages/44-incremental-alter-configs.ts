/**
 * IncrementalAlterConfigs (API key 44): changes single configs of resources (KIP-339).
 */
import { api, array, bool, int16, int32, int8, string, type Decoded } from '../schema.ts'

export const incrementalAlterConfigsApi = api(44, {
  name: 'IncrementalAlterConfigs',
  versions: '0-1',
  flexible: '1+',
  request: {
    resources: array('0+', {
      resourceType: int8('0+', { about: '2: topic; 4: broker; 8: broker logger; 16: client metrics; 32: group.' }),
      resourceName: string('0+'),
      configs: array('0+', {
        name: string('0+'),
        configOperation: int8('0+', { about: '0: set; 1: delete; 2: append; 3: subtract.' }),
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
export type IncrementalAlterConfigsRequest = Decoded<typeof incrementalAlterConfigsApi.request>
export type IncrementalAlterConfigsResponse = Decoded<typeof incrementalAlterConfigsApi.response>
