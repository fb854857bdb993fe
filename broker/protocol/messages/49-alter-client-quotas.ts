/**
 * AlterClientQuotas (API key 49): changes the quotas of users and clients (KIP-546).
 */
import { api, array, bool, float64, int16, int32, string, type Decoded, type Input } from '../schema.ts'

export const alterClientQuotasApi = api(49, {
  name: 'AlterClientQuotas',
  versions: '0-1',
  flexible: '1+',
  request: {
    entries: array('0+', {
      entity: array('0+', {
        entityType: string('0+', { about: "'user', 'client-id' or 'ip'." }),
        entityName: string('0+', { nullable: true, about: 'Null for the default entity.' }),
      }),
      ops: array('0+', {
        key: string('0+'),
        value: float64('0+'),
        remove: bool('0+'),
      }),
    }),
    validateOnly: bool('0+'),
  },
  response: {
    throttleTimeMs: int32('0+', { about: 'How long the client is throttled by a quota.' }),
    entries: array('0+', {
      errorCode: int16('0+'),
      errorMessage: string('0+', { nullable: true }),
      entity: array('0+', {
        entityType: string('0+', { about: "'user', 'client-id' or 'ip'." }),
        entityName: string('0+', { nullable: true, about: 'Null for the default entity.' }),
      }),
    }),
  },
})
export type AlterClientQuotasRequest = Decoded<typeof alterClientQuotasApi.request>
export type AlterClientQuotasRequestInput = Input<typeof alterClientQuotasApi.request>
export type AlterClientQuotasResponse = Decoded<typeof alterClientQuotasApi.response>
