/** Ottla and Kafka's StandardAuthorizer get the same ACLs and the same requests, and must respond alike. */
import assert from 'node:assert/strict'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { bindingOf } from '../../broker/admin/users/acl-bindings.ts'
import { apiName } from '../../broker/protocol/api-keys.ts'
import { saslLogin } from '../../broker/testing/sasl-client.ts'
import { RawClient } from '../../broker/testing/raw-client.ts'
import { brokerConfig } from '../differential/broker-config.ts'
import { onBoth, startBrokerPair, type Both, type BrokerPair } from '../differential/broker-pair.ts'
import { differences, normalize } from '../differential/compare.ts'
import { QUORUM_STATE } from '../differential/deliberate.ts'
import type { Scenario } from '../differential/scenario.ts'
import { createSharedState } from '../differential/scenarios.ts'
import { apiNamed, Session } from '../differential/session.ts'
import { KafkaTools } from '../kafka/tools.ts'
import type { BrokerKind } from '../lib/broker.ts'
import { freePort } from '../../common/testing/net.ts'
import { acls, cases, EVERY_VERSION, principals } from './acl-cases.ts'

const KINDS = { ottla: 'ottla', kafka: 'kafka' } as const
const USERS = ['admin', ...principals]
const PASSWORD = 'test-password'

/** Intended differences. */
const EXPECTED: readonly RegExp[] = [
  // Broker-to-broker requests are refused by listener, before any topic is looked at.
  /^Fetch replica .* error: CLUSTER_AUTHORIZATION_FAILED != TOPIC_AUTHORIZATION_FAILED$/,
  // Offsets and times move between two requests.
  QUORUM_STATE,
  // Kafka reveals the id of a forbidden topic.
  /^AlterShareGroupOffsets .* responses.topicId: "A+" != "set"$/,
  // Kafka's refusal does not repeat the names that the client sent.
  /^DescribeUserScramCredentials .* results.user: "shared" != ""$/,
]

function kafkaSecurity(port: number, saslPort: number): Record<string, string> {
  const listeners = `PLAINTEXT://127.0.0.1:${port},SASL://127.0.0.1:${saslPort}`
  const passwords = USERS.map((user) => `user_${user}="${PASSWORD}"`).join(' ')
  return {
    listeners: `${listeners},CONTROLLER://127.0.0.1:${port + 1}`,
    'advertised.listeners': listeners,
    'listener.security.protocol.map': 'PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,SASL:SASL_PLAINTEXT',
    'sasl.enabled.mechanisms': 'PLAIN',
    'listener.name.sasl.plain.sasl.jaas.config': `org.apache.kafka.common.security.plain.PlainLoginModule required ${passwords};`,
    'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
    'super.users': 'User:admin;User:ANONYMOUS',
  }
}

describe('ACLs', function () {
  this.timeout(180_000)
  const sessions = new Map<string, Both<Session>>()
  let directory: string
  let tools: KafkaTools
  let pair: BrokerPair | undefined
  let ports: Both<number>
  let caFile: string
  let advertised: readonly { apiKey: number; minVersion: number; maxVersion: number }[]
  let nextId = 0

  const as = (user: string): Both<Session> => sessions.get(user) ?? assert.fail(user)
  const write = (name: string, text: string): string => {
    writeFileSync(join(directory, name), text)
    return join(directory, name)
  }
  const logIn = async (kind: BrokerKind, user: string): Promise<RawClient> => {
    const client = await RawClient.connect(ports[kind], kind === 'ottla' ? { tls: { ca: readFileSync(caFile) } } : {})
    assert.equal((await saslLogin(client, 'PLAIN', user, PASSWORD)).error, 'NONE')
    return client
  }

  before(async () => {
    directory = mkdtempSync(join(tmpdir(), 'ottla-acls-'))
    tools = await KafkaTools.open()
    const first = await freePort(2)
    ports = { ottla: first, kafka: first + 1 }
    const passwordFile = write('password', PASSWORD)
    const config = {
      security: { authorization: 'Enforce', superUsers: ['User:admin'], httpsPort: 0 },
      listeners: [{ name: 'SASL', port: ports.ottla, tls: {}, authentication: ['PLAIN', 'SCRAM-SHA-512'] }],
      users: USERS.map((name) => ({ name, passwordFile })),
    }
    pair = await startBrokerPair(
      tools,
      (kind, port) => ({ ...brokerConfig(kind), ...(kind === 'kafka' && kafkaSecurity(port, ports.kafka)) }),
      ['--config', write('ottla.yaml', JSON.stringify(config))],
    )
    caFile = join(pair.ottla.dataFolder, '../security/cluster-ca.crt')
    for (const user of USERS) {
      const session = (kind: BrokerKind): Session => new Session(ports[kind], () => logIn(kind, user))
      sessions.set(user, { ottla: session('ottla'), kafka: session('kafka') })
    }
    await onBoth(as('admin'), async (admin) => {
      await admin.require('CreateAcls', 3, { creations: acls.map(bindingOf) })
      await admin.topic('hidden')
      await createSharedState(admin)
    })
    advertised = (await as('admin').ottla.require('ApiVersions', 0, {}))['apiKeys'] as typeof advertised
  })

  after(async () => {
    for (const both of sessions.values()) await onBoth(both, (session) => session.close())
    await pair?.close()
    rmSync(directory, { recursive: true })
  })

  const compare = async ({ api, request }: Scenario, version: number, user: string): Promise<string[]> => {
    const id = `case-${nextId++}`
    const { ottla, kafka } = await onBoth<BrokerKind, unknown>(KINDS, async (kind) => {
      const body = await request(as('admin')[kind], id)
      return normalize(await as(user)[kind].send(api, version, body), ports[kind])
    })
    return differences(ottla, kafka)
  }

  it('are compared for every advertised API', () => {
    const missing = advertised
      .map(({ apiKey }) => apiName(apiKey))
      .filter((name) => !cases.some(({ api }) => api === name))
    assert.deepEqual(
      missing.filter((name) => !name.startsWith('Sasl')),
      [],
    )
  })

  for (const scenario of cases.filter(({ api }) => !api.startsWith('Sasl'))) {
    const title = `${scenario.api} ${scenario.variant ?? ''}`.trim()
    it(`apply to ${title} as in Kafka`, async () => {
      const { request } = apiNamed(scenario.api)
      const { minVersion, maxVersion } =
        advertised.find(({ apiKey }) => apiKey === request.apiKey) ?? assert.fail(title)
      const newest = scenario.api === 'AddPartitionsToTxn' ? 3 : maxVersion
      const oldest = /all|by id/.test(scenario.variant ?? '') ? newest : Math.max(minVersion, request.versions.first)
      const found: string[] = []
      for (let version = oldest; version <= maxVersion; version++) {
        // What differs even for a super user is not about ACLs, but only this suite logs in, which tokens need.
        const unrelated = await compare(scenario, version, 'admin')
        if (scenario.api.endsWith('DelegationToken')) found.push(...unrelated)
        for (const user of version === newest ? principals : EVERY_VERSION) {
          const lines = (await compare(scenario, version, user)).filter((line) => !unrelated.includes(line))
          found.push(...lines.map((line) => `${title} v${version} ${user} ${line}`))
        }
      }
      assert.equal(found.filter((line) => !EXPECTED.some((pattern) => pattern.test(line))).join('\n'), '')
    })
  }

  it('are managed with kafka-acls, and passwords with kafka-configs', async () => {
    const properties = write(
      'admin.properties',
      [
        'security.protocol=SASL_SSL',
        'sasl.mechanism=SCRAM-SHA-512',
        'ssl.truststore.type=PEM',
        `ssl.truststore.location=${caFile}`,
        `sasl.jaas.config=org.apache.kafka.common.security.scram.ScramLoginModule required username="admin" password="${PASSWORD}";`,
      ].join('\n'),
    )
    const run = async (tool: 'kafka-acls' | 'kafka-configs', args: string): Promise<string> =>
      (
        await tools.runOk(tool, [
          '--bootstrap-server',
          `127.0.0.1:${ports.ottla}`,
          '--command-config',
          properties,
          ...args.split(' '),
        ])
      ).stdout
    const user = '--entity-type users --entity-name Carol'
    const grant = '--allow-principal User:Carol --producer --topic sha --resource-pattern-type prefixed'
    const carol = new Session(ports.ottla, () => logIn('ottla', 'Carol'))
    const describeTopic = () => carol.require('Metadata', 12, { topics: [{ name: 'shared' }] })

    await run('kafka-configs', `${user} --alter --add-config SCRAM-SHA-512=[iterations=8192,password=${PASSWORD}]`)
    assert.match(await run('kafka-configs', `${user} --describe`), /SCRAM-SHA-512=iterations=8192/)
    await run('kafka-acls', `--add ${grant}`)
    assert.match(
      await run('kafka-acls', '--list --principal User:Carol'),
      /name=sha, patternType=PREFIXED[^]*operation=WRITE/,
    )
    await describeTopic()
    await run('kafka-acls', `--remove --force ${grant}`)
    await assert.rejects(describeTopic(), /failed with 29/)
    await run('kafka-configs', `${user} --alter --delete-config SCRAM-SHA-512`)
    await assert.rejects(describeTopic(), /failed with closed/)
  })
})
