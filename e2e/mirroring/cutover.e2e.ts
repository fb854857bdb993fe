/** The commands around a promotion: `verify`, `promote --dry-run` and `--quiet-time`. */
import assert from 'node:assert/strict'
import { sleep } from '../../common/testing/wait.ts'
import { QUIET_MS } from '../../crds/types/mirror.ts'
import { ZooKeeperKafka } from '../kafka/zookeeper-kafka.ts'
import { numbered, READ_COMMITTED, until, type Client } from './client.ts'
import { connect, defer, newDirectory, sourceKafka } from './hooks.ts'
import { Ottla } from './ottla.ts'

const COMPACTED = { 'cleanup.policy': 'compact', 'segment.ms': 200, 'min.cleanable.dirty.ratio': 0 }

function verify(ottla: Ottla, source: Client, ...args: string[]): Promise<string> {
  return ottla.run(
    'mirror',
    'verify',
    'kafka',
    '-b',
    ottla.client.bootstrap,
    '--source-bootstrap-server',
    source.bootstrap,
    ...args,
  )
}

function untilBlocked(ottla: Ottla, expected: RegExp): Promise<unknown> {
  const failure = (): Promise<string> =>
    ottla.run('mirror', 'promote', 'kafka', '--all', '--dry-run', '--quiet-time', '3600').then(() => '', String)
  return until(`a dry run to fail with ${expected}`, async () => expected.test(await failure()))
}

/** Repeats `write` until the returned function is called. */
function startLoad(write: (round: number) => Promise<unknown>): () => Promise<void> {
  const stopped = new AbortController()
  const writeAll = async (): Promise<void> => {
    for (let round = 0; !stopped.signal.aborted; round++) await Promise.all([write(round), sleep(300)])
  }
  const writing = writeAll()
  const stop = (): Promise<void> => {
    stopped.abort()
    return writing
  }
  defer(stop)
  return stop
}

/** Call it as the producers stop. */
async function cutOver(ottla: Ottla, topics: readonly string[]): Promise<string> {
  const startMs = performance.now()
  const output = await ottla.promote('kafka', topics, '--quiet-time', '2', '--summary')
  const seconds = (performance.now() - startMs) / 1000
  console.log(`      ${topics.length} topics were promoted ${seconds.toFixed(1)} s after the last write`)
  assert.ok(seconds >= 2 && seconds < QUIET_MS / 1000, output)
  return output
}

describe('a promotion with a short cutover', () => {
  it('is checked under load, and reports a late write', async () => {
    const kafka = await sourceKafka()
    const source = kafka.client
    const [orders, table] = ['cutover-orders', 'cutover-table']
    await source.createTopic(orders, 3, { 'unclean.leader.election.enable': true })
    await source.createTopic(table, 3, COMPACTED)
    const ottla = await Ottla.start({ brokers: 3 })
    const config = { 'min.compaction.lag.ms': '86400000' }
    ottla.mirror({ name: 'kafka', source: kafka.login(), topics: ['cutover-*'], groups: ['cutover'], config })
    const stopLoad = startLoad(async (round) => {
      await source.begin('load', orders, numbered(`${round} ${'x'.repeat(100)}`, 30, 3))
      await source.end('load', round % 3 === 1 ? 'abort' : 'commit')
      const updates = numbered(String(round), 30, 3).map((each, index) => ({
        ...each,
        key: `key-${(round + index) % 40}`,
        ...(index === 7 && { value: null }),
      }))
      await source.send(table, updates, { 'compression.type': 'zstd' })
    })
    await until('Kafka to compact', async () => ((await source.read(table))[0]?.offset ?? 0) > 0)
    await source.begin('hanging', orders, [{ partition: 2, value: 'open' }])
    await untilBlocked(
      ottla,
      /orders: unclean.leader.election.enable is true on the source, and false here.*producer \d+ in partition 2 /s,
    )
    await until('Kafka to compact what was copied', async () =>
      /compaction has removed.*behind an open transaction\n2 of 2 topics are equal/s.test(await verify(ottla, source)),
    )
    assert.match(await verify(ottla, source, '--sample', '20'), /2 of 2 topics are equal in the sample/)
    await assert.rejects(verify(ottla, ottla.client), /lead to the same cluster/)
    await source.end('hanging', 'commit')
    await source.consume(orders, 'cutover', 7, { 'auto.offset.reset': 'earliest' })

    await stopLoad()
    await cutOver(ottla, [orders, table])
    assert.deepEqual(await ottla.client.groupOffsets('cutover'), await source.groupOffsets('cutover'))
    const { length } = await ottla.client.untilCopied(source, orders, READ_COMMITTED)
    await ottla.client.send(orders, numbered('local', 1))
    const startMs = performance.now()
    const valueBytesIn3s = String(Math.ceil((100 * length) / 3))
    assert.match(
      await verify(ottla, source, orders, '--max-bytes-per-second', valueBytesIn3s),
      new RegExp(`Records: ${length} equal, 0 different`),
    )
    assert.ok(performance.now() - startMs > 2500)

    const [first, second] = await source.send(orders, numbered('late', 2, 2))
    await ottla.untilProblem('kafka', 'SourceAdvanced', orders)
    await assert.rejects(ottla.promote('kafka', [orders]), /status 3.*SourceAdvanced/s)
    await assert.rejects(
      verify(ottla, source),
      new RegExp(
        `status 1.*partition 0, offset ${first}: the records differ.*partition 1, offset ${second}: the copy lacks`,
        's',
      ),
    )
  })

  it('summarizes 200 topics', async () => {
    const kafka = await sourceKafka()
    const source = kafka.client
    const topics = Array.from({ length: 200 }, (_, index) => `many-${index}`)
    await Promise.all(topics.map((topic) => source.createTopic(topic)))
    defer(async () => {
      for (const topic of topics) await source.deleteTopic(topic)
    })
    for (const topic of topics.slice(0, 10)) await source.send(topic, numbered(topic, 5))
    const ottla = await Ottla.start({ brokers: 3 })
    ottla.mirror({ name: 'kafka', source: kafka.login(), topics: ['many-*'], groups: ['many'] })
    await ottla.untilHealthy('kafka')
    await untilBlocked(ottla, /200 topics \(.*\): flush.messages is \d+ on the source, and 1 here/)
    assert.equal(await verify(ottla, source), '200 of 200 topics are equal. Records: 50 equal, 0 different.\n')
    assert.equal((await ottla.run('mirror', 'status')).match(/ Following /g)?.length, 200)
    await source.send('many-0', numbered('last', 1))
    assert.ok((await cutOver(ottla, topics)).split('\n').length < 20)
    assert.match(await ottla.run('mirror', 'status', '--summary'), /200 topics \(.*\) +Promoted +200 /)
  })

  it('works from Kafka 2.1, with all three message formats', async () => {
    const config = () => ({ 'log.cleaner.backoff.ms': '500' })
    const kafka = await ZooKeeperKafka.create({ directory: newDirectory('old-kafka'), release: '2.1', config })
    defer(() => kafka.close())
    await kafka.start()
    const source = connect(kafka.bootstrap)
    const formats = { v0: '0.9.0', v1: '0.10.2', v2: '2.1' }
    for (const [topic, format] of Object.entries(formats)) {
      const configs = Object.entries({ ...COMPACTED, 'segment.bytes': 2000, 'message.format.version': format }).flatMap(
        (each) => ['--config', each.join('=')],
      )
      await kafka.runTool('kafka.admin.TopicCommand', [
        '--zookeeper',
        kafka.zooKeeper,
        '--create',
        '--topic',
        topic,
        '--partitions=1',
        '--replication-factor=1',
        ...configs,
      ])
      const input = Array.from(
        { length: 1000 },
        (_, index) => `key-${index % 7 === 1 ? index : index % 50}\t${index}\n`,
      ).join('')
      await kafka.runTool(
        'kafka.tools.ConsoleProducer',
        [
          '--broker-list',
          kafka.bootstrap,
          '--topic',
          topic,
          '--property=parse.key=true',
          '--compression-codec=gzip',
          '--max-partition-memory-bytes=500',
        ],
        { input },
      )
      await until('Kafka to compact', async () => (await source.read(topic)).length < 1000)
    }
    await source.begin('old', 'v2', [{ partition: 0, key: 'open', value: 'open' }])
    const ottla = await Ottla.start()
    ottla.mirror({
      name: 'kafka',
      source: { bootstrapServers: [kafka.bootstrap], tls: false },
      topics: ['*'],
      groups: ['*'],
    })
    await ottla.untilHealthy('kafka')
    await untilBlocked(
      ottla,
      /message.format.version is set on the source.*v2: open transaction of producer \d+ in partition 0 from offset 1000/s,
    )
    assert.match(await verify(ottla, source, '--sample', '30'), /3 of 3 topics are equal in the sample/)
    await source.end('old', 'abort')
    await cutOver(ottla, Object.keys(formats))
    assert.match(await verify(ottla, source), /^(v\d: \d{3} records are equal\n){3}/)
    await source.send('v2', [{ partition: 0, key: 'late', value: 'late' }])
    await ottla.untilProblem('kafka', 'SourceAdvanced', 'v2')
    await assert.rejects(verify(ottla, source), /v2: partition 0, offset 1002: the copy lacks the record/)
  })
})
