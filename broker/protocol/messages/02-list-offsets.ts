/**
 * ListOffsets (API key 2): finds offsets by timestamp, or the special ones of a partition.
 *
 * The special timestamps are -1 (latest), -2 (earliest), -3 (the record of the largest timestamp, from version 7), -4
 * (earliest local, from 8), -5 (last tiered, from 9) and -6 (earliest that waits for upload, from 11).
 */
import {
  api,
  array,
  bool,
  FIRST_PRIVATE_TAG,
  int16,
  int32,
  int64,
  int8,
  exactInt64,
  string,
  uuid,
  type Decoded,
} from '../schema.ts'

/** Diagnostic tools send this replica id. They may ask any replica, and see offsets up to its log end. */
export const DEBUGGING_REPLICA_ID = -2

export const LATEST = -1
export const EARLIEST = -2
export const MAX_TIMESTAMP = -3
export const EARLIEST_LOCAL = -4
export const LATEST_TIERED = -5
export const EARLIEST_PENDING_UPLOAD = -6

export const listOffsetsApi = api(2, {
  name: 'ListOffsets',
  versions: '1-11',
  flexible: '6+',
  request: {
    replicaId: int32('0+', { about: 'The broker that asks, or -1 for a client.' }),
    isolationLevel: int8('2+', { about: '0: read uncommitted; 1: read committed.' }),
    topics: array('0+', {
      name: string('0+'),
      partitions: array('0+', {
        partitionIndex: int32('0+'),
        currentLeaderEpoch: int32('4+', {
          default: -1,
          ignorable: true,
          about: 'The leader epoch that the client knows, or -1.',
        }),
        timestamp: exactInt64('0+', { about: 'In ms, or one of the special values.' }),
        mirroredTopicId: uuid('6+', {
          tag: FIRST_PRIVATE_TAG,
          about:
            'Set by brokers that copy group offsets: only the leader of this topic answers, and only until its promotion.',
        }),
        sourceLeaderEpoch: int32('6+', {
          tag: FIRST_PRIVATE_TAG + 1,
          about:
            "With it: the leader must have compared its copy with the source's leader of this epoch, or a later one.",
        }),
      }),
    }),
    timeoutMs: int32('10+', { ignorable: true, about: 'How long a search in tiered storage may take.' }),
    includeRecordEnd: bool('6+', {
      ignorable: true,
      tag: FIRST_PRIVATE_TAG,
      about: 'Set by brokers that compute consumer lag.',
    }),
  },
  response: {
    throttleTimeMs: int32('2+', { ignorable: true, about: 'How long the client is throttled by a quota.' }),
    topics: array('0+', {
      name: string('0+'),
      partitions: array('0+', {
        partitionIndex: int32('0+'),
        errorCode: int16('0+'),
        timestamp: exactInt64('1+', { default: -1, about: 'Of the record found, or -1.' }),
        offset: int64('1+', { default: -1, about: '-1 if there is no such record.' }),
        leaderEpoch: int32('4+', { default: -1 }),
        recordEndOffset: int64('6+', {
          default: -1,
          tag: FIRST_PRIVATE_TAG,
          about: 'The latest offset without trailing markers and aborted records.',
        }),
        logStartOffset: int64('6+', {
          tag: FIRST_PRIVATE_TAG + 1,
          about: 'With `includeRecordEnd`; 0 from older brokers.',
        }),
      }),
    }),
  },
})
export type ListOffsetsRequest = Decoded<typeof listOffsetsApi.request>
export type ListOffsetsResponse = Decoded<typeof listOffsetsApi.response>
