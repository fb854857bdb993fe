import assert from 'node:assert/strict'
import type { Mirror } from '../../../crds/types/mirror.ts'
import type { Access } from '../../security/authorization/access.ts'
import { mirrorsView } from './mirrors.ts'

const MIRROR = {
  metadata: { name: 'old', generation: 2 },
  spec: { source: { bootstrapServers: ['k:9093'], secretName: 'secret' }, topics: ['open', 'secret'] },
  status: {
    observedGeneration: 1,
    conditions: [{ type: 'Ready', status: 'False', reason: 'Diverged', message: 'secret: cut' }],
    offsets: {
      groups: 0,
      skippedGroups: 2,
      skippedGroupNames: ['open', 'secret'],
      settledGroups: [{ copiedAt: '', names: ['open', 'secret'] }],
    },
    topics: ['open', 'secret'].map((name) => ({ name, state: 'Following', partitions: 1 })),
    configs: [['open', 'secret'], ['secret']].map((topics) => ({ topics, differences: [] })),
  },
} as unknown as Mirror

const accessOf = (mayDescribeCluster: boolean): Access =>
  ({ allows: () => mayDescribeCluster, sees: (...[, , name]: string[]) => name === 'open' }) as unknown as Access

describe('GET /api/v1/mirrors', () => {
  it('needs Describe on the cluster', () => {
    assert.throws(() => mirrorsView([MIRROR], 0, accessOf(false)), { status: 403 })
  })

  it('lists the copies of a deleted Mirror that the user may describe', () => {
    const copies = ['old', 'gone'].flatMap((mirror) => ['open', 'secret'].map((topic) => ({ topic, mirror })))
    assert.deepEqual(mirrorsView([MIRROR], 0, accessOf(true), copies).orphanedCopies, [
      { topic: 'open', mirror: 'gone' },
    ])
  })

  it('names no topic or group that the user may not describe', () => {
    assert.deepEqual(mirrorsView([MIRROR], 0, accessOf(true)).mirrors, [
      {
        name: 'old',
        bootstrapServers: ['k:9093'],
        isCurrent: false,
        hasHiddenTopics: true,
        problem: { reason: 'Diverged', message: '' },
        offsets: {
          groups: 0,
          skippedGroups: 2,
          skippedGroupNames: ['open'],
          settledGroups: [{ copiedAt: '', names: ['open'] }],
        },
        topics: [{ name: 'open', state: 'Following', partitions: 1 }],
        configs: [{ topics: ['open'], differences: [] }],
      },
    ])
    assert.equal(mirrorsView([MIRROR], 0).mirrors[0]?.problem?.message, 'secret: cut')
  })
})
