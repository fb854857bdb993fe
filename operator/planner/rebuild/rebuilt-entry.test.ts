import assert from 'node:assert/strict'
import type { PartitionMirror } from '../../../crds/types/mirror.ts'
import type { Topic } from '../../../crds/types/topic.ts'
import type { MetadataSnapshot, SavedPartition } from '../../../crds/types/volume-contents.ts'
import { rebuiltEntry, type RebuildFacts } from './rebuilt-entry.ts'
import { topicsToRecover } from './topic-evidence.ts'
import { surveyVolumes } from './volume-survey.ts'

const ORIGIN = { name: 'old', clusterId: 'c', topicId: 's' }
const FOLLOWING = { ...ORIGIN, state: 'following' } as const
const PROMOTED = { ...ORIGIN, state: 'promoted', endOffset: 5 } as const

function saved(partitionEpoch: number, mirror?: PartitionMirror): SavedPartition {
  return { replicas: [0, 1], minIsr: 1, leaderEpoch: 0, partitionEpoch, ...(mirror && { mirror }) }
}

/** Each volume has logs of two partitions, and a snapshot of the first at most. */
async function recovered(copies: readonly (SavedPartition | undefined)[], facts: Partial<RebuildFacts> = {}) {
  const logs = [0, 1].map((partition) => ({ topicName: 't', topicId: 'id', partition, leaderEpoch: 0, createdAtMs: 0 }))
  const volumes = copies.map((copy, brokerId) => {
    const topics = copy ? [{ name: 't', topicId: 'id', partitions: { 0: copy } }] : []
    const snapshot = { savedAtMs: brokerId, topics, deletedTopicIds: [] } as unknown as MetadataSnapshot
    return [brokerId, { logs, snapshot }] as const
  })
  const survey = surveyVolumes(new Map(volumes), { clusterId: 'own', brokers: copies.length })
  const topic = (await topicsToRecover(survey, [], [], async () => {})).get('t') ?? assert.fail()
  return [0, 1].map((index) => rebuiltEntry(topic, index, undefined, { ...survey, defaultMinIsr: 1, ...facts }).mirror)
}

describe('the mirror state of a recovered partition', () => {
  it('is the newest saved one, and that of its siblings if none was saved', async () => {
    const stopped = { ...FOLLOWING, stopped: 'Diverged' } as const
    assert.deepEqual(await recovered([saved(2, stopped), saved(1, FOLLOWING)]), [stopped, FOLLOWING])
    assert.deepEqual(await recovered([saved(1, FOLLOWING), saved(2, stopped)]), [stopped, FOLLOWING])
  })

  it('stays promoted against a copy with a higher epoch', async () => {
    assert.deepEqual(await recovered([saved(3, PROMOTED), saved(9, FOLLOWING)]), [PROMOTED, undefined])
    assert.deepEqual(await recovered([saved(9, FOLLOWING), saved(3, PROMOTED)]), [PROMOTED, undefined])
  })

  it('comes from the Topic only if no snapshot has the topic', async () => {
    const declared = new Map([['t', { spec: { mirror: ORIGIN } } as Topic]])
    assert.deepEqual(await recovered([undefined, undefined], { declared }), [FOLLOWING, FOLLOWING])
    assert.deepEqual(await recovered([saved(1), undefined], { declared }), [undefined, undefined])
  })

  it("forgets the source's epoch, which the log may have passed", async () => {
    const kept = { ...FOLLOWING, caughtUpMs: 1 }
    assert.deepEqual((await recovered([saved(1, { ...kept, sourceEpoch: 3 })]))[0], kept)
  })

  it('has not caught up after a restore from the bucket', async () => {
    assert.deepEqual((await recovered([saved(1, { ...FOLLOWING, caughtUpMs: 1 })], { isRestore: true }))[0], FOLLOWING)
  })
})
