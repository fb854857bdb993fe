import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { TLSSocket } from 'node:tls'
import type { BrokerServer } from '../../broker/broker-server.ts'
import { ErrorCode } from '../../broker/protocol/error-codes.ts'
import { saslHandshakeApi } from '../../broker/protocol/messages/17-sasl-handshake.ts'
import { saslAuthenticateApi } from '../../broker/protocol/messages/36-sasl-authenticate.ts'
import { saslLogin } from '../../broker/testing/sasl-client.ts'
import { DAY_MS, fingerprintOf } from '../../common/certificates.ts'
import { REPLICATION_NAME } from '../../crds/types/security-settings.ts'
import type { UserSpec } from '../../crds/types/user.ts'
import { framed, frameOf, header, int32, RawClient } from '../../broker/testing/raw-client.ts'
import { sleep, waitFor } from '../../common/testing/wait.ts'
import { acceptsPeerRequests, createTopic, describeTopic, fetchAll, produce } from './testing/requests.ts'
import { issue, newCa, SecuredPods } from './testing/secured-pods.ts'

const PASSWORD = 'correct horse, bättery=staple'
const SECURITY = { plaintext: 'Disabled', authorization: 'Enforce', superUsers: ['User:admin', 'User:CN=Doe\\, Jane'] }
const CLOSED = /closed the connection|alert|ECONNRESET/
const acls = [{ resourceType: 'Topic', name: 't', operations: ['Describe'] }] as const

describe('a secured broker', () => {
  let pods: SecuredPods
  let server: BrokerServer
  /** Logged in before all tests, and unharmed after each. */
  let admin: RawClient
  const ref = (name: string) => ({ namespace: pods.store.namespace, name })
  const until = (what: string, isTrue: () => unknown) => waitFor(what, 10_000, () => isTrue() || undefined)
  const logged = (text: string) => until(text, () => pods.log.some((line) => line.includes(text)))
  const createUser = (name: string, spec: UserSpec) => pods.store.create({ kind: 'User', metadata: ref(name), spec })
  const loggedIn = async (mechanism: string, user: string, secret: string): Promise<RawClient> => {
    const client = await pods.connect('SASL')
    assert.equal((await saslLogin(client, mechanism, user, secret)).error, 'NONE')
    return client
  }

  before(async () => {
    pods = await new SecuredPods().open(1)
    server = await pods.restart(0, SECURITY)
    await createUser('app', { serviceAccountName: 'app', acls })
    await server.broker.scramAdmin?.setPassword('admin', PASSWORD)
    admin = await loggedIn('SCRAM-SHA-512', 'admin', PASSWORD)
    await createTopic(admin, 1)
  })
  afterEach(async () => {
    assert.equal(await describeTopic(admin), ErrorCode.NONE)
    assert.doesNotMatch(pods.log.join(''), /horse|eyJ|PRIVATE KEY|unexpectedly/)
  })
  after(() => pods.close())

  for (const mechanism of ['SCRAM-SHA-256', 'SCRAM-SHA-512', 'PLAIN']) {
    it(`accepts ${mechanism}, and refuses a wrong password like an unknown user`, async () => {
      assert.equal(await describeTopic(await loggedIn(mechanism, 'admin', PASSWORD)), ErrorCode.NONE)
      const [wrong, unknown] = [await pods.connect('SASL'), await pods.connect('SASL')]
      const refusal = await saslLogin(wrong, mechanism, 'admin', 'wrong horse')
      assert.equal(refusal.error, 'SASL_AUTHENTICATION_FAILED')
      assert.deepEqual(await saslLogin(unknown, mechanism, PASSWORD, PASSWORD), refusal)
      await Promise.all([wrong.ended(), unknown.ended()])
    })
  }

  it('carries large requests and responses intact, also to a reader that pauses', async () => {
    const values = Array.from({ length: 7 }, () => randomBytes(900_000))
    assert.deepEqual(
      new Set(await Promise.all(values.map((value) => produce(admin, value)))),
      new Set([ErrorCode.NONE]),
    )
    admin.socket.pause()
    setTimeout(() => admin.startReading(), 100)
    const records = await fetchAll(admin)
    for (const value of values) assert.ok(records.includes(value))
  })

  it('has no plaintext port, and treats TLS clients without a login as anonymous', async () => {
    await assert.rejects(pods.connect('PLAINTEXT'), /ECONNREFUSED/)
    const client = await pods.connect('TLS')
    assert.equal((await saslLogin(client, 'PLAIN', 'admin', PASSWORD)).error, 'ILLEGAL_SASL_STATE')
    assert.equal(await describeTopic(client), ErrorCode.TOPIC_AUTHORIZATION_FAILED)
  })

  it('closes connections that send anything else before their login', async () => {
    await assert.rejects(describeTopic(await pods.connect('SASL')), CLOSED)
    const apiVersions = Buffer.concat(Array.from({ length: 100 }, () => framed(header(18, 0))))
    for (const bytes of [
      int32(65_536),
      int32(-1),
      framed(),
      framed(header(18, 3)),
      framed(Buffer.from(`\0admin\0${PASSWORD}`)),
      apiVersions,
      Buffer.alloc(2 ** 20),
    ]) {
      const client = await pods.connect('SASL')
      await client.send(bytes)
      await client.ended(5000)
    }
    const plaintext = await RawClient.connect(pods.port('SASL'))
    await plaintext.send(framed(header(18, 0)))
    await plaintext.ended(5000)
    await plaintext.close()
    await logged('the TLS handshake failed')
  })

  it('serves a request sent right behind the login only if the login succeeds', async () => {
    const attempt = async (password: string) => {
      const client = await pods.connect('SASL')
      const authBytes = Buffer.from(`\0admin\0${password}`)
      const replies = [
        client.call(saslHandshakeApi, 1, { mechanism: 'PLAIN' }),
        client.call(saslAuthenticateApi, 1, { authBytes }),
        describeTopic(client),
      ]
      return (await Promise.all(replies))[2]
    }
    assert.equal(await attempt(PASSWORD), ErrorCode.NONE)
    await assert.rejects(attempt('wrong'), CLOSED)
  })

  it('refuses TLS 1.1 and renegotiation', async () => {
    await assert.rejects(
      pods.connect('TLS', { minVersion: 'TLSv1.1', maxVersion: 'TLSv1.1', ciphers: 'ALL@SECLEVEL=0' }),
      /protocol version/,
    )
    const client = await pods.connect('TLS', { maxVersion: 'TLSv1.2' })
    await describeTopic(client)
    assert.ok(client.socket instanceof TLSSocket)
    client.socket.renegotiate({}, () => undefined)
    await client.ended(5000)
  })

  it('ends a session when its token expires, unless it is renewed', async () => {
    const token = await pods.serviceAccountToken('app', 1.5)
    const [lapsed, renewed] = [await loggedIn('OAUTHBEARER', '', token), await loggedIn('OAUTHBEARER', '', token)]
    await sleep(1500)
    assert.equal((await saslLogin(renewed, 'OAUTHBEARER', '', await pods.serviceAccountToken('app'))).error, 'NONE')
    assert.equal(await describeTopic(renewed), ErrorCode.NONE)
    await assert.rejects(describeTopic(lapsed), CLOSED)
    assert.equal((await saslLogin(renewed, 'OAUTHBEARER', '', token)).error, 'SASL_AUTHENTICATION_FAILED')
    await renewed.ended()
  })

  it('serves nothing in the middle of a reauthentication', async () => {
    const client = await loggedIn('PLAIN', 'admin', PASSWORD)
    await client.send(frameOf(saslHandshakeApi.request, 1, { mechanism: 'PLAIN' }))
    await client.nextFrame()
    await assert.rejects(describeTopic(client), CLOSED)
  })

  it("closes a deleted User's connections, and refuses its credential", async () => {
    const pair = await issue(pods.cas.clients, 'admin')
    await createUser('carol', { certificate: {}, acls })
    const value = { certificateFingerprints: [fingerprintOf(pair.cert)] }
    await pods.store.patch('User', ref('carol'), [{ op: 'add', path: '/status', value }], { subresource: 'status' })
    await server.broker.scramAdmin?.setPassword('bob', PASSWORD)
    const token = await pods.serviceAccountToken('app')
    const carol = await pods.connect('MUTUAL', pair)
    assert.equal(await describeTopic(carol), ErrorCode.NONE)
    assert.equal(await produce(carol, Buffer.from('x')), ErrorCode.TOPIC_AUTHORIZATION_FAILED)
    const clients = {
      carol,
      bob: await loggedIn('PLAIN', 'bob', PASSWORD),
      app: await loggedIn('OAUTHBEARER', '', token),
    }
    for (const [name, client] of Object.entries(clients)) {
      await describeTopic(client)
      await pods.store.delete('User', ref(name))
      await client.ended()
    }
    await assert.rejects(pods.connect('MUTUAL', pair).then(describeTopic), CLOSED)
    assert.equal(
      (await saslLogin(await pods.connect('SASL'), 'OAUTHBEARER', '', token)).error,
      'SASL_AUTHENTICATION_FAILED',
    )
  })

  it("takes a third-party certificate's subject as principal, and refuses untrusted, expired and missing ones", async () => {
    const jane = { commonName: 'Doe, Jane' }
    assert.equal(
      await describeTopic(await pods.connect('MUTUAL', await issue(pods.cas.other, 'j', jane))),
      ErrorCode.NONE,
    )
    const expired = await issue(pods.cas.other, 'j', { ...jane, nowMs: Date.now() - 100 * DAY_MS })
    const untrusted = await Promise.all(
      [await newCa('other'), pods.cas.cluster, pods.cas.clients].map((ca) => issue(ca, 'j', jane)),
    )
    for (const pair of [expired, {}, ...untrusted])
      await assert.rejects(pods.connect('MUTUAL', pair).then(describeTopic), CLOSED)
    await logged('CERT_HAS_EXPIRED')
  })

  it("accepts broker-to-broker requests only with the brokers' certificate", async () => {
    assert.ok(
      await acceptsPeerRequests(await pods.connect('REPLICATION', await issue(pods.cas.cluster, REPLICATION_NAME))),
    )
    assert.ok(!(await acceptsPeerRequests(admin)))
    for (const pair of [
      {},
      await issue(pods.cas.cluster, '*.ottla.internal'),
      await issue(pods.cas.clients, REPLICATION_NAME),
    ]) {
      await assert.rejects(pods.connect('REPLICATION', pair).then(describeTopic), CLOSED)
    }
  })

  it('keeps its certificate while the files are broken, then loads and reports the new one', async () => {
    const served = async () => {
      const { socket } = await pods.connect('TLS')
      assert.ok(socket instanceof TLSSocket)
      return socket.getPeerCertificate().fingerprint256
    }
    const metrics = async () => (await fetch(`http://127.0.0.1:${server.httpPort}/metrics`)).text()
    const reported = () => server.broker.metadata.brokerResource(0)?.status?.security
    const nowMs = Date.now()
    const next = await issue(pods.cas.cluster, '127.0.0.1', { nowMs, lifetimeMs: DAY_MS })
    pods.write('server.pem', { ...next, key: pods.cas.other.key })
    await logged('is not the key of')
    assert.equal(await served(), reported()?.certificates['TLS'])
    assert.match(await metrics(), /reload_failing\{listener="\w+"\} 1/)
    pods.write('server.pem', next)
    await until('the status', () => reported()?.certificates['TLS'] === fingerprintOf(next.cert))
    assert.equal(await served(), fingerprintOf(next.cert))
    assert.deepEqual(reported()?.trustedCas, [pods.cas.cluster.cert, pods.cas.clients.cert].map(fingerprintOf))
    assert.ok(
      (await metrics()).includes(`expiry_timestamp_seconds{listener="TLS"} ${Math.floor((nowMs + DAY_MS) / 1000)}\n`),
    )
  })

  it('ignores a config file without security, and applies a new authorization mode', async () => {
    const anonymous = await pods.connect('TLS')
    pods.configure(0, null)
    await logged('security cannot be removed')
    assert.equal(await describeTopic(anonymous), ErrorCode.TOPIC_AUTHORIZATION_FAILED)
    pods.configure(0, { ...SECURITY, authorization: 'Audit' })
    await logged('the config file has changed')
    assert.equal(await describeTopic(anonymous), ErrorCode.NONE)
  })
})
