import assert from 'node:assert/strict'
import type { PartitionEntry } from '../../../crds/types/partition-slice.ts'
import { API_VERSION } from '../../../crds/types/resource.ts'
import type { Topic } from '../../../crds/types/topic.ts'
import type { LocatedEntry } from '../slice-view.ts'
import { topicStatus, type TopicProblem } from './topic-status.ts'

const metadata = { name: 't', namespace: 'a', uid: 'u', resourceVersion: '1', generation: 2, creationTimestamp: '' }
const topicOf = (partitions: number): Topic => ({
  ...{ apiVersion: API_VERSION, kind: 'Topic', metadata },
  spec: { partitions, replicas: 3, config: {} },
})

const brokers = { leaderProblem: () => undefined }

function located(partition: number, isr: number[], more: Partial<PartitionEntry> = {}): LocatedEntry {
  const replicas = [0, 1, 2]
  const epochs = { leaderEpoch: 0, partitionEpoch: 0, brokerEpochs: [1, 1, 1] }
  const entry = { topicId: 'i', replicas, isr, elr: [], minIsr: 2, leader: isr[0] ?? -1, ...epochs, ...more }
  return { key: `t-${partition}`, partition, slice: 's', entry }
}

describe('the status of a topic', () => {
  const reasons = (partitions: number, entries: LocatedEntry[], problem?: TopicProblem): Record<string, string> => {
    const facts = { topicId: 'i', slices: undefined, entries, problem, replicationFactor: 3, brokers }
    const { conditions = [] } = topicStatus(topicOf(partitions), facts, 'now')
    return Object.fromEntries(conditions.map(({ type, status, reason }) => [type, `${status} ${reason}`]))
  }
  const well = {
    Ready: 'True Placed',
    FullyReplicated: 'True InSync',
    Writable: 'True EnoughReplicas',
    Reassigning: 'False Settled',
  }
  const placing = 'False Placing'
  const cases: readonly (readonly [string, Partial<typeof well>, number, LocatedEntry[]])[] = [
    ['is well', {}, 1, [located(0, [0, 1, 2])]],
    ['has replicas that lag', { FullyReplicated: 'False ReplicasLag' }, 2, [located(0, [0, 1, 2]), located(1, [0, 1])]],
    [
      'takes no acks=all',
      { FullyReplicated: 'False ReplicasLag', Writable: 'False BelowMinimum' },
      1,
      [located(0, [0])],
    ],
    [
      'has no leader',
      { Ready: 'False LeaderMissing', FullyReplicated: 'False ReplicasLag', Writable: 'False BelowMinimum' },
      1,
      [located(0, [])],
    ],
    [
      'moves',
      { Reassigning: 'True Moving' },
      1,
      [located(0, [0, 1, 2], { addingReplicas: [2], removingReplicas: [1] })],
    ],
    ['is copied to one more replica', { Reassigning: 'True Moving' }, 1, [located(0, [0, 1], { addingReplicas: [2] })]],
    ...(['following', 'sealing', 'promoted'] as const).map((state): (typeof cases)[number] => [
      `is a copy that is ${state}`,
      state === 'promoted' ? {} : { Writable: 'False Mirrored' },
      1,
      [located(0, [0, 1, 2], { mirror: { name: 'm', clusterId: 'c', topicId: 's', state } })],
    ]),
    ['is being made', { Ready: placing, FullyReplicated: placing, Writable: placing }, 2, [located(0, [0, 1, 2])]],
  ]
  for (const [what, different, partitions, entries] of cases) {
    it(what, () => assert.deepEqual(reasons(partitions, entries), { ...well, ...different }))
  }

  it('says of a topic that was made again with fewer partitions that it keeps them', () => {
    const facts = { topicId: 'i', slices: undefined, problem: undefined, replicationFactor: 3, brokers }
    const { conditions } = topicStatus(topicOf(1), { ...facts, entries: [located(0, [0]), located(1, [0])] }, 'now')
    const ready = conditions?.find(({ type }) => type === 'Ready')
    assert.match(`${ready?.status ?? ''} ${ready?.message ?? ''}`, /^True .* there are 2, and 1 in the spec/)
  })

  it('lists the partitions of a topic that has not too many', () => {
    const statusOf = (count: number): ReturnType<typeof topicStatus> => {
      const entries = Array.from({ length: count }, (_, partition) => located(partition, [1, 0]))
      const facts = { topicId: 'i', slices: undefined, entries, problem: undefined, replicationFactor: 3, brokers }
      return topicStatus(topicOf(count), facts, 'now')
    }
    assert.deepEqual(statusOf(1).partitions, [{ partition: 0, leader: 1, replicas: [0, 1, 2], isr: [1, 0] }])
    assert.equal(statusOf(100).partitions?.length, 100)
    assert.deepEqual(statusOf(101).partitions, [])
    assert.equal(statusOf(101).summary?.underReplicated, 101)
  })
})
