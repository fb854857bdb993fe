import assert from 'node:assert/strict'
import type { MetadataSnapshot, VolumeContents } from './volume-contents.ts'
import { decodeVolumeReports, encodeVolumeReport, type VolumeReport } from './volume-report.ts'

const blank: VolumeContents = { logs: [] }
const failed: VolumeContents = { logs: [], backup: { problem: 'down' } }
const found = (clusterId: string): VolumeContents => ({
  logs: [],
  backup: { clusterId, ownerId: 'owner', snapshot: {} as MetadataSnapshot },
})

/** Of reports that were created in this order. */
function counted(...volumes: VolumeContents[]): VolumeContents | undefined {
  const reports = volumes.flatMap((volume, index) =>
    encodeVolumeReport('id', 0, volume).map(
      (spec) => ({ metadata: { creationTimestamp: new Date(index * 1000).toISOString() }, spec }) as VolumeReport,
    ),
  )
  return decodeVolumeReports('id', reports, 'wanted').get(0)
}

describe('several reports of one broker', () => {
  it('give the wanted backup, or else the latest problem, in any order', () => {
    assert.deepEqual(counted(found('wanted'), found('other'), failed, blank), found('wanted'))
    assert.deepEqual(counted(found('other'), failed, blank), failed)
  })

  it('give a volume with data that came later', () => {
    const used = { logs: [{ topicName: 't', topicId: 'id', partition: 0, leaderEpoch: 0, createdAtMs: 0 }] }
    assert.deepEqual(counted(found('wanted'), used), used)
  })
})
