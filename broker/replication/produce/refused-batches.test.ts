import assert from 'node:assert/strict'
import { ErrorCode } from '../../protocol/error-codes.ts'
import { encodeBatch } from '../../protocol/records/encode-batch.ts'
import { MAX_REFUSED_BATCHES, RefusedBatches } from './refused-batches.ts'

describe('refused batches', () => {
  const refusal = { errorCode: ErrorCode.NOT_LEADER_OR_FOLLOWER, message: null }
  const batchAt = (baseSequence: number, producerEpoch = 0) => ({
    topicName: 't',
    partition: 0,
    replica: refusal.errorCode,
    records: encodeBatch({
      producerId: 1,
      producerEpoch,
      baseSequence,
      records: [{ key: null, value: 'v', timestamp: 0 }],
    }),
  })

  it('hold back the next sequence of the same epoch and partition, also where it wraps', () => {
    const batches = new RefusedBatches()
    batches.refused(batchAt(2 ** 31 - 1), refusal)
    assert.equal(batches.refusalFor(batchAt(0, 1)), undefined)
    assert.equal(batches.refusalFor({ ...batchAt(0), partition: 1 }), undefined)
    assert.equal(batches.refusalFor({ ...batchAt(0), records: Buffer.alloc(3) }), undefined)
    assert.equal(batches.refusalFor(batchAt(0)), refusal)
  })

  it('are limited in number', () => {
    const batches = new RefusedBatches()
    const first = batchAt(0)
    for (let partition = 0; partition < MAX_REFUSED_BATCHES; partition++)
      batches.refused({ ...first, partition }, refusal)
    assert.equal(batches.refusalFor(batchAt(1)), refusal)
    batches.refused({ ...first, topicName: 'other' }, refusal)
    assert.equal(batches.refusalFor(batchAt(2)), undefined)
    assert.equal(batches.refusalFor({ ...batchAt(1), topicName: 'other' }), refusal)
  })
})
