import assert from 'node:assert/strict'
import { produceApi } from '../protocol/messages/00-produce.ts'
import { encodeBatch } from '../protocol/records/encode-batch.ts'
import { TestCluster, TestConnection } from '../testing/test-cluster.ts'

const PARTITIONS = 300

describe('replication of many partitions', function () {
  this.timeout(60_000)
  let cluster: TestCluster
  before(async () => {
    cluster = await TestCluster.start({ brokers: 3 })
    await cluster.createTopic('t', { partitions: PARTITIONS, replicas: 3 })
    await produce(Array.from({ length: PARTITIONS }, (_, index) => index))
  })
  after(() => cluster.close())

  /** Resolves when all replicas in sync have a record more of each partition. */
  async function produce(indexes: readonly number[]): Promise<void> {
    const records = encodeBatch({ records: [{ key: null, value: 'v', timestamp: Date.now() }] })
    const byLeader = Map.groupBy(indexes, (index) => cluster.broker.metadata.partition('t', index)?.leader ?? -1)
    const answers = Array.from(byLeader, async ([leader, led]) => {
      const topicData = [{ name: 't', partitionData: led.map((index) => ({ index, records })) }]
      const body = { acks: -1, timeoutMs: 10_000, topicData }
      const { responses } = await cluster.call(produceApi, 9, body, new TestConnection(), cluster.brokers[leader])
      return responses.flatMap(({ partitionResponses }) => partitionResponses)
    })
    for (const { errorCode } of (await Promise.all(answers)).flat()) assert.equal(errorCode, 0)
  }

  /** How often a fetch looked at a partition. */
  function readCount(): number {
    let count = 0
    for (const { replicas } of cluster.brokers)
      for (const { stats } of replicas.partitions()) count += stats.fetchRequests
    return count
  }

  it('looks at a partition when it has changed, not with each fetch', async () => {
    const before = readCount()
    const startedMs = performance.now()
    for (let i = 0; i < 200; i++) await produce([i])
    const reads = readCount() - before
    // Each record, and then each high watermark, goes to two followers; each looks at all once a second.
    const looksAtAll = 2 * (2 + (performance.now() - startedMs) / 1000)
    assert.ok(reads < 200 * 2 * 6 + PARTITIONS * looksAtAll, `${reads} reads for 200 records`)
    assert.ok(reads >= 200 * 2, `${reads} reads for 200 records`)
  })

  it('brings every follower the high watermark, also of partitions that are written to once', async () => {
    await produce([7, 8, 9])
    const isTold = (): boolean =>
      cluster.brokers.every(({ replicas }) =>
        Array.from(replicas.partitions()).every(({ log }) => log.highWatermark === log.nextOffset),
      )
    const end = performance.now() + 30_000
    while (!isTold()) {
      assert.ok(performance.now() < end, 'a follower was not told')
      await new Promise((resolve) => setImmediate(resolve))
    }
  })
})
