import assert from 'node:assert/strict'
import { randomInt, SeededRandom } from '../../../../common/random.ts'
import { NO_PARTITIONS, type TargetAssignment } from './partition-assignor.ts'
import { simpleAssignor } from './simple-assignor.ts'

function assign(
  subscriptions: readonly string[],
  counts: Record<string, number>,
  previous = new Map<string, TargetAssignment>(),
) {
  const members = subscriptions.map((topics, index) => ({
    memberId: `m${index}`,
    instanceId: null,
    topicIds: new Set(topics),
    previous: previous.get(`m${index}`) ?? NO_PARTITIONS,
  }))
  return simpleAssignor.assign({ members, partitionCounts: new Map(Object.entries(counts)) })
}

const placesOf = (target: TargetAssignment): string[] =>
  [...target].flatMap(([topic, partitions]) => partitions.map((index) => `${topic}${index}`))

describe('the simple assignor', () => {
  it('covers every partition and member, evenly, through any changes', () => {
    const random = new SeededRandom(3)
    let targets = new Map<string, TargetAssignment>()
    for (let step = 0; step < 300; step++) {
      const subscriptions = Array<string>(randomInt(random, 1, 20)).fill('ab')
      const counts = { a: randomInt(random, 1, 8), b: randomInt(random, 1, 4) }
      targets = assign(subscriptions, counts, targets)
      const places = [...targets.values()].map(placesOf)
      const sharers = [...Map.groupBy(places.flat(), String).values()].map(({ length }) => length)
      const sizes = places.map(({ length }) => length)
      assert.equal(sharers.length, counts.a + counts.b)
      assert.ok(Math.max(...sharers) <= Math.ceil(subscriptions.length / sharers.length))
      assert.ok(Math.min(...sizes) >= Math.max(1, Math.max(...sizes) - 1))
    }
  })

  it('moves only what a new member needs', () => {
    const before = assign(['a', 'a', 'a'], { a: 12 })
    const after = assign(['a', 'a', 'a', 'a'], { a: 12 }, before)
    for (const [memberId, target] of before)
      assert.deepEqual(placesOf(after.get(memberId) ?? NO_PARTITIONS), placesOf(target).slice(0, 3))
  })

  it('assigns only subscribed topics', () => {
    const places = [...assign(['a', 'ab', ''], { a: 1, b: 2 }).values()].map(placesOf)
    assert.deepEqual(places, [['a0'], ['a0', 'b0', 'b1'], []])
  })
})
