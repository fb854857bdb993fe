import assert from 'node:assert/strict'
import type { ReplicaLogEnd } from '../../crds/types/broker.ts'
import { randomInt, SeededRandom, type Random } from '../../common/random.ts'
import type { PartitionEntry } from '../../crds/types/partition-slice.ts'
import {
  canElectUncleanly,
  confirmed,
  electUncleanly,
  recoverLeader,
  stopRegressed,
  type RecoveryFacts,
} from './recovery.ts'
import { settleEntry, type Liveness } from './settlement.ts'

const KEY = 't-0'

function entryOf(more: Partial<PartitionEntry> = {}): PartitionEntry {
  return {
    topicId: 'topic',
    replicas: [0, 1, 2],
    brokerEpochs: [-1, 11, 12],
    leader: -1,
    leaderEpoch: 5,
    isr: [0],
    elr: [],
    minIsr: 2,
    partitionEpoch: 9,
    ...more,
  }
}

interface Replica {
  readonly liveness?: Liveness
  readonly isOffline?: boolean
  readonly end?: readonly [lastEpoch: number, endOffset: number]
  readonly isRegressed?: boolean
  readonly more?: Partial<ReplicaLogEnd>
}

function factsOf(replicas: Readonly<Record<number, Replica>>): RecoveryFacts {
  return {
    liveness: (brokerId) => replicas[brokerId]?.liveness ?? 'live',
    isOffline: (brokerId) => replicas[brokerId]?.isOffline ?? false,
    logEnd: (brokerId, _key, { topicId, leaderEpoch }) => {
      const { end, isRegressed = false, more } = replicas[brokerId] ?? {}
      if (end === undefined) return undefined
      const [lastEpoch, endOffset] = end
      return {
        topicId,
        leaderEpoch,
        lastEpoch,
        endOffset,
        highWatermark: 0,
        isRegressed,
        ...more,
      } satisfies ReplicaLogEnd
    },
  }
}

const DEAD: Replica = { liveness: 'fenced' }

describe('an unclean election', () => {
  const cases: readonly {
    readonly what: string
    readonly entry?: Partial<PartitionEntry>
    readonly replicas: Readonly<Record<number, Replica>>
    readonly leader: number
    readonly leaderEpoch?: number
  }[] = [
    { what: 'takes the longest log', replicas: { 0: DEAD, 1: { end: [3, 10] }, 2: { end: [3, 11] } }, leader: 2 },
    {
      what: 'takes the highest epoch before',
      replicas: { 0: DEAD, 1: { end: [4, 5] }, 2: { end: [3, 11] } },
      leader: 1,
    },
    { what: 'takes the first of equals', replicas: { 0: DEAD, 1: { end: [3, 10] }, 2: { end: [3, 10] } }, leader: 1 },
    {
      what: 'takes an empty log where there is no other',
      replicas: { 0: DEAD, 1: DEAD, 2: { end: [-1, 0] } },
      leader: 2,
    },
    {
      what: 'takes a log whose records were all deleted before one that ends where they were',
      replicas: { 0: DEAD, 1: { end: [3, 5] }, 2: { end: [-1, 10] } },
      leader: 2,
    },
    {
      what: 'takes a log that goes on behind what was deleted',
      replicas: { 0: DEAD, 1: { end: [3, 11] }, 2: { end: [-1, 10] } },
      leader: 1,
    },
    {
      what: 'goes above all epochs that were seen',
      replicas: { 0: DEAD, 1: { end: [8, 5] }, 2: { end: [3, 11] } },
      leader: 1,
      leaderEpoch: 9,
    },
    { what: 'waits for an answer', replicas: { 0: DEAD, 1: { end: [3, 10] }, 2: {} }, leader: -1 },
    {
      what: 'does not wait for a replica that can not serve',
      replicas: { 0: DEAD, 1: { end: [3, 10] }, 2: { isOffline: true } },
      leader: 1,
    },
    {
      what: 'waits for a replica that is about to come',
      replicas: { 0: DEAD, 1: { end: [3, 10] }, 2: { liveness: 'unknown' } },
      leader: -1,
    },
    { what: 'has nobody to take', replicas: { 0: DEAD, 1: DEAD, 2: DEAD }, leader: -1 },
    {
      what: 'leaves it to the ISR where that lives',
      replicas: { 1: { end: [3, 10] }, 2: { end: [3, 11] } },
      leader: -1,
    },
    {
      what: 'leaves it to the ISR where that is about to come',
      replicas: { 0: { liveness: 'unknown' }, 1: { end: [3, 10] }, 2: { end: [3, 1] } },
      leader: -1,
    },
    {
      what: 'leaves it to the ISR that the entry knows to live',
      entry: { brokerEpochs: [10, 11, 12] },
      replicas: { 0: DEAD, 1: { end: [3, 10] }, 2: { end: [3, 1] } },
      leader: -1,
    },
    {
      what: 'leaves it to an eligible leader',
      entry: { isr: [], elr: [0] },
      replicas: { 1: { end: [3, 10] }, 2: { end: [3, 1] } },
      leader: -1,
    },
    {
      what: 'passes over an ISR that can not serve',
      replicas: { 0: { isOffline: true }, 1: { end: [3, 10] }, 2: { end: [3, 1] } },
      leader: 1,
    },
    {
      what: 'is none while somebody leads',
      entry: { leader: 0 },
      replicas: { 0: DEAD, 1: { end: [3, 10] }, 2: { end: [3, 1] } },
      leader: 0,
    },
  ]
  for (const { what, entry, replicas, leader, leaderEpoch = 6 } of cases) {
    it(what, () => {
      const before = entryOf(entry)
      const after = electUncleanly(KEY, before, factsOf(replicas))
      if (leader === before.leader) {
        assert.equal(after, before)
        return
      }
      const expected = { leader, leaderEpoch, isr: [leader], elr: [], unclean: leaderEpoch }
      assert.deepEqual(after, { ...before, ...expected })
    })
  }

  it('is marked until all replicas have followed', () => {
    const marked = entryOf({ leader: 1, isr: [1], unclean: 6, recovery: 4 })
    assert.equal(confirmed(marked), marked)
    const most = { ...marked, isr: [1, 2] }
    assert.equal(confirmed(most), most)
    assert.deepEqual(confirmed({ ...marked, isr: [0, 1, 2] }), entryOf({ leader: 1, isr: [0, 1, 2] }))
  })

  it('may come to something only while there is somebody', () => {
    const of = (replicas: Readonly<Record<number, Replica>>): boolean =>
      canElectUncleanly(KEY, entryOf(), factsOf(replicas))
    assert.deepEqual(
      [of({ 0: DEAD, 1: DEAD }), of({ 0: DEAD, 1: DEAD, 2: { isOffline: true } }), of({ 0: DEAD, 1: DEAD, 2: DEAD })],
      [true, false, false],
    )
    assert.equal(canElectUncleanly(KEY, entryOf({ leader: 1 }), factsOf({})), false)
  })
})

describe('metadata that went back', () => {
  const led = entryOf({ brokerEpochs: [10, 11, 12], leader: 0, isr: [0, 1, 2] })
  const stopped = { ...led, leader: -1, leaderEpoch: 6, isr: [], elr: [], recovery: 6 }

  it('stops the partition when a replica refuses its leader, and keeps it stopped', () => {
    assert.equal(stopRegressed(KEY, led, factsOf({ 1: { end: [9, 70] } })), led)
    assert.equal(stopRegressed(KEY, led, factsOf({ 1: { end: [9, 70], isRegressed: true, liveness: 'fenced' } })), led)
    const refused = factsOf({ 1: { end: [9, 70], isRegressed: true } })
    assert.deepEqual(stopRegressed(KEY, led, refused), stopped)
    assert.equal(stopRegressed(KEY, stopped, refused), stopped)
    const facts = { ...refused, acknowledgedEpoch: (brokerId: number) => 10 + brokerId }
    assert.equal(settleEntry(KEY, stopped, facts), stopped)
  })

  it('remembers an unclean election, which replicas that were away have yet to follow', () => {
    const refused = factsOf({ 1: { end: [9, 70], isRegressed: true } })
    assert.deepEqual(stopRegressed(KEY, { ...led, unclean: 5 }, refused), { ...stopped, unclean: 5 })
  })

  const elections: readonly [
    what: string,
    replicas: Readonly<Record<number, Replica>>,
    leader: number,
    epoch?: number,
  ][] = [
    [
      'the longest log of the highest epoch leads',
      { 0: { end: [5, 90] }, 1: { end: [9, 70] }, 2: { end: [9, 69] } },
      1,
      10,
    ],
    ['all that live are waited for', { 0: { end: [5, 90] }, 1: { end: [9, 70] } }, -1],
    ['fewer dead than min.insync.replicas are not', { 0: DEAD, 1: { end: [9, 70] }, 2: { end: [9, 71] } }, 2, 10],
    ['as many are', { 0: DEAD, 1: DEAD, 2: { end: [9, 71] } }, -1],
    ['the epoch of the entry is passed, too', { 0: { end: [2, 3] }, 1: { end: [2, 4] }, 2: { end: [1, 9] } }, 1, 7],
  ]
  for (const [what, replicas, leader, leaderEpoch] of elections) {
    it(what, () => {
      const after = recoverLeader(KEY, stopped, factsOf(replicas))
      if (leader < 0) assert.equal(after, stopped)
      else assert.deepEqual(after, { ...stopped, leader, leaderEpoch, isr: [leader] })
    })
  }

  it('may lose records where all had lost their tails', () => {
    const tails = { ...stopped, unclean: 6 }
    const after = recoverLeader(KEY, tails, factsOf({ 0: { end: [5, 90] }, 1: { end: [5, 70] }, 2: DEAD }))
    assert.deepEqual(after, { ...tails, leader: 0, leaderEpoch: 7, unclean: 7, isr: [0] })
  })

  it('does not count replicas that were to be added', () => {
    const moving = { ...stopped, replicas: [0, 1, 2, 3], brokerEpochs: [10, 11, 12, 13], addingReplicas: [3] }
    const facts = factsOf({ 0: DEAD, 1: DEAD, 2: { end: [9, 71] }, 3: { end: [-1, 0] } })
    assert.equal(recoverLeader(KEY, moving, facts), moving)
  })

  it('is mended by a replica that was to be added, where that has what others lack', () => {
    const moving = { ...stopped, replicas: [0, 1, 2, 3], brokerEpochs: [10, 11, 12, 13], addingReplicas: [3] }
    const ends = { 1: { end: [9, 50] }, 2: { end: [9, 40] }, 3: { end: [9, 70] } } as const
    // The ISR was 0 and 3.
    assert.equal(recoverLeader(KEY, moving, factsOf({ 0: DEAD, ...ends })).leader, 3)
    assert.equal(recoverLeader(KEY, moving, factsOf({ 0: DEAD, ...ends, 3: {} })), moving, 'it is waited for')
    assert.equal(recoverLeader(KEY, moving, factsOf({ 0: DEAD, ...ends, 3: DEAD })), moving, 'both may be needed')
    assert.equal(recoverLeader(KEY, moving, factsOf({ 0: { end: [9, 60] }, ...ends, 3: DEAD })).leader, 0)
  })

  it('is not what leaves a partition without a leader elsewhere', () => {
    const entry = entryOf({ isr: [] })
    assert.equal(
      recoverLeader(KEY, entry, factsOf({ 0: { end: [1, 1] }, 1: { end: [1, 1] }, 2: { end: [1, 1] } })),
      entry,
    )
  })

  it('raises the leader above a replica that comes back later, and does not stop it again', () => {
    const recovered = { ...stopped, leader: 1, leaderEpoch: 10, isr: [1] }
    const above = stopRegressed(KEY, recovered, factsOf({ 0: { end: [12, 99], isRegressed: true } }))
    assert.deepEqual(above, { ...recovered, leaderEpoch: 13 })
    assert.equal(stopRegressed(KEY, above, factsOf({ 0: { end: [12, 99], isRegressed: true } })), above)
  })

  it('raises the leader above records of its own epoch that another one wrote', () => {
    const recovered = { ...stopped, leader: 1, leaderEpoch: 10, isr: [1] }
    const above = stopRegressed(KEY, recovered, factsOf({ 1: { end: [10, 99], isRegressed: true } }))
    assert.deepEqual(above, { ...recovered, leaderEpoch: 11 })
  })

  it('a person may elect where too few have answered', () => {
    const after = electUncleanly(KEY, stopped, factsOf({ 0: DEAD, 1: DEAD, 2: { end: [9, 71] } }))
    const { recovery, ...rest } = stopped
    assert.deepEqual(after, { ...rest, leader: 2, leaderEpoch: 10, isr: [2], unclean: 10 })
  })

  it('loses no committed record, whatever the history', () => {
    for (let seed = 0; seed < 20_000; seed++) losesNothing(new SeededRandom(seed), `seed ${seed}`)
  })

  /** A history of leaders and logs, in which a log is the epochs of its records; then any replicas that may be missing. */
  function losesNothing(random: Random, what: string): void {
    const replicas = Array.from({ length: randomInt(random, 1, 5) }, (_, id) => id)
    const minIsr = randomInt(random, 1, replicas.length)
    const logs = replicas.map((): number[] => [])
    const highWatermarks = replicas.map(() => 0)
    let committed: number[] = []
    for (let epoch = 0; epoch < randomInt(random, 1, 8); epoch++) {
      const holds = (id: number): boolean => committed.every((value, offset) => logs[id]?.[offset] === value)
      const able = replicas.filter(holds)
      const leader = able[randomInt(random, 0, able.length - 1)]
      assert.ok(leader !== undefined)
      const log = logs[leader] ?? []
      for (let i = randomInt(random, 0, 4); i > 0; i--) log.push(epoch)
      // Some follow, a part of the way; what is not the leader's goes. Others hear nothing of this leader.
      const followers = replicas.filter((id) => id !== leader && randomInt(random, 0, 2) > 0)
      for (const id of followers) {
        const own = logs[id] ?? []
        const parts = own.findIndex((value, offset) => log[offset] !== value)
        const common = parts < 0 ? own.length : parts
        logs[id] = log.slice(0, randomInt(random, common, log.length))
      }
      const ends = [leader, ...followers].map((id) => logs[id]?.length ?? 0).sort((a, b) => b - a)
      const passed = ends[minIsr - 1] ?? 0
      // A leader commits records of earlier epochs, too.
      if (passed > committed.length && randomInt(random, 0, 3) > 0) committed = log.slice(0, passed)
      for (const id of [leader, ...followers]) highWatermarks[id] = Math.min(committed.length, logs[id]?.length ?? 0)
    }
    const areCheckpointsCurrent = randomInt(random, 0, 1) === 0
    const missing = new Set(replicas.filter(() => randomInt(random, 0, 2) === 0).slice(0, minIsr - 1))
    const facts = factsOf(
      Object.fromEntries(
        replicas.map((id) => {
          const log = logs[id] ?? []
          const epochs = [...new Set(log)].map((epoch) => ({ epoch, startOffset: log.indexOf(epoch) }))
          const highWatermark = randomInt(
            random,
            areCheckpointsCurrent ? (highWatermarks[id] ?? 0) : 0,
            highWatermarks[id] ?? 0,
          )
          const end = [log.at(-1) ?? -1, log.length] as const
          return [id, missing.has(id) ? DEAD : { end, more: { epochs, highWatermark } }]
        }),
      ),
    )
    const entry = { ...stopped, replicas, brokerEpochs: replicas.map((id) => 10 + id), minIsr }
    const after = recoverLeader(KEY, entry, facts)
    if (after === entry) {
      // Only uncommitted tails that differ can leave it undecided.
      const known = areCheckpointsCurrent ? committed.length : 0
      const differs = (a: number[], b: number[]): boolean =>
        a.some((epoch, offset) => offset >= known && offset < b.length && b[offset] !== epoch)
      assert.ok(
        logs.some((a) => logs.some((b) => differs(a, b))),
        `${what}: nobody leads`,
      )
      return
    }
    assert.deepEqual(logs[after.leader]?.slice(0, committed.length), committed, what)
    for (const [id, log] of logs.entries())
      if (!missing.has(id)) assert.ok(after.leaderEpoch > (log.at(-1) ?? -1), what)
  }
})

describe('a recovery with missing segments', () => {
  const lacking = (endOffset: number, missingTo = 8): Replica => ({
    end: [3, endOffset],
    more: { logStartOffset: missingTo, missing: { startOffset: 0, endOffset: missingTo } },
  })
  const whole: Replica = { end: [3, 20] }
  const cases: readonly (readonly [what: string, replicas: readonly Replica[], leader: number])[] = [
    ['prefers a whole log', [lacking(20), whole, DEAD], 1],
    ['prefers the log that lacks least', [lacking(20), lacking(20), lacking(20, 4)], 2],
    ['takes the longest log if all lack some', [lacking(21), lacking(20), lacking(20, 4)], 0],
    ['waits if a shorter log has the records', [lacking(21), lacking(20), whole], -1],
    ['waits for a replica that may have them', [lacking(20), lacking(20), DEAD], -1],
    ['goes on once they have expired', [lacking(21), lacking(20), { ...whole, more: { logStartOffset: 8 } }], 0],
  ]
  for (const [what, replicas, leader] of cases) {
    it(what, () => {
      assert.equal(recoverLeader(KEY, entryOf({ isr: [], recovery: 5, unclean: 5 }), factsOf(replicas)).leader, leader)
    })
  }
})
