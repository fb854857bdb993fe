import assert from 'node:assert/strict'
import { ErrorCode } from '../protocol/error-codes.ts'
import { MemoryObjectStore } from '../storage/remote/testing/memory-object-store.ts'
import { TestCluster } from '../testing/test-cluster.ts'

const ON = { 'remote.storage.enable': 'true' }

describe('tiering configs through the admin APIs', () => {
  let cluster: TestCluster
  afterEach(() => cluster.close())

  const alter = async (config: Record<string, string>): Promise<number> =>
    (await cluster.broker.topicAdmin.alterConfigs('t', () => config, false)).errorCode
  const mode = () => cluster.broker.logs.getLog('t', 0)?.config.tiering

  it('are refused without a bucket', async () => {
    cluster = await TestCluster.start()
    await assert.rejects(cluster.createTopic('t', { configs: ON }), /40 Tiered Storage functionality is disabled/)
    await cluster.createTopic('t', { configs: { 'local.retention.ms': '9999999999999' } })
    assert.equal(await alter(ON), ErrorCode.INVALID_CONFIG)
  })

  it('are in force when the change is answered', async () => {
    cluster = await TestCluster.start({ objectStore: new MemoryObjectStore() })
    await cluster.createTopic('t')
    assert.deepEqual([await alter(ON), mode()], [ErrorCode.NONE, 'uploading'])
    assert.deepEqual([await alter({}), mode()], [ErrorCode.INVALID_CONFIG, 'uploading'])
    assert.deepEqual([await alter({ 'remote.log.delete.on.disable': 'true' }), mode()], [ErrorCode.NONE, 'deleting'])
    assert.deepEqual([await alter({}), mode()], [ErrorCode.NONE, 'off'])
  })
})
