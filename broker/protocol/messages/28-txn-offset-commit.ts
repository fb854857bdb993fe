/**
 * TxnOffsetCommit (API key 28): commits a group's offsets in a transaction.
 *
 * Version 3 names the member (KIP-447); version 5 needs no AddOffsetsToTxn (KIP-890).
 */
import { api, array, int16, int32, int64, string, type Decoded, type Input, exactInt64 } from '../schema.ts'

export const txnOffsetCommitApi = api(28, {
  name: 'TxnOffsetCommit',
  versions: '0-5',
  flexible: '3+',
  request: {
    transactionalId: string('0+'),
    groupId: string('0+'),
    producerId: int64('0+'),
    producerEpoch: int16('0+'),
    generationId: int32('3+', { default: -1 }),
    memberId: string('3+'),
    groupInstanceId: string('3+', { nullable: true, default: null }),
    topics: array('0+', {
      name: string('0+'),
      partitions: array('0+', {
        partitionIndex: int32('0+'),
        committedOffset: exactInt64('0+'),
        committedLeaderEpoch: int32('2+', { default: -1, ignorable: true }),
        committedMetadata: string('0+', { nullable: true }),
      }),
    }),
  },
  response: {
    throttleTimeMs: int32('0+'),
    topics: array('0+', {
      name: string('0+'),
      partitions: array('0+', {
        partitionIndex: int32('0+'),
        errorCode: int16('0+'),
      }),
    }),
  },
})
export type TxnOffsetCommitRequest = Decoded<typeof txnOffsetCommitApi.request>
export type TxnOffsetCommitResponse = Decoded<typeof txnOffsetCommitApi.response>
export type TxnOffsetCommitResponseInput = Input<typeof txnOffsetCommitApi.response>
