/** When a fetch session's epoch advances, and when the session ends (KIP-227): the same assertions on Ottla and on Kafka. */
import assert from 'node:assert/strict'
import { ErrorCode } from '../../broker/protocol/error-codes.ts'
import { waitFor } from '../../common/testing/wait.ts'
import { KafkaTools } from '../kafka/tools.ts'
import { startBrokerPair, type BrokerPair } from './broker-pair.ts'
import type { Struct } from './edge-values.ts'
import { batch, produceBody, Session, TIMEOUT_MS, valuesOf } from './session.ts'

const { NONE, INVALID_FETCH_SESSION_EPOCH, FETCH_SESSION_ID_NOT_FOUND, OFFSET_OUT_OF_RANGE } = ErrorCode

describe('fetch sessions', () => {
  let pair: BrokerPair | undefined
  before(async () => {
    pair = await startBrokerPair(await KafkaTools.open(), () => ({}))
  })
  after(() => pair?.close())

  for (const kind of ['ottla', 'kafka'] as const) {
    describe(kind, () => {
      let first: Session
      let second: Session
      let sessionId: unknown
      const from = (fetchOffset: number): Struct => ({
        topics: [{ topic: 't', partitions: [{ partition: 0, fetchOffset, partitionMaxBytes: 1000 }] }],
      })
      const fetch = (sessionEpoch: number, body: Struct = {}, connection = first): Promise<Struct> =>
        connection.send('Fetch', 12, { sessionId, sessionEpoch, ...body })
      const errorsOf = async (response: Promise<Struct>): Promise<unknown[]> => valuesOf(await response, /^errorCode$/)

      before(async () => {
        const { port } = pair?.[kind] ?? assert.fail()
        first = new Session(port)
        second = new Session(port)
        await first.topic('t')
      })
      beforeEach(async () => {
        sessionId = (await fetch(0, { sessionId: 0, ...from(3) }))['sessionId']
      })
      after(() => Promise.all([first.close(), second.close()]))

      it('refuses a repeated epoch, and keeps the session', async () => {
        assert.deepEqual(await errorsOf(fetch(1)), [NONE])
        assert.deepEqual(await errorsOf(fetch(1)), [INVALID_FETCH_SESSION_EPOCH])
        assert.deepEqual(await errorsOf(fetch(2)), [NONE])
      })

      it('advances the epoch although a partition fails', async () => {
        assert.deepEqual(await errorsOf(fetch(1, from(99))), [NONE, OFFSET_OUT_OF_RANGE])
        assert.deepEqual(await errorsOf(fetch(1)), [INVALID_FETCH_SESSION_EPOCH])
      })

      it('ends a session without partitions', async () => {
        const response = await fetch(1, { forgottenTopicsData: [{ topic: 't', partitions: [0] }] })
        assert.deepEqual([response['errorCode'], response['sessionId']], [NONE, 0])
        assert.deepEqual(await errorsOf(fetch(2)), [FETCH_SESSION_ID_NOT_FOUND])
      })

      it('advances the epoch on arrival, and fails a waiting fetch that the next one overtakes', async () => {
        const waiting = fetch(1, { minBytes: 1, maxWaitMs: TIMEOUT_MS }, second)
        await waitFor('the next epoch', TIMEOUT_MS, async () => (await fetch(2))['errorCode'] === NONE || undefined)
        await first.require('Produce', 9, produceBody('t', batch()))
        assert.deepEqual(await errorsOf(waiting), [INVALID_FETCH_SESSION_EPOCH])
        assert.deepEqual(valuesOf(await fetch(3), /^highWatermark$/), [6])
      })
    })
  }
})
