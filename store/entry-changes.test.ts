import assert from 'node:assert/strict'
import { recordingLogger } from '../common/testing/recording-logger.ts'
import type { PartitionEntry } from '../crds/types/partition-slice.ts'
import { entryPatch, logEntryChanges, type EntryChange } from './entry-changes.ts'
import { entry } from './testing/store-contract.ts'

const from = entry({ replicas: [1, 2], isr: [1, 2], leader: 1, leaderEpoch: 5, partitionEpoch: 9 })
const FAILOVER = { leader: 2, leaderEpoch: 6, isr: [2] }

function change(fields: Partial<PartitionEntry>, key = 't-0'): EntryChange {
  return { key, from, to: { ...from, ...fields }, reason: 'why' }
}

function logged(changes: EntryChange[], isConfirmed = true) {
  const { logger, lines } = recordingLogger()
  logEntryChanges(logger, { slice: 's', changes, isConfirmed })
  return lines
}

describe('a change of an entry', () => {
  it('tests the whole entry, and raises the partition epoch by one unless it skips more', () => {
    const path = '/spec/entries/t-0'
    for (const [given, written] of [
      [0, 10],
      [9, 10],
      [1009, 1009],
    ] as const) {
      assert.deepEqual(entryPatch(change({ ...FAILOVER, partitionEpoch: given })), [
        { op: 'test', path, value: from },
        { op: 'replace', path, value: { ...from, ...FAILOVER, partitionEpoch: written } },
      ])
    }
  })

  it('is not written if it breaks a rule', () => {
    assert.throws(() => entryPatch(change({ topicId: 'other' })), /topic id/)
    assert.throws(() => entryPatch(change({ leaderEpoch: 4 })), /go back/)
    assert.throws(() => entryPatch(change({ leader: 2 })), /two leaders/)
    assert.throws(() => entryPatch(change({ leader: 3, leaderEpoch: 6, isr: [3] })), /may lack committed records/)
  })

  it('shares one line with the others of its patch', () => {
    const changes = [
      { change: 'leader 1 -> 2, isr [1,2] -> [2]: why', partitions: ['t-0', 'u-3'] },
      { change: 'isr [1,2] -> [1], elr [] -> [2]: why', partitions: ['t-1'] },
    ]
    assert.deepEqual(logged([change(FAILOVER), change({ isr: [1], elr: [2] }, 't-1'), change(FAILOVER, 'u-3')]), [
      { level: 'info', msg: 'partitions changed', slice: 's', changes },
    ])
    assert.deepEqual(logged([change({ backedUp: true })]), [])
  })

  it('stands out if records or availability are at risk, or its outcome is unknown', () => {
    const offline = { leader: -1, leaderEpoch: 6 }
    const risky = [{ ...FAILOVER, unclean: 6 }, offline, { ...offline, recovery: 6 }].map((each) => change(each))
    const lines = [...logged([...risky, ...risky]), ...logged(risky, false)]
    assert.deepEqual(
      lines.map(({ level, msg }) => `${level} ${msg.replace(/:.*/, '')}`),
      [
        'warn unclean leader election',
        'warn partitions changed, and have no leader',
        'error metadata regressed',
        'warn partitions may have changed',
      ],
    )
  })
})
