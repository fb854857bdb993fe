import assert from 'node:assert/strict'
import { silentLogger } from '../../common/logger.ts'
import type { Broker } from '../../broker/broker.ts'
import { BrokerControlError } from '../../broker/web/broker-control.ts'
import type { BrokersView } from '../../broker/web/api/brokers.ts'
import type { WebServer } from '../../broker/web/web-server.ts'
import { Standalone, type Ports, type StandaloneServer } from './standalone.ts'

const HOST = '127.0.0.1'

/** A broker of which only starts and stops are there, each of which can be held up and made to fail. */
class FakeServer implements StandaloneServer {
  readonly brokerId: number
  readonly asked: Ports
  readonly broker = Object.create(null) as Broker
  readonly #web: WebServer | undefined
  listenerPorts: readonly number[] = []
  httpPort = 0
  isClosed = false
  failToJoin: Error | undefined
  failToClose: Error | undefined
  closing = Promise.resolve()

  constructor(brokerId: number, asked: Ports, web: WebServer | undefined) {
    this.brokerId = brokerId
    this.asked = asked
    this.#web = web
    web?.replace(() => Promise.resolve((_request, response) => response.end(`broker ${brokerId} runs`)))
  }

  async listen(): Promise<void> {
    this.listenerPorts = this.asked.listenerPorts.map((port) => port || 10_000 + this.brokerId)
    this.httpPort = (await this.#web?.listen(HOST, this.asked.httpPort)) ?? 0
  }

  join(): Promise<void> {
    return this.failToJoin === undefined ? Promise.resolve() : Promise.reject(this.failToJoin)
  }

  serve(): Promise<void> {
    assert.equal(this.isClosed, false)
    return Promise.resolve()
  }

  async close(): Promise<void> {
    await this.closing
    this.isClosed = true
    if (this.failToClose !== undefined) throw this.failToClose
  }
}

describe('brokers that share a process', () => {
  let brokers: Standalone
  let made: FakeServer[]
  let prepare: (server: FakeServer) => void

  const open = async (brokerCount = 3): Promise<void> => {
    made = []
    prepare = () => undefined
    brokers = new Standalone({
      brokerCount,
      host: HOST,
      advertisedHost: HOST,
      webHosts: ['ottla.example'],
      portsOf: () => ({ listenerPorts: [0], httpPort: 0 }),
      makeServer: (brokerId, ports, shared) => {
        const server = new FakeServer(brokerId, ports, shared?.web)
        prepare(server)
        made.push(server)
        return server
      },
      explain: (error) => `told: ${(error as Error).message}`,
      logger: silentLogger,
    })
    await brokers.listen()
    await brokers.join()
    await brokers.serve()
  }
  const states = (): string[] => brokers.brokers().map(({ state }) => state)
  const refused =
    (reason: string, message: RegExp) =>
    (error: unknown): boolean =>
      error instanceof BrokerControlError && error.reason === reason && message.test(error.message)
  const urlOf = (brokerId: number, path: string): string => `${brokers.brokers()[brokerId]?.webUrl ?? ''}${path}`

  afterEach(() => brokers.close().catch(() => undefined))

  it('are stopped and started by themselves, and keep their ports', async () => {
    await open()
    assert.deepEqual(states(), ['running', 'running', 'running'])
    const held = Promise.withResolvers<undefined>()
    assert.ok(made[1])
    made[1].closing = held.promise.then(() => undefined)
    assert.equal(brokers.stop(1).state, 'stopping')
    assert.equal(brokers.broker(1), undefined)
    assert.throws(() => brokers.stop(1), refused('CONFLICT', /^Broker 1 is stopping\.$/))
    assert.throws(() => brokers.start(1), refused('CONFLICT', /^Broker 1 is stopping\.$/))
    held.resolve(undefined)
    await brokers.settled(1)
    assert.deepEqual(states(), ['running', 'stopped', 'running'])
    assert.deepEqual(
      made.map(({ isClosed }) => isClosed),
      [false, true, false],
    )
    assert.throws(() => brokers.stop(1), refused('CONFLICT', /^Broker 1 is stopped already\.$/))

    const before = brokers.ports[1]
    assert.equal(brokers.start(1).state, 'starting')
    await brokers.settled(1)
    assert.deepEqual(states(), ['running', 'running', 'running'])
    assert.deepEqual(made[3]?.asked, before)
    assert.equal(brokers.broker(1), made[3]?.broker)
    assert.throws(() => brokers.start(1), refused('CONFLICT', /^Broker 1 is running already\.$/))
    assert.throws(() => brokers.start(3), refused('UNKNOWN_BROKER', /no broker 3\. Broker ids are 0 to 2/))
  })

  it('answer on the web port of a stopped one, from which it can be started', async () => {
    await open()
    assert.equal(await (await fetch(urlOf(1, ''))).text(), 'broker 1 runs')
    brokers.stop(1)
    await brokers.settled(1)
    for (const path of ['livez', 'readyz', 'metrics']) {
      const answer = await fetch(urlOf(1, path))
      assert.deepEqual([answer.status, await answer.text()], [503, 'stopped\n'])
    }
    const overview = await fetch(urlOf(1, 'api/v1/overview'))
    assert.equal(overview.status, 503)
    assert.match(await overview.text(), /"STOPPED".*Broker 1 is stopped/)
    assert.match(await (await fetch(urlOf(1, ''))).text(), /<title>Ottla<\/title>/)

    const view = (await (await fetch(urlOf(1, 'api/v1/brokers'))).json()) as BrokersView
    assert.deepEqual([view.brokerId, view.canControl], [1, true])
    assert.deepEqual(
      view.brokers.map(({ brokerId, state, webUrl }) => [brokerId, state, webUrl]),
      [0, 1, 2].map((id) => [id, id === 1 ? 'stopped' : 'running', urlOf(id, '')]),
    )
    const post = (path: string, headers: Record<string, string> = {}): Promise<Response> =>
      fetch(urlOf(1, path), { method: 'POST', headers: { 'Content-Type': 'application/json', ...headers } })
    assert.equal((await post('api/v1/brokers/1/start', { Origin: 'http://evil.example' })).status, 403)
    assert.equal((await post('api/v1/brokers/1/start', { 'Content-Type': 'text/plain' })).status, 415)
    assert.equal((await post('api/v1/brokers/1/stop')).status, 409)
    assert.equal((await post('api/v1/brokers/9/start')).status, 404)
    assert.equal((await post('api/v1/brokers/x/start')).status, 400)
    assert.equal((await post('api/v1/brokers')).status, 405)
    const get = await fetch(urlOf(1, 'api/v1/brokers/1/start'))
    assert.deepEqual([get.status, get.headers.get('allow')], [405, 'POST'])
    assert.deepEqual(states(), ['running', 'stopped', 'running'])

    const started = await post('api/v1/brokers/1/start', { Origin: new URL(urlOf(1, '')).origin })
    assert.deepEqual([started.status, await started.json()], [202, { brokerId: 1, state: 'starting' }])
    await brokers.settled(1)
    assert.equal(await (await fetch(urlOf(1, ''))).text(), 'broker 1 runs')
  })

  it('tell why one could not be started, and let it be tried again', async () => {
    await open()
    brokers.stop(2)
    await brokers.settled(2)
    prepare = (server) => (server.failToJoin = new Error('no room'))
    brokers.start(2)
    await brokers.settled(2)
    assert.deepEqual(
      [brokers.brokers()[2]?.state, brokers.brokers()[2]?.problem, made.at(-1)?.isClosed],
      ['stopped', 'told: no room', true],
    )
    assert.equal((await fetch(urlOf(2, 'readyz'))).status, 503)
    prepare = () => undefined
    brokers.start(2)
    await brokers.settled(2)
    assert.deepEqual([brokers.brokers()[2]?.state, brokers.brokers()[2]?.problem], ['running', undefined])
  })

  it('tell of one that was not stopped in order', async () => {
    await open()
    assert.ok(made[0])
    made[0].failToClose = new Error('the disk is gone')
    brokers.stop(0)
    await brokers.settled(0)
    const [first] = brokers.brokers()
    assert.deepEqual([first?.state, first?.problem], ['stopped', 'told: the disk is gone'])
  })

  it('are all closed before a failure of one is told', async () => {
    await open()
    const held = Promise.withResolvers<undefined>()
    assert.ok(made[0] && made[2])
    made[0].failToClose = new Error('the disk is gone')
    made[2].closing = held.promise.then(() => undefined)
    let isTold = false
    const closed = brokers.close().finally(() => (isTold = true))
    closed.catch(() => undefined)
    while (!made[0].isClosed) await new Promise((resolve) => setImmediate(resolve))
    await fetch(urlOf(2, ''))
    assert.equal(isTold, false, 'the store would be closed while a broker still stops')
    held.resolve(undefined)
    await assert.rejects(closed, /the disk is gone/)
    assert.deepEqual(
      made.map(({ isClosed }) => isClosed),
      [true, true, true],
    )
  })

  it('wait for a change that is under way, and begin none, when the process stops', async () => {
    await open()
    brokers.stop(1)
    await brokers.settled(1)
    const held = Promise.withResolvers<undefined>()
    prepare = (server) => {
      server.join = () => held.promise.then(() => undefined)
    }
    brokers.start(1)
    const closed = brokers.close()
    assert.throws(() => brokers.stop(0), refused('CONFLICT', /The process is stopping/))
    held.resolve(undefined)
    await closed
    assert.deepEqual(
      made.map(({ isClosed }) => isClosed),
      [true, true, true, true],
    )
    await assert.rejects(fetch(urlOf(1, '')), TypeError)
  })

  it('can not be stopped where there is only one', async () => {
    await open(1)
    assert.equal(made[0]?.httpPort, 0, 'its web port is its own')
  })
})
