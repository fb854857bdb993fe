import assert from 'node:assert/strict'
import { mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { parseAllDocuments } from 'yaml'
import { bindingOf } from '../../../broker/admin/users/acl-bindings.ts'
import { aclOf, aclsOf } from '../../../broker/security/authorization/acl.ts'
import { silentLogger as logger } from '../../../common/logger.ts'
import { SeededRandom } from '../../../common/random.ts'
import { ManualTime } from '../../../common/testing/manual-time.ts'
import type { Cluster } from '../../../crds/types/cluster.ts'
import type { User } from '../../../crds/types/user.ts'
import { USER, UserController } from '../../../operator/kubernetes/security/user-controller.ts'
import { ref, SecureWorld } from '../../../operator/kubernetes/testing/secure-world.ts'
import { clusterProblem } from '../../../operator/resources/cluster-problem.ts'
import { FileVerifierStore } from '../../../store/verifiers/file-verifier-store.ts'
import { deriveCredential, matchesPassword } from '../../../store/verifiers/scram-verifier.ts'
import { SecretVerifierStore } from '../../../store/verifiers/secret-verifier-store.ts'
import type { Binding } from '../../acl/acl-selection.ts'
import { aclText } from '../../acl/list-acls.ts'
import { formatBackup, parseBackup } from '../../backup/backup-file.ts'
import { collectObjects } from '../../backup/collect-objects.ts'
import { planRestore } from '../../backup/restore-plan.ts'
import { runSteps } from '../../backup/run-steps.ts'
import { apiKind, type StoredObject } from '../../backup/saved-object.ts'
import { parseStartOptions } from '../../start/testing/parse-start-options.ts'
import { yamlText } from '../manifests.ts'
import { applyStandalone } from './apply-standalone.ts'
import { convertKafka, type Plan } from './convert.ts'
import type { Kafka, KafkaTopic } from './describe-kafka.ts'
import type { KafkaFiles } from './kafka-files.ts'
import { kubernetesManifests } from './kubernetes-manifests.ts'
import type { DumpedCredential } from './metadata-dump.ts'
import { Report } from './report.ts'

const DENY = { permissionType: 2 }
const mechanism = 'SCRAM-SHA-512'

type Source = Partial<Kafka> & {
  config?: Record<string, string | null>
  files?: Partial<KafkaFiles>
  isStandalone?: boolean
  dynamic?: string[]
  /** The config of a second broker. */
  other?: Record<string, string>
}

async function convert({
  config = {},
  files,
  isStandalone = false,
  dynamic,
  other,
  ...kafka
}: Source): Promise<Plan & { report: string }> {
  const broker = {
    host: 'kafka.test',
    port: 9093,
    config: new Map(Object.entries(config)),
    defaults: new Map(),
    dynamic: new Set(dynamic),
    sizeBytes: 0,
  }
  const report = new Report()
  const plan = await convertKafka({
    kafka: {
      brokers: [broker, ...(other ? [{ ...broker, config: new Map(Object.entries(other)) }] : [])],
      hiddenTopics: [],
      topics: [],
      groupConfigs: new Map(),
      acls: [],
      quotas: [],
      scramUsers: undefined,
      ...kafka,
    },
    files: {
      credentials: [],
      quotas: [],
      serverConfig: new Map(),
      plainUsers: new Map(),
      clientCa: undefined,
      ...files,
    },
    settings: { servers: [broker], security: { login: { mechanism, username: 'mirror', password: 'hunter2' } } },
    target: { isStandalone, brokers: 3 },
    report,
  })
  return { ...plan, report: report.text(false) }
}

function acl(fields: Partial<Binding>): Binding {
  return { ...bindingOf(aclOf('a', { resourceType: 'Topic', name: 't' }, 'Read')), ...fields }
}

function topic(name: string, partitions = 1): KafkaTopic {
  return { name, partitions, replicas: 3, config: new Map() }
}

async function scram(name: string): Promise<DumpedCredential> {
  return { name, mechanism, ...(await deriveCredential(mechanism, 'hunter2')) }
}

function printed(values: readonly object[], version: '1.1' | '1.2' = '1.1'): unknown[] {
  return parseAllDocuments(yamlText(values), { version }).map((each) => each.toJS() as unknown)
}

describe('ottla import kafka', () => {
  it('keeps every principal, pattern and host as it is', async () => {
    const texts = [
      '*',
      'on',
      '007',
      '0o7',
      '1e3',
      '~',
      '<<',
      ' a: b #',
      'a\n---\nb',
      '"\'\\',
      '\u0085\u2028\x7f\x1b',
      'Zoë 🙂',
      '__proto__',
      'A',
      'a',
    ]
    const acls = [
      ...texts.map((text) =>
        acl({ principal: `User:${text}`, resourceName: text, host: text, patternType: 4, ...DENY }),
      ),
      ...Array.from({ length: 201 }, (_, index) => acl({ resourceName: `t${index}` })),
      acl({ host: '0:0:0:0:0:0:0:1' }),
    ]
    const { manifests } = kubernetesManifests(await convert({ acls }), 'kafka')
    assert.doesNotMatch(yamlText(manifests), /[\u0085\u2028\x7f\x1b]/)
    for (const version of ['1.1', '1.2'] as const) {
      const users = printed(manifests, version).slice(1, -1) as User[]
      assert.deepEqual(users.flatMap(aclsOf).map(bindingOf).map(aclText).sort(), acls.map(aclText).sort())
      assert.equal(new Set(users.map(({ metadata }) => metadata.name)).size, texts.length + 1)
    }
  })

  it('stops at a Deny that it cannot express, and never allows more', async () => {
    const inexpressible = [
      { principal: 'Group:ops' },
      { host: '10.0.0.0/8' },
      { resourceName: 'x'.repeat(513) },
      { operation: 99 },
    ]
    for (const fields of inexpressible)
      await assert.rejects(convert({ acls: [acl({ ...fields, ...DENY })] }), /Deny ACLs cannot be expressed/)
    const { resources, report } = await convert({
      acls: [...inexpressible, { host: '::1' }, { principal: 'User:shop/app' }].map(acl),
    })
    assert.deepEqual([resources, report.match(/ Allow /g)?.length], [[], 6])
  })

  it('opens no listener that needed a login or served only brokers', async () => {
    const config = {
      listeners: 'BROKERS://:9091,SASL_SSL://:9093,KERBEROS://:9094,SSL://[::]:9095,CONTROLLER://:9096',
      'listener.security.protocol.map': 'BROKERS:PLAINTEXT,KERBEROS:SASL_SSL,CONTROLLER:PLAINTEXT',
      'inter.broker.listener.name': 'BROKERS',
      'controller.listener.names': 'CONTROLLER',
      'sasl.enabled.mechanisms': 'GSSAPI',
      'listener.name.sasl_ssl.sasl.enabled.mechanisms': 'PLAIN,OAUTHBEARER',
      'ssl.client.auth': 'requested',
    }
    const serverConfig = new Map([['super.users', 'User:CN=a,O=b; Group:ops;User:ANONYMOUS']])
    const plan = await convert({ config, files: { clientCa: 'PEM', serverConfig } })
    assert.deepEqual(plan.security, { plaintext: 'Disabled', authorization: 'Enforce', superUsers: ['User:CN=a,O=b'] })
    assert.deepEqual(
      plan.listeners.map(({ authentication }) => authentication),
      [['PLAIN'], ['MTLS']],
    )
    assert.equal(clusterProblem(kubernetesManifests(plan, 'kafka').manifests[0] as Cluster), undefined)
  })

  it('reports what does not carry over, in a few lines for many topics', async () => {
    const lost = {
      'log.flush.interval.messages': '10000',
      'create.topic.policy.class.name': 'a.Policy',
      'message.max.bytes': '2000000000',
      'super.users': null,
    }
    const topics = [topic('wide', 80_000), ...Array.from({ length: 1200 }, (_, index) => topic(`t${index}`))]
    const { config, mirrors, resources, report } = await convert({
      config: { ...lost, 'log.retention.hours': '5', 'default.replication.factor': '5' },
      topics,
      groupConfigs: new Map([
        [
          'g',
          new Map([
            ['share.auto.offset.reset', 'earliest'],
            ['vendor.group.setting', '1'],
          ]),
        ],
      ]),
      quotas: [
        {
          entity: [{ entityType: 'ip', entityName: 'a-host' }],
          values: [{ key: 'connection_creation_rate', value: 1 }],
        },
      ],
      files: { serverConfig: new Map([['allow.everyone.if.no.acl.found', 'true']]) },
    })
    assert.deepEqual(config, { 'log.retention.hours': '5', 'default.replication.factor': '3' })
    assert.deepEqual(
      resources.map(({ spec }) => spec),
      [{ groupId: 'g', config: { 'share.auto.offset.reset': 'earliest' } }],
    )
    assert.deepEqual(
      [...mirrors.specs.values()].map((each) => each.topics.length),
      [1000, 201],
    )
    for (const text of [
      ...Object.keys(lost),
      '10000 partitions',
      '81200 partitions',
      '64 MiB',
      'topic wide',
      'vendor.group.setting',
      'a-host',
    ])
      assert.ok(report.includes(text), text)
    assert.ok(report.split('\n').length < 80)
  })

  it('imports only passwords that work on Kafka, and prints none', async () => {
    const [kept, deleted, absent] = await Promise.all([scram('kept'), scram('deleted'), scram('absent')])
    const slow = { ...kept, name: 'slow', iterations: 20_000 }
    const plainUsers = [
      ['kept', 'other'],
      ['plain', 'hunter2'],
      ['variable', '${env:A}'],
      ['ANONYMOUS', 'hunter2'],
    ] as const
    const plan = await convert({
      config: { listeners: 'SASL_SSL://:9093', 'sasl.enabled.mechanisms': `PLAIN,${mechanism}` },
      scramUsers: [kept, absent, slow],
      files: { credentials: [kept, deleted, slow], plainUsers: new Map([['KafkaServer', plainUsers]]) },
    })
    assert.deepEqual(
      plan.resources.map(({ name }) => name),
      ['kept', 'plain'],
    )
    for (const name of ['kept', 'deleted', 'absent', 'slow', 'variable', 'ANONYMOUS'])
      assert.ok(plan.report.includes(`- ${name}`), name)
    assert.doesNotMatch(
      plan.report + yamlText(kubernetesManifests(plan, 'kafka').manifests),
      /hunter2|aHVudGVyMg|[\w+/]{40}/,
    )
  })

  it('revives no password that Kafka ignores', async () => {
    const inline = 'listener.name.a.plain.sasl.jaas.config'
    const origins = Object.entries({ inline, section: 'b.KafkaServer', general: 'KafkaServer' })
    const plainUsers = new Map(origins.map(([name, origin]) => [origin, [[name, 'hunter2'] as const]]))
    const files = { plainUsers, credentials: [await scram('scram')] }
    const common = {
      listeners: 'A://:9093',
      'listener.security.protocol.map': 'A:SASL_SSL,B:SASL_SSL,C:SSL',
      'sasl.enabled.mechanisms': 'PLAIN',
    }
    for (const [config, ...expected] of [
      [{}, 'general'],
      [{ [inline]: null }, 'inline'],
      [{ listeners: 'B://:9093,C://:9094' }, 'section'],
      [{ listeners: 'A://:9093,B://:9094' }, 'general', 'section'],
      [{ 'sasl.enabled.mechanisms': mechanism }, 'scram'],
      [{ 'listener.name.a.plain.sasl.server.callback.handler.class': 'a.Ldap' }],
    ] as const) {
      const { resources, report } = await convert({ config: { ...common, ...config }, files })
      assert.deepEqual(
        resources.map(({ name }) => name),
        expected,
      )
      assert.match(report, /no listener of Kafka uses this password/)
    }
  })

  it('recognizes a name that Kafka lists percent-encoded', async () => {
    const user = await scram('a@b')
    const { resources } = await convert({ scramUsers: [{ ...user, name: 'a%40b' }], files: { credentials: [user] } })
    assert.equal(resources[0]?.verifier?.principal, 'a@b')
  })

  it('prepares a standalone cluster, and keeps its config file in a second import', async () => {
    const directory = mkdtempSync(join(tmpdir(), 'ottla-import-'))
    const file = join(directory, 'ottla.yaml')
    const apply = async (name: string): Promise<string[]> =>
      applyStandalone(await convert({ isStandalone: true, files: { credentials: [await scram(name)] } }), directory)
    try {
      await apply('first')
      assert.deepEqual((await parseStartOptions([file])).security?.listeners[0]?.authentication, [mechanism])
      assert.equal(statSync(join(directory, 'mirror.password')).mode & 0o777, 0o600)
      const edited = `${readFileSync(file, 'utf8')}# edited\n`
      writeFileSync(file, edited)
      assert.deepEqual(await apply('second'), ['first'])
      const verifiers = await new FileVerifierStore(join(directory, 'data/security/verifiers'), logger).read()
      assert.deepEqual(
        [readFileSync(file, 'utf8'), ...verifiers.values().map(({ principal }) => principal)],
        [edited, 'second'],
      )
    } finally {
      rmSync(directory, { recursive: true })
    }
  })

  it('gives the operator verifiers that survive a restore, until a password replaces them', async () => {
    const { manifests, secrets } = kubernetesManifests(
      await convert({ files: { credentials: [await scram('app')] } }),
      'kafka',
    )
    const [cluster, ...others] = printed([...manifests, ...secrets]) as [Cluster, ...StoredObject[]]
    const [first, second] = [new SecureWorld(cluster.spec), new SecureWorld(cluster.spec)]
    first.api.put(apiKind('Namespace'), { metadata: ref('kafka', '') })
    for (const each of others) await first.api.create(apiKind(each.kind), each)
    assert.deepEqual(await logIn(first, 'hunter2'), { reason: 'Reconciled', isAccepted: true, verifiers: 1 })

    const { objects } = await collectObjects(first.api, { namespace: 'kafka', hasVolumes: false })
    const backup = parseBackup('FILE', Buffer.from(formatBackup({ createdAt: '2026-01-01T00:00:00Z', objects })))
    await runSteps(
      second.api,
      await planRestore(second.api, backup, { hasVolumes: false, overwritesUsers: false }),
      false,
      () => undefined,
    )
    assert.deepEqual(await logIn(second, 'hunter2'), { reason: 'Reconciled', isAccepted: true, verifiers: 1 })

    const set = (key: string, text: string): Promise<unknown> =>
      second.api.patch(apiKind('Secret'), ref('app-imported-password'), [
        { op: 'add', path: `/data/${key}`, value: btoa(text) },
      ])
    await set('password.verifier', 'damaged')
    assert.deepEqual(await logIn(second, 'hunter2'), { reason: 'SecretInvalid', isAccepted: true, verifiers: 1 })
    await set('password', 'new')
    assert.equal((await logIn(second, 'new'))['isAccepted'], true)
    for (const { store } of [first, second]) store.close()
  })
})

/** Runs the operator, then checks a password of the User `app` against the verifier that brokers would load. */
async function logIn(world: SecureWorld, password: string): Promise<Record<string, unknown>> {
  await world.rounds(1)
  const { api, time: clock } = world
  const [cluster, timers] = [await world.cluster(), new ManualTime()]
  let running = 0
  const begin = (): (() => void) => {
    running++
    return () => running--
  }
  const controller = new UserController({
    ...{ api, clock, timers, logger, namespaces: undefined, random: new SeededRandom(1) },
    observer: { opened: () => undefined, closed: () => undefined, begin },
    clusterOf: () => cluster,
    accessOf: () => world.controller.clientAccess,
  })
  controller.start()
  await timers.advance(60_000)
  do await sleep(2)
  while (running > 0)
  await controller.close()
  const { verifierId = '', conditions } = (await api.get(USER, ref('app')))?.status ?? {}
  const stored = await new SecretVerifierStore(api, ref('ottla-verifiers'), logger).read()
  const credential = stored.get(verifierId)?.credentials[mechanism]
  const isAccepted = credential && (await matchesPassword(mechanism, credential, password))
  return { reason: conditions?.[0]?.reason, isAccepted, verifiers: stored.size }
}

describe('the result of an import', () => {
  it('has three replicas where one broker becomes three', async () => {
    const { config, mirrors } = await convert({
      config: { 'default.replication.factor': '1', 'offsets.topic.replication.factor': '1' },
      topics: [{ ...topic('t'), replicas: 1 }],
    })
    assert.deepEqual([mirrors.specs.get('old')?.replicas, ...Object.values(config)], [3, '3', '3'])
  })

  it('is incomplete without a topic, password, ACL or login', async () => {
    const isIncomplete = async (source: Source): Promise<boolean> =>
      (await convert({ scramUsers: [], ...source })).report.includes('INCOMPLETE')
    assert.equal(await isIncomplete({ topics: [topic('t')], config: { 'num.io.threads': '8' } }), false)
    const sources: Source[] = [
      { hiddenTopics: ['t'] },
      { topics: [topic('__t')] },
      { scramUsers: [{ name: 'a', mechanism, iterations: 4096 }] },
      { scramUsers: undefined },
      { acls: [acl({ principal: 'Group:a' })] },
      { config: { 'super.users': null } },
      { config: { listeners: 'SASL_SSL://:9093', 'sasl.enabled.mechanisms': `GSSAPI,${mechanism}` } },
      { config: { listeners: 'SSL://:9093', 'ssl.client.auth': 'required' } },
    ]
    for (const source of sources) assert.ok(await isIncomplete(source), JSON.stringify(source))
  })
})

describe('access that an import may widen', () => {
  const two = {
    listeners: 'A://:9093,B://:9094',
    'listener.security.protocol.map': 'A:SASL_SSL,B:SASL_SSL',
    'sasl.enabled.mechanisms': 'PLAIN',
  }
  const flagged = async (source: Source): Promise<string[]> =>
    (await convert(source)).report
      .match(/MAY ALLOW MORE.*(\n +- .*)+/g)
      ?.join('\n')
      .match(/(?<= - ).*/g) ?? []

  it('is flagged for a password that Kafka refuses on one listener', async () => {
    const plainUsers = new Map<string, [string, string][]>([
      [
        'KafkaServer',
        [
          ['both', '1'],
          ['differs', '1'],
        ],
      ],
      [
        'b.KafkaServer',
        [
          ['both', '1'],
          ['differs', '2'],
          ['root', '1'],
        ],
      ],
    ])
    assert.deepEqual(await flagged({ config: { ...two, 'super.users': 'User:root' }, files: { plainUsers } }), [
      'root (a super user) on A',
      'differs on B',
    ])
    assert.deepEqual(
      await flagged({
        config: { ...two, 'listener.name.b.sasl.enabled.mechanisms': mechanism },
        files: { plainUsers, credentials: [await scram('scram')] },
      }),
      ['scram on A', 'both on B', 'differs on B'],
    )
  })

  it("leaves out the logins of the brokers' listener, and of one on localhost", async () => {
    const plainUsers = new Map<string, [string, string][]>([
      ['KafkaServer', [['app', '1']]],
      ['b.KafkaServer', [['broker', '1']]],
    ])
    for (const more of [
      { 'inter.broker.listener.name': 'B' },
      { listeners: 'A://:9093,B://[::1]:9094' },
    ] as Source['config'][]) {
      const { resources, report } = await convert({
        config: { ...two, 'super.users': 'User:broker', ...more },
        files: { plainUsers },
      })
      assert.deepEqual([resources.map(({ name }) => name), report.includes('MAY ALLOW')], [['app'], false])
    }
  })

  it('does not open a listener without a login to more clients', async () => {
    const open = (host: string, superUsers = 'User:ANONYMOUS'): Source => ({
      config: { ...two, listeners: `A://:9093,PLAINTEXT://${host}:9092`, 'super.users': superUsers },
    })
    assert.deepEqual((await convert(open('localhost'))).security, { plaintext: 'Disabled', authorization: 'Enforce' })
    assert.deepEqual(await Promise.all([open(''), open('10.0.0.1', ''), open('0.0.0.0', '')].map(flagged)), [
      ['PLAINTEXT'],
      ['PLAINTEXT'],
      [],
    ])
    const [cluster] = kubernetesManifests(
      await convert({ config: { listeners: 'PLAINTEXT://127.0.0.1:9093' } }),
      'kafka',
    ).manifests as Cluster[]
    assert.deepEqual(cluster?.spec.networkPolicy, { kafkaPeers: [], httpPeers: [] })
  })

  it('grants nothing to a subject that Java spells otherwise', async () => {
    const java = ['1.2.840.113549.1.9.1=#1603614062,CN=a', 'CN=a\\=b,O=c\\, d']
    const names = [...java, 'emailAddress=a@b,CN=a', 'CN=a,street=b', 'CN=a=b'].map((name) => `User:${name}`)
    const { resources, security } = await convert({
      config: { listeners: 'SSL://:9093', 'super.users': names.join(';') },
      acls: names.map((principal) => acl({ principal })),
    })
    assert.deepEqual(
      [resources.map(({ spec }) => 'principal' in spec && spec.principal), security?.superUsers],
      [java, names.slice(0, 2)],
    )
  })

  it('is flagged for hosts, trust stores, outdated files and brokers that differ', async () => {
    const denial = acl({ host: '10.0.0.1', ...DENY })
    assert.deepEqual(await flagged({ acls: [denial] }), [aclText(denial)])
    const mutual = {
      ...two,
      'listener.security.protocol.map': 'A:SSL,B:SSL',
      'listener.name.b.ssl.truststore.location': 'b.jks',
    }
    assert.deepEqual(await flagged({ config: mutual, files: { clientCa: 'PEM' } }), ['A', 'B'])
    const inline = 'listener.name.a.plain.sasl.jaas.config'
    assert.deepEqual(
      await flagged({
        config: { ...two, [inline]: null },
        dynamic: [inline],
        files: { plainUsers: new Map([[inline, []]]) },
      }),
      [inline],
    )
    assert.deepEqual(await flagged({ other: { 'ssl.client.auth': 'required' } }), ['ssl.client.auth'])
  })

  it('is flagged for plugins and for a certificate beside a password', async () => {
    const sasl = { listeners: 'SASL_SSL://:9093', 'sasl.enabled.mechanisms': mechanism }
    const builder = 'org.apache.kafka.common.security.authenticator.DefaultKafkaPrincipalBuilder'
    for (const [name, value, isWider] of [
      ['principal.builder.class', builder, false],
      ['listener.name.sasl_ssl.principal.builder.class', 'com.example.Builder', true],
      ['authorizer.class.name', 'com.example.Authorizer', true],
      ['listener.name.sasl_ssl.ssl.client.auth', 'REQUIRED', true],
      ['listener.name.sasl_ssl.ssl.client.auth', null, true],
      ['create.topic.policy.class.name', 'com.example.Policy', true],
      ['max.connections.per.ip.overrides', '192.0.2.1:0', true],
      ['ssl.enabled.protocols', 'TLSv1.3', true],
      ['ssl.enabled.protocols', 'TLSv1.2,TLSv1.3', false],
      ['ssl.cipher.suites', '', false],
    ] as const) {
      const { report } = await convert({ config: { ...sasl, [name]: value } })
      assert.equal(report.includes('MAY ALLOW MORE'), isWider, name)
    }
  })
})
