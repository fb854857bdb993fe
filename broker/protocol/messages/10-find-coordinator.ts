/**
 * FindCoordinator (API key 10): which broker coordinates a group or a transactional id.
 *
 * Versions up to 3 ask for one key, later ones for several (KIP-699).
 */
import { api, array, int16, int32, int8, string, type Decoded, type Input } from '../schema.ts'

export const findCoordinatorApi = api(10, {
  name: 'FindCoordinator',
  versions: '0-6',
  flexible: '3+',
  request: {
    key: string('0-3'),
    keyType: int8('1+', { about: '0: group; 1: transaction; 2: share group.' }),
    coordinatorKeys: array('4+', 'string'),
  },
  response: {
    throttleTimeMs: int32('1+', { ignorable: true, about: 'How long the client is throttled by a quota.' }),
    errorCode: int16('0-3'),
    errorMessage: string('1-3', { nullable: true, ignorable: true }),
    nodeId: int32('0-3'),
    host: string('0-3'),
    port: int32('0-3'),
    coordinators: array('4+', {
      key: string('4+'),
      nodeId: int32('4+'),
      host: string('4+'),
      port: int32('4+'),
      errorCode: int16('4+'),
      errorMessage: string('4+', { nullable: true, ignorable: true }),
    }),
  },
})
export type FindCoordinatorRequest = Decoded<typeof findCoordinatorApi.request>
export type FindCoordinatorResponse = Decoded<typeof findCoordinatorApi.response>
export type FindCoordinatorResponseInput = Input<typeof findCoordinatorApi.response>
