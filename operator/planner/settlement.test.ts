import assert from 'node:assert/strict'
import { randomInt, SeededRandom, type Random } from '../../common/random.ts'
import { NO_LEADER, type PartitionEntry } from '../../crds/types/partition-slice.ts'
import { entry } from '../../store/testing/store-contract.ts'
import { acknowledgeReplica } from './acknowledgement.ts'
import { settleEntry, type Liveness, type ReplicaFacts } from './settlement.ts'

const KEY = 'orders-0'

const three = (change: Partial<PartitionEntry> = {}): PartitionEntry =>
  entry({
    replicas: [1, 2, 3],
    brokerEpochs: [11, 12, 13],
    isr: [1, 2, 3],
    leader: 1,
    leaderEpoch: 4,
    partitionEpoch: 9,
    minIsr: 2,
    ...change,
  })

/** Brokers 1 to 3, live unless said otherwise, with the numbers 11 to 13. */
class Facts implements ReplicaFacts {
  readonly states = new Map<number, Liveness>()
  readonly epochs = new Map<number, number>()
  readonly offline = new Set<number>()

  static of(states: Readonly<Record<number, Liveness>>, offline: readonly number[] = []): Facts {
    const facts = new Facts()
    for (const [brokerId, state] of Object.entries(states)) facts.states.set(Number(brokerId), state)
    for (const brokerId of offline) facts.offline.add(brokerId)
    return facts
  }

  liveness(brokerId: number): Liveness {
    return this.states.get(brokerId) ?? 'live'
  }

  acknowledgedEpoch(brokerId: number): number {
    return this.epochs.get(brokerId) ?? 10 + brokerId
  }

  isOffline(brokerId: number): boolean {
    return this.offline.has(brokerId)
  }
}

interface Case {
  readonly name: string
  readonly before?: Partial<PartitionEntry>
  readonly states?: Readonly<Record<number, Liveness>>
  readonly offline?: readonly number[]
  /** What changes; undefined: nothing. */
  readonly after?: Partial<PartitionEntry>
}

const cases: readonly Case[] = [
  { name: 'leaves alone what is well' },
  {
    name: 'fences a leader: number, leadership and ISR in one change',
    states: { 1: 'fenced' },
    after: { brokerEpochs: [-1, 12, 13], leader: 2, leaderEpoch: 5, isr: [2, 3] },
  },
  {
    name: 'fences a follower, whose leader keeps its epoch',
    states: { 3: 'fenced' },
    after: { brokerEpochs: [11, 12, -1], isr: [1, 2] },
  },
  {
    name: 'decides of two deaths together',
    states: { 1: 'fenced', 2: 'fenced' },
    after: { brokerEpochs: [-1, -1, 13], leader: 3, leaderEpoch: 5, isr: [3], elr: [1, 2] },
  },
  {
    name: 'keeps the ISR when nobody is left',
    states: { 1: 'fenced', 2: 'fenced', 3: 'fenced' },
    after: { brokerEpochs: [-1, -1, -1], leader: -1, leaderEpoch: 5 },
  },
  {
    name: 'keeps the only member when its follower lives outside of the ISR',
    before: { isr: [1] },
    states: { 1: 'fenced' },
    after: { brokerEpochs: [-1, 12, 13], leader: -1, leaderEpoch: 5 },
  },
  {
    name: 'elects an eligible leader replica where the ISR is dead',
    before: { isr: [1], elr: [3] },
    states: { 1: 'fenced' },
    after: { brokerEpochs: [-1, 12, 13], leader: 3, leaderEpoch: 5, isr: [3], elr: [1] },
  },
  {
    name: 'gives the number back, and no membership',
    before: { brokerEpochs: [11, 12, -1], isr: [1, 2] },
    after: { brokerEpochs: [11, 12, 13] },
  },
  {
    name: 'elects a leader as soon as a member lives again',
    before: { brokerEpochs: [-1, -1, -1], leader: -1, isr: [2, 3] },
    states: { 1: 'fenced', 3: 'fenced' },
    after: { brokerEpochs: [-1, 12, -1], leader: 2, leaderEpoch: 5, isr: [2], elr: [3] },
  },
  {
    name: 'repairs what a crash left between number and ISR',
    before: { brokerEpochs: [11, -1, 13] },
    states: { 2: 'fenced' },
    after: { brokerEpochs: [11, -1, 13], isr: [1, 3] },
  },
  {
    name: 'takes the leadership of a leader without a number',
    before: { brokerEpochs: [-1, 12, 13] },
    states: { 1: 'fenced' },
    after: { leader: 2, leaderEpoch: 5, isr: [2, 3] },
  },
  {
    name: 'moves the leadership of a stopping leader',
    states: { 1: 'stopping' },
    after: { brokerEpochs: [-1, 12, 13], leader: 2, leaderEpoch: 5, isr: [2, 3] },
  },
  {
    name: 'takes a stopping follower out of the ISR',
    states: { 3: 'stopping' },
    after: { brokerEpochs: [11, 12, -1], isr: [1, 2] },
  },
  {
    name: 'leaves a stopping leader alone where nobody else is in sync',
    before: { isr: [1], elr: [2] },
    states: { 1: 'stopping' },
  },
  { name: 'leaves all alone when all stop', states: { 1: 'stopping', 2: 'stopping', 3: 'stopping' } },
  {
    name: 'does not wear the ISR down beside a stopping leader',
    states: { 1: 'stopping', 2: 'stopping', 3: 'fenced' },
    after: { brokerEpochs: [11, 12, -1] },
  },
  {
    name: 'leaves a leader to its acknowledgement',
    states: { 1: 'unknown' },
  },
  {
    name: 'fences a follower beside a leader whose acknowledgement is to come, without shrinking the ISR',
    states: { 1: 'unknown', 2: 'fenced' },
    after: { brokerEpochs: [11, -1, 13] },
  },
  {
    name: 'elects nobody whose acknowledgement is to come',
    before: { leader: -1 },
    states: { 1: 'unknown', 2: 'fenced', 3: 'fenced' },
    after: { brokerEpochs: [11, -1, -1] },
  },
  {
    name: "ends a leader's term under the number of an earlier incarnation",
    before: { brokerEpochs: [7, 12, 13] },
    after: { brokerEpochs: [11, 12, 13], leaderEpoch: 5 },
  },
  {
    name: 'elects around a leader that says that it is offline',
    offline: [1],
    after: { leader: 2, leaderEpoch: 5, isr: [2, 3] },
  },
  { name: 'takes an offline follower out of the ISR', offline: [3], after: { isr: [1, 2] } },
  {
    name: 'leaves an entry without a leader when its last member is offline, and keeps the member',
    before: { isr: [1] },
    offline: [1],
    after: { leader: -1, leaderEpoch: 5 },
  },
]

describe('settlement of an entry', () => {
  for (const { name, before: change, states = {}, offline, after: expected } of cases) {
    it(name, () => {
      const before = three(change)
      const facts = Facts.of(states, offline)
      const after = settleEntry(KEY, before, facts)
      if (expected === undefined) assert.equal(after, before)
      else assert.deepEqual(after, { ...before, ...expected })
      assert.equal(settleEntry(KEY, after, facts), after, 'settling again changes nothing')
    })
  }

  it('keeps its promises over any sequence of deaths, returns, shutdowns, restarts and failures', () => {
    for (let seed = 0; seed < 500; seed++) run(new SeededRandom(seed), `seed ${seed}`)
  })
})

const STATES: readonly Liveness[] = ['live', 'live', 'fenced', 'stopping', 'unknown']

function run(random: Random, name: string): void {
  const facts = new Facts()
  let now = three({ minIsr: randomInt(random, 1, 3) })
  /** Brokers that hold all that was committed: only they may lead. */
  let complete = new Set([1, 2, 3])
  let highestEpoch = 100
  for (let step = 0; step < 30; step++) {
    const brokerId = randomInt(random, 1, 3)
    if (random.next() < 0.2 && facts.liveness(brokerId) === 'unknown') {
      facts.epochs.set(brokerId, ++highestEpoch)
      facts.states.set(brokerId, 'live')
      const incarnation = { brokerId, brokerEpoch: highestEpoch, isDataLost: false, isTailLost: false }
      now = acknowledgeReplica(now, incarnation, (id) => facts.liveness(id) === 'live' && !facts.isOffline(id))
    } else {
      facts.states.set(brokerId, STATES[randomInt(random, 0, STATES.length - 1)] ?? 'live')
    }
    if (random.next() < 0.1) facts.offline.add(brokerId)
    else facts.offline.delete(brokerId)
    const before = now
    now = settleEntry(KEY, before, facts)
    check(before, now, facts, `${name} step ${step}`)
    complete = commit(now, complete, random, `${name} step ${step}`)
    // The leader adds followers that have caught up, as rule R25 lets it.
    if (now.leader !== NO_LEADER && random.next() < 0.5) {
      const isr = now.replicas.filter((id, index) => now.isr.includes(id) || now.brokerEpochs[index] !== -1)
      for (const id of isr) complete.add(id)
      const elr = isr.length >= now.minIsr ? [] : now.elr.filter((id) => !isr.includes(id))
      now = { ...now, isr, elr }
    }
  }
}

/** Something is committed: from then on only members of the ISR, and who is eligible below the minimum, are complete. */
function commit(now: PartitionEntry, complete: Set<number>, random: Random, name: string): Set<number> {
  for (const id of [...now.isr, ...now.elr]) assert.ok(complete.has(id), `${name}: ${id} misses committed records`)
  if (now.leader === NO_LEADER || now.isr.length < now.minIsr || random.next() < 0.5) return complete
  return new Set(now.isr)
}

function check(before: PartitionEntry, now: PartitionEntry, facts: Facts, name: string): void {
  assert.equal(settleEntry(KEY, now, facts), now, `${name}: settling again changes nothing`)
  assert.ok(now.leaderEpoch >= before.leaderEpoch, name)
  if (now.leader !== before.leader) assert.ok(now.leaderEpoch > before.leaderEpoch, name)
  assert.ok(now.isr.length > 0, `${name}: an ISR is never emptied`)
  if (now.isr.length < before.isr.length) assert.ok(canLead(now.leader, facts), `${name}: worn down beside the dead`)
  assert.ok(now.leader === NO_LEADER || now.isr.includes(now.leader), name)
  assert.ok(!now.elr.some((id) => now.isr.includes(id)), name)
  now.replicas.forEach((id, index) => {
    const liveness = facts.liveness(id)
    if (liveness === 'fenced') assert.equal(now.brokerEpochs[index], -1, name)
    if (liveness === 'live') assert.equal(now.brokerEpochs[index], facts.acknowledgedEpoch(id), name)
  })
  const leaderLiveness = facts.liveness(now.leader)
  if (now.leader !== NO_LEADER) {
    assert.ok(leaderLiveness !== 'fenced' && !facts.isOffline(now.leader), `${name}: a dead leader`)
    if (leaderLiveness === 'stopping') assert.ok(!now.isr.some((id) => canLead(id, facts)), name)
  } else {
    const eligible = [...now.isr, ...now.elr].filter((id) => canLead(id, facts))
    assert.deepEqual(eligible, [], `${name}: an eligible replica lives and nobody leads`)
  }
}

function canLead(brokerId: number, facts: Facts): boolean {
  return brokerId !== NO_LEADER && facts.liveness(brokerId) === 'live' && !facts.isOffline(brokerId)
}
