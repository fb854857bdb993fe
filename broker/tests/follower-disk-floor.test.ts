import assert from 'node:assert/strict'
import { MemoryDisk } from '../../common/testing/memory-disk.ts'
import { waitFor } from '../../common/testing/wait.ts'
import { ErrorCode } from '../protocol/error-codes.ts'
import { produceApi } from '../protocol/messages/00-produce.ts'
import { encodeBatch } from '../protocol/records/encode-batch.ts'
import { TestCluster } from '../testing/test-cluster.ts'

describe('a follower below the disk floor', () => {
  let cluster: TestCluster
  afterEach(() => cluster.close())

  it('stores no records, still deletes old ones, and catches up once there is space', async () => {
    const disk = new MemoryDisk()
    const fullFolders = new Set<string>()
    disk.space = (path) => Promise.resolve({ freeBytes: fullFolders.has(path) ? 1000 : 2 ** 40, totalBytes: 2 ** 40 })
    cluster = await TestCluster.start({ disk, brokers: 2 })
    await cluster.createTopic('t', { replicas: 2 })
    const leaderId = cluster.broker.metadata.partition('t', 0)?.leader ?? -1
    const [leader, follower] = [cluster.brokers[leaderId], cluster.brokers[1 - leaderId]]
    assert.ok(leader && follower)
    const leaderLog = await waitFor('the leader', 5000, () => leader.replicas.partition('t', 0)?.log)
    const log = await waitFor('the follower', 5000, () => follower.replicas.partition('t', 0)?.log)
    const produce = async (acks: number): Promise<void> => {
      const records = encodeBatch({ records: [{ key: null, value: 'v', timestamp: Date.now() }] })
      const body = { acks, timeoutMs: 5000, topicData: [{ name: 't', partitionData: [{ index: 0, records }] }] }
      const { responses } = await cluster.call(produceApi, 9, body, cluster.connection, leader)
      assert.equal(responses[0]?.partitionResponses[0]?.errorCode, ErrorCode.NONE)
    }
    await produce(-1)

    fullFolders.add(`/data/broker-${1 - leaderId}`)
    await waitFor('the floor', 5000, () => follower.logs.isBelowFloor || undefined)
    await produce(1)
    await leaderLog.deleteRecordsBefore(1, 'test')
    await waitFor('the deletion', 5000, () => log.logStartOffset === 1 || undefined)
    assert.equal(log.nextOffset, 1)

    fullFolders.clear()
    await waitFor('the second record', 5000, () => log.nextOffset === 2 || undefined)
  })
})
