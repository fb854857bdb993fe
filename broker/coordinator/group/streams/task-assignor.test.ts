import assert from 'node:assert/strict'
import { randomInt, SeededRandom } from '../../../../common/random.ts'
import type { TargetAssignment } from '../assignor/partition-assignor.ts'
import { assignTasks, type TaskAssignment, type TaskAssignorInput, type TaskAssignorMember } from './task-assignor.ts'

const NOTHING: TaskAssignment = { active: new Map(), standby: new Map() }

const member = (memberId: string, processId = memberId): TaskAssignorMember => ({
  memberId,
  processId,
  previous: NOTHING,
})
const tasksIn = (target: TargetAssignment): string[] =>
  [...target].flatMap(([id, partitions]) => partitions.map((partition) => `${id}_${partition}`))
const activeOf = ({ previous }: TaskAssignorMember): string[] => tasksIn(previous.active)
const standbyOf = ({ previous }: TaskAssignorMember): string[] => tasksIn(previous.standby)
const isStateful = (task: string): boolean => task.startsWith('stateful')
const spread = (counts: readonly number[]): number => Math.max(...counts) - Math.min(...counts)

/** Every other one is stateful, starting with the first. */
function subtopologiesOf(...taskCounts: number[]): TaskAssignorInput['subtopologies'] {
  return new Map(
    taskCounts.map((taskCount, i) => [
      `${i % 2 === 0 ? 'stateful' : 'stateless'}${i}`,
      { taskCount, isStateful: i % 2 === 0 },
    ]),
  )
}

/** The members with their new targets. */
function assign(input: TaskAssignorInput): TaskAssignorMember[] {
  const targets = assignTasks(input)
  return input.members.map((each) => ({ ...each, previous: targets.get(each.memberId) ?? assert.fail('no target') }))
}

/** The active tasks that members have gained. */
function moved(before: readonly TaskAssignorMember[], after: readonly TaskAssignorMember[]): string[] {
  const owners = new Map(before.flatMap((each) => activeOf(each).map((task) => [task, each.memberId])))
  return after.flatMap((each) => activeOf(each).filter((task) => owners.get(task) !== each.memberId))
}

function checkValid({ members, subtopologies, standbyCount }: TaskAssignorInput): void {
  const all = [...subtopologies].flatMap(([id, { taskCount }]) =>
    Array.from({ length: taskCount }, (_, i) => `${id}_${i}`),
  )
  assert.deepEqual(members.flatMap(activeOf).sort(), all.sort())
  const processes = Map.groupBy(members, ({ processId }) => processId)
  const copyCount = Math.min(standbyCount, processes.size - 1)
  assert.deepEqual(
    members.flatMap(standbyOf).sort(),
    all.filter(isStateful).flatMap((task) => Array<string>(copyCount).fill(task)),
  )
  for (const threads of processes.values()) {
    const held = [...threads.flatMap(activeOf), ...threads.flatMap(standbyOf)]
    assert.equal(new Set(held).size, held.length, 'a process holds a task twice')
  }
  assert.ok(spread(members.map((each) => activeOf(each).length)) <= 1)
  assert.ok(spread(members.map((each) => activeOf(each).filter(isStateful).length)) <= 1)
}

/** The fewest stateful tasks that must change their owner for an even result. */
function leastMoves(members: readonly TaskAssignorMember[], tasks: ReadonlySet<string>): number {
  const counts = members.map((each) => activeOf(each).filter((task) => tasks.has(task)).length).sort((a, b) => b - a)
  return counts.reduce(
    (open, count, i) => open - Math.min(count, Math.ceil((tasks.size - i) / counts.length)),
    tasks.size,
  )
}

describe('task assignor', () => {
  it('stays valid, even, minimal and stable through random changes', () => {
    for (let seed = 1; seed <= 30; seed++) {
      const random = new SeededRandom(seed)
      const draw = () => ({
        subtopologies: subtopologiesOf(
          ...Array.from({ length: randomInt(random, 1, 4) }, () => randomInt(random, 1, 12)),
        ),
        standbyCount: randomInt(random, 0, 2),
      })
      let group = draw()
      let members: TaskAssignorMember[] = []
      for (let step = 0; step < 8; step++) {
        if (random.next() < 0.2) group = draw()
        const processId = (): string => `p${randomInt(random, 0, 4)}`
        const before = members
          .filter(() => random.next() < 0.8)
          .map((each) => (random.next() < 0.05 ? { ...each, processId: processId() } : each))
        while (before.length === 0 || random.next() < 0.6) before.push(member(`m${step}-${before.length}`, processId()))
        members = assign({ ...group, members: before })
        checkValid({ ...group, members })
        const stateful = new Set(members.flatMap(activeOf).filter(isStateful))
        assert.equal(moved(before, members).filter(isStateful).length, leastMoves(before, stateful), `seed ${seed}`)
        assert.deepEqual(assign({ ...group, members }), members, `seed ${seed}`)
        assert.deepEqual(assign({ ...group, members: before.toReversed() }).reverse(), members, `seed ${seed}`)
      }
    }
  })

  it('moves only the tasks of the member that joins or leaves, and promotes their standbys', () => {
    const group = { subtopologies: subtopologiesOf(500, 500), standbyCount: 1 }
    const members = assign({ ...group, members: Array.from({ length: 100 }, (_, i) => member(`m${i}`)) })
    assert.equal(moved(members, assign({ ...group, members: [...members, member('new')] })).length, 9)
    const remaining = assign({ ...group, members: members.slice(1) })
    const orphans = moved(members, remaining)
    assert.equal(orphans.length, 10)
    for (const task of orphans.filter(isStateful)) {
      assert.equal(
        remaining.find((each) => activeOf(each).includes(task))?.memberId,
        members.find((each) => standbyOf(each).includes(task))?.memberId,
      )
    }
  })

  it('spreads a few tasks over processes, not over the threads of one', () => {
    const threads = ['a', 'b', 'c'].flatMap((processId) => [1, 2, 3].map((i) => member(`${processId}${i}`, processId)))
    const members = assign({ members: threads, subtopologies: subtopologiesOf(2, 1), standbyCount: 0 })
    assert.deepEqual(
      members.filter((each) => activeOf(each).length > 0).map(({ processId }) => processId),
      ['a', 'b', 'c'],
    )
  })

  it('gives a second member its share of every subtopology', () => {
    const group = { subtopologies: subtopologiesOf(20, 20, 20, 20), standbyCount: 0 }
    const joined = assignTasks({
      ...group,
      members: [...assign({ ...group, members: [member('a')] }), member('b')],
    }).get('b')
    for (const id of group.subtopologies.keys()) assert.ok(Math.abs((joined?.active.get(id)?.length ?? 0) - 10) <= 1)
  })

  it('assigns nothing without members', () => {
    assert.equal(assignTasks({ members: [], subtopologies: subtopologiesOf(3), standbyCount: 1 }).size, 0)
  })
})
