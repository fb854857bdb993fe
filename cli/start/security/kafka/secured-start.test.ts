import assert from 'node:assert/strict'
import { X509Certificate } from 'node:crypto'
import { existsSync, mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { ConnectionOptions } from 'node:tls'
import { bindingOf } from '../../../../broker/admin/users/acl-bindings.ts'
import { errorInfo } from '../../../../broker/protocol/error-codes.ts'
import { metadataApi } from '../../../../broker/protocol/messages/03-metadata.ts'
import { createAclsApi } from '../../../../broker/protocol/messages/30-create-acls.ts'
import { aclOf } from '../../../../broker/security/authorization/acl.ts'
import { RawClient } from '../../../../broker/testing/raw-client.ts'
import { saslLogin } from '../../../../broker/testing/sasl-client.ts'
import { certify, commonName, siblingCas } from '../../../../common/testing/der-certificate.ts'
import { LongProcess, runProgram } from '../../../../common/testing/process.ts'
import { waitFor } from '../../../../common/testing/wait.ts'

const MAIN = join(import.meta.dirname, '../../../main.ts')
const PLAIN = 'org.apache.kafka.common.security.plain.PlainLoginModule required'
const LISTENERS = ['PLAINTEXT', 'A', 'B', 'OPTIONAL', 'BOTH'] as const

describe("ottla start with Kafka's security configs", function () {
  this.timeout(60_000)
  const [ca, otherCa] = siblingCas()
  const server = certify(commonName('server'), ca)
  const app = certify(commonName('team/app'), ca)
  const secured = {
    KAFKA_LISTENERS: LISTENERS.map((name) => `${name}://127.0.0.1:0`).join(),
    KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: 'A:SASL_PLAINTEXT,B:SASL_PLAINTEXT,OPTIONAL:SSL,BOTH:SASL_SSL',
    KAFKA_SASL_ENABLED_MECHANISMS: 'PLAIN,SCRAM-SHA-512',
    KAFKA_LISTENER_NAME_A_PLAIN_SASL_JAAS_CONFIG: `${PLAIN} "user_team/app"="hunter2";`,
    KAFKA_LISTENER_NAME_B_PLAIN_SASL_JAAS_CONFIG: `${PLAIN} user_b="hunter3";`,
    KAFKA_CLIENT_USERS: 'team/app',
    KAFKA_CLIENT_PASSWORDS: 'hunter4',
    KAFKA_SSL_KEYSTORE_KEY: server.key,
    KAFKA_SSL_KEYSTORE_CERTIFICATE_CHAIN: server.cert,
    KAFKA_SSL_TRUSTSTORE_CERTIFICATES: new X509Certificate(ca.cert).toString(),
    KAFKA_SSL_CLIENT_AUTH: 'requested',
    KAFKA_SSL_PRINCIPAL_MAPPING_RULES: 'RULE:^CN=(.*)$/$1/',
    KAFKA_LISTENER_NAME_BOTH_SSL_CLIENT_AUTH: 'required',
    KAFKA_LISTENER_NAME_BOTH_SSL_ENABLED_PROTOCOLS: 'TLSv1.3',
    KAFKA_CREATE_TOPICS: 'open:2:1,closed-1:1:1,replicated:1:3',
  }
  const authorized = {
    ...secured,
    KAFKA_AUTHORIZER_CLASS_NAME: 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
    KAFKA_ALLOW_EVERYONE_IF_NO_ACL_FOUND: 'true',
    KAFKA_SUPER_USERS: 'User:x; User:team/app',
  }
  const clients: RawClient[] = []
  let directory: string
  let ottla: LongProcess
  let log: string[]
  let ready: string

  const command = (dataDir = directory): string[] => [
    MAIN,
    'start',
    '--container',
    '--host',
    '127.0.0.1',
    '--http-port',
    '0',
    '--data-dir',
    dataDir,
  ]
  const portOf = (pattern: RegExp, index = 0): number => Number([...ready.matchAll(pattern)][index]?.[1])

  async function start(env: Record<string, string>, ...args: string[]): Promise<void> {
    log = []
    const onLine = (line: string): number => log.push(line)
    ottla = new LongProcess(process.execPath, [...command(), ...args], { env, onLine, onErrorLine: onLine })
    ready = await waitFor('the broker', 50_000, () => {
      assert.equal(ottla.exited, undefined, ottla.recentErrors())
      return log.find((line) => line.includes('is ready'))
    })
  }

  async function connect(name: (typeof LISTENERS)[number], tls?: ConnectionOptions): Promise<RawClient> {
    const client = await RawClient.connect(
      portOf(/127\.0\.0\.1:(\d+)/g, LISTENERS.indexOf(name)),
      tls && { tls: { ca: ca.cert, ...tls } },
    )
    clients.push(client)
    return client
  }

  async function topicsOf(client: RawClient): Promise<string[]> {
    const { topics } = await client.call(metadataApi, 12, { topics: null })
    return topics.map(({ name, partitions }) => `${name ?? ''}:${partitions.length}`).sort()
  }

  async function closeTopics(client: RawClient): Promise<string> {
    const binding = bindingOf(
      aclOf('nobody', { resourceType: 'Topic', name: 'closed', patternType: 'Prefixed' }, 'Read'),
    )
    const creations = [{ ...binding, resourcePatternType: binding.patternType }]
    return errorInfo((await client.call(createAclsApi, 3, { creations })).results[0]?.errorCode ?? -1).name
  }

  before(async () => {
    directory = mkdtempSync(join(tmpdir(), 'ottla-secured-start-'))
    await start(authorized)
  })
  afterEach(() => Promise.all(clients.splice(0).map((client) => client.close())))
  after(async () => {
    await ottla.stop()
    rmSync(directory, { recursive: true })
  })

  it('takes a JAAS password only on its listener, and only for PLAIN', async () => {
    for (const [listener, mechanism, password, error] of [
      ['A', 'PLAIN', 'hunter2', 'NONE'],
      ['B', 'SCRAM-SHA-512', 'hunter4', 'NONE'],
      ['B', 'PLAIN', 'hunter2', 'SASL_AUTHENTICATION_FAILED'],
      ['A', 'PLAIN', 'hunter4', 'SASL_AUTHENTICATION_FAILED'],
      ['A', 'SCRAM-SHA-512', 'hunter2', 'SASL_AUTHENTICATION_FAILED'],
    ] as const)
      assert.equal((await saslLogin(await connect(listener), mechanism, 'team/app', password)).error, error)
    await assert.rejects(topicsOf(await connect('A')))
  })

  it('opens a resource to everyone until an ACL names it', async () => {
    const anonymous = await connect('PLAINTEXT')
    assert.deepEqual(await topicsOf(anonymous), ['closed-1:1', 'open:2'])
    assert.equal(await closeTopics(anonymous), 'NONE')
    assert.deepEqual(await topicsOf(anonymous), ['open:2'])
  })

  it('checks a requested certificate if there is one, and maps its subject', async () => {
    assert.deepEqual(await topicsOf(await connect('OPTIONAL', {})), ['open:2'])
    assert.deepEqual(await topicsOf(await connect('OPTIONAL', app)), ['closed-1:1', 'open:2'])
    await assert.rejects(connect('OPTIONAL', certify(commonName('team/app'), otherCa)).then(topicsOf))
  })

  it('requires a certificate, TLS 1.3 and a password where all are set', async () => {
    const logIn = async (tls: ConnectionOptions): Promise<string> =>
      (await saslLogin(await connect('BOTH', tls), 'PLAIN', 'team/app', 'hunter4')).error
    assert.equal(await logIn(app), 'NONE')
    await assert.rejects(logIn({}))
    await assert.rejects(logIn({ ...app, maxVersion: 'TLSv1.2' }))
    await assert.rejects(connect('BOTH', app).then(topicsOf))
  })

  it('passes the health check, serves no console over HTTP, warns, and logs no secret', async () => {
    const http = `127.0.0.1:${portOf(/web at .*:(\d+)/g)}`
    const { status, stdout, stderr } = await runProgram(process.execPath, [MAIN, 'health', '--http', http])
    assert.deepEqual([status, stdout, stderr], [0, 'ready\n', ''])
    assert.equal((await fetch(`http://${http}/api/v1/topics`)).status, 403)
    assert.match(log.join('\n'), /SASL without TLS[^]*"replicated".*cannot create a topic/)
    assert.doesNotMatch(log.join('\n'), /hunter|PRIVATE KEY/)
  })

  it('gives up a protection only when asked to, and then serves no ACLs', async () => {
    await ottla.stop()
    const open = { KAFKA_LISTENERS: 'PLAINTEXT://127.0.0.1:0' }
    for (const [env, message] of [
      [open, /this cluster is secured/],
      [secured, /last started with enforced ACLs/],
      [{ ...authorized, ...open }, /last started with listeners that require a login/],
    ] as const) {
      const { status, stderr } = await runProgram(process.execPath, command(), { env })
      assert.equal(status, 2)
      assert.match(stderr, message)
    }
    await start(open, '--allow-security-downgrade')
    const client = await connect('PLAINTEXT')
    assert.deepEqual(await topicsOf(client), ['closed-1:1', 'open:2'])
    assert.equal(await closeTopics(client), 'SECURITY_DISABLED')
  })

  it("leaves a log directory of Kafka's unchanged", async () => {
    const folder = join(directory, 'kafka', 'broker-0')
    mkdirSync(join(folder, '__cluster_metadata-0'), { recursive: true })
    writeFileSync(join(folder, 'meta.properties'), 'version=1\nnode.id=0\ncluster.id=c\n')
    const { status, stderr } = await runProgram(process.execPath, command(join(folder, '..')))
    assert.deepEqual([status, readdirSync(folder).length, existsSync(join(folder, '../metadata'))], [2, 2, false])
    assert.match(stderr, /is a Kafka log directory/)
  })
})
