/**
 * AlterPartitionReassignments (API key 45): begins, changes and cancels reassignments of partitions (KIP-455).
 */
import { api, array, bool, int16, int32, string, type Decoded } from '../schema.ts'

export const alterPartitionReassignmentsApi = api(45, {
  name: 'AlterPartitionReassignments',
  versions: '0-1',
  flexible: '0+',
  request: {
    timeoutMs: int32('0+', { default: 60000 }),
    allowReplicationFactorChange: bool('1+', { default: true }),
    topics: array('0+', {
      name: string('0+'),
      partitions: array('0+', {
        partitionIndex: int32('0+'),
        replicas: array('0+', 'int32', { nullable: true, default: null, about: 'Null to cancel.' }),
      }),
    }),
  },
  response: {
    throttleTimeMs: int32('0+', { about: 'How long the client is throttled by a quota.' }),
    allowReplicationFactorChange: bool('1+', { default: true, ignorable: true }),
    errorCode: int16('0+'),
    errorMessage: string('0+', { nullable: true }),
    responses: array('0+', {
      name: string('0+'),
      partitions: array('0+', {
        partitionIndex: int32('0+'),
        errorCode: int16('0+'),
        errorMessage: string('0+', { nullable: true }),
      }),
    }),
  },
})
export type AlterPartitionReassignmentsRequest = Decoded<typeof alterPartitionReassignmentsApi.request>
export type AlterPartitionReassignmentsResponse = Decoded<typeof alterPartitionReassignmentsApi.response>
