/** A secured broker, and the example's registry on it. One broker holds the one replica of each topic. */
import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import type { IncomingMessage } from 'node:http'
import { request } from 'node:https'
import { dirname, join } from 'node:path'
import { text } from 'node:stream/consumers'
import { RawClient } from '../../broker/testing/raw-client.ts'
import { saslLogin } from '../../broker/testing/sasl-client.ts'
import { freePort } from '../../common/testing/net.ts'
import { runProgramOk } from '../../common/testing/process.ts'
import type { TopicSpec } from '../../crds/types/topic.ts'
import { clientFiles } from '../../operator/resources/security/client-files.ts'
import type { Struct } from '../differential/edge-values.ts'
import { Session, TIMEOUT_MS } from '../differential/session.ts'
import { OttlaBroker } from '../lib/ottla-broker.ts'
import { makeRunFolder, rootFolder } from '../lib/paths.ts'
import { Apicurio } from './apicurio.ts'
import { containerEnvironment, registryTopics, registryUser } from './manifests.ts'
import { RECORDS } from './records.ts'

export const CONFLUENT_API = '/apis/ccompat/v7'
const TOPICS = [...Object.keys(RECORDS), 'damaged', 'planted']
const REGISTRY_LOGINS = ['admin', 'apps', 'console']
const onTopics = (operation: string): unknown[] =>
  TOPICS.map((name) => ({ resourceType: 'Topic', name, operations: [operation] }))
const ACLS = {
  admin: [],
  producer: onTopics('Write'),
  reader: onTopics('Read'),
  [registryUser.metadata.name]: registryUser.spec.acls,
}

export interface Response {
  readonly status: number | undefined
  readonly body: string
}

export class World {
  readonly directory = makeRunFolder('schemas')
  readonly broker: OttlaBroker
  readonly registry: Apicurio
  readonly consoleUrl: string
  readonly #saslPort: number
  readonly #httpsPort: number
  readonly #passwordSuffix = randomBytes(16).toString('hex')

  /** Uses six ports from `port`. */
  private constructor(port: number) {
    this.broker = new OttlaBroker(
      {
        folder: this.directory,
        config: { 'group.initial.rebalance.delay.ms': '0', 'offsets.topic.num.partitions': '1' },
      },
      port,
      port + 1,
    )
    this.#saslPort = port + 2
    this.#httpsPort = port + 3
    this.consoleUrl = `https://127.0.0.1:${this.#httpsPort}`
    this.registry = new Apicurio(port + 4, this.directory)
  }

  static async open(cleanup: AsyncDisposableStack): Promise<World> {
    const world = new World(await freePort(6))
    await world.#createCertificate()
    await world.startBroker()
    cleanup.defer(() => world.broker.kill())
    await world.createTopics([
      ...registryTopics,
      ...TOPICS.map((name) => ({ metadata: { name }, spec: { partitions: 1 } })),
    ])
    cleanup.defer(() => world.registry.kill())
    await world.startRegistry()
    return world
  }

  get bootstrap(): string {
    return `127.0.0.1:${this.#saslPort}`
  }

  get brokerCaFile(): string {
    return join(this.directory, 'data/security/cluster-ca.crt')
  }

  get registryCaFile(): string {
    return join(this.directory, 'tls.crt')
  }

  /** Of a user of the broker or of the registry. */
  passwordOf(user: string): string {
    return `${user}-${this.#passwordSuffix}`
  }

  /** What the operator writes for a User with a password. */
  userSecret(username: string): Readonly<Record<string, string>> {
    const ca = readFileSync(this.brokerCaFile, 'utf8')
    const listener = { bootstrapServers: this.bootstrap, authentication: ['SCRAM-SHA-512'] as const, ca }
    return clientFiles({ type: 'password', username, password: this.passwordOf(username) }, [listener])
  }

  write(name: string, content: string): string {
    const path = join(this.directory, name)
    mkdirSync(dirname(path), { recursive: true })
    writeFileSync(path, content)
    return path
  }

  async startBroker(): Promise<void> {
    this.write('console/username', 'console')
    const credentialsDir = dirname(this.write('console/password', this.passwordOf('console')))
    const config = {
      security: { authorization: 'Enforce', superUsers: ['User:admin'], httpsPort: this.#httpsPort },
      listeners: [{ name: 'SECURE', port: this.#saslPort, tls: {}, authentication: ['PLAIN', 'SCRAM-SHA-512'] }],
      users: Object.entries(ACLS).map(([name, acls]) => ({
        name,
        acls,
        passwordFile: this.write(`${name}.password`, this.passwordOf(name)),
      })),
      schemaRegistry: { url: this.registry.url + CONFLUENT_API, caFile: this.registryCaFile, credentialsDir },
    }
    await this.broker.start({ args: ['--config', this.write('ottla.yaml', JSON.stringify(config))] })
  }

  startRegistry(): Promise<void> {
    const read = (name: string): string => readFileSync(join(this.directory, name), 'utf8')
    const secrets = {
      [`${registryUser.metadata.name}-kafka-user`]: this.userSecret(registryUser.metadata.name),
      'schema-registry-tls': { 'tls.crt': read('tls.crt'), 'tls.key': read('tls.key') },
      ...Object.fromEntries(
        REGISTRY_LOGINS.map((login) => [`schema-registry-${login}`, { password: this.passwordOf(login) }]),
      ),
    }
    return this.registry.start(containerEnvironment(secrets, join(this.directory, 'container')))
  }

  async createTopics(
    specs: readonly { metadata: { name: string }; spec: Pick<TopicSpec, 'partitions' | 'config'> }[],
  ): Promise<void> {
    const topics = specs.map(({ metadata: { name }, spec }) => ({
      name,
      numPartitions: spec.partitions,
      replicationFactor: 1,
      configs: Object.entries({ ...spec.config, 'min.insync.replicas': '1' }).map(([key, value]) => ({
        name: key,
        value,
      })),
    }))
    await this.asAdmin('CreateTopics', 7, { topics, timeoutMs: TIMEOUT_MS })
  }

  /** Sends one Kafka request, which must succeed. */
  async asAdmin(api: string, version: number, body: Struct): Promise<Struct> {
    const session = new Session(this.#saslPort, async () => {
      const client = await RawClient.connect(this.#saslPort, { tls: { ca: readFileSync(this.brokerCaFile) } })
      assert.equal((await saslLogin(client, 'PLAIN', 'admin', this.passwordOf('admin'))).error, 'NONE')
      return client
    })
    try {
      return await session.require(api, version, body)
    } finally {
      await session.close()
    }
  }

  /** To the registry or to the console. */
  async request(user: string | undefined, method: string, url: string, body?: unknown): Promise<Response> {
    const sent = request(url, {
      method,
      agent: false,
      ca: [readFileSync(this.brokerCaFile), readFileSync(this.registryCaFile)],
      auth: user === undefined ? null : `${user}:${this.passwordOf(user)}`,
      headers: body === undefined ? {} : { 'content-type': 'application/json' },
    }).end(JSON.stringify(body))
    const [response] = (await once(sent, 'response')) as [IncomingMessage]
    return { status: response.statusCode, body: await text(response) }
  }

  /** By the manual's command. */
  async #createCertificate(): Promise<void> {
    const [command] =
      /^openssl req (.*\\\n)*.*/m.exec(readFileSync(join(rootFolder, 'docs/use/schemas.md'), 'utf8')) ?? []
    assert.ok(command !== undefined, 'the manual creates no certificate')
    await runProgramOk('sh', ['-c', command.replace(/DNS:\S+/, 'IP:127.0.0.1')], { cwd: this.directory })
  }
}
