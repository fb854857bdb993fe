import assert from 'node:assert/strict'
import { once } from 'node:events'
import { connect } from 'node:net'
import { silentLogger } from '../../common/logger.ts'
import { ManualTime } from '../../common/testing/manual-time.ts'
import { freePort } from '../../common/testing/net.ts'
import { waitFor } from '../../common/testing/wait.ts'
import { MemoryBudget } from './memory-budget.ts'
import type { RequestProcessor } from './request-processor.ts'
import { SocketServer, type Listener } from './socket-server.ts'

describe('the socket server', () => {
  const options = {
    host: '127.0.0.1',
    maxFrameBytes: 100,
    maxInFlightRequests: 1,
    maxIdleMs: -1,
    throttleConnectionMs: () => 0,
    limits: () => ({ maxConnections: 1, maxConnectionsPerAddress: 1 }),
  }

  let cleanup: AsyncDisposableStack
  beforeEach(() => {
    cleanup = new AsyncDisposableStack()
  })
  afterEach(() => cleanup.disposeAsync())

  function serverOf(...listeners: Listener[]): SocketServer {
    const time = new ManualTime()
    const server = new SocketServer({} as never, new MemoryBudget(1e6), time, time, silentLogger, {
      ...options,
      listeners,
    })
    return cleanup.adopt(server, () => server.close(0))
  }

  it('refuses connections before it serves and after it closes', async () => {
    const port = await freePort()
    const server = serverOf({ name: 'L', port })
    const connects = () =>
      once(
        cleanup.adopt(connect(port, options.host), (client) => void client.destroy()),
        'connect',
      )
    assert.deepEqual(await server.listen(), [port])
    await assert.rejects(connects(), { code: 'ECONNREFUSED' })
    await server.serve()
    await connects()
    await server.close(0)
    await server.serve()
    await assert.rejects(connects(), { code: 'ECONNREFUSED' })
  })

  it('keeps a port that the system chose, and closes its connections until it serves', async () => {
    const server = serverOf({ name: 'L', port: 0 })
    const [port = 0] = await server.listen()
    await once(connect(port, options.host).resume(), 'end')
    assert.deepEqual(server.connectionCounts, [['L', 0]])
  })

  it('fails to serve if its port was taken during the start', async () => {
    const listener = { name: 'L', port: await freePort() }
    const server = serverOf(listener)
    await server.listen()
    await serverOf(listener).serve()
    await assert.rejects(server.serve(), { code: 'EADDRINUSE' })
  })

  it('starts without an optional port that is in use, and counts connections by listener name', async () => {
    const [taken = 0] = await serverOf({ name: 'L', port: 0 }).listen()
    await assert.rejects(serverOf({ name: 'L', port: taken }).listen(), { code: 'EADDRINUSE' })
    const server = serverOf({ name: 'L', port: 0 }, { name: 'L', port: taken, isOptional: true })
    const [port = 0] = await server.listen()
    await server.serve()
    cleanup.adopt(connect(port, '127.0.0.1'), (client) => void client.destroy())
    await waitFor('the connection', 5000, () => server.connectionCounts[0]?.[1] === 1 || undefined)
    assert.deepEqual(server.connectionCounts, [['L', 1]])
  })

  it('disconnects a client whose unread responses use up the read budget, but not at once', async () => {
    const time = new ManualTime()
    const memory = new MemoryBudget(100e6)
    const processor: Pick<RequestProcessor, 'process'> = {
      process: (_frame, _connection, _listener, respond) => {
        respond([Buffer.alloc(60e6)], [])
        return { isPipelined: false }
      },
    }
    const server = new SocketServer(processor as RequestProcessor, memory, time, time, silentLogger, {
      ...options,
      listeners: [{ name: 'L', port: 0 }],
    })
    const [port = 0] = await server.listen()
    await server.serve()
    const client = connect(port, '127.0.0.1').pause()
    try {
      client.write(Buffer.alloc(4))
      await waitFor('the response', 5000, () => memory.usedBytes > 0 || undefined)
      await time.advance(20_000)
      assert.equal(memory.usedBytes, 60e6)
      await time.advance(300_000)
      assert.equal(memory.usedBytes, 0)
    } finally {
      client.destroy()
      await server.close(0)
    }
  })
})
