/** Groups: commits beside a producer, rebalances of a large group, and the start with a million commits behind it. */
import { findCoordinatorApi } from '../../broker/protocol/messages/10-find-coordinator.ts'
import { offsetCommitApi } from '../../broker/protocol/messages/08-offset-commit.ts'
import { offsetFetchApi } from '../../broker/protocol/messages/09-offset-fetch.ts'
import { sleep, waitFor } from '../../common/testing/wait.ts'
import { GroupLedger, type Protocol } from '../crash/group-ledger.ts'
import { ClassicMember, ConsumerMember, type GroupMember } from '../crash/group-member.ts'
import type { Contestant } from './contestants.ts'
import { Load } from './load.ts'
import { processCpuSeconds, setSizesOf } from './machine.ts'
import type { Metric, Outcome } from './measure.ts'
import type { Bench } from './parts.ts'
import { WireClient } from './wire-client.ts'

const COMMITS_PER_SECOND = 10_000
const PRODUCED_BYTES_PER_SECOND = 50e6
/** What is offered is a little more than the nominal rate, so that this rate can be reached. */
const OFFERED = 1.01
const COMMITTING_GROUPS = 100
export const MEMBERS = 100
/** Two for each member. */
const REBALANCED_PARTITIONS = 200
export const MEMBERSHIP = {
  partitions: REBALANCED_PARTITIONS,
  heartbeatMs: 100,
  sessionTimeoutMs: 30_000,
  rebalanceTimeoutMs: 60_000,
  isBrief: true,
}

const rebalanceTime = { unit: 'ms', better: 'lower' } as const satisfies Partial<Metric>

let groupNumber = 0

/** Many groups that commit at a steady rate, beside records at a steady rate. */
export async function commits(bench: Bench): Promise<void> {
  const seconds = bench.options.quick ? 8 : 30
  const what = `${COMMITS_PER_SECOND} commits/s of ${COMMITTING_GROUPS} groups beside 50 MB/s`
  await bench.recorder.inTurn('commits', what, bench.options.rounds, bench.running, (contestant) =>
    commitOnce(contestant, seconds),
  )
}

async function commitOnce(contestant: Contestant, seconds: number): Promise<Outcome> {
  const { broker } = contestant
  const topic = await contestant.createTopic('commits', 6)
  const group = `bench-commits-${groupNumber++}`
  await findCoordinators(contestant, [group])
  const bytesPerSecond = PRODUCED_BYTES_PER_SECOND * OFFERED
  const loads: Load[] = []
  try {
    const produce = { kind: 'produce', topic, partitions: 6, bytesPerSecond, valueBytes: 1024, keys: 0 } as const
    const producing = await Load.start(broker, produce)
    loads.push(producing)
    const commitsPerSecond = COMMITS_PER_SECOND * OFFERED
    const commit = { kind: 'commits', group, topic, groups: COMMITTING_GROUPS, commitsPerSecond } as const
    const committing = await Load.start(broker, commit)
    loads.push(committing)
    await sleep(5000)
    const warm = [await committing.figures(), await producing.figures()]
    const before = processCpuSeconds(broker.pid)
    await sleep(seconds * 1000)
    const [committed, produced] = await Promise.all([committing.figures(), producing.figures()])
    const used = processCpuSeconds(broker.pid) - before
    for (const load of loads.splice(0)) await load.end()
    return {
      toolCpuSeconds: [...warm, committed, produced].reduce((sum, figures) => sum + figures.cpuSeconds, 0),
      metrics: [
        {
          ...{ name: 'commits', unit: '1/s', better: 'higher' },
          value: committed.requests / committed.seconds,
        },
        {
          ...{ name: 'produced', unit: 'MB/s', better: 'higher' },
          value: produced.bytes / produced.seconds / 1e6,
        },
        { name: 'commit p50', unit: 'ms', better: 'lower', value: committed.p50Us / 1000 },
        { name: 'commit p99', unit: 'ms', better: 'lower', value: committed.p99Us / 1000 },
        { name: 'produce p99', unit: 'ms', better: 'lower', value: produced.p99Us / 1000 },
        { name: 'broker CPU', unit: 'cores', better: 'lower', value: used / committed.seconds },
      ],
    }
  } finally {
    for (const load of loads) await load.kill()
    await contestant.deleteTopic(topic)
  }
}

/** A group of a hundred starts at once, one more comes, one goes. */
export async function rebalance(bench: Bench): Promise<void> {
  for (const protocol of ['classic', 'consumer'] as const) {
    const what = `rebalance of ${MEMBERS} members, ${protocol} protocol`
    await bench.recorder.inTurn('rebalance', what, bench.options.rounds, bench.running, (contestant) =>
      rebalanceOnce(contestant, protocol),
    )
  }
}

async function rebalanceOnce(contestant: Contestant, protocol: Protocol): Promise<Outcome> {
  const cpuBefore = process.cpuUsage()
  const topic = await contestant.createTopic('rebalance', REBALANCED_PARTITIONS)
  const ledger = new GroupLedger(`bench-rebalance-${groupNumber++}`, protocol)
  await findCoordinators(contestant, [ledger.group])
  const Member = protocol === 'classic' ? ClassicMember : ConsumerMember
  const newMember = (): GroupMember => new Member(contestant.broker, ledger, { ...MEMBERSHIP, topic })
  const [last, others] = [newMember(), Array.from({ length: MEMBERS }, newMember)]
  const all = [...others, last]
  const run = (members: readonly GroupMember[]): void => {
    for (const member of members) void member.run()
  }
  const timed = (members: readonly GroupMember[], trigger: () => Promise<void> | void): Promise<number> =>
    timeToSettle(ledger, trigger, () => areOfOneMind(members))
  try {
    for (const member of all) await member.connect()
    const startMs = await timed(others, () => run(others))
    const joinMs = await timed(all, () => run([last]))
    const leaveMs = await timed(others, () => last.leave())
    for (const member of others) await member.leave()
    const { user, system } = process.cpuUsage(cpuBefore)
    return {
      toolCpuSeconds: (user + system) / 1e6,
      metrics: [
        { name: 'all start', ...rebalanceTime, value: startMs },
        { name: 'one more joins', ...rebalanceTime, value: joinMs },
        { name: 'one leaves', ...rebalanceTime, value: leaveMs },
      ],
    }
  } finally {
    for (const member of all) await member.kill()
    await contestant.deleteTopic(topic)
  }
}

/** In milliseconds, from the start of `trigger`. */
export async function timeToSettle(
  ledger: GroupLedger,
  trigger: () => Promise<void> | void,
  isSettled: () => boolean,
): Promise<number> {
  const startedMs = performance.now()
  await trigger()
  const isDone = (): number | undefined => {
    if (ledger.violations.length > 0) throw new Error(ledger.violations.join('; '))
    return isSettled() ? performance.now() - startedMs : undefined
  }
  return await waitFor(`${ledger.group} to settle`, 120_000, isDone, 2)
}

/** All say that they have ended the same rebalance, and each partition is with one of them, in fair shares. */
function areOfOneMind(members: readonly GroupMember[]): boolean {
  const epoch = members[0]?.view.epoch
  const leastShare = Math.floor(REBALANCED_PARTITIONS / members.length)
  if (epoch === 0 || members.some(({ view }) => view.epoch !== epoch || view.owned.length < leastShare)) return false
  const owned = members.flatMap(({ view }) => view.owned)
  return owned.length === REBALANCED_PARTITIONS && new Set(owned).size === REBALANCED_PARTITIONS
}

const OFFSETS_TOPICS = 10
const OFFSETS_PARTITIONS = 100
/** That are asked for together. */
const GROUPS_AT_ONCE = 100
const OFFSETS_PER_GROUP = OFFSETS_TOPICS * OFFSETS_PARTITIONS

/** From the start of the process until the offsets of all groups can be fetched. */
export async function offsetsStart(bench: Bench): Promise<void> {
  const groupCount = bench.options.quick ? 100 : 1000
  const groups = Array.from({ length: groupCount }, () => `bench-offsets-${groupNumber++}`)
  const topicsOf = new Map<Contestant, readonly string[]>()
  for (const contestant of bench.running) topicsOf.set(contestant, await commitOffsets(contestant, groups))
  for (const how of ['a stop', 'kill -9'] as const) {
    const what = `start after ${how} with ${groupCount * OFFSETS_PER_GROUP} committed offsets`
    await bench.recorder.inTurn('offsets-start', what, bench.options.rounds, bench.running, async (contestant) => {
      const cpuBefore = process.cpuUsage()
      const busyBefore = processCpuSeconds(contestant.broker.pid)
      if (how === 'a stop') await contestant.broker.stop()
      else await contestant.broker.kill()
      const startedMs = performance.now()
      const fetched = fetchAll(contestant, groups, topicsOf.get(contestant)?.at(-1) ?? '')
      const [fetchedMs] = await Promise.all([fetched, contestant.broker.start({ timeoutMs: 300_000 })])
      const { user, system } = process.cpuUsage(cpuBefore)
      return {
        toolCpuSeconds: (user + system) / 1e6 + busyBefore + processCpuSeconds(contestant.broker.pid),
        metrics: [
          {
            name: 'until offsets are fetched',
            unit: 's',
            better: 'lower',
            value: (fetchedMs - startedMs) / 1000,
          },
          { name: 'memory', unit: 'PSS MB', better: 'lower', value: setSizesOf(contestant.pids).pssBytes / 1e6 },
        ],
      }
    })
  }
  for (const [contestant, topics] of topicsOf) for (const topic of topics) await contestant.deleteTopic(topic)
}

/** Each group commits one offset of each partition of ten topics, whose names are returned. */
async function commitOffsets(contestant: Contestant, groups: readonly string[]): Promise<readonly string[]> {
  const topics: string[] = []
  while (topics.length < OFFSETS_TOPICS) topics.push(await contestant.createTopic('offsets', OFFSETS_PARTITIONS))
  await findCoordinators(contestant, groups)
  const partitions = Array.from({ length: OFFSETS_PARTITIONS }, (_, partitionIndex) => ({
    ...{ partitionIndex, committedOffset: 1000 + partitionIndex, committedLeaderEpoch: 0, committedMetadata: '' },
  }))
  const client = await WireClient.connect(contestant.broker)
  const commitOne = async (groupId: string): Promise<void> => {
    const body = { groupId, generationIdOrMemberEpoch: -1, memberId: '', groupInstanceId: null }
    const answer = await client.call(offsetCommitApi, 8, {
      ...body,
      topics: topics.map((name) => ({ name, partitions })),
    })
    const failed = answer.topics.flatMap((topic) => topic.partitions).find(({ errorCode }) => errorCode !== 0)
    if (failed !== undefined) throw new Error(`a commit was answered with error ${failed.errorCode}`)
  }
  for (let first = 0; first < groups.length; first += 20) {
    await Promise.all(groups.slice(first, first + 20).map(commitOne))
  }
  await client.close()
  return topics
}

/**
 * Asks until each group has answered with the last of its offsets, for some groups at a time: a broker that starts is not to
 * be busy with answers that it can't give yet. Returns when that was.
 */
async function fetchAll(contestant: Contestant, groups: readonly string[], topic: string): Promise<number> {
  const partition = OFFSETS_PARTITIONS - 1
  const open = new Set(groups)
  const fetchSome = async (client: WireClient): Promise<void> => {
    const answer = await client.call(offsetFetchApi, 8, {
      groups: [...open]
        .slice(0, GROUPS_AT_ONCE)
        .map((groupId) => ({ groupId, topics: [{ name: topic, partitionIndexes: [partition] }] })),
      requireStable: true,
    })
    let answeredCount = 0
    for (const { groupId, errorCode, topics } of answer.groups) {
      // It loads, or is about to.
      if (errorCode !== 0) continue
      const found = topics[0]?.partitions[0]?.committedOffset
      if (found !== 1000 + partition) throw new Error(`the offset of ${groupId} is ${found}`)
      open.delete(groupId)
      answeredCount++
    }
    if (answeredCount === 0) await sleep(10)
  }
  return await waitFor(`${contestant.name} to have the offsets of ${groups.length} groups`, 300_000, async () => {
    const client = await WireClient.connect(contestant.broker).catch(() => undefined)
    if (client === undefined) return undefined
    try {
      while (open.size > 0) await fetchSome(client)
      return performance.now()
    } finally {
      await client.close()
    }
  })
}

/** Waits until each group has a coordinator that serves: the first one asked makes __consumer_offsets. */
export async function findCoordinators(contestant: Contestant, groups: readonly string[]): Promise<void> {
  const client = await WireClient.connect(contestant.broker)
  try {
    await waitFor(`${contestant.name} to coordinate groups`, 60_000, async () => {
      const found = await client.call(findCoordinatorApi, 4, {
        keyType: 0,
        coordinatorKeys: [...groups],
      })
      if (found.coordinators.some(({ errorCode }) => errorCode !== 0)) return undefined
      const fetched = await client.call(offsetFetchApi, 8, {
        groups: groups.map((groupId) => ({ groupId, topics: [] })),
        requireStable: false,
      })
      return fetched.groups.every(({ errorCode }) => errorCode === 0) ? true : undefined
    })
  } finally {
    await client.close()
  }
}
