/** One Apache Kafka broker with ACLs, as the source. The tests' own clients are super users on its plaintext listener. */
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { createAuthority, issueCertificate } from '../../common/certificates.ts'
import { freePort } from '../../common/testing/net.ts'
import { runProgramOk } from '../../common/testing/process.ts'
import type { MirrorSource } from '../../crds/types/mirror.ts'
import { installJars } from '../../scripts/launchers/jars.ts'
import { javaProgram } from '../../scripts/launchers/java.ts'
import { FEW_PARTITIONS } from '../ecosystem/world.ts'
import type { WorkerClient } from '../interop/client.ts'
import { KafkaBroker, type KafkaRelease } from '../kafka/kafka-broker.ts'
import { KafkaTools } from '../kafka/tools.ts'
import { Client } from './client.ts'
import { documentedRights } from './rights.ts'

export const IS_OLD_KAFKA = process.env['OTTLA_E2E_OLD_KAFKA'] === '1'
export const USER = 'mirror'
export const PASSWORD = 'correct-horse'
/** Logins expire this soon, so every longer test also authenticates again. */
export const SESSION_MS = 5000
const HOST = '127.0.0.1'
const JVM_FLAGS = ['-XX:TieredStopAtLevel=1', '-XX:+UseSerialGC']

export type StandaloneSource = MirrorSource &
  Partial<Readonly<Record<'caFile' | 'username' | 'passwordFile' | 'certFile' | 'keyFile', string>>>

interface Ports {
  readonly sasl: number
  readonly mutualTls: number
  /** A plaintext listener that advertises `proxy`. */
  readonly behindProxy: number
  readonly proxy: number
}

export class SourceKafka {
  readonly broker: KafkaBroker
  readonly client: Client
  readonly ports: Ports
  readonly #directory: string

  private constructor(directory: string, broker: KafkaBroker, client: Client, ports: Ports) {
    this.#directory = directory
    this.broker = broker
    this.client = client
    this.ports = ports
  }

  static async create(directory: string, program: WorkerClient): Promise<SourceKafka> {
    mkdirSync(directory)
    await writeCredentials(directory)
    const port = await freePort(6)
    const ports = { sasl: port + 2, mutualTls: port + 3, behindProxy: port + 4, proxy: port + 5 }
    const options = { folder: directory, config: brokerConfig(directory, port, ports) }
    const broker = new KafkaBroker(await (IS_OLD_KAFKA ? oldKafka() : KafkaTools.open()), options, port)
    return new SourceKafka(directory, broker, new Client(program, broker.bootstrap), ports)
  }

  async start(): Promise<void> {
    await this.broker.start({ jvmFlags: JVM_FLAGS, timeoutMs: 300_000 })
  }

  async createUser(): Promise<void> {
    for (const mechanism of ['SCRAM-SHA-256', 'SCRAM-SHA-512']) await this.client.setPassword(USER, mechanism, PASSWORD)
    for (const right of documentedRights()) await this.client.addAcl({ ...right, principal: `User:${USER}`, name: '*' })
  }

  /** A standalone Mirror's `source`, as the user with the manual's rights. */
  login(authentication: NonNullable<StandaloneSource['authentication']> = 'SCRAM-SHA-512'): StandaloneSource {
    const file = (name: string): string => join(this.#directory, name)
    const [port, credentials] =
      authentication === 'TLS'
        ? [this.ports.mutualTls, { certFile: file('user.crt'), keyFile: file('user.key') }]
        : [this.ports.sasl, { username: USER, passwordFile: file('password') }]
    return { bootstrapServers: [`${HOST}:${port}`], authentication, caFile: file('ca.crt'), ...credentials }
  }
}

async function oldKafka(): Promise<KafkaRelease> {
  const storageTool = await javaProgram('kafka.tools.StorageTool', 'kafka-3.5')
  const libFolder = join(await installJars('kafka-3.5'), 'lib')
  return { libFolder, runOk: (_, args) => runProgramOk('java', [...storageTool, ...args]) }
}

async function writeCredentials(directory: string): Promise<void> {
  const nowMs = Date.now()
  const authority = await createAuthority({ commonName: 'source CA', nowMs })
  const server = await issueCertificate(authority, {
    commonName: 'kafka',
    hosts: [HOST],
    usages: ['serverAuth'],
    nowMs,
  })
  const user = await issueCertificate(authority, { commonName: USER, usages: ['clientAuth'], nowMs })
  const files = {
    'ca.crt': authority.cert,
    'server.pem': `${server.key}\n${server.cert}`,
    'user.crt': user.cert,
    'user.key': user.key,
    password: `${PASSWORD}\n`,
  }
  for (const [name, content] of Object.entries(files)) writeFileSync(join(directory, name), content)
}

function brokerConfig(directory: string, port: number, ports: Ports): Record<string, string> {
  const direct = `PLAINTEXT://${HOST}:${port},SASL://${HOST}:${ports.sasl},SSL://${HOST}:${ports.mutualTls}`
  const scram = 'org.apache.kafka.common.security.scram.ScramLoginModule required;'
  return {
    ...FEW_PARTITIONS,
    listeners: `${direct},PROXIED://${HOST}:${ports.behindProxy},CONTROLLER://${HOST}:${port + 1}`,
    'advertised.listeners': `${direct},PROXIED://${HOST}:${ports.proxy}`,
    'listener.security.protocol.map':
      'PLAINTEXT:PLAINTEXT,SASL:SASL_SSL,SSL:SSL,PROXIED:PLAINTEXT,CONTROLLER:PLAINTEXT',
    'ssl.keystore.type': 'PEM',
    'ssl.keystore.location': join(directory, 'server.pem'),
    'ssl.truststore.type': 'PEM',
    'ssl.truststore.location': join(directory, 'ca.crt'),
    'listener.name.ssl.ssl.client.auth': 'required',
    'ssl.principal.mapping.rules': 'RULE:^CN=(.*)$/$1/',
    'sasl.enabled.mechanisms': 'PLAIN,SCRAM-SHA-256,SCRAM-SHA-512',
    'listener.name.sasl.plain.sasl.jaas.config': `org.apache.kafka.common.security.plain.PlainLoginModule required user_${USER}="${PASSWORD}";`,
    'listener.name.sasl.scram-sha-256.sasl.jaas.config': scram,
    'listener.name.sasl.scram-sha-512.sasl.jaas.config': scram,
    'connections.max.reauth.ms': String(SESSION_MS),
    'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
    'super.users': 'User:ANONYMOUS',
    'transaction.max.timeout.ms': '3600000',
    'log.cleaner.backoff.ms': '200',
    'log.cleaner.dedupe.buffer.size': String(8 * 1024 * 1024),
  }
}
