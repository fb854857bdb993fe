import assert from 'node:assert/strict'
import type { MirrorReport } from '../../crds/types/mirror.ts'
import type { PartitionEntry } from '../../crds/types/partition-slice.ts'
import { mirrorMetrics } from './mirror-metrics.ts'

function samples(report: MirrorReport, ageMs?: number): string[] {
  const entry = { mirror: { stopped: 'Diverged' } } as PartitionEntry
  const partitions = [true, false].map((isLeader) => ({ topicName: 'b', isLeader, entry }))
  const text = mirrorMetrics({ mirrors: [{ name: 'old', report, offsets: { ageMs } }], partitions, nowMs: 3000 })
  return text.join('').match(/(?<=^ottla_mirror_).*/gm) ?? []
}

describe('the metrics of Mirrors', () => {
  it('never report an unknown lag as zero', () => {
    const a = { partitions: 2, quietPartitions: 0, lag: 7, caughtUpAt: new Date(500).toISOString(), lostOffsets: 4 }
    assert.deepEqual(samples({ topics: { a, b: { partitions: 1, quietPartitions: 0 } } }), [
      'partitions{mirror="old",topic="a"} 2',
      'partitions{mirror="old",topic="b"} 1',
      'stopped_partitions{mirror="old",topic="a"} 0',
      'stopped_partitions{mirror="old",topic="b"} 1',
      'lag_offsets{mirror="old",topic="a"} 7',
      'caught_up_age_seconds{mirror="old",topic="a"} 2.5',
      'open_transactions{mirror="old",topic="a"} 0',
      'open_transactions{mirror="old",topic="b"} 0',
      'lost_offsets_total{mirror="old",topic="a"} 4',
      'lost_offsets_total{mirror="old",topic="b"} 0',
    ])
  })

  it('name the copies of a deleted Mirror, but not its promoted topics', () => {
    const partitions = ['following', 'promoted'].map((state) => ({
      topicName: state,
      isLeader: true,
      entry: { mirror: { name: 'gone', state } } as PartitionEntry,
    }))
    assert.deepEqual(
      mirrorMetrics({ mirrors: [], partitions, nowMs: 0 })
        .join('')
        .match(/^ottla.*/gm),
      ['ottla_mirror_problem{mirror="gone",topic="following",reason="MirrorDeleted"} 1'],
    )
  })

  it('have one series for a fault that several tasks meet', () => {
    const problem = { reason: 'TlsFailed', message: '' } as const
    const offsets = {
      partitions: [0],
      promotedTopicIds: [],
      groups: 3,
      skippedGroups: 1,
      skippedGroupNames: [],
      problem,
    }
    const discovery = { problem, problems: { c: { reason: 'NameConflict', message: '' } } } as const
    assert.deepEqual(samples({ topics: {}, discovery, offsets }, 9000), [
      'groups{mirror="old"} 3',
      'skipped_groups{mirror="old"} 1',
      'group_offsets_age_seconds{mirror="old"} 9',
      'problem{mirror="old",topic="c",reason="NameConflict"} 1',
      'problem{mirror="old",topic="",reason="TlsFailed"} 1',
    ])
  })
})
