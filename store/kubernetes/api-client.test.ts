import assert from 'node:assert/strict'
import type http from 'node:http'
import { silentLogger } from '../../common/logger.ts'
import type { StoreErrorReason } from '../resource-store.ts'
import { answerJson, startFakeApiServer, type FakeApiServer } from '../testing/fake-api-server.ts'
import { fails, until } from '../testing/store-contract.ts'
import { createApiClient, type ApiClient, type ApiClientOptions, type ApiKind } from './api-client.ts'
import { isUnreached } from './api-error.ts'

type Answer = (request: http.IncomingMessage, body: string, response: http.ServerResponse) => void

describe('the client of the Kubernetes API', () => {
  const pods: ApiKind<{ metadata: { name: string } }> = { apiVersion: 'v1', kind: 'Pod', plural: 'pods' }
  const ref = { namespace: 'kafka', name: 'a' }
  let server: FakeApiServer
  let client: ApiClient
  let requests: { line: string; body: string; headers: http.IncomingHttpHeaders }[]
  const start = async (answer: Answer, options: Partial<ApiClientOptions> = {}): Promise<void> => {
    requests = []
    server = await startFakeApiServer((request, body, response) => {
      requests.push({ line: `${request.method ?? ''} ${request.url ?? ''}`, body, headers: request.headers })
      answer(request, body, response)
    })
    client = createApiClient({ connection: server.connection, fieldManager: 'ottla-test', ...options })
  }
  afterEach(async () => {
    client.close()
    await server.close()
  })

  it('sends writes with their checks, their writer and their time', async () => {
    await start((_request, _body, response) => answerJson(response, 200, { metadata: { name: 'a' } }))
    const operations = [{ op: 'test', path: '/spec', value: 1 }] as const
    await client.patch(pods, ref, operations, { subresource: 'status' })
    await client.apply(pods, { apiVersion: 'v1', kind: 'Pod', metadata: ref })
    await client.delete(pods, ref, { preconditions: { uid: 'u' }, timeoutMs: 500 })
    const query = 'fieldManager=ottla-test&fieldValidation=Strict'
    assert.deepEqual(
      requests.map(({ line }) => line),
      [
        `PATCH /api/v1/namespaces/kafka/pods/a/status?${query}&timeout=3500ms`,
        `PATCH /api/v1/namespaces/kafka/pods/a?${query}&force=true&timeout=3500ms`,
        'DELETE /api/v1/namespaces/kafka/pods/a?timeout=500ms',
      ],
    )
    assert.deepEqual(JSON.parse(requests[0]?.body ?? ''), operations)
    assert.equal(requests[0]?.headers['content-type'], 'application/json-patch+json')
    assert.equal(requests[0].headers.authorization, 'Bearer secret')
    assert.deepEqual(JSON.parse(requests[2]?.body ?? ''), {
      apiVersion: 'v1',
      kind: 'DeleteOptions',
      preconditions: { uid: 'u' },
    })
  })

  it('tells what a refused write means, and a missing object from a missing kind', async () => {
    let status = 0
    let body: unknown
    await start((_request, _body, response) => answerJson(response, status, body))
    const cases: readonly (readonly [number, unknown, StoreErrorReason])[] = [
      [400, { reason: 'BadRequest' }, 'Invalid'],
      [401, { reason: 'Unauthorized' }, 'Unavailable'],
      [403, { reason: 'Forbidden' }, 'Unavailable'],
      [404, { reason: 'NotFound', details: { name: 'a' } }, 'NotFound'],
      [404, { reason: 'NotFound', details: { name: 'kafka', kind: 'namespaces' } }, 'Unavailable'],
      [404, '404 page not found', 'Unavailable'],
      [408, {}, 'UnknownOutcome'],
      [409, { reason: 'Conflict' }, 'Conflict'],
      [409, { reason: 'AlreadyExists' }, 'AlreadyExists'],
      [422, { reason: 'Invalid' }, 'Invalid'],
      [429, { reason: 'TooManyRequests' }, 'Unavailable'],
      [500, { message: 'etcdserver: request timed out' }, 'UnknownOutcome'],
      [500, { message: 'failed to create typed patch object: .spec.x: field not declared in schema' }, 'Invalid'],
      [500, { message: 'failed to convert new object (kafka/ottla; apps/v1, Kind=StatefulSet)' }, 'Invalid'],
      [503, { reason: 'ServiceUnavailable' }, 'UnknownOutcome'],
      [504, { reason: 'Timeout' }, 'UnknownOutcome'],
    ]
    for (const [code, answer, reason] of cases) {
      ;[status, body] = [code, answer]
      await fails(reason, client.patch(pods, ref, []))
    }
    assert.equal(requests.length, cases.length, 'none was repeated')
    ;[status, body] = [404, { reason: 'NotFound', details: { name: 'a' } }]
    assert.equal(await client.get(pods, ref), undefined)
    ;[status, body] = [404, '404 page not found']
    await fails('Unavailable', client.get(pods, ref))
    ;[status, body] = [500, {}]
    await fails('Unavailable', client.get(pods, ref))
  })

  it('does not know what became of a write without a whole answer', async () => {
    const answers: Record<string, Answer> = {
      silent: () => undefined,
      torn: (request) => request.socket.destroy(),
      half: (_request, _body, response) => {
        response.writeHead(200, { 'content-length': 100 })
        response.write('{"metadata":', () => response.destroy())
      },
      garbled: (_request, _body, response) => response.end('<html>'),
    }
    let answer: Answer = () => undefined
    await start((...all) => answer(...all), { writeTimeoutMs: 50, readTimeoutMs: 50 })
    for (const each of Object.values(answers)) {
      answer = each
      await fails('UnknownOutcome', client.patch(pods, ref, []))
      await fails('Unavailable', client.get(pods, ref))
    }
    assert.equal(requests.length, 8, 'none was repeated')
  })

  it('gives writes more time after one has timed out', async () => {
    await start(
      (_request, _body, response) => {
        if (requests.length > 1) setTimeout(() => answerJson(response, 200, {}), 1001)
      },
      { writeTimeoutMs: 1000 },
    )
    await fails('UnknownOutcome', client.patch(pods, ref, []))
    assert.deepEqual(await client.patch(pods, ref, []), {})
  })

  it('knows that nothing was done where there was no connection', async () => {
    await start(() => undefined)
    await server.close()
    await fails('Unavailable', client.patch(pods, ref, []))
    await server.close().catch(() => undefined)
  })

  it('keeps to its budget, but for what is urgent', async () => {
    await start((_request, _body, response) => answerJson(response, 200, {}), {
      requestsPerSecond: 4,
      burst: 2,
      writeTimeoutMs: 600,
    })
    const startMs = performance.now()
    const outcomes = await Promise.allSettled(Array.from({ length: 6 }, () => client.patch(pods, ref, [])))
    assert.ok(performance.now() - startMs >= 499)
    assert.deepEqual(
      outcomes.map(({ status }) => status),
      ['fulfilled', 'fulfilled', 'fulfilled', 'fulfilled', 'rejected', 'rejected'],
    )
    await client.patch(pods, ref, [], { isUrgent: true })
    assert.equal(requests.length, 5)
  })

  it('has one list of a collection under way, and gives others the next', async () => {
    let resourceVersion = 0
    const answers: (() => void)[] = []
    await start((_request, _body, response) => {
      const body = { metadata: { resourceVersion: String(++resourceVersion) }, items: null }
      answers.push(() => answerJson(response, 200, body))
    })
    const lists = [
      client.list(pods),
      client.list(pods),
      client.list(pods, {}, { notOlderThan: '7' }),
      client.list(pods),
    ]
    for (let answered = 0; answered < 3; answered++) {
      await until(() => answers.length > answered)
      assert.equal(answers.length, answered + 1)
      answers[answered]?.()
    }
    const versions = (await Promise.all(lists)).map((list) => list.resourceVersion)
    assert.deepEqual(versions, ['1', '2', '3', '2'])
    assert.equal(requests[2]?.line, 'GET /api/v1/pods?resourceVersion=7&resourceVersionMatch=NotOlderThan')
  })

  it('tells of a lost server only what is newer than its last answer', async () => {
    const told: string[] = []
    const logger = { ...silentLogger, warn: (_fields: object, message: string) => told.push(message) }
    await start((_request, _body, response) => answerJson(response, 200, {}))
    const late = Promise.withResolvers<object>()
    const credentials = [late.promise]
    const connection = { ...server.connection, credentials: () => credentials.pop() ?? Promise.resolve({}) }
    client = createApiClient({ connection, fieldManager: 'ottla-test', logger })
    const old = fails('Unavailable', client.get(pods, ref))
    await client.get(pods, ref)
    await server.stop()
    late.resolve({})
    await old
    assert.deepEqual(told, [])
    await fails('Unavailable', client.get(pods, ref))
    assert.equal(told.length, 1)
    await server.start()
  })

  it('waits only so long for a stream to begin', async () => {
    await start(() => undefined, { readTimeoutMs: 50 })
    const { signal } = new AbortController()
    await fails(
      'Unavailable',
      client.stream({ method: 'GET', path: '/api/v1/pods' }, signal, () => undefined),
    )
  })

  it('ends a stream that outlasts its time', async () => {
    await start((_request, _body, response) => response.writeHead(200).flushHeaders())
    const request = { method: 'GET', path: '/api/v1/pods', timeoutMs: 10 } as const
    await fails(
      'Unavailable',
      client.stream(request, new AbortController().signal, () => undefined),
    )
  })

  it('ends a list that hung through an outage', async () => {
    await start(({ url }, _body, response) => url?.endsWith('/a') === true && answerJson(response, 200, {}))
    const list = assert.rejects(client.list(pods), /silent through an outage/)
    await until(() => requests.length === 1)
    server.refuse()
    await assert.rejects(client.get(pods, ref), isUnreached)
    await server.start()
    await client.get(pods, ref)
    await list
  })

  it('ends silent streams only once while some requests fail, and no slow list', async () => {
    let status = 200
    await start(({ url }, _body, response) => url?.endsWith('/a') === true && answerJson(response, status, {}))
    const ended: string[] = []
    client.list(pods).catch(() => ended.push('list'))
    for (const name of ['first', 'second']) {
      client
        .stream({ method: 'GET', path: `/${name}` }, new AbortController().signal, () => undefined)
        .catch(() => ended.push(name))
      await until(() => requests.some(({ line }) => line.endsWith(name)))
      status = 503
      await fails('Unavailable', client.get(pods, ref))
      status = 200
      await client.get(pods, ref)
    }
    await client.get(pods, ref)
    assert.deepEqual(ended, ['first'])
  })

  it('ends what is under way when it is closed', async () => {
    let arrived = (): void => undefined
    const arrival = new Promise<void>((resolve) => (arrived = resolve))
    await start(() => arrived())
    const patch = fails('UnknownOutcome', client.patch(pods, ref, []))
    await arrival
    client.close()
    await patch
    await fails('Unavailable', client.patch(pods, ref, []))
  })
})
