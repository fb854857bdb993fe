/** What is copied from Kafka, and that it stays exact through kills, reassignment and recovery. */
import assert from 'node:assert/strict'
import { rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { sleep } from '../../common/testing/wait.ts'
import { LOCAL_NAMESPACE } from '../../crds/types/resource.ts'
import { FEW_PARTITIONS } from '../ecosystem/world.ts'
import { allCodecs } from '../interop/client.ts'
import { Cluster } from '../robustness/cluster.ts'
import { RemoteStore } from '../robustness/remote-store.ts'
import { BROKER_CONFIG as TIERING_CONFIG } from '../tiering/tiered-topic.ts'
import { type Client, numbered, READ_COMMITTED, type ReadRecord, until, untilEqual, values } from './client.ts'
import { connect, defer, newDirectory, sourceKafka } from './hooks.ts'
import { Ottla } from './ottla.ts'
import { IS_OLD_KAFKA } from './source-kafka.ts'

const PARTITIONS = 3
const COMPACTED = { 'cleanup.policy': 'compact', 'segment.ms': 200, 'min.cleanable.dirty.ratio': 0 }
const NO_MORE_COMPACTION = { 'min.compaction.lag.ms': 86_400_000 }
const THREE_BROKERS = {
  ...FEW_PARTITIONS,
  'default.replication.factor': '3',
  'offsets.topic.replication.factor': '3',
  'min.insync.replicas': '2',
  'broker.heartbeat.interval.ms': '500',
  'broker.session.timeout.ms': '4000',
  'log.cleaner.backoff.ms': '500',
}
const PLAIN = 'kills-plain'
/** Has holes before the copy begins, and is not cleaned afterwards, so that both sides must be equal. */
const COMPACTED_ONCE = 'kills-compacted'
/** Both sides clean it all the time, each at its own pace. */
const COMPACTING = 'kills-compacting'
const TRANSACTIONAL = 'kills-transactional'

/** Each round writes every codec, overwrites and deletes keys, and interleaves a committed and an aborted transaction. */
class Load {
  readonly #kafka: Client
  round = 0

  constructor(kafka: Client) {
    this.#kafka = kafka
  }

  async write(): Promise<void> {
    const kafka = this.#kafka
    const round = this.round++
    const codec = allCodecs[round % allCodecs.length] ?? 'none'
    await kafka.send(PLAIN, numbered(`${round} ${'x'.repeat(500)}`, 300, PARTITIONS), { 'compression.type': codec })
    const updates = numbered(String(round), 30, PARTITIONS).map(({ partition, value }, index) => {
      return { partition, key: `key-${(7 * round + index) % 50}`, value: (round + index) % 11 === 0 ? null : value }
    })
    for (const topic of [COMPACTED_ONCE, COMPACTING]) await kafka.send(topic, updates)
    await kafka.begin('kept', TRANSACTIONAL, numbered(`committed ${round}`, 6, PARTITIONS))
    await kafka.begin('dropped', TRANSACTIONAL, numbered(`aborted ${round}`, 6, PARTITIONS))
    await kafka.end('kept', 'commit')
    await kafka.end('dropped', 'abort')
  }

  /** Keeps writing until `fault` has run. */
  async during(fault: () => Promise<unknown>): Promise<void> {
    const done = new AbortController()
    const writeAll = async (): Promise<void> => {
      while (!done.signal.aborted) await this.write()
    }
    await Promise.all([writeAll(), fault().finally(() => done.abort())])
  }
}

function latestByKey(records: readonly ReadRecord[]): Map<string, ReadRecord> {
  return new Map(records.map((record) => [`${record.partition} ${String(record.key)}`, record]))
}

async function startProcesses(): Promise<Cluster> {
  const directory = newDirectory('processes')
  const cluster = await Cluster.start(directory, THREE_BROKERS, false)
  defer(async () => {
    writeFileSync(join(directory, 'brokers.log'), cluster.describe())
    await cluster.abandon()
  })
  return cluster
}

describe('records', () => {
  it('of plain, compacted and transactional topics are equal at each offset after kills on both sides', async () => {
    const kafka = await sourceKafka()
    const source = kafka.client
    for (const topic of [PLAIN, TRANSACTIONAL]) await source.createTopic(topic, PARTITIONS)
    for (const topic of [COMPACTED_ONCE, COMPACTING]) await source.createTopic(topic, PARTITIONS, COMPACTED)
    const load = new Load(source)
    await until('Kafka to compact', async () => {
      await load.write()
      return (await source.read(COMPACTED_ONCE)).length < (30 * load.round) / 2
    })
    await source.configure(COMPACTED_ONCE, NO_MORE_COMPACTION)

    const cluster = await startProcesses()
    const ottla = connect(cluster.bootstrap)
    const store = new RemoteStore(cluster.storePort)
    defer(() => store.close())
    await new Promise((resolve) => store.watch('ClusterState', resolve))
    const spec = { source: { bootstrapServers: [source.bootstrap], tls: false }, topics: ['kills-*'] }
    await store.create({ kind: 'Mirror', metadata: { name: 'kafka', namespace: LOCAL_NAMESPACE }, spec })
    await ottla.untilCopied(source, PLAIN)

    for (const broker of cluster.brokers) {
      await load.during(async () => {
        await sleep(500)
        await broker.kill()
        await sleep(500)
      })
      await ottla.untilCopied(source, TRANSACTIONAL)
      await broker.start()
      await until(`${broker.name} to be in sync`, async () => {
        const partitions = await Promise.all([PLAIN, TRANSACTIONAL].map((topic) => ottla.replicas(topic)))
        return partitions.flat().every(({ isr }) => isr.length === cluster.brokers.length)
      })
    }
    await load.during(async () => {
      await sleep(500)
      await kafka.broker.kill()
      await kafka.start()
    })
    await load.during(async () => {
      await sleep(500)
      await Promise.all([kafka.broker, cluster.operator, ...cluster.brokers].map((each) => each.kill()))
      await Promise.all([kafka.start(), cluster.heal()])
    })
    await load.write()
    await source.begin('kept', TRANSACTIONAL, numbered('open', 3, PARTITIONS))

    assert.equal((await ottla.untilCopied(source, PLAIN)).length, 300 * load.round)
    await ottla.untilCopied(source, COMPACTED_ONCE)
    assert.equal((await ottla.untilCopied(source, TRANSACTIONAL)).length, 12 * load.round + 3)
    assert.equal((await ottla.untilCopied(source, TRANSACTIONAL, READ_COMMITTED)).length, 6 * load.round)
    const latest = latestByKey(await source.read(COMPACTING))
    await untilEqual('the latest records', async () => latestByKey(await ottla.read(COMPACTING)), latest)
    await source.end('kept', 'commit')
    assert.equal((await ottla.untilCopied(source, TRANSACTIONAL, READ_COMMITTED)).length, 6 * load.round + 3)
  })

  it('are read-only, while topics, partitions, configs and the log start follow the source', async () => {
    const kafka = await sourceKafka()
    const source = kafka.client
    const config = { 'retention.ms': '123456789', 'flush.messages': '10000', 'message.timestamp.type': 'LogAppendTime' }
    for (const topic of ['follow-a', 'follow-taken', 'unmatched']) await source.createTopic(topic, 1, config)
    for (const topic of ['follow-a', 'follow-taken']) await source.send(topic, numbered('first', 10))
    await source.deleteRecords('follow-a', 2)
    const ottla = await Ottla.start({ config: { 'log.retention.ms': '60000' } })
    const { client } = ottla
    await client.createTopic('follow-taken')
    await client.send('follow-taken', numbered('local', 1))
    ottla.mirror({ name: 'kafka', source: kafka.login(), topics: ['follow-*'] })
    await client.untilCopied(source, 'follow-a')
    const futureLimit = { 'message.timestamp.after.max.ms': IS_OLD_KAFKA ? '9223372036854775807' : '3600000' }
    assert.partialDeepStrictEqual(await client.config('follow-a'), { ...config, ...futureLimit, 'flush.messages': '1' })
    await assert.rejects(client.send('follow-a', numbered('refused', 1)), /PolicyViolation/)
    await assert.rejects(client.deleteRecords('follow-a', 5), /PolicyViolation/)
    await assert.rejects(client.addPartitions('follow-a', 5), /PolicyViolation/)

    await source.createTopic('follow-b')
    await source.send('follow-b', numbered('later', 3))
    await source.addPartitions('follow-a', 2)
    await source.send('follow-a', numbered('second', 10, 2), { 'client.id': 'fresh-metadata' })
    await source.deleteRecords('follow-a', 7)
    await source.configure('follow-a', { 'retention.ms': '987654321' })
    for (const topic of ['follow-a', 'follow-b']) await client.untilCopied(source, topic)
    assert.equal(await client.offset('follow-a', 'earliest'), 7)
    await untilEqual('the retention', async () => (await client.config('follow-a'))['retention.ms'], '987654321')
    const kafkaDefault = (await source.config('follow-b'))['retention.ms']
    assert.equal((await client.config('follow-b'))['retention.ms'], kafkaDefault)
    assert.deepEqual((await client.topics()).toSorted(), ['follow-a', 'follow-b', 'follow-taken'])
    await ottla.untilProblem('kafka', 'NameConflict', 'follow-taken')
    assert.deepEqual(values(await client.read('follow-taken')), ['local-0'])
  })

  it('are still copied after a reassignment, and after a recovery from the volumes', async () => {
    const kafka = await sourceKafka()
    const source = kafka.client
    const topic = 'moved'
    await source.createTopic(topic)
    await source.send(topic, numbered('first', 100))
    const ottla = await Ottla.start({ brokers: 2 })
    const { client } = ottla
    ottla.mirror({ name: 'kafka', source: kafka.login(), topics: [topic] })
    await client.untilCopied(source, topic)

    const other = 1 - ((await client.replicas(topic))[0]?.leader ?? 0)
    await client.reassign(topic, 0, [other])
    await source.send(topic, numbered('second', 100))
    await untilEqual('the replicas', () => client.replicas(topic), [{ leader: other, replicas: [other], isr: [other] }])
    await source.send(topic, numbered('third', 100))
    await client.untilCopied(source, topic)

    await ottla.process.stop()
    rmSync(join(ottla.directory, 'data', 'metadata'), { recursive: true })
    await source.send(topic, numbered('fourth', 100))
    await ottla.restart()
    await assert.rejects(client.send(topic, numbered('refused', 1)), /PolicyViolation/)
    assert.equal((await client.untilCopied(source, topic)).length, 400)
  })

  it('leave the volumes for tiered storage, and are still copied after a restart', async () => {
    const kafka = await sourceKafka()
    const source = kafka.client
    const topic = 'tiered'
    const large = (prefix: string): Promise<unknown> => source.send(topic, numbered(prefix.repeat(100_000), 50))
    await source.createTopic(topic, 1, { 'segment.bytes': 1024 * 1024 })
    await large('a')
    const ottla = await Ottla.start({ config: TIERING_CONFIG, settings: { tieredStorageDir: newDirectory('bucket') } })
    const { client } = ottla
    const config = { 'remote.storage.enable': 'true', 'local.retention.bytes': '1' }
    ottla.mirror({ name: 'kafka', source: kafka.login(), topics: [topic], config })
    await client.untilExists(topic)
    const untilOffloaded = (offset: number): Promise<unknown> =>
      until('old segments to leave the volume', async () => (await client.offset(topic, 'earliestLocal')) >= offset)
    await untilOffloaded(40)

    await ottla.process.kill()
    await large('b')
    await ottla.restart()
    await untilOffloaded(90)
    assert.equal((await client.untilCopied(source, topic)).length, 100)
    await source.deleteRecords(topic, 25)
    await untilEqual('the log start', () => client.offset(topic, 'earliest'), 25)
  })
})
