import assert from 'node:assert/strict'
import { systemClock } from '../../common/clock.ts'
import { ManualTime } from '../../common/testing/manual-time.ts'
import { waitFor } from '../../common/testing/wait.ts'
import { tieringMetrics } from '../metrics/tiering-metrics.ts'
import { encodeBatch } from '../protocol/records/encode-batch.ts'
import type { UnifiedLog } from '../storage/log/unified-log.ts'
import { ObjectStoreError } from '../storage/remote/object-store.ts'
import { MemoryObjectStore, type ObjectStoreCall } from '../storage/remote/testing/memory-object-store.ts'
import { write } from '../storage/testing/transaction-fixture.ts'
import { TestCluster } from '../testing/test-cluster.ts'
import { ReadGate } from './api/read-gate.ts'
import { readRecords } from './api/records.ts'
import { describeTopic } from './api/topics.ts'
import type { ApiSources } from './web-sources.ts'

const CONFIG = { 'remote.log.manager.task.interval.ms': '10', 'log.retention.check.interval.ms': '20' }
const TIERED = {
  'remote.storage.enable': 'true',
  'segment.bytes': '1048576',
  'local.retention.bytes': '1',
  'retention.ms': '-1',
}
const TIMESTAMP = 1_700_000_000_000
const range = (start: number, end: number): number[] => Array.from({ length: end - start }, (_, i) => start + i)

describe('the web port with tiered storage', function () {
  this.timeout(60_000)
  let cluster: TestCluster
  let objectStore: MemoryObjectStore
  let log: UnifiedLog
  const time = new ManualTime()

  const until = (condition: () => boolean): Promise<true> =>
    waitFor(condition.toString(), 30_000, () => condition() || undefined, 2)
  const sources = (): ApiSources =>
    ({
      brokerId: 0,
      broker: cluster.broker,
      clock: time,
      timers: time,
      readGate: new ReadGate(),
    }) as unknown as ApiSources
  const records = (query: string) => readRecords(sources(), 't', new URLSearchParams(query))
  const offsets = async (query: string): Promise<number[]> => {
    const view = await records(query)
    assert.deepEqual(view.notes, [])
    return view.records.map(({ offset }) => offset)
  }
  const fail = (failing: ObjectStoreCall): void => {
    objectStore.before = (call) => {
      if (call === failing) throw new ObjectStoreError('Unavailable', 'no route')
    }
  }

  async function produce(count: number): Promise<void> {
    for (let i = 0; i < count; i++) {
      const record = { timestamp: TIMESTAMP + log.nextOffset, key: `key-${log.nextOffset}.`, value: Buffer.alloc(3e5) }
      assert.ok(
        cluster.broker.replicas.partition('t', 0)?.appendAsLeader(encodeBatch({ records: [record] }), -1, {}).ok,
      )
    }
    await until(() => log.highWatermark === log.nextOffset)
  }

  /** Offsets 0 to 3 are two transactions of one producer and their markers, and 4 to 9 are tiered too. 10 and 11 are local. */
  beforeEach(async () => {
    objectStore = new MemoryObjectStore()
    cluster = await TestCluster.start({ objectStore, config: CONFIG })
    await until(() => 'tiered.storage.version' in cluster.broker.features.levels)
    await cluster.createTopic('t', { configs: TIERED })
    await until(() => cluster.broker.replicas.partition('t', 0)?.isLeader === true)
    log = cluster.broker.logs.getLog('t', 0) as UnifiedLog
    for (const what of ['committed', 'COMMIT', 'aborted', 'ABORT']) write(log, 1, what)
    await produce(8)
    await until(() => log.localLogStartOffset === 10)
  })
  afterEach(() => cluster.close())

  it('reports the sizes of both tiers', async () => {
    await cluster.createTopic('plain')
    const { isTiered, sizeBytes, remoteSizeBytes, partitions } = describeTopic(sources(), 't', new URLSearchParams())
    const [{ logStartOffset, localLogStartOffset, remote } = assert.fail()] = partitions
    assert.deepEqual([isTiered, logStartOffset, localLogStartOffset, remote?.sizeBytes], [true, 0, 10, remoteSizeBytes])
    const batchesIn = (bytes: number): number => Math.round(bytes / 3e5)
    assert.deepEqual([batchesIn(sizeBytes), batchesIn(remoteSizeBytes)], [2, (remote?.endOffset ?? 0) - 4])
    const plain = describeTopic(sources(), 'plain', new URLSearchParams())
    assert.deepEqual([plain.isTiered, plain.remoteSizeBytes, plain.partitions[0]?.remote], [false, 0, null])
  })

  it('browses and searches both tiers', async () => {
    assert.deepEqual(await offsets('partition=0&limit=6'), range(6, 12).reverse())
    assert.deepEqual(await offsets('partition=0&offset=5'), range(5, 12))
    assert.deepEqual(await offsets(`timestamp=${TIMESTAMP + 8}`), range(8, 12))
    assert.deepEqual(await offsets('search=key-5.'), [5])
    const first = await records('partition=0&offset=0&limit=2')
    assert.deepEqual(
      first.records.map(({ transaction }) => transaction),
      ['committed', 'aborted'],
    )
  })

  it('shows the local records and the error while the bucket fails', async () => {
    fail('read')
    for (const query of ['partition=0', 'partition=0&search=key']) {
      const view = await records(query)
      assert.deepEqual(view.notes, ["Partition 0 can't be read from tiered storage at offset 0: no route."])
      assert.deepEqual(
        view.records.map(({ offset }) => offset),
        [11, 10],
      )
    }
    assert.deepEqual(await records(`timestamp=${TIMESTAMP + 5}`), {
      records: [],
      notes: ["Partition 0 can't be read from tiered storage: no route."],
    })
  })

  it('stops waiting for a bucket that hangs', async () => {
    const hang = Promise.withResolvers<undefined>()
    objectStore.before = () => hang.promise
    const reading = records('partition=0&offset=0')
    await time.advance(8000)
    const { notes } = await reading
    hang.resolve(undefined)
    assert.deepEqual(notes, [
      'Reading stopped at partition 0 after 8 s. Its offsets below 10 are in tiered storage, which may be slow or unavailable.',
    ])
  })

  it('exports sizes, the backlog and every reason of an outage', async () => {
    const tiering = cluster.broker.tiering ?? assert.fail()
    const inAMinute = { ...systemClock, monotonicMs: () => systemClock.monotonicMs() + 60_000 }
    const scrape = (): Map<string, number> => {
      const text = tieringMetrics(cluster.broker, tiering, inAMinute).join('')
      const samples = text.matchAll(/^(?:kafka_server_brokertopicmetrics_|ottla_tiered_)(\S+?)(?:\{\})? (\S+)$/gm)
      return new Map(Array.from(samples, ([, name = '', value]) => [name, Number(value)]))
    }
    const problems = (): string[] => [...scrape().keys()].filter((name) => name.startsWith('problem'))
    assert.deepEqual(problems(), [])
    fail('upload')
    await produce(4)
    await until(() => tiering.stats.copyErrors > 0 && tiering.problem !== undefined)
    tiering.problems.set('owner', new ObjectStoreError('Fenced', 'restored elsewhere'))
    assert.deepEqual(problems(), ['problem{reason="Unavailable"}', 'problem{reason="Fenced"}'])
    const value = (name: string): number => scrape().get(name) ?? NaN
    const [size, backlog] = [value('remotelogsizebytes{topic="t"}'), value('remotecopylagbytes{topic="t"}')]
    assert.equal(Math.round((size + backlog) / 3e5), 12)
    assert.ok(value('remotecopybytes_total') > size && value('remotecopyerrors_total') > 0)
    assert.ok(value('upload_lag_seconds{topic="t"}') >= 60 && value('upload_lag_seconds{topic="t"}') < 120)
  })
})
