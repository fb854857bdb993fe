/**
 * DeleteTopics (API key 20): deletes topics: by name up to version 5, by name or id from 6 on.
 */
import { api, array, int16, int32, string, uuid, type Decoded, type Input } from '../schema.ts'

export const deleteTopicsApi = api(20, {
  name: 'DeleteTopics',
  versions: '1-6',
  flexible: '4+',
  request: {
    topics: array('6+', {
      name: string('6+', { nullable: true, default: null, about: 'Null if the topic is named by id.' }),
      topicId: uuid('6+'),
    }),
    topicNames: array('0-5', 'string', { ignorable: true }),
    timeoutMs: int32('0+'),
  },
  response: {
    throttleTimeMs: int32('1+', { ignorable: true, about: 'How long the client is throttled by a quota.' }),
    responses: array('0+', {
      name: string('0+', { nullable: '6+', about: 'Null if the topic was named by an unknown id.' }),
      topicId: uuid('6+', { ignorable: true }),
      errorCode: int16('0+'),
      errorMessage: string('5+', { nullable: true, default: null, ignorable: true }),
    }),
  },
})
export type DeleteTopicsRequest = Decoded<typeof deleteTopicsApi.request>
export type DeleteTopicsResponse = Decoded<typeof deleteTopicsApi.response>
export type DeleteTopicsResponseInput = Input<typeof deleteTopicsApi.response>
