import assert from 'node:assert/strict'
import type { GroupType } from '../coordinator/group/group.ts'
import { committed, fakeGroup } from '../testing/fake-groups.ts'
import { GroupStalls, stallMetrics, type Stall } from './group-stalls.ts'

/** Of partition 0. Partition 1 always flows. */
interface State {
  readonly offset?: number | undefined
  readonly finishedCount?: number
  readonly start?: number
  /** Undefined: the leader does not respond. */
  readonly end: number | undefined
  readonly markerCount?: number
  readonly isEmpty?: boolean
}

const assignment = [{ topicName: 't', partitions: [0, 1] }]
const MEMBER = { memberId: 'm', groupInstanceId: null, clientId: 'c', clientHost: '', assignment }

/** Each change of the verdict in 40 minutes, with its minute. */
function verdicts(stateAt: (minute: number) => State, type: GroupType = 'classic'): string {
  const stalls = new GroupStalls()
  const found = Array.from({ length: 40 }, (_, minute) => {
    const { offset, finishedCount = 0, start = 0, end, markerCount = 0, isEmpty = false } = stateAt(minute)
    const own = offset === undefined ? [] : [{ ...committed('t', 0, offset), finishedCount }]
    const offsets = [...own, committed('t', 1, 1000 * minute)]
    stalls.sample(isEmpty ? [] : [fakeGroup('g', { type, committed: offsets, members: () => [MEMBER, MEMBER] })], {
      highWatermark: () => end && end + markerCount,
      lag: (_topic, partition, from, { skipsDeleted } = {}) =>
        partition === 1 ? 5 : end && Math.max(0, end - Math.max(from, skipsDeleted ? start : 0)),
    })
    return stalls.current.map(({ reason, partitions }) => `${reason} in ${partitions.join()}`).join() || 'none'
  })
  return found
    .flatMap((each, minute) => (each === (found[minute - 1] ?? 'none') ? [] : `${minute}: ${each}`))
    .join('; ')
}

describe('stalls of groups', () => {
  for (const type of ['classic', 'consumer', 'streams', 'share'] as const) {
    it(`name the one blocked partition of a ${type} group, until it moves`, () => {
      const blocked = (minute: number): State => ({ offset: minute < 20 ? 3 : 4, end: 4 })
      assert.equal(verdicts(blocked, type), '10: NoProgress in 0; 20: none')
      const uncommitted = (minute: number): State => ({ offset: minute < 20 ? undefined : minute, end: minute })
      assert.equal(verdicts(uncommitted, type), '11: NoCommit in 0; 20: none')
    })
  }

  it('count no record or marker against a consumer that may have started after it', () => {
    const state = (minute: number): State => ({ end: minute < 20 ? 100 : 200, markerCount: minute })
    assert.equal(verdicts(state), '10: UnknownStart in 0; 20: none; 30: NoCommit in 0')
  })

  it('keep counting after the members crashed, or the leader was silent', () => {
    const state = (minute: number): State => ({ offset: 3, end: minute === 8 ? undefined : 4, isEmpty: minute === 5 })
    assert.equal(verdicts(state), '12: NoProgress in 0')
  })

  for (const [name, state] of Object.entries<(minute: number) => State>({
    'an idle partition': () => ({ offset: 4, end: 4 }),
    'an empty partition without a commit': () => ({ start: 9, end: 9 }),
    'records that retention has deleted': () => ({ offset: 4, start: 9, end: 9 }),
    'a record after a long pause': (minute) => ({ offset: 4, end: minute < 31 ? 4 : 5 }),
    'a commit every ten minutes': (minute) => ({ offset: Math.floor(minute / 10), end: 100 }),
    'acknowledgements above the start offset': (minute) => ({ offset: 0, finishedCount: minute, end: 100 }),
    'members that return much later': (minute) => ({ offset: 0, end: 1, isEmpty: minute > 8 && minute < 31 }),
  }))
    it(`ignore ${name}`, () => assert.equal(verdicts(state), ''))

  it('have a bounded number of series', () => {
    const stall: Stall = { group: 'a"', isShare: false, topic: 't', reason: 'NoProgress', partitions: [3, 5] }
    const text = [...stallMetrics([{ ...stall, reason: 'UnknownStart' }, stall, { ...stall, isShare: true }], 1)]
    assert.deepEqual(text.join('').match(/^ottla.*/gm), [
      'ottla_consumergroup_stalled_partitions{consumergroup="a\\"",topic="t",reason="NoProgress"} 2',
      'ottla_sharegroup_stalled_partitions{sharegroup="a\\"",topic="t",reason="NoProgress"} 2',
    ])
  })
})
