import assert from 'node:assert/strict'
import { mock } from 'node:test'
import { silentLogger } from '../../common/logger.ts'
import type { MetadataSnapshot } from '../../crds/types/volume-contents.ts'
import { TestCluster } from '../testing/test-cluster.ts'
import { readSnapshot, serializeSnapshot, SNAPSHOT_FILE } from './snapshot-file.ts'

const FOLDER = '/data/broker-0'

describe('the metadata snapshot', () => {
  it('is serialized with a pause before each topic', async () => {
    for (const length of [0, 1, 5]) {
      const topics = Array.from({ length }, (_, index) => ({ name: `${index}é`.repeat(200_000), partitions: {} }))
      const snapshot = { topics, sliceNames: ['a'] } as unknown as MetadataSnapshot
      const pause = mock.fn(() => Promise.resolve())
      const json = await serializeSnapshot(snapshot, pause)
      assert.deepEqual([JSON.parse(json.toString()), pause.mock.callCount()], [snapshot, length])
    }
  })

  it('is current after a clean stop, and is ignored if cut or changed anywhere', async () => {
    const cluster = await TestCluster.start()
    const topicId = await cluster.createTopic('orders', { configs: { 'retention.ms': '5' } })
    await cluster.close()
    const { disk } = cluster
    const [topic] = (await readSnapshot(disk, FOLDER, silentLogger))?.topics ?? []
    assert.deepEqual([topic?.topicId, topic?.resource?.spec.config], [topicId, { 'retention.ms': '5' }])

    const file = `${FOLDER}/${SNAPSHOT_FILE}`
    const intact = (await disk.readFile(file)) ?? assert.fail()
    for (let position = 0; position < intact.length - 1; position++) {
      const flipped = Buffer.from(intact.with(position, intact.readUInt8(position) ^ 1))
      for (const damaged of [intact.subarray(0, position), flipped]) {
        await disk.replaceFile(file, damaged)
        assert.equal(await readSnapshot(disk, FOLDER, silentLogger), undefined, `at byte ${position}`)
      }
    }
  })
})
