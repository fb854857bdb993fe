import assert from 'node:assert/strict'
import { MemoryDisk } from '../../common/testing/memory-disk.ts'
import { ALLOW_DELETION_ANNOTATION } from '../../crds/types/deletions.ts'
import { LOCAL_NAMESPACE } from '../../crds/types/resource.ts'
import { GROUP_METADATA_TOPIC, topicObjectName } from '../../crds/types/topic.ts'
import { annotate } from '../../store/annotations.ts'
import { ErrorCode } from '../protocol/error-codes.ts'
import { deleteTopicsApi } from '../protocol/messages/20-delete-topics.ts'
import { createPartitionsApi } from '../protocol/messages/37-create-partitions.ts'
import { incrementalAlterConfigsApi } from '../protocol/messages/44-incremental-alter-configs.ts'
import { alterPartitionReassignmentsApi } from '../protocol/messages/45-alter-partition-reassignments.ts'
import { PartitionDirectories } from '../storage/partition-directories.ts'
import { TestCluster } from '../testing/test-cluster.ts'

const ref = (topicName: string) => ({ namespace: LOCAL_NAMESPACE, name: topicObjectName(topicName) })

describe('topic protection', () => {
  let cluster: TestCluster
  afterEach(() => cluster.close())

  async function deleteTopic(name: string): Promise<number | undefined> {
    const { responses } = await cluster.call(deleteTopicsApi, 5, {
      topicNames: [name],
      timeoutMs: 5000,
    })
    return responses[0]?.errorCode
  }

  it('refuses every change of a read-only Topic', async () => {
    cluster = await TestCluster.start({ brokers: 2 })
    await cluster.createTopic('t', { replicas: 1 })
    const { spec } = await cluster.store.patch('Topic', ref('t'), [
      { op: 'add', path: '/spec/adminAccess', value: 'ReadOnly' },
    ])
    const grown = await cluster.call(createPartitionsApi, 3, {
      topics: [{ name: 't', count: 2, assignments: null }],
      timeoutMs: 5000,
      validateOnly: false,
    })
    const altered = await cluster.call(incrementalAlterConfigsApi, 1, {
      resources: [
        { resourceType: 2, resourceName: 't', configs: [{ name: 'retention.ms', configOperation: 0, value: '1' }] },
      ],
      validateOnly: false,
    })
    const moved = await cluster.call(alterPartitionReassignmentsApi, 0, {
      topics: [{ name: 't', partitions: [{ partitionIndex: 0, replicas: [0, 1] }] }],
      timeoutMs: 5000,
    })
    for (const result of [grown.results[0], altered.responses[0], moved.responses[0]?.partitions[0]]) {
      assert.equal(result?.errorCode, ErrorCode.POLICY_VIOLATION)
      assert.match(result.errorMessage ?? '', /adminAccess: ReadOnly/)
    }
    assert.equal(await deleteTopic('t'), ErrorCode.POLICY_VIOLATION)
    assert.deepEqual((await cluster.store.get('Topic', ref('t')))?.spec, spec)
  })

  it('deletes an internal topic only with the annotation', async () => {
    cluster = await TestCluster.start()
    await cluster.createTopic(GROUP_METADATA_TOPIC)
    assert.equal(await deleteTopic(GROUP_METADATA_TOPIC), ErrorCode.POLICY_VIOLATION)
    await cluster.store.patch('Topic', ref(GROUP_METADATA_TOPIC), annotate({}, ALLOW_DELETION_ANNOTATION, 'true'))
    assert.equal(await deleteTopic(GROUP_METADATA_TOPIC), ErrorCode.NONE)
    assert.equal(cluster.broker.metadata.topic(GROUP_METADATA_TOPIC), undefined)
  })

  it('finds and erases set-aside and unreadable directories, and touches nothing else', async () => {
    const disk = new MemoryDisk({ folders: ['/data'] })
    cluster = await TestCluster.start({ disk })
    await cluster.createTopic('live')
    const { folder } = cluster.broker.logs
    await cluster.close()
    const id = 'A'.repeat(22)
    const metadata = `version: 0\ntopic_id: ${id}`
    for (const [name, content] of Object.entries({
      [`a.b-0.${id}-stray`]: metadata,
      'damaged-1': '?',
      'lost+found': '',
    })) {
      await disk.makeFolder(`${folder}/${name}`)
      await disk.replaceFile(`${folder}/${name}/partition.metadata`, content)
    }
    cluster = await TestCluster.start({ disk })
    const directories = new PartitionDirectories(disk, cluster.broker.logs)
    const unopened = (await directories.list()).filter(({ log }) => log === undefined)
    assert.deepEqual(unopened.map((each) => [each.topicName, each.topicId, each.isSetAside, each.bytes]).sort(), [
      ['a.b', id, true, metadata.length],
      ['damaged', undefined, false, 1],
    ])
    for (const each of unopened) assert.equal(await directories.erase(each), true)
    assert.equal(await cluster.broker.logs.deleteUnopened('live-0', 'test'), false)
    const left = (await disk.list(folder)).filter(({ isFolder }) => isFolder).map(({ name }) => name)
    assert.deepEqual(left.sort(), ['live-0', 'lost+found'])
  })
})
