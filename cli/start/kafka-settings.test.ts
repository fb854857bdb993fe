import assert from 'node:assert/strict'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { hostname, tmpdir } from 'node:os'
import { join } from 'node:path'
import { parse } from 'yaml'
import { authority } from '../../crds/rules/authority.ts'
import { anyAddress } from '../shared/any-address.ts'
import type { Environment } from './kafka-environment.ts'
import { listenersOfBroker, localPeerAddress } from './listeners.ts'
import type { StartOptions } from './start-options.ts'
import { parseStartOptions } from './testing/parse-start-options.ts'

const TWO = '--set listener.security.protocol.map=A:PLAINTEXT,b:plaintext --set listeners=a://x:10,B://y:11'
const ANY = anyAddress()

async function optionsOf(line: string, environment: Environment = {}): Promise<StartOptions> {
  return await parseStartOptions(line.split(' '), environment)
}

function addressesOf({ listeners }: StartOptions): string[] {
  return listenersOfBroker(
    listeners,
    0,
    listeners.map(({ port }) => port),
  ).map(({ name, host, port, advertised }) => `${name} ${host} ${port} ${authority(advertised)}`)
}

describe("Kafka's settings in ottla start", () => {
  let directory: string
  beforeEach(() => {
    directory = mkdtempSync(join(tmpdir(), 'ottla-settings-'))
  })
  afterEach(() => rmSync(directory, { recursive: true }))

  function write(name: string, content: string | Buffer): string {
    writeFileSync(join(directory, name), content)
    return join(directory, name)
  }

  const properties = '# é\nlog.dirs = /srv/é \ncompression.type: ZSTD\nlog.cleanup.policy=\\\n  Compact,\\\n  delete\n'
  const yaml =
    'dataDir: /srv/é\nlogLevel: INFO\nconfig:\n  compression.type: Zstd\n  log.cleanup.policy: [COMPACT, delete]\n'
  for (const [name, text] of Object.entries({
    'server.properties': properties,
    'kafka.conf': properties,
    'a.yaml': yaml,
  })) {
    it(`reads ${name} with any line ending, byte order mark and letter case`, async () => {
      const expected = await optionsOf(
        '--data-dir /srv/é --set compression.type=zstd --set log.cleanup.policy=compact,delete',
      )
      const windows = `\uFEFF${text.replaceAll('\n', '\r\n')}`
      for (const content of [
        text,
        windows,
        Buffer.from(windows, 'utf16le'),
        Buffer.from(windows, 'utf16le').swap16(),
      ]) {
        const { mirrorKeys, ...options } = await optionsOf(write(name, content))
        assert.deepEqual(options, expected)
      }
    })
  }

  it('reports all problems, each with its origin', async () => {
    const path = write('server.properties', '# a\n\nauthorizer.class.nam=A\nlog.dirs=/a,/b\n')
    await assert.rejects(optionsOf(`${path} --container --port x`, { KAFKA_NUM_PARTITIONS: 'y' }), {
      message: [
        '4 problems in the configuration:',
        "--port must be a whole number from 0 to 65535, not 'x'",
        `${path}:4: log.dirs must name one directory; several are not supported`,
        `${path}:3: Unknown broker config name: authorizer.class.nam (did you mean authorizer.class.name?)`,
        'KAFKA_NUM_PARTITIONS: Invalid value y for configuration num.partitions: Not a number of type INT',
      ].join('\n  '),
    })
    await assert.rejects(
      optionsOf(write('a.yaml', 'logLevel: loud\ndata-dir: x')),
      /mean dataDir\?\)\n.*a\.yaml: logLevel must/,
    )
  })

  it('reads the same value from UTF-8 and from Latin-1', async () => {
    for (const encoding of ['utf8', 'latin1'] as const)
      await assert.rejects(optionsOf(write('a.properties', Buffer.from('num.partitions=é', encoding))), /value é for/)
  })

  it("refuses Kafka's own data, a huge file and an unknown encoding", async () => {
    write('meta.properties', 'version=1')
    await assert.rejects(optionsOf(`--set log.dirs=${directory}`), /is a Kafka log directory/)
    await assert.rejects(optionsOf(`--data-dir ${directory}`), /--data-dir is a Kafka log directory/)
    await assert.rejects(optionsOf(write('a.yaml', '#'.repeat(2 ** 20 + 1))), /larger than 1 MiB/)
    await assert.rejects(
      optionsOf(write('a.properties', Buffer.from(`\xef\xbb\xbf${properties}`, 'latin1'))),
      /:2: log.dirs is not UTF-8/,
    )
  })

  for (const [line, ...expected] of [
    ['--advertised-host k:19092', 'PLAINTEXT 127.0.0.1 9092 k:19092'],
    ['--host [::1]', 'PLAINTEXT ::1 9092 [::1]:9092'],
    ['--set advertised.host.name=fd00::1 --set advertised.port=5', 'PLAINTEXT 127.0.0.1 9092 [fd00::1]:5'],
    ['--advertised-host [::1]:5', 'PLAINTEXT 127.0.0.1 9092 [::1]:5'],
    ['--advertised-host fd00::1:5', 'PLAINTEXT 127.0.0.1 9092 [fd00::1:5]:9092'],
    ['--port 5 --set advertised.listeners=PLAINTEXT://k:9092', 'PLAINTEXT 127.0.0.1 5 k:9092'],
    ['--set listeners=PLAINTEXT://:5', `PLAINTEXT ${ANY} 5 ${hostname()}:5`],
    ['--container', `PLAINTEXT ${ANY} 9092 localhost:9092`],
    [`${TWO} --set advertised.listeners=B://k:7`, 'A x 10 x:10', 'B y 11 k:7'],
  ] as const) {
    it(`binds and advertises ${line}`, async () => assert.deepEqual(addressesOf(await optionsOf(line)), expected))
  }

  for (const [line, message] of [
    ['--host [::]', /would advertise ::,/],
    ['--host localhost:9092', /--host must be .* without a port/],
    ['--advertised-host k:99999', /HOST:PORT to connect to/],
    ['--set listeners=localhost:9092', /takes NAME:\/\/HOST:PORT/],
    ['--set listeners=SASL_SSL://:1', /leaves listener SASL_SSL no mechanism/],
    ['--set listener.security.protocol.map=PLAINTEXT:SSL', /PLAINTEXT has TLS, but ssl\.keystore\.location/],
    ['--set listeners=SECURE://:1', /SECURE without a protocol/],
    ['--set listeners=PLAINTEXT://0.0.0.0:1', /would advertise 0\.0\.0\.0/],
    ['--set advertised.listeners=SSL://k:1', /names SSL, but listeners has only PLAINTEXT/],
    ['--set listeners=C://:1 --set controller.listener.names=c', /no listener for clients/],
    ['--set controller.quorum.voters=1@a:1,2@b:1', /separate cluster/],
    ['--set log.dirs=/a --data-dir /b', /set only one/],
    [`${TWO} --port 5`, /set only one/],
    [`${TWO},A://x:20`, /name A twice/],
    [`${TWO},PLAINTEXT://x:12 --brokers 3`, /at least 3 apart/],
  ] as const) {
    it(`refuses ${line}`, () => assert.rejects(optionsOf(line), message))
  }

  it('takes flags over variables over the file', async () => {
    const path = write(
      's.properties',
      'listeners=PLAINTEXT://x:1\nadvertised.listeners=PLAINTEXT://k:1\nlog.dirs=/a\nnum.partitions=1',
    )
    const options = await optionsOf(`${path} --container --host y --port 2 --data-dir /c`, {
      KAFKA_LOG_DIRS: '/b',
      KAFKA_NUM_PARTITIONS: '2',
    })
    assert.deepEqual(
      [addressesOf(options), options.dataDir, options.config],
      [['PLAINTEXT y 2 k:2'], '/c', { 'num.partitions': '2' }],
    )
  })

  it('replicates over bound ports when others are advertised', async () => {
    const { listeners } = await optionsOf('--brokers 3 --advertised-host k:19092')
    const advertised = listenersOfBroker(listeners, 2, [9094])[0]?.advertised
    assert.deepEqual(advertised, { host: 'k', port: 19094 })
    assert.deepEqual(localPeerAddress(listeners, advertised), { host: '127.0.0.1', port: 9094 })
  })

  it('takes the environment of the example compose file, only with --container', async () => {
    const text = readFileSync(new URL('../../examples/compose/compose.yml', import.meta.url), 'utf8')
    const { environment } = (parse(text) as { services: { kafka: { environment: Environment } } }).services.kafka
    const options = await optionsOf('--container', {
      ...environment,
      KAFKA_HEAP_OPTS: '-Xmx1G',
      KAFKA_LOG4J_ROOT_LOGLEVEL: 'WARN',
    })
    assert.deepEqual(addressesOf(options), [`DOCKER ${ANY} 19092 kafka:19092`, `HOST ${ANY} 9092 localhost:9092`])
    assert.deepEqual([options.logLevel, options.config], ['warn', { 'group.initial.rebalance.delay.ms': '0' }])
    assert.match(options.warning ?? '', /KAFKA_HEAP_OPTS.*node\.id.*process\.roles/)
    assert.deepEqual(await optionsOf('--brokers 1', environment), await optionsOf('--brokers 1'))
  })

  it("warns about applications' broker addresses, which resemble broker.id", async () => {
    for (const name of ['KAFKA_BROKERS', 'KAFKA_BROKER_URL', 'KAFKA_BROKER_HOST', 'KAFKA_BROKER_LIST']) {
      assert.match((await optionsOf('--container', { [name]: 'kafka:9092' })).warning ?? '', /not a broker config/)
    }
  })

  it('skips the variables of Kubernetes Services', async () => {
    const links = {
      KAFKA_PORT: 'tcp://192.0.2.1:9092',
      KAFKA_PORT_9092_TCP_ADDR: '192.0.2.1',
      KAFKA_SERVICE_HOST: '192.0.2.1',
      KAFKA_SSL_SERVICE_PORT_CLIENTS: '9093',
    }
    assert.deepEqual(await optionsOf('--container', links), await optionsOf('--container'))
  })

  it('ignores an unknown key with a warning, whatever its source', async () => {
    for (const [name, reason] of [
      ['num.partition', /did you mean num\.partitions/],
      ['max.message.bytes', /did you mean message\.max\.bytes/],
      ['some.vendor.key', /not a broker config/],
      ['confluent.support.metrics.enable', /Confluent's extensions/],
      ['sasl.enabled.mechanisms', /no listener uses it/],
    ] as const) {
      const variable = name.toUpperCase().replaceAll('.', '_')
      for (const { config, warning = '', security } of [
        await optionsOf(`--set ${name}=1`),
        await optionsOf(write('a.properties', `${name}=1`)),
        await optionsOf(write('a.yaml', `config: { ${name}: 1 }`)),
        await optionsOf('--container', { [`KAFKA_${variable}`]: '1' }),
        await optionsOf('--container', { [`KAFKA_CFG_${variable}`]: '1' }),
      ]) {
        assert.deepEqual([config, security], [{}, undefined])
        assert.match(warning, reason)
      }
    }
  })

  it('refuses a misspelt listener config only if it is secured, and caps a batch limit that no request reaches', async () => {
    await assert.rejects(optionsOf('--set listener=SASL_SSL://:1'), /did you mean listeners/)
    const { config, warning = '' } = await optionsOf('--set listener=PLAINTEXT://:1 --set message.max.bytes=200000000')
    assert.deepEqual(config, { 'message.max.bytes': '104857600' })
    assert.match(warning, /did you mean listeners.*raise socket\.request\.max\.bytes/)
  })

  it('does not quote a stray line, which may be part of a key', async () => {
    const { warning = '' } = await optionsOf(write('a.properties', 'num.partitions=1\nMIIEvQIBADANBgkq\n'))
    assert.match(warning, /^Ignored Kafka settings: \S+a\.properties:2 \(not a broker config\)$/)
  })

  const MAP = { KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: 'A:PLAINTEXT,B:PLAINTEXT' }
  const mapped = { KAFKA_ADVERTISED_LISTENERS: 'PLAINTEXT://k:29092' }
  for (const [line, environment, ...expected] of [
    ['--container', mapped, `PLAINTEXT ${ANY} 9092 k:29092`],
    ['--container --port 5', mapped, `PLAINTEXT ${ANY} 5 k:29092`],
    ['--container', { ...MAP, KAFKA_ADVERTISED_LISTENERS: 'A://k:1,B://l:2' }, `A ${ANY} 1 k:1`, `B ${ANY} 2 l:2`],
    ['--container', { KAFKA_CFG_ADVERTISED_LISTENERS: 'PLAINTEXT://k:29092' }, `PLAINTEXT ${ANY} 9092 k:29092`],
    [
      '--container',
      { KAFKA_CFG_LISTENERS: 'PLAINTEXT://x:1,CONTROLLER://:2', KAFKA_LISTENERS: 'y' },
      'PLAINTEXT x 1 x:1',
    ],
    ['--container', { KAFKA_ADVERTISED_HOST_NAME: 'k', KAFKA_ADVERTISED_PORT: '7' }, `PLAINTEXT ${ANY} 9092 k:7`],
    ['--container', { KAFKA_ADVERTISED_HOST_NAME: '0.0.0.0' }, `PLAINTEXT ${ANY} 9092 localhost:9092`],
  ] as const) {
    it(`derives listeners for ${line} from ${JSON.stringify(environment)}`, async () =>
      assert.deepEqual(addressesOf(await optionsOf(line, environment)), expected))
  }

  for (const [advertised, flags, ...expected] of [
    [29092, '--brokers 2', '9092,29092 k:29092', '9093,29093 k:29093'],
    [29092, '--set listeners=PLAINTEXT://:1', '1 k:29092'],
    [8080, '--brokers 1', '9092 k:8080'],
    [8081, '--brokers 2', '9092 k:8081', '9093 k:8082'],
    [8080, '--http-port 1', '9092,8080 k:8080'],
    [8443, 'secured', '9092 k:8443'],
    [9093, 'secured', '9092 k:9093'],
    [9094, '--brokers 3', '9094,9092 k:9094', '9095,9093 k:9095', '9096 k:9096'],
    [9094, '--brokers 3 --port 9092', '9092 k:9094', '9093 k:9095', '9094 k:9096'],
    [9091, '--brokers 2', '9091 k:9091', '9092 k:9092'],
  ] as const) {
    it(`binds the default port and the advertised ${advertised} where they are free, with ${flags}`, async () => {
      const secured =
        'security: {plaintext: Enabled}\nlisteners: [{name: A, port: 9093, tls: {}, authentication: [MTLS]}]'
      const { listeners, brokers } = await optionsOf(
        `--container ${flags === 'secured' ? write('secured.yaml', secured) : flags}`,
        { KAFKA_ADVERTISED_LISTENERS: `PLAINTEXT://k:${advertised}` },
      )
      const bound = Array.from({ length: brokers }, (_, brokerId) =>
        listenersOfBroker(listeners, brokerId, [(listeners[0]?.port ?? 0) + brokerId]),
      )
      assert.deepEqual(
        bound.flat().map((each) => `${[each.port, each.secondPort ?? []].flat().join()} ${authority(each.advertised)}`),
        expected,
      )
    })
  }

  it('warns if a port could belong to either of two brokers', async () => {
    const { warning } = await optionsOf('--container --brokers 3', { KAFKA_ADVERTISED_LISTENERS: 'PLAINTEXT://k:9094' })
    assert.match(warning ?? '', /brokers listen on their advertised ports, 9094 to 9096.*add --port 9092/)
    assert.equal((await optionsOf('--container --brokers 3', mapped)).warning, undefined)
  })

  it('serves no derived listener with less than its protocol', async () => {
    await assert.rejects(
      optionsOf('--container', { KAFKA_ADVERTISED_LISTENERS: 'SSL://k:1' }),
      /ssl\.keystore\.location/,
    )
    await assert.rejects(optionsOf('--container', { KAFKA_ADVERTISED_LISTENERS: 'A://k:1' }), /A without a protocol/)
  })

  it('reads KAFKA_CREATE_TOPICS, and warns of a bad entry', async () => {
    const topicsOf = ({ topics }: StartOptions): string[] =>
      topics.map((each) =>
        [each.name, each.partitions, each.replicationFactor, ...Object.values(each.configs)].join(' '),
      )
    const options = await optionsOf('--container', { KAFKA_CREATE_TOPICS: '"a:3:1, b:1:1:compact,\nc,d:x"' })
    assert.deepEqual(topicsOf(options), ['a 3 1', 'b 1 1 compact', 'c -1 -1'])
    assert.match(options.warning ?? '', /'d:x' \(KAFKA_CREATE_TOPICS takes/)
    const separated = { KAFKA_CREATE_TOPICS: 'a:1:1:compact,delete;b:2', KAFKA_CREATE_TOPICS_SEPARATOR: ';' }
    assert.deepEqual(topicsOf(await optionsOf('--container', separated)), ['a 1 1 compact,delete', 'b 2 -1'])
  })
})
