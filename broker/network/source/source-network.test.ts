import assert from 'node:assert/strict'
import { once } from 'node:events'
import { createAuthority, issueCertificate } from '../../../common/certificates.ts'
import { loopbackCertificate } from '../../../common/testing/certificate.ts'
import { ManualTime, settle } from '../../../common/testing/manual-time.ts'
import type { Endpoint } from '../../../crds/types/broker.ts'
import type { Mirror, MirrorSource } from '../../../crds/types/mirror.ts'
import type { SourceCredentials } from '../../../crds/types/mirror-access.ts'
import { createVerifier, type ScramVerifier } from '../../../store/verifiers/scram-verifier.ts'
import type { PeerApi, PeerConnection } from '../../peers/peer-network.ts'
import { SourceError } from '../../peers/source-error.ts'
import { ApiKey } from '../../protocol/api-keys.ts'
import { encodeResponse } from '../../protocol/frame.ts'
import { fetchApi } from '../../protocol/messages/01-fetch.ts'
import { metadataApi } from '../../protocol/messages/03-metadata.ts'
import type { Message } from '../../protocol/schema.ts'
import { AuthenticationError, type SaslExchange } from '../../security/authentication/login.ts'
import { parsePlain } from '../../security/authentication/sasl-messages.ts'
import { scramExchange } from '../../security/authentication/scram-exchange.ts'
import { requireHost } from './source-access.ts'
import { RECHECK_MS } from './source-network.ts'
import { sourceNetworks } from './source-networks.ts'
import { MAX_RESPONSE_BYTES, MAX_RESPONSE_ELEMENTS } from './source-session.ts'
import { MockSource, type MockSourceOptions } from './testing/mock-source.ts'

const METADATA = { ...metadataApi, apiVersion: 12 }
const FETCH = { ...fetchApi, apiVersion: 13 }
const LOGIN = { username: 'a=b,c', password: 'correct horse, bättery' }
const TIMEOUT_MS = 30_000
const MECHANISMS = ['PLAIN', 'SCRAM-SHA-256', 'SCRAM-SHA-512'] as const

describe("the network to a Mirror's source", () => {
  let own: Awaited<ReturnType<typeof loopbackCertificate>>
  let other: typeof own
  let verifier: ScramVerifier
  let time: ManualTime
  let hosts: string[]
  let credentials: SourceCredentials
  const closers: { close(): unknown }[] = []

  before(async () => {
    own = await loopbackCertificate()
    other = await loopbackCertificate()
    verifier = await createVerifier(LOGIN.username, LOGIN.password)
  })
  beforeEach(() => {
    time = new ManualTime()
    hosts = ['127.0.0.1:*']
    credentials = {}
  })
  afterEach(async () => {
    for (const each of closers.splice(0).reverse()) await each.close()
    await settle()
    assert.equal(time.pendingCount, 0)
  })

  function exchange(mechanism: string): SaslExchange {
    const conclude = (user: string, isMatch: boolean) => {
      if (!isMatch) throw new AuthenticationError('wrong password')
      return { user }
    }
    if (mechanism !== 'SCRAM-SHA-256' && mechanism !== 'SCRAM-SHA-512') {
      return (message) => {
        const { user, password } = parsePlain(message)
        return { reply: '', login: conclude(user, password === LOGIN.password) }
      }
    }
    const credential = verifier.credentials[mechanism]
    assert.ok(credential)
    return scramExchange(mechanism, 'server', (user) => ({ credential, conclude: (is) => conclude(user, is) }))
  }
  const sasl = (each = exchange) => ({ mechanisms: MECHANISMS, authenticator: { exchange: each }, maxLifetimeMs: 5000 })

  async function serve(options: Omit<MockSourceOptions, 'clock'> = {}): Promise<MockSource> {
    const source = await new MockSource({ ...options, clock: time }).listen()
    closers.push(source)
    return source
  }

  function connect({ endpoint }: { endpoint: Endpoint }, source: Partial<MirrorSource> = { tls: false }) {
    const access = async (_: Mirror, to: Endpoint): Promise<SourceCredentials> => {
      requireHost(hosts, to, 'mirrorHosts')
      return await Promise.resolve(credentials)
    }
    const networks = sourceNetworks({ access, clientId: 'test', clock: time, timers: time })
    const connection = networks({ spec: { source } } as Mirror).connect(endpoint)
    closers.push(connection)
    return connection
  }

  /** Resolves with `ok`, or the reason and message of the failure. */
  function call(connection: PeerConnection, api: PeerApi<Message, Message> = METADATA): Promise<string> {
    return new Promise((resolve) => {
      connection.send(api, {}, TIMEOUT_MS, (outcome) => {
        if (outcome.ok) resolve('ok')
        else resolve(`${outcome.error instanceof SourceError ? outcome.error.reason : ''}: ${outcome.error.message}`)
      })
    })
  }

  for (const authentication of MECHANISMS) {
    it(`logs in with ${authentication}, again before the session ends, and names a wrong password`, async () => {
      const source = await serve({ tls: own, sasl: sasl() })
      credentials = { ca: own.ca, ...LOGIN, password: `${LOGIN.password}\r\n` }
      const connection = connect(source, { authentication })
      assert.deepEqual(await Promise.all([call(connection), call(connection, FETCH)]), ['ok', 'ok'])
      await time.advance(4500)
      assert.deepEqual(await Promise.all([call(connection, FETCH), call(connection)]), ['ok', 'ok'])
      assert.deepEqual([source.logins, source.sockets.length], [[LOGIN.username, LOGIN.username], 1])
      credentials = { ...credentials, password: 'wrong' }
      assert.match(await call(connect(source, { authentication })), /^AuthenticationFailed: .* refused the username/)
    })
  }

  it('names a missing login, a mechanism that is not offered, and missing credentials', async () => {
    const source = await serve({ sasl: { ...sasl(), mechanisms: ['SCRAM-SHA-512'] } })
    const scram = { tls: false, authentication: 'SCRAM-SHA-256' } as const
    assert.match(await call(connect(source, scram)), /^CredentialsMissing: .* username and a password/)
    assert.equal(source.sockets.length, 0)
    assert.match(await call(connect(source)), /^AuthenticationFailed: .* at the first request/)
    credentials = LOGIN
    assert.match(await call(connect(source, scram)), /^AuthenticationFailed: .* does not offer SCRAM-SHA-256/)
  })

  it('refuses a SCRAM server that does not know the password, or weakens the proof', async () => {
    credentials = LOGIN
    for (const [from, to, expected] of [
      [/^v=.../, 'v=AAAA', /wrong SCRAM signature/],
      [/^r=./, 'r=x', /invalid SCRAM challenge/],
      [/i=\d+$/, 'i=1', /iterations outside/],
      [/i=\d+$/, 'i=999999999', /iterations outside/],
    ] as const) {
      const altered = (mechanism: string): SaslExchange => {
        const real = exchange(mechanism)
        return async (message) => {
          const step = await real(message)
          return { ...step, reply: step.reply.replace(from, to) }
        }
      }
      const source = await serve({ sasl: sasl(altered) })
      assert.match(await call(connect(source, { tls: false, authentication: 'SCRAM-SHA-512' })), expected)
      assert.ok(!source.apiKeys.includes(ApiKey.Metadata))
    }
  })

  it('presents only the certificate that it was given, and only to log in', async () => {
    const source = await serve({ tls: { ...own, requestCert: true, rejectUnauthorized: false } })
    credentials = own
    assert.equal(await call(connect(source, {})), 'ok')
    assert.equal(await call(connect(source, { authentication: 'TLS' })), 'ok')
    assert.deepEqual(source.certificates, [false, true])
    credentials = { ...own, key: other.key }
    assert.match(await call(connect(source, { authentication: 'TLS' })), /^CredentialsMissing: .* matching/)
    credentials = { ...other, ca: own.ca }
    const strict = await serve({ tls: { ...own, requestCert: true } })
    assert.match(await call(connect(strict, { authentication: 'TLS' })), /^TlsFailed/)
  })

  it('sends nothing to a server with another CA or name, and does not quote its certificate', async () => {
    const nowMs = Date.now()
    const ca = await createAuthority({ commonName: 'CA', nowMs })
    const tls = await issueCertificate(ca, { commonName: 'quoted', hosts: ['quoted'], usages: ['serverAuth'], nowMs })
    const source = await serve({ tls, sasl: sasl() })
    for (const [trusted, expected] of [
      [ca.cert, /^TlsFailed: .*ERR_TLS_CERT_ALTNAME_INVALID/],
      [own.ca, /^TlsFailed: .*UNABLE_TO_VERIFY/],
      [undefined, /^TlsFailed: .*UNABLE_TO_VERIFY/],
      ['', /^CredentialsMissing: the CA must be PEM/],
    ] as const) {
      credentials = { ...LOGIN, ca: trusted }
      const outcome = await call(connect(source, { authentication: 'PLAIN' }))
      assert.match(outcome, expected)
      assert.doesNotMatch(outcome, /quoted/)
    }
    assert.deepEqual(source.apiKeys, [])
  })

  it('does not go without TLS for PLAIN, or with credentials that have a CA', async () => {
    const source = await serve({ sasl: sasl() })
    credentials = LOGIN
    assert.match(await call(connect(source, { tls: false, authentication: 'PLAIN' })), /^TlsFailed/)
    credentials = { ...LOGIN, ca: own.ca }
    assert.match(await call(connect(source, { tls: false, authentication: 'SCRAM-SHA-512' })), /^TlsFailed/)
    assert.equal(source.sockets.length, 0)
  })

  it('points at TLS when only one side uses it', async () => {
    assert.match(await call(connect(await serve(), {})), /^TlsFailed: .* the port uses TLS/)
    assert.match(await call(connect(await serve({ tls: own }))), /if that port uses TLS/)
  })

  it('connects only to allowed addresses, and leaves one that is allowed no more', async () => {
    const [allowed, refused] = [await serve(), await serve()]
    hosts = [`127.0.0.1:${allowed.endpoint.port}`]
    assert.match(await call(connect(refused)), /^HostNotAllowed: 127\.0\.0\.1:\d+ is not in mirrorHosts/)
    const malformed = connect({ endpoint: { ...allowed.endpoint, host: '127.0.0.1\nquoted' } })
    assert.match(
      await call(malformed),
      /^HostNotAllowed: an address of the source is not a host name[\w ]*: check its advertised.listeners$/,
    )
    const connection = connect(allowed)
    assert.equal(await call(connection), 'ok')
    hosts = []
    await time.advance(RECHECK_MS)
    assert.match(await call(connection), /^HostNotAllowed/)
    assert.deepEqual([allowed.apiKeys, refused.sockets], [[ApiKey.ApiVersions, ApiKey.Metadata], []])
  })

  it('logs in anew when the credentials change, and only then', async () => {
    const source = await serve({ sasl: { ...sasl(), maxLifetimeMs: 0 } })
    const connection = connect(source, { tls: false, authentication: 'SCRAM-SHA-256' })
    for (const username of ['first', 'first', 'second']) {
      credentials = { ...LOGIN, username }
      assert.equal(await call(connection), 'ok')
      await time.advance(RECHECK_MS)
    }
    assert.deepEqual(source.logins, ['first', 'second'])
  })

  it('fails the first Fetch after a reconnect, even if another request made it', async () => {
    const source = await serve()
    const connection = connect(source)
    assert.equal(await call(connection, FETCH), 'ok')
    await Promise.all(source.sockets.map((socket) => once(socket.end(), 'close')))
    assert.equal(await call(connection), 'ok')
    assert.match(await call(connection, FETCH), /^SourceUnreachable: .* reconnected/)
    assert.equal(await call(connection, FETCH), 'ok')
  })

  it('fails only the request that the source does not serve, and keeps the connection', async () => {
    const source = await serve()
    source.maxVersion = 12
    const connection = connect(source)
    const [unserved, next] = await Promise.all([call(connection, FETCH), call(connection)])
    assert.deepEqual([unserved.split(':')[0], next, source.sockets.length], ['Unsupported', 'ok', 1])
  })

  it('names a source that is too old, silent or gone', async () => {
    const source = await serve()
    source.maxVersion = 12
    const connection = connect(source)
    assert.match(await call(connection, FETCH), /^Unsupported: .* FetchRequest version 13/)
    const received = Promise.withResolvers<undefined>()
    source.respond = () => {
      received.resolve(undefined)
      return []
    }
    const silent = Promise.all([call(connection), call(connection)])
    await received.promise
    await time.advance(TIMEOUT_MS)
    for (const outcome of await silent) assert.match(outcome, /^SourceUnreachable: .* within 30000 ms/)
    await source.close()
    assert.match(await call(connection), /^SourceUnreachable: cannot connect .*ECONNREFUSED/)
    connection.close()
    assert.match(await call(connection), /^SourceUnreachable: .* was closed/)
  })

  it('names a malformed or huge response, and recovers', async () => {
    const source = await serve()
    const connection = connect(source)
    const ints = (...values: number[]): Buffer[] => [Buffer.from(Int32Array.from(values).buffer).swap32()]
    const replicas = (id: number, count: number): Buffer[] =>
      encodeResponse(metadataApi.response, 12, id, {
        topics: [{ name: 't', partitions: [{ replicaNodes: new Array<number>(count).fill(0) }] }],
      })
    for (const respond of [
      () => ints(0),
      () => ints(-1),
      () => ints(MAX_RESPONSE_BYTES + 1),
      (id: number) => ints(4, id),
      (id: number) => ints(4, id + 1),
      (id: number) => replicas(id, MAX_RESPONSE_ELEMENTS),
    ]) {
      source.respond = respond
      assert.match(await call(connection), /^InvalidResponse: \S+ sent a response that is malformed or over 65 MiB/)
    }
    source.respond = (id) => replicas(id, 150_000)
    assert.equal(await call(connection), 'ok')
  })
})
