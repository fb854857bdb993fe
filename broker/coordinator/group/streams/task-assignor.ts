/**
 * The sticky task assignor (G9). Pure, and independent of the order of its input.
 *
 * It places stateful active tasks, then stateless ones, then standbys, each on top of the load so far:
 * 1. A task stays with the member that had it in that role.
 * 2. The others go to a process that has their state, if a member there is below its quota, or else to the least loaded member.
 * 3. The most loaded members hand tasks to the least loaded, until no move narrows a gap.
 *
 * So members differ by at most one active task, and by at most one stateful one. No process holds a task twice.
 */
import { lastIndexWhere } from '../../../../common/binary-search.ts'
import { compareText, type TargetAssignment } from '../assignor/partition-assignor.ts'

/** Partitions by subtopology id. */
export interface TaskAssignment {
  readonly active: TargetAssignment
  readonly standby: TargetAssignment
}

export interface TaskAssignorMember {
  readonly memberId: string
  readonly processId: string
  /** Its target so far; may name tasks that no longer exist. */
  readonly previous: TaskAssignment
}

export interface TaskAssignorInput {
  readonly members: readonly TaskAssignorMember[]
  readonly subtopologies: ReadonlyMap<string, { readonly taskCount: number; readonly isStateful: boolean }>
  readonly standbyCount: number
}

const ROLES = ['active', 'standby'] as const
type Role = (typeof ROLES)[number]

/** A member while its target is computed. */
interface Thread {
  readonly member: TaskAssignorMember
  readonly process: Process
  readonly target: Record<Role, Map<string, number[]>>
  previousActiveCount: number
  load: number
}

type Process = Thread[]

interface Task {
  readonly subtopologyId: string
  readonly partition: number
  readonly isStateful: boolean
  readonly previous: Record<Role, Thread[]>
  readonly holders: Record<Role, Thread[]>
}

/** Every member of the input has an entry. */
export function assignTasks({ members, subtopologies, standbyCount }: TaskAssignorInput): Map<string, TaskAssignment> {
  const processes = processesOf(members)
  const threads = processes.flat()
  const tasks = tasksOf(subtopologies, threads)
  const stateful = tasks.filter(({ isStateful }) => isStateful)
  const stateless = tasks.filter(({ isStateful }) => !isStateful)
  place(stateful, 'active', 1, processes)
  place(stateless, 'active', 1, processes)
  // In this order one member's tasks get their standbys on different members, which can all take over within their quotas.
  const byOwner = [...Map.groupBy(stateful, ({ holders }) => holders.active[0]).values()].flat()
  place(byOwner, 'standby', Math.min(standbyCount, processes.length - 1), processes)

  for (const { subtopologyId, partition, holders } of tasks) {
    for (const role of ROLES) for (const { target } of holders[role]) append(target[role], subtopologyId, partition)
  }
  return new Map(threads.map(({ member, target }) => [member.memberId, target]))
}

function processesOf(members: readonly TaskAssignorMember[]): Process[] {
  const sorted = members.toSorted((a, b) => compareText(a.memberId, b.memberId))
  return [...Map.groupBy(sorted, ({ processId }) => processId).values()].map((siblings) => {
    const process: Process = []
    for (const member of siblings) {
      process.push({
        member,
        process,
        target: { active: new Map(), standby: new Map() },
        previousActiveCount: 0,
        load: 0,
      })
    }
    return process
  })
}

/** Sorted by subtopology and partition. */
function tasksOf(subtopologies: TaskAssignorInput['subtopologies'], threads: readonly Thread[]): Task[] {
  const tasks = new Map<string, Task[]>()
  for (const [subtopologyId, { taskCount, isStateful }] of [...subtopologies].sort(([a], [b]) => compareText(a, b))) {
    for (let partition = 0; partition < taskCount; partition++) {
      append(tasks, subtopologyId, {
        subtopologyId,
        partition,
        isStateful,
        previous: { active: [], standby: [] },
        holders: { active: [], standby: [] },
      })
    }
  }
  for (const thread of threads) {
    for (const role of ROLES) {
      for (const [subtopologyId, partitions] of thread.member.previous[role]) {
        for (const partition of partitions) tasks.get(subtopologyId)?.[partition]?.previous[role].push(thread)
        if (role === 'active') thread.previousActiveCount += partitions.length
      }
    }
  }
  return [...tasks.values()].flat()
}

/** Gives each task `copyCount` holders in `role`. */
function place(tasks: readonly Task[], role: Role, copyCount: number, processes: readonly Process[]): void {
  if (copyCount <= 0) return
  const threads = processes.flat()
  const totalLoad = loadOf(threads) + tasks.length * copyCount
  const isShort = (task: Task): boolean => task.holders[role].length < copyCount
  for (const task of tasks) {
    for (const thread of task.previous[role]) {
      if (!isShort(task) || !canHold(thread.process, task)) continue
      task.holders[role].push(thread)
      thread.load++
    }
  }

  const ranking = new Ranking(processes)
  const give = (task: Task, thread: Thread): void => {
    task.holders[role].push(thread)
    ranking.addLoad(thread, 1)
  }
  const open = tasks.filter(isShort)
  const quota = Math.floor(totalLoad / threads.length)
  let extraCount = (totalLoad % threads.length) - threads.filter(({ load }) => load > quota).length
  const hasRoom = ({ load }: Thread): boolean => load < quota || (load === quota && extraCount > 0)
  for (const task of open) {
    for (const holder of [...task.previous.active, ...task.previous.standby]) {
      const thread = hasRoom(holder) ? holder : holder.process[0]
      if (thread === undefined || !hasRoom(thread) || !isShort(task) || !canHold(thread.process, task)) continue
      give(task, thread)
      if (thread.load > quota) extraCount--
    }
  }
  for (const task of open) {
    while (isShort(task)) {
      const thread = ranking.leastLoaded((process) => canHold(process, task))
      if (thread === undefined) break
      give(task, thread)
    }
  }
  // Each move lowers the sum of the squared loads, so this ends.
  const movable = scattered(tasks)
  let hasMoved = true
  while (hasMoved) hasMoved = balance(movable, role, ranking)
}

/** Tries to move each copy once, starting with the most loaded thread. Returns whether any moved. */
function balance(tasks: readonly Task[], role: Role, ranking: Ranking): boolean {
  const untried = new Map<Thread, Task[]>()
  for (const task of tasks) for (const thread of task.holders[role]) append(untried, thread, task)
  const donors = [...untried.keys()].sort(compareLoads)
  let hasMoved = false
  for (let from = donors.at(-1); from !== undefined; from = donors.at(-1)) {
    const task = untried.get(from)?.pop()
    if (task === undefined) {
      donors.pop()
      continue
    }
    const to = ranking.leastLoaded((process) => process === from.process || canHold(process, task))
    if (to === undefined || from.load - to.load < 2) continue
    task.holders[role][task.holders[role].indexOf(from)] = to
    for (const [thread, change] of [
      [from, -1],
      [to, 1],
    ] as const) {
      ranking.addLoad(thread, change)
      reposition(donors, thread, compareLoads)
    }
    hasMoved = true
  }
  return hasMoved
}

/** Fibonacci hashing: any stretch of the result samples all subtopologies evenly, so a new member gets some of each. */
function scattered(tasks: readonly Task[]): Task[] {
  return tasks
    .map((task, index) => ({ task, hash: Math.imul(index, 0x9e3779b9) >>> 2 }))
    .sort((a, b) => a.hash - b.hash)
    .map(({ task }) => task)
}

/**
 * Keeps each process's threads sorted by load, and the processes by their first thread. A search then skips only the few
 * processes that hold a task, however many threads they have. Equal processes take turns, starting with the least loaded.
 */
class Ranking {
  readonly #processes: Process[]

  constructor(processes: readonly Process[]) {
    this.#processes = processes
      .map((process) => ({ process: process.sort(compareLoads), meanLoad: loadOf(process) / process.length }))
      .sort((a, b) => compareFirstThreads(a.process, b.process) || a.meanLoad - b.meanLoad)
      .map(({ process }) => process)
  }

  leastLoaded(isEligible: (process: Process) => boolean): Thread | undefined {
    return this.#processes.find(isEligible)?.[0]
  }

  addLoad(thread: Thread, change: number): void {
    thread.load += change
    reposition(thread.process, thread, compareLoads)
    reposition(this.#processes, thread.process, compareFirstThreads)
  }
}

function compareLoads(a: Thread, b: Thread): number {
  return a.load - b.load || a.previousActiveCount - b.previousActiveCount
}

function compareFirstThreads(a: Process, b: Process): number {
  return a[0] === undefined || b[0] === undefined ? 0 : compareLoads(a[0], b[0])
}

/** Moves a changed item, if the list has it, behind its equals. */
function reposition<T>(sorted: T[], item: T, compare: (a: T, b: T) => number): void {
  const index = sorted.indexOf(item)
  if (index === -1) return
  sorted.splice(index, 1)
  sorted.splice(lastIndexWhere(sorted.length, (i) => compare(sorted[i] ?? item, item) <= 0) + 1, 0, item)
}

function canHold(process: Process, { holders }: Task): boolean {
  return holders.active[0]?.process !== process && holders.standby.every((holder) => holder.process !== process)
}

function loadOf(threads: readonly Thread[]): number {
  return threads.reduce((sum, { load }) => sum + load, 0)
}

function append<Key, Value>(lists: Map<Key, Value[]>, key: Key, value: Value): void {
  const list = lists.get(key)
  if (list === undefined) lists.set(key, [value])
  else list.push(value)
}
