import assert from 'node:assert/strict'
import type http from 'node:http'
import { silentLogger } from '../../common/logger.ts'
import type { Random } from '../../common/random.ts'
import type { ObjectMeta } from '../../crds/types/resource.ts'
import type { Watch } from '../resource-store.ts'
import { answerJson, startFakeApiServer, type FakeApiServer } from '../testing/fake-api-server.ts'
import { fails, until } from '../testing/store-contract.ts'
import { createApiClient, type ApiClient, type ApiKind } from './api-client.ts'
import { watchObjects, type WatchObjectsOptions } from './watch-objects.ts'

interface Thing {
  readonly metadata: ObjectMeta
}

describe('watching objects of the Kubernetes API', () => {
  const things: ApiKind<Thing> = { apiVersion: 'ottla.dev/v1', kind: 'Thing', plural: 'things' }
  let server: FakeApiServer
  let client: ApiClient
  let watch: Watch
  let events: string[]
  /** Name to version; a change of it alone is what a watch misses. */
  let state: Record<string, number>
  let version: number
  let streams: http.ServerResponse[]
  /** The versions at which watches began. */
  let starts: string[]
  /** What each list asked for: the version that it may not be older than; 'all' for a consistent read. */
  let lists: string[]
  let refuse: ((response: http.ServerResponse) => void) | undefined

  const thing = (name: string): Thing => ({
    metadata: { name, namespace: 'a', uid: name, resourceVersion: String(state[name] ?? version) } as ObjectMeta,
  })
  const send = (type: string, object: unknown): void => {
    streams.at(-1)?.write(`${JSON.stringify({ type, object })}\n`)
  }
  const put = (name: string): void => {
    state[name] = ++version
    send('MODIFIED', thing(name))
  }

  beforeEach(async () => {
    state = { one: 1 }
    version = 1
    streams = []
    starts = []
    events = []
    lists = []
    refuse = undefined
    server = await startFakeApiServer((request, _body, response) => {
      const query = new URL(request.url ?? '', 'http://localhost').searchParams
      if (refuse !== undefined) refuse(response)
      else if (query.has('watch')) {
        starts.push(query.get('resourceVersion') ?? '')
        streams.push(response.writeHead(200))
        response.flushHeaders()
        // What was changed without a word is forgotten.
        if (Number(starts.at(-1)) < version) send('ERROR', { code: 410, reason: 'Expired' })
      } else {
        assert.equal(query.get('resourceVersionMatch'), query.has('resourceVersion') ? 'NotOlderThan' : null)
        if (!query.has('fieldSelector')) lists.push(query.get('resourceVersion') ?? 'all')
        answerJson(response, 200, {
          metadata: { resourceVersion: String(version) },
          // As the API server says that there is nothing.
          items: Object.keys(state).length === 0 ? null : Object.keys(state).map(thing),
        })
      }
    })
    client = createApiClient({ connection: server.connection, fieldManager: 'ottla-test' })
  })
  afterEach(async () => {
    watch.close()
    client.close()
    await server.close()
  })
  const start = async (options: Partial<WatchObjectsOptions<Thing>> = {}): Promise<void> => {
    const record = (...names: string[]): unknown => events.push(...names)
    watch = watchObjects(
      client,
      things,
      (event) => {
        if (event.type === 'sync') record(`sync ${event.items.map(({ metadata }) => metadata.name).join()}`)
        else record(`${event.type} ${event.object.metadata.name}@${event.object.metadata.resourceVersion}`)
      },
      { logger: silentLogger, ...options },
    )
    await until(() => streams.length === 1)
  }

  it('tells the state first, then each change', async () => {
    await start()
    put('two')
    send('BOOKMARK', { metadata: { resourceVersion: '9' } })
    send('DELETED', thing('two'))
    await until(() => events.length === 3)
    assert.deepEqual(events, ['sync one', 'put two@2', 'delete two@2'])
    assert.deepEqual(starts, ['1'])
  })

  it('is soon back after a long time in which the server refused everything, where failovers wait for it', async () => {
    let refusals = 0
    refuse = (response) => {
      if (++refusals === 30) refuse = undefined
      answerJson(response, 503, { reason: 'ServiceUnavailable' })
    }
    // A hundredth of the longest pauses.
    const random = { next: () => 0.01 } as unknown as Random
    // That waits for 5 s at most.
    await start({ isCritical: true, random })
    assert.equal(refusals, 30)
  })

  it('goes on where it was after a torn watch, without a list', async () => {
    await start()
    put('two')
    await until(() => events.length === 2)
    streams[0]?.destroy()
    await until(() => streams.length === 2)
    put('three')
    await until(() => events.length === 3)
    assert.deepEqual(events, ['sync one', 'put two@2', 'put three@3'])
    assert.deepEqual(starts, ['1', '2'])
    assert.deepEqual(lists, ['all'])
  })

  it('lists anew, from the cache, where the version is too old, and tells only what differs', async () => {
    await start()
    put('two')
    await until(() => events.length === 2)
    state['three'] = ++version
    Reflect.deleteProperty(state, 'one')
    send('ERROR', { code: 410, reason: 'Expired' })
    await until(() => streams.length === 2)
    assert.deepEqual(events, ['sync one', 'put two@2', 'delete one@1', 'put three@3'])
    assert.deepEqual(starts, ['1', '3'])
    assert.deepEqual(lists, ['all', '2'])
  })

  it('reads consistently where the cache lags behind what was told', async () => {
    await start()
    refuse = (response) => {
      refuse = undefined
      answerJson(response, 504, { reason: 'Timeout', message: 'Too large resource version: 1, current: 0' })
    }
    send('ERROR', { code: 410, reason: 'Expired' })
    await until(() => streams.length === 2)
    assert.deepEqual(lists, ['all', 'all'])
  })

  it('goes on after a torn watch, and after a time without a server', async () => {
    await start()
    refuse = (response) => answerJson(response, 500, {})
    streams[0]?.destroy()
    state['two'] = ++version
    await new Promise((resolve) => setTimeout(resolve, 50))
    assert.deepEqual(events, ['sync one'])
    refuse = undefined
    await until(() => events.length === 2)
    assert.deepEqual(events, ['sync one', 'put two@2'])
  })

  it('resumes at once where the server answers again, and the old connection says nothing', async () => {
    await start()
    refuse = () => (refuse = undefined)
    await fails('Unavailable', client.request({ method: 'GET', path: '/lease', timeoutMs: 10 }))
    assert.equal(streams.length, 1)
    await client.list(things)
    await until(() => streams.length === 2)
    assert.deepEqual(starts, ['1', '1'])
  })

  it('tells of another object by the same name that the one before is gone', async () => {
    await start({ prepare: ({ metadata }) => ({ metadata: { ...metadata, uid: `${metadata.name}${lists.length}` } }) })
    version++
    state['one'] = version
    streams[0]?.end()
    await until(() => events.length === 3)
    assert.deepEqual(events, ['sync one', 'delete one@1', 'put one@2'])
  })

  it('retries an unreachable server without a growing back-off, and tells of the loss and the return once', async () => {
    const told: string[] = []
    const tell = (_fields: object, message: string): unknown => told.push(message)
    const logger = { ...silentLogger, info: tell, warn: tell }
    client.close()
    client = createApiClient({ connection: server.connection, fieldManager: 'ottla-test', logger })
    // Each pause is 1% of the back-off. If that grew to its maximum, these attempts would outlast the time-out.
    let attempts = 0
    const next = (): number => {
      attempts++
      return 0.01
    }
    await start({ logger, random: { next, bytes: (size) => Buffer.alloc(size) } })
    await server.stop()
    await until(() => attempts > 120)
    state['two'] = ++version
    await server.start()
    await until(() => events.length === 2)
    assert.deepEqual(events, ['sync one', 'put two@2'])
    assert.deepEqual(told, ["the API server can't be reached", 'the API server answers again'])
  })

  it('retries a forbidden list within seconds, as access may be granted at any time', async () => {
    const delaysMs: number[] = []
    const debug = ({ delayMs }: { delayMs?: number }): unknown => delayMs !== undefined && delaysMs.push(delayMs)
    await start({ logger: { ...silentLogger, debug }, random: { next: () => 0, bytes: (size) => Buffer.alloc(size) } })
    refuse = (response) => answerJson(response, 403, {})
    streams[0]?.end()
    await until(() => delaysMs.length > 10)
    assert.equal(Math.max(...delaysMs), 3000)
  })

  it('tells nothing once it is closed', async () => {
    await start()
    watch.close()
    put('two')
    await until(() => streams[0]?.closed === true)
    assert.deepEqual(events, ['sync one'])
  })

  it('does not begin when it is closed while it lists', async () => {
    const listed = Promise.withResolvers<undefined>()
    refuse = (response) => {
      refuse = undefined
      watch.close()
      answerJson(response, 200, { metadata: { resourceVersion: '1' }, items: [] })
      listed.resolve(undefined)
    }
    watch = watchObjects(client, things, () => undefined, { logger: silentLogger })
    await listed.promise
    // What it would begin with comes before the answer to this.
    await client.list(things)
    await client.list(things)
    assert.deepEqual(starts, [])
  })
})
