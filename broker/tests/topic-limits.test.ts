import assert from 'node:assert/strict'
import { ErrorCode } from '../protocol/error-codes.ts'
import { metadataApi } from '../protocol/messages/03-metadata.ts'
import { findCoordinatorApi } from '../protocol/messages/10-find-coordinator.ts'
import { deleteTopicsApi } from '../protocol/messages/20-delete-topics.ts'
import { createPartitionsApi } from '../protocol/messages/37-create-partitions.ts'
import { TestCluster } from '../testing/test-cluster.ts'

describe('the total limits on topics and partitions', () => {
  let cluster: TestCluster
  beforeEach(async () => {
    cluster = await TestCluster.start({ config: { 'ottla.topics.max': '2', 'ottla.partitions.max': '5' } })
  })
  afterEach(() => cluster.close())

  it('count concurrent auto-creations, and free the place of a deleted topic', async () => {
    const topics = ['a', 'b', 'c', 'd'].map((name) => ({ name }))
    await cluster.call(metadataApi, 12, { topics, allowAutoTopicCreation: true })
    assert.deepEqual([...cluster.broker.metadata.topicNames()].sort(), ['a', 'b'])
    await assert.rejects(cluster.createTopic('c'), /44 The cluster would have 3 topics, but ottla.topics.max is 2/)
    await assert.rejects(cluster.createTopic('a'), /already exists/)
    await cluster.call(deleteTopicsApi, 5, { topicNames: ['a'], timeoutMs: 10_000 })
    await cluster.createTopic('c')
  })

  it('refuse partitions over the total, except those of internal topics', async () => {
    await cluster.createTopic('a', { partitions: 3 })
    await assert.rejects(cluster.createTopic('b', { partitions: 3 }), /ottla.partitions.max is 5/)
    const grow = async (count: number, validateOnly = false): Promise<number | undefined> => {
      const body = { topics: [{ name: 'a', count, assignments: null }], timeoutMs: 10_000, validateOnly }
      return (await cluster.call(createPartitionsApi, 3, body)).results[0]?.errorCode
    }
    assert.equal(await grow(6, true), ErrorCode.POLICY_VIOLATION)
    assert.equal(await grow(6), ErrorCode.POLICY_VIOLATION)
    assert.equal(await grow(5), ErrorCode.NONE)
    await cluster.call(findCoordinatorApi, 6, { keyType: 0, coordinatorKeys: ['g'] })
    assert.ok(cluster.broker.metadata.topicResource('__consumer_offsets'))
  })
})
