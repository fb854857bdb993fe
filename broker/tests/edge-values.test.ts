import assert from 'node:assert/strict'
import { setTimeout } from 'node:timers/promises'
import { HeldDisk } from '../../common/testing/held-disk.ts'
import { brokerObjectName } from '../../crds/types/broker.ts'
import { supportsFullInt64 } from '../metadata/int64-support-0.1.ts'
import { ErrorCode } from '../protocol/error-codes.ts'
import { produceApi } from '../protocol/messages/00-produce.ts'
import { fetchApi } from '../protocol/messages/01-fetch.ts'
import { listOffsetsApi } from '../protocol/messages/02-list-offsets.ts'
import { offsetCommitApi } from '../protocol/messages/08-offset-commit.ts'
import { offsetFetchApi } from '../protocol/messages/09-offset-fetch.ts'
import { findCoordinatorApi } from '../protocol/messages/10-find-coordinator.ts'
import { describeConfigsApi } from '../protocol/messages/32-describe-configs.ts'
import { encodeBatch } from '../protocol/records/encode-batch.ts'
import { updateCrc } from '../protocol/records/record-batch.ts'
import type { Int64 } from '../protocol/wire/int64.ts'
import { TestCluster } from '../testing/test-cluster.ts'

const MAX = 2n ** 63n - 1n
const NANOS = 1_700_000_000_123_456_789n
const config = { 'offsets.topic.num.partitions': '1' }

describe('edge values', () => {
  let held: HeldDisk
  let cluster: TestCluster
  let topicId: string
  beforeEach(async () => {
    held = new HeldDisk()
    cluster = await TestCluster.start({ disk: held.disk, config })
    topicId = await cluster.createTopic('t', {
      partitions: 2,
      configs: { 'message.timestamp.after.max.ms': String(MAX) },
    })
  })
  afterEach(() => cluster.close())

  async function restart(): Promise<void> {
    await cluster.close()
    cluster = await TestCluster.start({ disk: held.disk, config })
  }

  /** Three records, at `timestamp` plus 0, 2 and 1. */
  async function produce(timestamp: bigint, timeoutMs = 1000) {
    const records = encodeBatch({
      records: [0, 2, 1].map((delta) => ({ timestamp: delta, key: null, value: 'v' })),
      producerId: 1,
      producerEpoch: 0,
      baseSequence: 0,
    })
    records.writeBigInt64BE(timestamp, 27)
    updateCrc(records, 0)
    const { responses } = await cluster.call(produceApi, 9, {
      acks: -1,
      timeoutMs,
      topicData: [{ name: 't', partitionData: [{ records }] }],
    })
    return responses[0]?.partitionResponses[0]?.errorCode
  }

  async function search(timestamp: Int64) {
    const { topics } = await cluster.call(listOffsetsApi, 7, {
      topics: [{ name: 't', partitions: [{ timestamp }] }],
    })
    return topics[0]?.partitions.flatMap((found) => [found.offset, found.timestamp])
  }

  async function commit(committedOffset: Int64) {
    const { topics } = await cluster.call(offsetCommitApi, 2, {
      groupId: 'g',
      retentionTimeMs: Number(MAX),
      topics: [{ name: 't', partitions: [{ committedOffset }] }],
    })
    return topics[0]?.partitions[0]?.errorCode
  }

  async function committed() {
    await cluster.call(findCoordinatorApi, 3, { key: 'g' })
    for (let attempt = 0; attempt < 200; attempt++) {
      const { errorCode, topics } = await cluster.call(offsetFetchApi, 7, {
        groupId: 'g',
        topics: null,
      })
      if (errorCode === ErrorCode.NONE) return topics[0]?.partitions[0]?.committedOffset
      await setTimeout(5)
    }
    return assert.fail('the coordinator did not load')
  }

  it('a fetch at the largest offset fails only its own partition', async () => {
    const partitions = [{ partition: 0, fetchOffset: Number(MAX) }, { partition: 1 }]
    const { responses } = await cluster.call(fetchApi, 18, { topics: [{ topicId, partitions }] })
    assert.deepEqual(
      responses[0]?.partitions.map(({ errorCode }) => errorCode),
      [ErrorCode.OFFSET_OUT_OF_RANGE, ErrorCode.NONE],
    )
  })

  for (const value of [NANOS, MAX - 2n]) {
    it(`timestamp and committed offset ${String(value)} keep every digit across a restart`, async () => {
      assert.equal(await committed(), undefined)
      assert.deepEqual([await produce(value), await commit(value)], [ErrorCode.NONE, ErrorCode.NONE])
      await restart()
      assert.equal(await committed(), value)
      assert.deepEqual(await search(value), [0, value])
      assert.deepEqual(await search(value + 1n), [1, value + 2n])
      assert.deepEqual(await search(-3), [1, value + 2n])
      assert.equal(await produce(value), ErrorCode.NONE)
      assert.deepEqual(await search(-1), [3, -1], 'the retry is a duplicate')
    })
  }

  it('values that an earlier release cannot load are refused while it runs', async () => {
    const { store, broker } = cluster
    const ref = { namespace: store.namespace, name: brokerObjectName(0) }
    await store.patch('Broker', ref, [{ op: 'remove', path: '/status/features' }], { subresource: 'status' })
    await broker.metadata.waitFor(() => !supportsFullInt64(broker.metadata))
    assert.equal(await produce(NANOS), ErrorCode.INVALID_TIMESTAMP)
    assert.equal(await commit(NANOS), ErrorCode.INVALID_COMMIT_OFFSET_SIZE)
  })

  it("a produce timeout of 0 waits for the only replica's disk", async () => {
    held.isHeld = () => true
    const produced = produce(1n, 0)
    const early = await Promise.race([produced, setTimeout(50, 'waiting')])
    held.release()
    assert.deepEqual([early, await produced], ['waiting', ErrorCode.NONE])
  })

  it('a repeated resource is described once, with the keys of all its mentions', async () => {
    const described = async (...keys: (string[] | null)[]): Promise<string[][]> => {
      const resources = keys.map((configurationKeys) => ({ resourceType: 4, resourceName: '0', configurationKeys }))
      const { results } = await cluster.call(describeConfigsApi, 4, { resources })
      return results.map(({ configs }) => configs.map(({ name }) => name).sort())
    }
    assert.deepEqual(await described(['node.id'], ['log.dirs'], ['node.id']), [['log.dirs', 'node.id']])
    for (const all of [null, []]) assert.deepEqual(await described(all, ['node.id']), await described(null))
  })

  it('a broker describes its identity as read-only configs', async () => {
    const resources = [{ resourceType: 4, resourceName: '0', configurationKeys: ['log.dirs', 'node.id'] }]
    const { results } = await cluster.call(describeConfigsApi, 4, { resources })
    assert.deepEqual(
      results[0]?.configs.map(({ value, readOnly }) => [value, readOnly]),
      [
        ['/data/broker-0', true],
        ['0', true],
      ],
    )
  })
})
