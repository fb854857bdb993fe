/** ReadShareGroupState (API key 84): a partition leader loads a share group's delivery state (KIP-932). */
import {
  api,
  array,
  bool,
  FIRST_PRIVATE_TAG,
  int16,
  int32,
  int64,
  int8,
  string,
  uuid,
  type Decoded,
  type Input,
} from '../schema.ts'
import { deadLetterWriter } from './dead-letter-writer.ts'

export const readShareGroupStateApi = api(84, {
  name: 'ReadShareGroupState',
  versions: '0',
  flexible: '0+',
  request: {
    groupId: string('0+'),
    isReminder: bool('0+', {
      tag: FIRST_PRIVATE_TAG,
      about:
        'Reads nothing: the coordinator asks the leader to load these partitions, which have pending dead letters.',
    }),
    topics: array('0+', {
      topicId: uuid('0+'),
      partitions: array('0+', {
        partition: int32('0+'),
        leaderEpoch: int32('0+'),
        leaderEpochs: array(
          '0+',
          { epoch: int32('0+'), startOffset: int64('0+') },
          {
            tag: FIRST_PRIVATE_TAG,
            about: "Where each epoch starts in the leader's log, ascending, the current one included.",
          },
        ),
      }),
    }),
  },
  response: {
    results: array('0+', {
      topicId: uuid('0+'),
      partitions: array('0+', {
        partition: int32('0+'),
        errorCode: int16('0+'),
        errorMessage: string('0+', { nullable: true, default: null }),
        stateEpoch: int32('0+'),
        startOffset: int64('0+', { about: '-1 until a leader has written one.' }),
        stateBatches: array('0+', {
          firstOffset: int64('0+'),
          lastOffset: int64('0+'),
          deliveryState: int8('0+', { about: '0 available, 2 acknowledged, 3 archiving, 4 archived.' }),
          deliveryCount: int16('0+'),
        }),
        deadLetterWriter,
      }),
    }),
  },
})
export type ReadShareGroupStateRequest = Decoded<typeof readShareGroupStateApi.request>
export type ReadShareGroupStateResponse = Decoded<typeof readShareGroupStateApi.response>
export type ReadShareGroupStateResponseInput = Input<typeof readShareGroupStateApi.response>
