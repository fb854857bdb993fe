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
  /** The threads of its process, itself included. */
  readonly process: readonly Thread[]
  readonly target: Record<Role, Map<string, number[]>>
  previousActiveCount: number
  load: number
}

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

function processesOf(members: readonly TaskAssignorMember[]): Thread[][] {
  const sorted = members.toSorted((a, b) => compareText(a.memberId, b.memberId))
  return [...Map.groupBy(sorted, ({ processId }) => processId).values()].map((siblings) => {
    const process: Thread[] = []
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
function place(tasks: readonly Task[], role: Role, copyCount: number, processes: readonly Thread[][]): void {
  if (copyCount <= 0) return
  const threads = processes.flat()
  const totalLoad = loadOf(threads) + tasks.length * copyCount
  const isShort = (task: Task): boolean => task.holders[role].length < copyCount
  const give = (task: Task, thread: Thread): void => {
    task.holders[role].push(thread)
    thread.load++
  }
  for (const task of tasks) {
    for (const thread of task.previous[role]) if (isShort(task) && canHold(thread, task)) give(task, thread)
  }

  const open = tasks.filter(isShort)
  const quota = Math.floor(totalLoad / threads.length)
  let extraCount = (totalLoad % threads.length) - threads.filter(({ load }) => load > quota).length
  const hasRoom = ({ load }: Thread): boolean => load < quota || (load === quota && extraCount > 0)
  for (const task of open) {
    for (const holder of [...task.previous.active, ...task.previous.standby]) {
      if (!isShort(task) || !canHold(holder, task)) continue
      const thread = hasRoom(holder) ? holder : holder.process.find(hasRoom)
      if (thread === undefined) continue
      give(task, thread)
      if (thread.load > quota) extraCount--
    }
  }

  const ranking = rankByLoad(processes)
  for (const task of open) {
    while (isShort(task)) {
      const thread = ranking.find((each) => canHold(each, task))
      if (thread === undefined) break
      give(task, thread)
      rerank(ranking, thread)
    }
  }
  // Each move lowers the sum of the squared loads, so this ends.
  let hasMoved = true
  while (hasMoved) hasMoved = balance(tasks, role, ranking)
}

/** Tries to move each copy once, starting with the most loaded thread. Returns whether any moved. */
function balance(tasks: readonly Task[], role: Role, ranking: Thread[]): boolean {
  const isOverloaded = ({ load }: Thread): boolean => load > (ranking[0]?.load ?? 0) + 1
  if (!ranking.some(isOverloaded)) return false
  const untried = new Map<Thread, Task[]>()
  for (const task of scattered(tasks)) for (const thread of task.holders[role]) append(untried, thread, task)
  let hasMoved = false
  for (;;) {
    const from = ranking.findLast((thread) => (untried.get(thread)?.length ?? 0) > 0)
    const task = from && untried.get(from)?.pop()
    if (from === undefined || task === undefined || !isOverloaded(from)) return hasMoved
    const to = ranking.find((thread) => thread.process === from.process || canHold(thread, task))
    if (to === undefined || from.load - to.load < 2) continue
    task.holders[role][task.holders[role].indexOf(from)] = to
    from.load--
    rerank(ranking, from)
    to.load++
    rerank(ranking, to)
    hasMoved = true
  }
}

/** Fibonacci hashing: any stretch of the result samples all subtopologies evenly, so a new member gets some of each. */
function scattered(tasks: readonly Task[]): Task[] {
  return tasks
    .map((task, index) => ({ task, hash: Math.imul(index, 0x9e3779b9) >>> 2 }))
    .sort((a, b) => a.hash - b.hash)
    .map(({ task }) => task)
}

/** Least loaded first. Among equals, processes take turns, starting with the least loaded. */
function rankByLoad(processes: readonly Thread[][]): Thread[] {
  const compare = (a: Thread, b: Thread): number => a.load - b.load || a.previousActiveCount - b.previousActiveCount
  return processes
    .flatMap((process) => {
      const load = loadOf(process)
      return process.toSorted(compare).map((thread, turn) => ({ thread, processLoad: (load + turn) / process.length }))
    })
    .sort((a, b) => compare(a.thread, b.thread) || a.processLoad - b.processLoad)
    .map(({ thread }) => thread)
}

/** Moves a thread whose load has changed behind the others of that load. */
function rerank(ranking: Thread[], thread: Thread): void {
  ranking.splice(ranking.indexOf(thread), 1)
  const last = lastIndexWhere(ranking.length, (index) => (ranking[index]?.load ?? 0) <= thread.load)
  ranking.splice(last + 1, 0, thread)
}

function canHold({ process }: Thread, { holders }: Task): boolean {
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
