import assert from 'node:assert/strict'
import { randomInt, SeededRandom, type Random } from '../../../../common/random.ts'
import { configuredAssignors } from './assignors.ts'
import {
  compareText,
  NO_PARTITIONS,
  type AssignorInput,
  type AssignorMember,
  type TargetAssignment,
} from './partition-assignor.ts'
import { rangeAssignor } from './range-assignor.ts'
import { uniformAssignor } from './uniform-assignor.ts'

function member(
  memberId: string,
  topicIds: readonly string[],
  previous: TargetAssignment = NO_PARTITIONS,
): AssignorMember {
  return { memberId, instanceId: null, topicIds: new Set(topicIds), previous }
}

const countOf = (assignment: TargetAssignment | undefined): number =>
  [...(assignment ?? NO_PARTITIONS).values()].reduce((sum, partitions) => sum + partitions.length, 0)

/** Every partition of a subscribed topic has one owner, who subscribes to it; lists are in order. */
function checkValid({ members, partitionCounts }: AssignorInput, result: ReadonlyMap<string, TargetAssignment>): void {
  const owned = new Set<string>()
  assert.deepEqual([...result.keys()].sort(), members.map(({ memberId }) => memberId).sort())
  for (const { memberId, topicIds } of members) {
    for (const [topicId, partitions] of result.get(memberId) ?? NO_PARTITIONS) {
      assert.ok(topicIds.has(topicId))
      assert.ok(partitions.length > 0)
      assert.deepEqual(
        partitions,
        [...new Set(partitions)].sort((a, b) => a - b),
      )
      for (const partition of partitions) {
        assert.ok(partition < (partitionCounts.get(topicId) ?? 0))
        assert.ok(!owned.has(`${topicId} ${partition}`), 'no partition has two owners')
        owned.add(`${topicId} ${partition}`)
      }
    }
  }
  for (const [topicId, count] of partitionCounts) {
    if (!members.some(({ topicIds }) => topicIds.has(topicId))) continue
    for (let partition = 0; partition < count; partition++) assert.ok(owned.has(`${topicId} ${partition}`))
  }
}

function drawInput(random: Random, isSame: boolean): AssignorInput {
  const topics = Array.from({ length: randomInt(random, 1, 6) }, (_, i) => `topic-${i}`)
  const partitionCounts = new Map(topics.map((topicId) => [topicId, randomInt(random, 0, 9)]))
  const members = Array.from({ length: randomInt(random, 1, 8) }, (_, i) =>
    member(`member-${i}`, isSame ? topics : topics.filter(() => random.next() < 0.6)),
  )
  return { members, partitionCounts }
}

/** The same members, who have what was assigned to them. */
function after(input: AssignorInput, result: ReadonlyMap<string, TargetAssignment>): AssignorInput {
  const members = input.members.map((each) => ({ ...each, previous: result.get(each.memberId) ?? NO_PARTITIONS }))
  return { ...input, members }
}

/** Members go, come and subscribe to other topics; topics grow and vanish. */
function drawChange(random: Random, { members, partitionCounts }: AssignorInput): AssignorInput {
  const isSame = members.every(({ topicIds }) => topicIds.size === partitionCounts.size)
  const counts = new Map<string, number>()
  for (const [topicId, count] of partitionCounts)
    if (counts.size === 0 || random.next() < 0.9) counts.set(topicId, count + randomInt(random, 0, 4))
  const topics = [...counts.keys()]
  const stay = members.filter(() => random.next() < 0.8)
  const come = Array.from({ length: randomInt(random, 1, 4) }, (_, i) => member(`new-${i}`, []))
  return {
    partitionCounts: counts,
    members: [...stay, ...come].map((each) => ({
      ...each,
      topicIds: new Set(
        isSame ? topics : topics.filter((topicId) => each.topicIds.has(topicId) !== random.next() < 0.3),
      ),
    })),
  }
}

/** What a member had that it may still have. */
function stillThere({ previous, topicIds }: AssignorMember, { partitionCounts }: AssignorInput): TargetAssignment {
  return new Map([...previous].filter(([topicId]) => topicIds.has(topicId) && partitionCounts.has(topicId)))
}

function keptCount(input: AssignorInput, result: ReadonlyMap<string, TargetAssignment>): number {
  let count = 0
  for (const each of input.members) {
    for (const [topicId, partitions] of stillThere(each, input)) {
      const now = new Set(result.get(each.memberId)?.get(topicId))
      count += partitions.filter((partition) => now.has(partition)).length
    }
  }
  return count
}

/** Nobody has a partition that a subscriber with fewer by two or more could have. */
function checkEven({ members, partitionCounts }: AssignorInput, result: ReadonlyMap<string, TargetAssignment>): void {
  const counts = new Map(members.map(({ memberId }) => [memberId, countOf(result.get(memberId))]))
  for (const topicId of partitionCounts.keys()) {
    const least = Math.min(
      ...members.filter(({ topicIds }) => topicIds.has(topicId)).map(({ memberId }) => counts.get(memberId) ?? 0),
    )
    for (const { memberId } of members) {
      if (result.get(memberId)?.has(topicId) === true) assert.ok((counts.get(memberId) ?? 0) - least < 2)
    }
  }
}

describe('server-side assignors', () => {
  it('give every partition to one subscriber, and the same for the same input in any order', () => {
    for (let seed = 1; seed <= 300; seed++) {
      const random = new SeededRandom(seed)
      const input = drawInput(random, seed % 2 === 0)
      for (const assignor of [uniformAssignor, rangeAssignor]) {
        const result = assignor.assign(input)
        checkValid(input, result)
        const reversed = { ...input, members: input.members.toReversed() }
        assert.deepEqual(new Map([...assignor.assign(reversed)].sort()), new Map([...result].sort()))
      }
    }
  })

  it('uniform: counts differ by one at most among equal subscribers, and nothing moves twice', () => {
    for (let seed = 1; seed <= 200; seed++) {
      const input = drawInput(new SeededRandom(seed), true)
      const result = uniformAssignor.assign(input)
      const counts = input.members.map(({ memberId }) => countOf(result.get(memberId)))
      assert.ok(Math.max(...counts) - Math.min(...counts) <= 1)
      assert.deepEqual(uniformAssignor.assign(after(input, result)), result)
    }
  })

  it('uniform: only what must move moves when a member leaves', () => {
    const partitionCounts = new Map([['t', 12]])
    const input: AssignorInput = { partitionCounts, members: ['a', 'b', 'c'].map((id) => member(id, ['t'])) }
    const first = uniformAssignor.assign(input)
    const settled = after(input, first)
    const second = uniformAssignor.assign({
      ...settled,
      members: settled.members.filter(({ memberId }) => memberId !== 'c'),
    })
    for (const id of ['a', 'b']) {
      const kept = new Set(second.get(id)?.get('t'))
      for (const partition of first.get(id)?.get('t') ?? []) assert.ok(kept.has(partition))
      assert.equal(kept.size, 6)
    }
  })

  it('uniform: as few partitions move as an even assignment allows, whatever changed', () => {
    for (let seed = 1; seed <= 300; seed++) {
      const random = new SeededRandom(seed)
      const input = drawInput(random, true)
      const changed = drawChange(random, after(input, uniformAssignor.assign(input)))
      const result = uniformAssignor.assign(changed)
      checkValid(changed, result)
      const counts = changed.members.map(({ memberId }) => countOf(result.get(memberId)))
      assert.ok(Math.max(...counts) - Math.min(...counts) <= 1)
      // Each may keep the quota, and as many as there are spare partitions one more.
      const total = counts.reduce((sum, count) => sum + count, 0)
      const quota = Math.floor(total / changed.members.length)
      const wanted = changed.members.map((each) => countOf(stillThere(each, changed)))
      const spare = Math.min(total % changed.members.length, wanted.filter((count) => count > quota).length)
      const most = wanted.reduce((sum, count) => sum + Math.min(count, quota), spare)
      assert.equal(keptCount(changed, result), most, `seed ${seed}`)
    }
  })

  it('uniform: among unequal subscribers no single move could make it more even, and nothing moves twice', () => {
    for (let seed = 1; seed <= 300; seed++) {
      const random = new SeededRandom(seed)
      const input = drawInput(random, false)
      const first = uniformAssignor.assign(input)
      checkEven(input, first)
      assert.deepEqual(uniformAssignor.assign(after(input, first)), first, `seed ${seed}`)
      const changed = drawChange(random, after(input, first))
      const second = uniformAssignor.assign(changed)
      checkValid(changed, second)
      checkEven(changed, second)
      assert.deepEqual(uniformAssignor.assign(after(changed, second)), second, `seed ${seed}`)
    }
  })

  it('range: the partitions of a topic follow each other in the order of the members, static ones first', () => {
    for (let seed = 1; seed <= 200; seed++) {
      const random = new SeededRandom(seed)
      const drawn = drawInput(random, random.next() < 0.5)
      const members = drawn.members.map((each, i) => ({
        ...each,
        instanceId: random.next() < 0.5 ? `i-${9 - i}` : null,
      }))
      const result = rangeAssignor.assign({ ...drawn, members })
      const ordered = [
        ...members
          .filter(({ instanceId }) => instanceId !== null)
          .sort((a, b) => compareText(a.instanceId ?? '', b.instanceId ?? '')),
        ...members.filter(({ instanceId }) => instanceId === null).sort((a, b) => compareText(a.memberId, b.memberId)),
      ]
      for (const [topicId, count] of drawn.partitionCounts) {
        const subscribers = ordered.filter(({ topicIds }) => topicIds.has(topicId))
        if (subscribers.length === 0) continue
        const lists = subscribers.map(({ memberId }) => result.get(memberId)?.get(topicId) ?? [])
        assert.deepEqual(
          lists.flat(),
          Array.from({ length: count }, (_, i) => i),
        )
        const sizes = lists.map((list) => list.length)
        assert.deepEqual(
          sizes,
          sizes.toSorted((a, b) => b - a),
          'the first ones have one more',
        )
        assert.ok((sizes[0] ?? 0) - (sizes.at(-1) ?? 0) <= 1)
      }
    }
  })

  it('uniform: spread 40,000 partitions that one member has over 1,000 in little time', () => {
    const partitionCounts = new Map([
      ['t', 20_000],
      ['u', 20_000],
    ])
    const all = Array.from({ length: 20_000 }, (_, i) => i)
    const members = Array.from({ length: 1000 }, (_, i) =>
      member(
        `member-${String(i).padStart(3, '0')}`,
        i % 2 === 0 ? ['t', 'u'] : ['t'],
        i === 0
          ? new Map([
              ['t', all],
              ['u', all],
            ])
          : NO_PARTITIONS,
      ),
    )
    const input = { members, partitionCounts }
    const result = uniformAssignor.assign(input)
    checkValid(input, result)
    checkEven(input, result)
  })

  it('range: the same partitions of topics with equal counts go to the same member', () => {
    const partitionCounts = new Map([
      ['t', 5],
      ['u', 5],
    ])
    const result = rangeAssignor.assign({ partitionCounts, members: ['a', 'b'].map((id) => member(id, ['t', 'u'])) })
    for (const id of ['a', 'b']) assert.deepEqual(result.get(id)?.get('t'), result.get(id)?.get('u'))
    assert.deepEqual(result.get('a')?.get('t'), [0, 1, 2])
  })

  it('are known by name, in the configured order', () => {
    assert.deepEqual(configuredAssignors(['range', 'uniform', 'other']), [rangeAssignor, uniformAssignor])
  })

  it('give valid assignments for 1,000 members and 10,000 partitions', () => {
    const topics = Array.from({ length: 10 }, (_, i) => `topic-${i}`)
    const topicIds = new Set(topics)
    const members = Array.from({ length: 1000 }, (_, i) => ({ ...member(`member-${i}`, []), topicIds }))
    const input = { members, partitionCounts: new Map(topics.map((topicId) => [topicId, 1000])) }
    for (const assignor of [uniformAssignor, rangeAssignor]) {
      checkValid(input, assignor.assign(input))
    }
  })
})
