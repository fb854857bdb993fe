import assert from 'node:assert/strict'
import { systemClock } from '../../common/clock.ts'
import { withoutRegions } from '../../common/file-region.ts'
import { silentLogger } from '../../common/logger.ts'
import { ManualTime } from '../../common/testing/manual-time.ts'
import { sleep } from '../../common/timers.ts'
import { mapReply } from '../handlers/rules/rule.ts'
import { ErrorCode, KafkaError } from '../protocol/error-codes.ts'
import { decodeResponse, encodeRequest } from '../protocol/frame.ts'
import { heartbeatApi } from '../protocol/messages/12-heartbeat.ts'
import type { Input } from '../protocol/schema.ts'
import { TestConnection } from '../testing/test-connection.ts'
import { defineApi, type Reply, type RequestContext } from './api-handler.ts'
import { RequestMetrics } from './request-metrics.ts'
import { RequestProcessor } from './request-processor.ts'

type Response = Input<typeof heartbeatApi.response>

/** Sends one request to `handle`. `errorCodes` are those of the responses so far. */
function send(handle: (context: RequestContext<Response>) => Reply<Response>) {
  const contexts: RequestContext<Response>[] = []
  const errorCodes: number[] = []
  const handler = defineApi(heartbeatApi, {
    handle: (_request, context) => {
      contexts.push(context)
      return handle(context)
    },
    errorResponse: (_request, errorCode) => ({ errorCode }),
  })
  const metrics = new RequestMetrics()
  const frame = Buffer.concat(encodeRequest(heartbeatApi.request, 4, 1, null, {})).subarray(4)
  const processor = new RequestProcessor([handler], metrics, systemClock, silentLogger)
  processor.process(frame, new TestConnection(), 'L', (buffers) => {
    const response = Buffer.concat(withoutRegions(buffers ?? [])).subarray(4)
    errorCodes.push(decodeResponse(heartbeatApi.response, 4, response).errorCode)
  })
  const [context] = contexts
  assert.ok(context)
  return { context, errorCodes, times: metrics.of('Heartbeat') }
}

const doubled = ({ errorCode = 0 }: Response): Response => ({ errorCode: errorCode * 2 })
const incremented = ({ errorCode = 0 }: Response): Response => ({ errorCode: errorCode + 1 })

describe('a pending response', () => {
  it('is delivered and counted when its handler responds, once', () => {
    const { context, errorCodes, times } = send(({ pending }) => pending)
    assert.deepEqual(errorCodes, [])
    context.respond({ errorCode: 3 })
    assert.throws(() => context.respond({}), /answered once/)
    assert.deepEqual([errorCodes, times.count, times.errorCounts.get(3)], [[3], 1, 1])
  })

  it('is rewritten by the innermost rule first', () => {
    const { context, errorCodes } = send(({ pending }) => mapReply(mapReply(pending, doubled), incremented))
    context.respond({ errorCode: 3 })
    assert.deepEqual(errorCodes, [7])
  })

  it('is rewritten too if it came before the handler returned', () => {
    const { errorCodes } = send((context) => {
      context.respond({ errorCode: 3 })
      return mapReply(context.pending, doubled)
    })
    assert.deepEqual(errorCodes, [6])
  })

  it('becomes the error response if its handler fails it', () => {
    const { context, errorCodes, times } = send(({ pending }) => pending)
    context.fail(new KafkaError(ErrorCode.NOT_COORDINATOR, 'moved'))
    assert.deepEqual([errorCodes, times.errorCount], [[ErrorCode.NOT_COORDINATOR], 1])
  })

  it('becomes an error response if it cannot be encoded', () => {
    const { context, errorCodes } = send(({ pending }) => pending)
    context.respond({ errorCode: 1e6 })
    assert.deepEqual(errorCodes, [ErrorCode.UNKNOWN_SERVER_ERROR])
  })

  it('is dropped if its handler threw', () => {
    const { context, errorCodes } = send(() => {
      throw new Error('after parking')
    })
    context.respond({})
    assert.deepEqual(errorCodes, [ErrorCode.UNKNOWN_SERVER_ERROR])
  })
})

describe('work that a handler puts off', () => {
  it('is charged to the request quota, but not the wait for it', async () => {
    const time = new ManualTime()
    const chargedMs: number[] = []
    const quotas = { isActive: true, chargeRequest: (_client: unknown, busyMs: number) => (chargedMs.push(busyMs), 0) }
    const handler = defineApi(heartbeatApi, {
      handle: async (_request, context) => {
        await sleep(time, 1000)
        await context.charged(() => time.freeze(30))
        return {}
      },
      errorResponse: (_request, errorCode) => ({ errorCode }),
    })
    const frame = Buffer.concat(encodeRequest(heartbeatApi.request, 4, 1, null, {})).subarray(4)
    const processor = new RequestProcessor([handler], new RequestMetrics(), time, silentLogger, quotas as never)
    await new Promise((resolve) => {
      processor.process(frame, new TestConnection(), 'L', resolve)
      void time.advance(1000)
    })
    assert.deepEqual(chargedMs, [30])
  })
})
