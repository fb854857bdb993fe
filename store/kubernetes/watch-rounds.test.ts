import assert from 'node:assert/strict'
import { silentLogger } from '../../common/logger.ts'
import { SeededRandom } from '../../common/random.ts'
import { ManualTime, settle } from '../../common/testing/manual-time.ts'
import type { ObjectMeta } from '../../crds/types/resource.ts'
import type { Watch } from '../resource-store.ts'
import type { ApiClient, ApiKind, ApiRequest, ListOptions, Selection } from './api-client.ts'
import { ApiError } from './api-error.ts'
import { watchObjects } from './watch-objects.ts'

interface Thing {
  readonly metadata: ObjectMeta
}

const THINGS: ApiKind<Thing> = { apiVersion: 'ottla.dev/v1', kind: 'Thing', plural: 'things' }
const MINUTE_MS = 60_000

/** One collection in etcd and in a watch cache. Other collections advance the revision too. */
class Server {
  readonly time = new ManualTime()
  readonly versions = new Map<string, number>()
  readonly counts = { watches: 0, versionsListed: 0, objectsRead: 0 }
  revision = 1
  /** The cache has no events up to this revision. */
  forgotten = 0
  cache: 'current' | 'stuck' = 'current'
  /** Whether etcd tells the cache of revisions that changed nothing in the collection. */
  reportsProgress = true
  isDown = false
  #cached = 1
  #events: Thing[] = []
  readonly #streams = new Set<{ tell(type: string, object: Thing): void; fail(): void }>()

  put(name: string, { isLost = false } = {}): void {
    this.versions.set(name, ++this.revision)
    if (isLost || this.cache === 'stuck') return
    this.#cached = this.revision
    this.#events.push(thing(name, this.revision))
    for (const stream of this.#streams) stream.tell('MODIFIED', thing(name, this.revision))
  }

  /** The streams get nothing more, not even their end. */
  silence(): void {
    this.#streams.clear()
  }

  stop(): void {
    this.isDown = true
    for (const stream of this.#streams) stream.fail()
    this.#streams.clear()
  }

  restart(): void {
    this.#events = []
    this.forgotten = this.#cached = this.revision
    this.isDown = false
  }

  async list(_kind: unknown, { fieldSelector }: Selection = {}, options: ListOptions = {}) {
    if (this.isDown) throw unreached()
    if (this.reportsProgress && this.cache === 'current') this.#cached = this.revision
    const items = [...this.versions]
      .filter(([name]) => fieldSelector === undefined || fieldSelector === `metadata.name=${name}`)
      .map(([name, version]) => thing(name, version))
    this.counts[options.isMetadataOnly === true ? 'versionsListed' : 'objectsRead'] += items.length
    return await Promise.resolve({ items, resourceVersion: String(this.revision) })
  }

  async stream(
    { query, timeoutMs = Infinity }: ApiRequest,
    signal: AbortSignal,
    onLine: (line: string) => void,
    onOpen: () => void,
  ) {
    if (this.isDown) throw unreached()
    this.counts.watches++
    this.revision++
    const from = Number(query?.['resourceVersion'])
    if (from < this.forgotten) throw new ApiError('Unavailable', 'too old', 410)
    const { promise, resolve, reject } = Promise.withResolvers<undefined>()
    const stream = {
      tell(type: string, object: Thing): void {
        if (Number(object.metadata.resourceVersion) > from) onLine(JSON.stringify({ type, object }))
      },
      fail: () => reject(new ApiError('Unavailable', 'no answer')),
    }
    const deadline = this.time.schedule(timeoutMs, stream.fail)
    const end = this.time.schedule(Number(query?.['timeoutSeconds']) * 1000, () => {
      if (!this.#streams.has(stream)) return
      stream.tell('BOOKMARK', thing('', this.#cached))
      resolve(undefined)
    })
    signal.addEventListener('abort', stream.fail)
    this.#streams.add(stream)
    onOpen()
    for (const event of this.#events) stream.tell('MODIFIED', event)
    await promise.finally(() => {
      deadline.cancel()
      end.cancel()
      this.#streams.delete(stream)
    })
  }
}

function thing(name: string, version: number): Thing {
  return { metadata: { name, namespace: 'a', uid: name, resourceVersion: String(version) } as ObjectMeta }
}

function unreached(): ApiError {
  return new ApiError('Unavailable', 'no answer', undefined, { cause: { syscall: 'connect' } })
}

describe('the rounds of a watch', () => {
  let server: Server
  let watch: Watch
  let events: string[]
  const pass = async (ms: number): Promise<void> => {
    await server.time.advance(ms)
    await settle()
    await settle()
  }
  const start = async (size: number, isCritical = true): Promise<void> => {
    for (let index = 0; index < size; index++) server.put(`t${index}`)
    const options = { logger: silentLogger, time: server.time, random: new SeededRandom(1), isCritical }
    watch = watchObjects(
      server as unknown as ApiClient,
      THINGS,
      (event) => event.type === 'sync' || events.push(`${event.type} ${event.object.metadata.name}`),
      options,
    )
    await pass(0)
    Object.assign(server.counts, { watches: 0, versionsListed: 0, objectsRead: 0 })
  }
  /** Until just after a comparison, when the next one is furthest away. */
  const passComparison = async (): Promise<void> => {
    const before = server.counts.versionsListed
    while (server.counts.versionsListed === before) await pass(10_000)
    server.counts.versionsListed = 0
  }

  beforeEach(() => {
    server = new Server()
    events = []
  })
  afterEach(() => watch.close())

  for (const reportsProgress of [true, false]) {
    it(`lists few versions at rest, and no objects, with${reportsProgress ? '' : 'out'} progress reports`, async () => {
      server.reportsProgress = reportsProgress
      await start(1000)
      await pass(20 * MINUTE_MS)
      const { watches, versionsListed, objectsRead } = server.counts
      assert.ok(watches >= 33 && watches <= 50, `${watches} watches`)
      assert.ok(versionsListed >= 3000 && versionsListed <= 6000, `${versionsListed} versions`)
      assert.equal(objectsRead, 0)
    })
  }

  it('resumes from a bookmark, so that a quiet collection never expires', async () => {
    await start(3)
    for (let minute = 0; minute < 5; minute++) {
      const revision = server.revision
      await pass(1.5 * MINUTE_MS)
      server.forgotten = revision
    }
    assert.equal(server.counts.objectsRead, 0)
  })

  it('gets within one round what a silent watch withheld, without a list', async () => {
    await start(1000, false)
    server.silence()
    server.put('t1')
    await pass(42_000)
    assert.deepEqual(events, ['put t1'])
    assert.equal(server.counts.objectsRead, 0)
  })

  for (const size of [0, 100]) {
    it(`finds a lost event among ${size} objects in the next round`, async () => {
      await start(size)
      await pass(MINUTE_MS)
      server.put('t1', { isLost: true })
      await pass(42_000)
      assert.deepEqual(events, ['put t1'])
    })
  }

  it('takes what is on its way for no loss', async () => {
    await start(3)
    const list = server.list.bind(server)
    server.list = async (...args) => {
      const answer = await list(...args)
      server.put('t1')
      return answer
    }
    await pass(2 * MINUTE_MS)
    assert.ok(server.counts.versionsListed > 0)
    assert.equal(server.counts.objectsRead, 0)
  })

  it('finds a watch cache that stands still long before the next comparison, again and again', async () => {
    await start(2000)
    await pass(2 * MINUTE_MS)
    await passComparison()
    server.cache = 'stuck'
    for (const name of ['t1', 't2']) {
      server.put(name)
      await pass(80_000)
      assert.equal(events.at(-1), `put ${name}`)
    }
    assert.equal(server.counts.objectsRead, 2)
  })

  it('resumes within a second of an outage, without a list', async () => {
    await start(1000, false)
    server.stop()
    await pass(20_000)
    server.put('t1')
    server.isDown = false
    await pass(1000)
    assert.deepEqual(events, ['put t1'])
    assert.equal(server.counts.objectsRead, 0)
  })

  it('reads only what changed after a restart of the server', async () => {
    await start(1000)
    server.stop()
    server.put('t1')
    server.versions.delete('t2')
    server.restart()
    await pass(3200)
    await pass(0)
    assert.deepEqual(events, ['delete t2', 'put t1'])
    assert.deepEqual(server.counts, { watches: 2, versionsListed: 999, objectsRead: 1 })
  })

  it("lists consistently if etcd has compacted the cache's version", async () => {
    await start(200)
    const list = server.list.bind(server)
    server.list = async (kind, selection, options) => {
      if (Number(options?.atVersion) < server.revision) throw new ApiError('Unavailable', 'too old', 410)
      const answer = await list(kind, selection, options)
      return options?.notOlderThan === undefined ? answer : { ...answer, resourceVersion: String(server.forgotten) }
    }
    server.stop()
    server.put('t1')
    server.restart()
    await pass(10_000)
    assert.deepEqual(events, ['put t1'])
  })

  it('follows a restore that turns the revision back', async () => {
    await start(1000, false)
    const { revision, versions } = server
    const restored = versions.get('t1') ?? 0
    for (let count = 0; count < 10; count++) server.put('t1')
    server.stop()
    events.length = 0
    versions.set('t1', restored)
    server.revision = revision
    server.restart()
    await pass(2500)
    await pass(0)
    server.put('t2')
    assert.deepEqual(events, ['put t1', 'put t2'])
  })

  it('compares soon after an outage, in which a restored server may have passed the old revision', async () => {
    await start(1000, false)
    await passComparison()
    server.stop()
    await pass(10_000)
    server.put('t1', { isLost: true })
    server.isDown = false
    await pass(3 * MINUTE_MS)
    assert.deepEqual(events, ['put t1'])
  })
})
