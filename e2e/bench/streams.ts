/** A large streams group: how long a join and a leave take to settle, and how many stateful tasks they move. */
import { randomUUID } from 'node:crypto'
import { sleep } from '../../common/testing/wait.ts'
import { GroupLedger } from '../crash/group-ledger.ts'
import type { Contestant } from './contestants.ts'
import { findCoordinators, MEMBERS, MEMBERSHIP, timeToSettle } from './groups.ts'
import type { Outcome } from './measure.ts'
import type { Bench } from './parts.ts'
import { isStateful, StreamsMember, SUBTOPOLOGIES } from './streams-member.ts'

const TASKS = 1000
const STATEFUL_TASKS = TASKS / 2
const PARTITIONS = TASKS / SUBTOPOLOGIES

interface Rebalance {
  readonly durationMs: number
  /** Stateful active tasks with a new owner. */
  readonly movedCount: number
  /** Active and standby tasks whose new holder has to restore their state. */
  readonly restoredCount: number
}

export async function streams({ options, recorder, running }: Bench): Promise<void> {
  const [warmUpCycles, cycles] = options.quick ? [1, 3] : [30, 6]
  const prepared = []
  for (const contestant of running) {
    const topic = await contestant.createTopic('streams', PARTITIONS)
    // The general warm-up has no streams groups. This one also creates the changelogs.
    await churn(contestant, topic, warmUpCycles)
    prepared.push({ name: contestant.name, pids: contestant.pids, measure: () => churn(contestant, topic, cycles) })
  }
  const what = `streams group of ${MEMBERS} members with ${TASKS} tasks`
  await recorder.inTurn('streams', what, options.rounds, prepared, ({ measure }) => measure())
}

/** Starts a group. In each cycle a new member joins, and then the oldest leaves. */
async function churn(contestant: Contestant, topic: string, cycles: number): Promise<Outcome> {
  const cpuBefore = process.cpuUsage()
  const ledger = new GroupLedger(`bench-streams-${randomUUID()}`, 'consumer')
  await findCoordinators(contestant, [ledger.group])
  const members: StreamsMember[] = []
  const join = (): void => {
    const member = new StreamsMember(contestant.broker, ledger, { ...MEMBERSHIP, topic, partitions: PARTITIONS })
    members.push(member)
    void member.run()
  }
  const joins: Rebalance[] = []
  const leaves: Rebalance[] = []
  try {
    await measureRebalance(ledger, members, () => {
      while (members.length < MEMBERS) join()
    })
    while (joins.length < cycles) {
      joins.push(await measureRebalance(ledger, members, join))
      leaves.push(await measureRebalance(ledger, members, () => members.shift()?.leave()))
    }
  } finally {
    await Promise.all(members.map((member) => member.leave()))
  }
  const { user, system } = process.cpuUsage(cpuBefore)
  return { toolCpuSeconds: (user + system) / 1e6, metrics: [...means('join', joins), ...means('leave', leaves)] }
}

/** `trigger` changes `members`. */
async function measureRebalance(
  ledger: GroupLedger,
  members: readonly StreamsMember[],
  trigger: () => Promise<void> | void,
): Promise<Rebalance> {
  // Otherwise it would always start just after a heartbeat.
  await sleep(Math.random() * MEMBERSHIP.heartbeatMs)
  const before = new Map(members.map((member) => [member, { owned: member.view.owned, standbys: member.standbys }]))
  const epochBefore = members[0]?.view.epoch ?? 0
  const durationMs = await timeToSettle(ledger, trigger, () => isSettled(members, epochBefore))
  let movedCount = 0
  let restoredCount = 0
  for (const member of members) {
    const { owned = [], standbys = [] } = before.get(member) ?? {}
    const gained = member.view.owned.filter((task) => isStateful(task) && !owned.includes(task))
    movedCount += gained.length
    restoredCount += [...gained, ...member.standbys].filter(
      (task) => !owned.includes(task) && !standbys.includes(task),
    ).length
  }
  return { durationMs, movedCount, restoredCount }
}

/** All have reached one new epoch, every task has one owner, and every stateful one a standby. */
function isSettled(members: readonly StreamsMember[], epochBefore: number): boolean {
  const epoch = members[0]?.view.epoch ?? 0
  if (epoch <= epochBefore || members.some(({ view }) => view.epoch !== epoch)) return false
  const isComplete = (tasks: readonly number[], count: number): boolean =>
    tasks.length === count && new Set(tasks).size === count
  return (
    isComplete(
      members.flatMap(({ view }) => view.owned),
      TASKS,
    ) &&
    isComplete(
      members.flatMap(({ standbys }) => standbys),
      STATEFUL_TASKS,
    )
  )
}

function means(event: string, rebalances: readonly Rebalance[]): Outcome['metrics'] {
  const mean = (key: keyof Rebalance): number =>
    rebalances.reduce((sum, each) => sum + each[key], 0) / rebalances.length
  return [
    { name: `a ${event} settles`, unit: 'ms', better: 'lower', value: mean('durationMs') },
    { name: `a ${event} moves`, unit: 'stateful tasks', better: 'lower', value: mean('movedCount') },
    { name: `a ${event} restores`, unit: 'state copies', better: 'lower', value: mean('restoredCount') },
  ]
}
