import assert from 'node:assert/strict'
import { fetchApi } from '../protocol/messages/01-fetch.ts'
import { errorCounterOf } from './response-errors.ts'

describe('counting the errors of a response', () => {
  it('finds codes at every level, and skips NONE and what is left out', () => {
    const count = errorCounterOf(fetchApi.response.fields)
    const counts = new Map<number, number>()
    const partitions = [{ errorCode: 6 }, { errorCode: 0 }, {}, { errorCode: 6 }, { errorCode: 1 }]
    count({ errorCode: 70, responses: [{ partitions }, {}] }, counts)
    count({}, counts)
    count(null, counts)
    assert.deepEqual(Object.fromEntries(counts), { 70: 1, 6: 2, 1: 1 })
  })
})
