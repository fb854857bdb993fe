/** Random topologies of streams groups must get Kafka's errors, statuses, internal topics and tasks. OTTLA_TEST_SEED varies them. */
import assert from 'node:assert/strict'
import { randomInt, SeededRandom, type Random } from '../../common/random.ts'
import { KafkaTools } from '../kafka/tools.ts'
import { brokerConfig } from './broker-config.ts'
import { onBoth, startBrokerPair, type Both, type BrokerPair } from './broker-pair.ts'
import { differences, errorsOf, normalize } from './compare.ts'
import { isDeliberate } from './deliberate.ts'
import type { Struct } from './edge-values.ts'
import { Session, valuesOf } from './session.ts'
import { countingTopology, settle, StreamsMember } from './streams-member.ts'

const SEED = Number(process.env['OTTLA_TEST_SEED'] ?? 1)
const TOPOLOGIES = 120
/** The partition counts of `source-0`, `source-1` and so on. */
const SOURCES = [1, 2, 2, 2, 3, 3, 4, 2]
const [MISSING_SOURCE_TOPICS, INCORRECTLY_PARTITIONED_TOPICS, MISSING_INTERNAL_TOPICS] = [1, 2, 3]

/** Some have a missing source, a cycle, sources that cannot be joined, or a changelog that exists with two partitions. */
function randomTopology(random: Random, prefix: string): Struct {
  const oneIn = (count: number): boolean => randomInt(random, 1, count) === 1
  const ids = [...Array(randomInt(random, 1, 4)).keys()]
  const unread = SOURCES.map((_, index) => `source-${index}`)
  const edges = ids.flatMap((from) =>
    ids
      .filter((to) => oneIn(from < to ? 2 : 25))
      .map((to) => ({ from, to, name: `${prefix}-${from}-${to}`, partitions: oneIn(4) ? randomInt(random, 1, 3) : 0 })),
  )
  const subtopologies = ids.map((id) => {
    const inputs = edges.filter(({ to }) => to === id).map(({ name, partitions }) => ({ name, partitions }))
    const sourceTopics = Array.from({ length: Number(inputs.length === 0) + randomInt(random, 0, 1) }).flatMap(() =>
      oneIn(30) ? ['missing'] : unread.splice(randomInt(random, 0, unread.length - 1), 1),
    )
    const copartitioned = { sourceTopics: [...sourceTopics.keys()], repartitionSourceTopics: [...inputs.keys()] }
    return {
      subtopologyId: String(id),
      sourceTopics,
      repartitionSourceTopics: inputs,
      repartitionSinkTopics: edges.filter(({ from }) => from === id).map(({ name }) => name),
      stateChangelogTopics: oneIn(2) ? [{ name: id === 0 && oneIn(5) ? 'existing' : `${prefix}-${id}-changelog` }] : [],
      copartitionGroups: oneIn(3) ? [copartitioned] : [],
    }
  })
  return { subtopologies }
}

/** What two processes get. Which of them has a task is left out. */
async function outcomeOf(session: Session, groupId: string, topology: Struct): Promise<Struct> {
  const join = (port: number): StreamsMember =>
    new StreamsMember(session, groupId, topology, `member-${port}`, { userEndpoint: { host: '127.0.0.1', port } })
  const members = [join(1), join(2)] as const
  const { errorCode, status } = await session.send('StreamsGroupHeartbeat', 0, members[0].request)
  if (errorCode !== 0) return { errorCode }
  if (valuesOf(status, /^statusCode$/).every((code) => code === MISSING_INTERNAL_TOPICS)) await settle(members)
  const described = await members[0].describeGroup()
  const tasks = (role: string): string[] =>
    members
      .flatMap(({ known }) => known[role] as { subtopologyId: string; partitions: number[] }[])
      .flatMap(({ subtopologyId, partitions }) => partitions.map((partition) => `${subtopologyId}_${partition}`))
  const topics = valuesOf(topology, /^name$/).map((name) => ({ name }))
  const metadata = await session.send('Metadata', 12, { topics, allowAutoTopicCreation: false })
  return {
    status,
    described: valuesOf(described, /^(groupState|topology)$/),
    active: tasks('activeTasks'),
    standby: tasks('standbyTasks'),
    topics: (metadata['topics'] as { name: string; partitions: unknown[] }[]).map(
      ({ name, partitions }) => `${name}:${partitions.length}`,
    ),
  }
}

describe(`random topologies of streams groups, seed ${SEED}`, () => {
  let pair: BrokerPair | undefined
  let sessions: Both<Session> | undefined

  after(async () => {
    if (sessions !== undefined) await onBoth(sessions, (session) => session.close())
    await pair?.close()
  })

  it("get Kafka's statuses, internal topics and tasks", async () => {
    pair = await startBrokerPair(await KafkaTools.open(), brokerConfig)
    sessions = { ottla: new Session(pair.ottla.port), kafka: new Session(pair.kafka.port) }
    await onBoth(sessions, async (session) => {
      for (const [index, partitions] of SOURCES.entries()) await session.topic(`source-${index}`, {}, 1, partitions)
      await session.topic('existing', {}, 1, 2)
      await session.require('FindCoordinator', 3, { key: 'first' })
      await settle([new StreamsMember(session, 'first', countingTopology('first', ['source-0']))])
    })
    const random = new SeededRandom(SEED)
    const found: string[] = []
    const seen = new Set<unknown>()
    for (let index = 0; index < TOPOLOGIES; index++) {
      const groupId = `app${index}`
      const topology = randomTopology(random, groupId)
      const { ottla, kafka } = await onBoth(sessions, async (session) =>
        normalize(await outcomeOf(session, groupId, topology), session.port),
      )
      assert.doesNotMatch(errorsOf(ottla), /closed|silent|UNKNOWN_SERVER_ERROR/, JSON.stringify(topology))
      const unlisted = differences(ottla, kafka).filter((difference) => !isDeliberate(`Topology ${difference}`))
      if (unlisted.length > 0) found.push(JSON.stringify(topology), ...unlisted)
      for (const code of valuesOf(ottla, /^statusCode$/)) seen.add(code)
    }
    assert.equal(found.length, 0, `Ottla != Kafka:\n${found.join('\n')}`)
    assert.deepEqual(seen, new Set([MISSING_SOURCE_TOPICS, INCORRECTLY_PARTITIONED_TOPICS, MISSING_INTERNAL_TOPICS]))
  })
})
