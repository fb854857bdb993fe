import assert from 'node:assert/strict'
import { mock } from 'node:test'
import type { ObjectRef } from '../../../crds/types/resource.ts'
import type { MetadataSnapshot, SavedTopic, VolumeContents } from '../../../crds/types/volume-contents.ts'
import { encodeVolumeReport, volumeReportName, type VolumeReport } from '../../../crds/types/volume-report.ts'
import type { ResourceStore } from '../../../store/resource-store.ts'
import { ReportReader } from './report-reader.ts'

const blank: VolumeContents = { logs: [] }
const failed: VolumeContents = { logs: [], backup: { problem: 'down' } }
const snapshotOf = (topics: readonly SavedTopic[]): MetadataSnapshot => ({ topics }) as MetadataSnapshot
const found = (clusterId: string, topics: readonly SavedTopic[] = []): VolumeContents => ({
  logs: [],
  backup: { clusterId, ownerId: 'owner', snapshot: snapshotOf(topics) },
})

/** Of reports that were created in this order. */
function readerOf(volumes: readonly (readonly [brokerId: number, VolumeContents])[]) {
  const pages = volumes.flatMap(([brokerId, volume], index) =>
    encodeVolumeReport('id', brokerId, volume).map((spec) => {
      const [name, creationTimestamp] = [volumeReportName(spec), new Date(index * 1000).toISOString()]
      return { metadata: { name, uid: name, creationTimestamp }, spec } as VolumeReport
    }),
  )
  const get = mock.fn((_kind: string, { name }: ObjectRef) => pages.find(({ metadata }) => metadata.name === name))
  const reader = new ReportReader({ get } as unknown as ResourceStore, 'id')
  return { gets: get.mock, read: (count?: number) => reader.volumes(pages.slice(0, count), 'wanted', async () => {}) }
}

async function counted(...volumes: VolumeContents[]): Promise<VolumeContents | undefined> {
  return (await readerOf(volumes.map((volume) => [0, volume])).read()).get(0)
}

describe('several reports of one broker', () => {
  it('give the wanted backup, or else the latest problem, in any order', async () => {
    assert.deepEqual(await counted(found('wanted'), found('other'), failed, blank), found('wanted'))
    assert.deepEqual(await counted(found('other'), failed, blank), failed)
  })

  it('give a volume with data that came later', async () => {
    const used = { logs: [{ topicName: 't', topicId: 'id', partition: 0, leaderEpoch: 0, createdAtMs: 0 }] }
    assert.deepEqual(await counted(found('wanted'), used), used)
  })
})

describe('the reports of many brokers', () => {
  const partition = { replicas: [0, 1], minIsr: 1, leaderEpoch: 0, partitionEpoch: 0 }
  const changes = [{}, { partitionEpoch: 1 }, { replicas: [0] }, { replicas: [1, 0] }, { unclean: 0 }, {}]
  const topicsOf = (changed: object): SavedTopic[] => [
    { name: 'a', topicId: 'A', partitions: { 0: partition } },
    { name: 'b', topicId: 'B', partitions: { 0: partition, 1: { ...partition, ...changed } } },
  ]

  it('are each read once, however often the operator polls', async () => {
    const { read, gets } = readerOf([0, 1, 2].map((brokerId) => [brokerId, blank]))
    for (const count of [1, 2, 2, 3, 3]) assert.equal((await read(count)).size, count)
    assert.equal(gets.callCount(), 3)
  })

  for (const [source, volumeOf] of [
    ['volumes', (topics: SavedTopic[]): VolumeContents => ({ logs: [], snapshot: snapshotOf(topics) })],
    ['bucket', (topics: SavedTopic[]) => found('wanted', topics)],
  ] as const) {
    it(`take the memory of one snapshot from the ${source}, and of the differences`, async () => {
      const volumes = changes.map((changed, brokerId) => [brokerId, volumeOf(topicsOf(changed))] as const)
      const read = await readerOf(volumes).read()
      assert.deepEqual([...read], volumes)
      const partitions = [...read.values()]
        .flatMap(({ snapshot, backup }) => (backup && 'snapshot' in backup ? backup.snapshot : snapshot)?.topics ?? [])
        .flatMap((topic) => Object.values(topic.partitions))
      assert.ok(new Set(partitions).size <= 2 + changes.length)
    })
  }
})
