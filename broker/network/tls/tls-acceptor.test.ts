import assert from 'node:assert/strict'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { crc32 } from 'node:zlib'
import { silentLogger as logger } from '../../../common/logger.ts'
import { loopbackCertificate } from '../../../common/testing/certificate.ts'
import { ManualTime } from '../../../common/testing/manual-time.ts'
import { framed, header, RawClient } from '../../testing/raw-client.ts'
import { sleep, waitFor } from '../../../common/testing/wait.ts'
import { TlsFiles } from '../../security/tls-files.ts'
import { saslLogin } from '../../testing/sasl-client.ts'
import { MemoryBudget } from '../memory-budget.ts'
import type { RequestGate } from '../request-gate.ts'
import type { RequestProcessor } from '../request-processor.ts'
import { SocketServer } from '../socket-server.ts'
import { LOGIN_TIMEOUT_MS, MAX_PENDING, TlsAcceptor } from './tls-acceptor.ts'

const MIB = 2 ** 20

describe('a TLS listener', () => {
  let time: ManualTime
  let server: SocketServer
  let memory: MemoryBudget
  let port: number
  let ca: string
  let failures: string[]
  let response: Buffer
  let checksums: number[]
  let releaseCount: number
  const clients: RawClient[] = []
  const processor: RequestGate = {
    isReplicaFetch: () => false,
    process: (frame, _connection, _listener, respond) => {
      checksums.push(crc32(frame))
      respond([response], [{ release: () => releaseCount++ }])
      return { isPipelined: false }
    },
  }
  const until = (what: string, isTrue: () => boolean) => waitFor(what, 10_000, () => isTrue() || undefined)
  const untilOpen = (count: number) => until(`${count} connections`, () => server.connectionCounts[0]?.[1] === count)
  async function connect(stage: 'tcp' | 'tls' | 'login'): Promise<RawClient> {
    const client = await RawClient.connect(port, stage === 'tcp' ? {} : { tls: { ca } })
    clients.push(client)
    if (stage === 'login') await saslLogin(client, 'PLAIN', 'a', 'b')
    return client
  }
  async function assertServed(client: RawClient): Promise<void> {
    await client.send(framed(header(3, 0)))
    assert.deepEqual(await client.nextFrame(), response.subarray(4))
  }

  beforeEach(async () => {
    const pair = await loopbackCertificate()
    const directory = mkdtempSync(join(tmpdir(), 'ottla-tls-'))
    const certFile = join(directory, 'server.pem')
    writeFileSync(certFile, pair.key + pair.cert)
    const files = await TlsFiles.load({ certFile, keyFile: certFile })
    rmSync(directory, { recursive: true })
    ca = pair.ca
    time = new ManualTime()
    failures = []
    checksums = []
    response = framed(Buffer.from('hello'))
    releaseCount = 0
    const authenticator = { exchange: () => () => ({ reply: '', login: { user: 'a' } }) }
    const acceptor = new TlsAcceptor({
      ...{ listener: 'L', files, processor, isForPeers: false, clock: time, timers: time, logger },
      sasl: { mechanisms: ['PLAIN'], authenticator, maxLifetimeMs: 0 },
      report: ({ failure }) => failure && failures.push(failure),
    })
    memory = new MemoryBudget(MIB, MIB, MIB)
    server = new SocketServer(processor as RequestProcessor, memory, time, time, logger, {
      ...{
        host: '127.0.0.1',
        listeners: [{ name: 'L', port: 0 }],
        maxFrameBytes: MIB,
        maxInFlightRequests: 5,
        maxIdleMs: -1,
      },
      acceptorOf: () => acceptor,
      throttleConnectionMs: () => 0,
      limits: () => ({ maxConnections: Infinity, maxConnectionsPerAddress: Infinity }),
    })
    port = (await server.listen())[0] ?? 0
    await server.serve()
  })
  afterEach(async () => {
    await Promise.all(clients.splice(0).map((client) => client.close()))
    // Time stands still, so only the hang-ups can free these.
    await untilOpen(0)
    await server.close(0)
  })

  it('closes stalled handshakes and logins at the deadline, and reports all but silent ones', async () => {
    const [silent, partial, idle] = [await connect('tcp'), await connect('tcp'), await connect('tls')]
    await partial.send(Buffer.from([0x16, 3, 1, 2, 0, 1]))
    const user = await connect('login')
    await time.advance(LOGIN_TIMEOUT_MS - 1)
    await untilOpen(4)
    await time.advance(1)
    await Promise.all([silent.ended(), partial.ended(), idle.ended()])
    assert.deepEqual(failures, ['the login timed out', 'the login timed out'])
    await assertServed(user)
  })

  it('limits the rate of handshakes, and closes the oldest stalled one to admit a new client', async () => {
    const oldest = await connect('tcp')
    await Promise.all(Array.from({ length: MAX_PENDING - 1 }, () => connect('tcp')))
    await untilOpen(MAX_PENDING)
    await (await connect('tcp')).ended()
    assert.ok(!oldest.isEnded)
    await time.advance(10)
    await assertServed(await connect('login'))
    await oldest.ended()
    await untilOpen(MAX_PENDING)
  })

  it('stops reading from a client that takes no responses, and then answers all its requests', async () => {
    response = framed(Buffer.alloc(10_000))
    const client = await connect('login')
    client.socket.pause()
    // Thirty times the receive budget, beyond which the connection would be closed.
    for (let count = 0; count < 3000; count++) client.socket.write(response)
    await until('unsent responses', () => memory.usedBytes > 0)
    await sleep(200)
    client.startReading()
    for (let count = 0; count < 3000; count++) assert.equal((await client.nextFrame())?.length, 10_000)
  })

  it('reads pipelined frames of any size intact', async () => {
    const client = await connect('login')
    const sizes = [20, 300_000, 16_380, 16_384, 49_152, 21, 400_001, 65_537, 22]
    const frames = sizes.map((size) => Buffer.alloc(size, `a frame of ${size} bytes`))
    await client.send(Buffer.concat(frames.map((frame) => framed(frame))))
    await until('all frames', () => checksums.length === frames.length)
    assert.deepEqual(
      checksums,
      frames.map((frame) => crc32(frame)),
    )
  })

  it('closes only the logged-in client that sends garbage', async () => {
    const [user, other] = [await connect('login'), await connect('login')]
    await other.send(Buffer.alloc(MIB, 0xff))
    await other.ended()
    await assertServed(user)
  })

  it('does not wait for unfinished logins when it closes', async () => {
    const client = await connect('tls')
    await server.close(1000)
    await client.ended()
  })

  for (const ending of ['stalls', 'hangs up']) {
    it(`releases a half-sent response once when its reader ${ending}`, async () => {
      response = framed(Buffer.alloc(32 * MIB))
      const client = await connect('login')
      client.socket.pause()
      await client.send(framed(header(3, 0)))
      await until('the response', () => memory.usedBytes > MIB)
      assert.equal(releaseCount, 0)
      await (ending === 'stalls' ? time.advance(10_000) : client.close())
      await untilOpen(0)
      await until('the release', () => releaseCount > 0)
      assert.deepEqual([releaseCount, memory.usedBytes], [1, 0])
    })
  }
})
