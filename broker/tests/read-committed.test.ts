import assert from 'node:assert/strict'
import { untilAsync } from '../../operator/controllers/testing/world.ts'
import { partitionMetrics } from '../metrics/partition-metrics.ts'
import { fetchApi } from '../protocol/messages/01-fetch.ts'
import { baseOffsets } from '../storage/testing/log-fixture.ts'
import { write } from '../storage/testing/transaction-fixture.ts'
import { TestCluster } from '../testing/test-cluster.ts'
import { readRecordsFrom } from '../web/read-records.ts'

describe('a partition with a committed, an aborted and an open transaction', () => {
  let cluster: TestCluster
  const replicas = () => cluster.brokers.map((broker) => broker.replicas.partition('t', 0))
  const leader = () => replicas().find((replica) => replica?.isLeader) ?? assert.fail('no leader')

  async function play(...steps: string[]): Promise<void> {
    const { log } = leader()
    for (const step of steps) write(log, 1, step)
    await untilAsync(() => Promise.resolve(replicas().every((replica) => replica?.highWatermark === log.nextOffset)))
  }

  beforeEach(async () => {
    cluster = await TestCluster.start({ brokers: 3 })
    await cluster.createTopic('t', { partitions: 1, replicas: 3 })
    await untilAsync(() => Promise.resolve(replicas().some((replica) => replica?.isLeader)))
    await play('a', 'COMMIT', 'b', 'ABORT', 'c')
  })
  afterEach(() => cluster.close())

  it('is fetched up to the last stable offset from every replica', async () => {
    const topics = [{ topic: 't', partitions: [{ partition: 0, fetchOffset: 0, partitionMaxBytes: 1e6 }] }]
    for (const broker of cluster.brokers) {
      const { responses } = await cluster.call(fetchApi, 12, { isolationLevel: 1, topics }, undefined, broker)
      const fetched = responses[0]?.partitions[0] ?? assert.fail('no partition')
      assert.deepEqual(fetched.abortedTransactions, [{ producerId: 1, firstOffset: 2 }])
      assert.deepEqual([fetched.lastStableOffset, baseOffsets(fetched.records ?? Buffer.alloc(0))], [4, [0, 1, 2, 3]])
    }
  })

  it('has no lag after the last committed record, once all transactions have ended', async () => {
    for (const lag of [4, 0]) {
      for (const { ends } of cluster.brokers) {
        await ends.refresh(new Set(['t']))
        assert.deepEqual([ends.lag('t', 0, 1), ends.all().get('t')], [lag, [lag + 1]])
        assert.equal(ends.highWatermark('t', 0), leader().highWatermark)
      }
      await play('ABORT')
    }
  })

  it('exports the lag of the last stable offset', () => {
    const text = cluster.brokers
      .flatMap(({ metadata, replicas: held }, brokerId) => [
        ...partitionMetrics({ brokerId, metadata, replicas: held }),
      ])
      .join('')
    assert.deepEqual(text.match(/laststableoffsetlag\{.*/g), ['laststableoffsetlag{topic="t",partition="0"} 1'])
  })

  it('shows the outcome of each record, and no markers, in the web console', async () => {
    const limits = {
      maxRecords: 9,
      maxBytes: 1e6,
      maxDecompressedBytes: 0,
      decompression: { leftBytes: 0 },
      maxValueBytes: 9,
    }
    const { records } = await readRecordsFrom(leader().log, 0, 0, limits)
    assert.deepEqual(
      records.map(({ transaction }) => transaction),
      ['committed', 'aborted', 'open'],
    )
  })

  it('may lose markers to compaction only while all replicas are in sync', () => {
    const partition = leader()
    assert.equal(partition.log.isFullyReplicated, true)
    partition.update({ ...partition.entry, isr: partition.entry.isr.slice(0, 2) }, -1)
    assert.equal(partition.log.isFullyReplicated, false)
  })
})
