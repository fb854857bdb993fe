/** What clients and Kafka's tools see of a tiered topic, on `ottla start`. */
import assert from 'node:assert/strict'
import { globSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { freePort } from '../../common/testing/net.ts'
import { runProgram, runProgramOk } from '../../common/testing/process.ts'
import type { WorkerClient } from '../interop/client.ts'
import { OttlaBroker } from '../lib/ottla-broker.ts'
import { world } from './hooks.ts'
import { BROKER_CONFIG, SMALL_SEGMENTS, TIERED, TieredTopic, timestampOf, until, VALUE_BYTES } from './tiered-topic.ts'

describe('a broker with --tiered-storage-dir', () => {
  let broker: OttlaBroker
  let bucket: string
  let java: WorkerClient
  let librdkafka: WorkerClient

  const start = (): Promise<unknown> => broker.start({ args: ['--tiered-storage-dir', bucket] })
  const run = async (tool: 'kafka-get-offsets' | 'kafka-delete-records' | 'kafka-configs', ...args: string[]) =>
    (await world().tools.runOk(tool, ['--bootstrap-server', broker.bootstrap, ...args])).stdout.trim()
  const untilObjects = async (topic: TieredTopic, count: number): Promise<unknown> => {
    const { topicId } = await topic.describe()
    return until(`${count} objects`, () => globSync(`*/${topicId}/0/*.log`, { cwd: bucket }).length === count)
  }

  /** One object for each segment of three records, and one segment on the volume. */
  async function offloadedTopic(name: string, segmentCount: number): Promise<TieredTopic> {
    const topic = await TieredTopic.create(java, name, TIERED)
    await topic.write(3 * segmentCount + 1)
    await topic.untilOffloaded()
    return topic
  }

  before(async () => {
    const port = await freePort(2)
    bucket = join(world().directory, 'bucket')
    broker = new OttlaBroker({ folder: join(world().directory, 'directory'), config: BROKER_CONFIG }, port, port + 1)
    await start()
    ;[java, librdkafka] = [world().startJava(broker.bootstrap), world().startLibrdkafka(broker.bootstrap)]
  })
  after(() => Promise.all([java.kill(), librdkafka.kill(), broker.stop()]))

  it('refuses another directory once records have left the volume', async () => {
    const topic = await offloadedTopic('moved', 2)
    await broker.stop()
    const args = ['--tiered-storage-dir', `${bucket}-typo`]
    await assert.rejects(broker.start({ args }), /moved-0 has moved records to tiered storage/)
    await broker.start({ args: [...args, '--allow-empty-tiered-storage'] })
    await broker.stop()
    await start()
    await topic.assertReads(librdkafka, 0)
  })

  it('serves records and time look-ups from both tiers, also after kill -9', async () => {
    const topic = await offloadedTopic('both', 4)
    await broker.kill()
    await start()
    for (const client of [java, librdkafka]) {
      await topic.assertReads(client, 0)
      await topic.assertReads(client, 7)
      for (const [at, offset] of [
        ['earliest', 0],
        [timestampOf(0) - 1, 0],
        [timestampOf(4), 4],
        [timestampOf(4) + 1, 5],
        [timestampOf(12), 12],
        [timestampOf(13), -1],
        ['maxTimestamp', 12],
      ] as const)
        assert.equal(await topic.offsetAt(at, client), offset, `${client.traits.name} at ${at}`)
    }
  })

  it("answers kafka-get-offsets' specs for the tiers", async () => {
    const topic = await offloadedTopic('specs', 2)
    const offsetOf = async (spec: string): Promise<number> =>
      Number((await run('kafka-get-offsets', '--topic', topic.name, '--time', spec)).split(':')[2])
    const [local, tiered, pending] = await Promise.all(
      ['earliest-local', 'latest-tiered', 'earliest-pending-upload'].map(offsetOf),
    )
    // An object may reach into the open segment. Nothing is pending then, and the tool prints no line.
    assert.deepEqual([local, tiered, pending], tiered === 6 ? [6, 6, NaN] : [6, 5, 6])
  })

  it('deletes records in the middle of an object, and then the objects', async () => {
    const topic = await offloadedTopic('deleted', 3)
    const file = join(world().directory, 'offsets.json')
    const deleteBefore = async (offset: number): Promise<void> => {
      writeFileSync(file, JSON.stringify({ version: 1, partitions: [{ topic: topic.name, partition: 0, offset }] }))
      assert.match(
        await run('kafka-delete-records', '--offset-json-file', file),
        new RegExp(`low_watermark: ${offset}`),
      )
    }
    await deleteBefore(4)
    assert.deepEqual([await topic.offsetAt('earliest'), await topic.offsetAt(timestampOf(0))], [4, 4])
    await topic.assertReads(librdkafka, 4)
    await assert.rejects(topic.assertReads(java, 3), /OffsetOutOfRangeException/)
    await deleteBefore(10)
    await untilObjects(topic, 0)
  })

  it('applies retention by size and by time to the bucket', async () => {
    const topic = await TieredTopic.create(java, 'retention', TIERED)
    for (let round = 0; round < 4; round++) {
      await topic.write(4)
      await topic.untilOffloaded()
    }
    await topic.alter('retention.bytes', String(8 * VALUE_BYTES))
    await until('retention by size', async () => (await topic.offsetAt('earliest')) > 0)
    const earliest = await topic.offsetAt('earliest')
    assert.ok(earliest <= 8, `${earliest}`)
    await topic.assertReads(java, 8)
    await topic.alter('retention.ms', '3600000')
    await until('retention by time', async () => (await topic.offsetAt('earliest')) === 16)
    await untilObjects(topic, 0)
  })

  it('turns tiering on for an existing topic, off, and on again', async () => {
    const topic = await TieredTopic.create(java, 'existing', SMALL_SEGMENTS)
    await topic.write(10)
    await topic.alter('remote.storage.enable', 'true')
    await topic.alter('local.retention.bytes', '1')
    await topic.untilOffloaded()
    await topic.assertReads(librdkafka, 0)
    await assert.rejects(topic.alter('remote.storage.enable', 'false'), { kafka: 'INVALID_CONFIG' })
    const off = 'remote.storage.enable=false,remote.log.delete.on.disable=true'
    await run('kafka-configs', '--alter', '--topic', topic.name, '--add-config', off)
    await untilObjects(topic, 0)
    assert.equal(await topic.offsetAt('earliest'), 9)
    await topic.write(6)
    await topic.assertReads(java, 9)
    await topic.alter('remote.storage.enable', 'true')
    await topic.untilOffloaded()
    await topic.assertReads(java, 9)
  })

  it('reports it, and loses nothing, when it is started once without the flag', async () => {
    const topic = await offloadedTopic('forgotten', 2)
    await broker.stop()
    await broker.start()
    assert.match(broker.logTail(), /tiered storage is not configured/)
    await topic.write(3)
    await topic.assertReads(librdkafka, 6)
    assert.equal(await topic.offsetAt('earliest'), 0)
    await broker.stop()
    await start()
    await topic.assertReads(java, 0)
  })
})

describe('a secured broker with a bucket', () => {
  it('serves tiered records over SASL_SSL, to those who may read them', async () => {
    const { directory, server, tools, kcat } = world()
    const folder = join(directory, 'secured')
    const port = await freePort(4)
    const broker = new OttlaBroker({ folder, config: BROKER_CONFIG }, port, port + 1)
    const [config, passwordFile, properties, ca] = [
      join(folder, 'ottla.yaml'),
      join(folder, 'password'),
      join(folder, 'client.properties'),
      join(folder, 'data/security/cluster-ca.crt'),
    ]
    writeFileSync(passwordFile, 'secret')
    writeFileSync(
      config,
      JSON.stringify({
        tieredStorage: server.settings({ prefix: 'secured' }),
        security: { authorization: 'Enforce', superUsers: ['User:admin'], httpsPort: port + 2 },
        listeners: [{ name: 'SECURE', port: port + 3, tls: {}, authentication: ['SCRAM-SHA-512'] }],
        users: ['admin', 'app'].map((name) => ({ name, passwordFile })),
      }),
    )
    const login = ['security.protocol=SASL_SSL', 'sasl.mechanism=SCRAM-SHA-512']
    const jaas = 'org.apache.kafka.common.security.scram.ScramLoginModule required username="admin" password="secret";'
    const trust = ['ssl.truststore.type=PEM', `ssl.truststore.location=${ca}`]
    writeFileSync(properties, [...login, ...trust, `sasl.jaas.config=${jaas}`].join('\n'))
    const javaArgs = ['--bootstrap-server', `127.0.0.1:${port + 3}`, '--command-config', properties, '--topic', 't']
    const kcatArgs = (user: string): string[] => [
      ...['-b', `127.0.0.1:${port + 3}`, '-t', 't', '-p', '0'],
      ...[...login, `ssl.ca.location=${ca}`, `sasl.username=${user}`, 'sasl.password=secret'].flatMap((x) => ['-X', x]),
    ]
    const input = Array.from({ length: 40 }, (_, index) => `${String(index).padEnd(100_000, '.')}\n`).join('')
    await broker.start({ args: ['--config', config] })
    try {
      const configs = Object.entries(TIERED).flatMap(([key, value]) => ['--config', `${key}=${value}`])
      await tools.runOk('kafka-topics', [...javaArgs, '--create', ...configs])
      await runProgramOk(kcat, ['-P', ...kcatArgs('admin')], { input })
      await until('a segment to leave the volume', async () =>
        /^t:0:[1-9]/.test((await tools.runOk('kafka-get-offsets', [...javaArgs, '--time', 'earliest-local'])).stdout),
      )
      assert.ok((await runProgramOk(kcat, ['-C', '-e', ...kcatArgs('admin')])).stdout === input)
      const fromStart = ['--partition', '0', '--offset', '0', '--max-messages', '40']
      assert.ok((await tools.runOk('kafka-console-consumer', [...javaArgs, ...fromStart])).stdout === input)
      const refused = await runProgram(kcat, ['-C', '-e', ...kcatArgs('app')])
      assert.match(refused.stderr, /authorization failed/)
      assert.equal(refused.stdout, '')
    } finally {
      await broker.stop()
    }
  })
})
