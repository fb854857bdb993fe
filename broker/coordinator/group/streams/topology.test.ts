import assert from 'node:assert/strict'
import { randomInt, SeededRandom } from '../../../../common/random.ts'
import { ErrorCode } from '../../../protocol/error-codes.ts'
import { StreamsStatus } from '../../../protocol/messages/88-streams-group-heartbeat.ts'
import { configureTopology, MAX_TASKS, type ConfiguredTopology } from './topology-configuration.ts'
import { MAX_SUBTOPOLOGIES, validateTopology } from './topology-validation.ts'
import { isSameTopology, type Subtopology, type TopicInfo, type Topology } from './topology.ts'

const topic = (name: string, partitions = 0): TopicInfo => ({
  name,
  partitions,
  replicationFactor: 0,
  topicConfigs: [],
})
const copartitioned = (sourceTopics: number[], repartitionSourceTopics: number[]) => ({
  copartitionGroups: [{ sourceTopics, sourceTopicRegex: [], repartitionSourceTopics }],
})

function topologyOf(parts: readonly Partial<Subtopology>[]): Topology {
  const subtopologies = parts.map((part, index) => ({
    subtopologyId: String(index),
    sourceTopics: [],
    sourceTopicRegex: [],
    stateChangelogTopics: [],
    repartitionSinkTopics: [],
    repartitionSourceTopics: [],
    copartitionGroups: [],
    ...part,
  }))
  return { epoch: 0, subtopologies }
}

function configure(
  parts: readonly Partial<Subtopology>[],
  counts: Readonly<Record<string, number>>,
): ConfiguredTopology {
  const topology = topologyOf(parts)
  validateTopology(topology)
  return configureTopology(topology, (name) => counts[name])
}

const created = ({ topicsToCreate }: ConfiguredTopology) =>
  Object.fromEntries(topicsToCreate.map(({ name, partitions }) => [name, partitions]))

const source = { sourceTopics: ['a'] }
const writer = { ...source, repartitionSinkTopics: ['r'] }
const reader = { repartitionSourceTopics: [topic('r')], stateChangelogTopics: [topic('log')] }

describe('topology validation', () => {
  const cases: [RegExp, Partial<Subtopology>[]][] = [
    [/internal topics: __consumer_offsets/, [{ sourceTopics: ['__consumer_offsets'] }]],
    [/Invalid topic names: 'a b'/, [{ ...source, repartitionSinkTopics: ['a b'] }]],
    [/must not state a partition count/, [{ ...source, stateChangelogTopics: [topic('log', 2)] }]],
    [/negative partition count/, [{ repartitionSourceTopics: [topic('r', -1)] }]],
    [/has no source topic/, [{}]],
    [/defined twice/, [source, { ...source, subtopologyId: '0' }]],
    [/sourceTopics\[1\]/, [{ ...source, ...copartitioned([1], []) }]],
    [/repartitionSourceTopics\[-1\]/, [writer, { ...reader, ...copartitioned([], [-1]) }]],
    [/no writer/, [reader]],
    [/cycle/, [source, { ...reader, repartitionSinkTopics: ['r'] }]],
    [/1001 subtopologies/, Array.from({ length: MAX_SUBTOPOLOGIES + 1 }, () => source)],
    [/more than 20000 topics/, [{ sourceTopics: Array<string>(200_000).fill('a') }]],
    [/exceed 524288 bytes/, [{ sourceTopics: Array<string>(3000).fill('a'.repeat(200)) }]],
    [/id is longer/, [{ ...source, subtopologyId: 'x'.repeat(65) }]],
  ]
  for (const [message, parts] of cases) {
    it(`refuses with ${message.source}`, () => {
      assert.throws(() => validateTopology(topologyOf(parts)), { code: ErrorCode.STREAMS_INVALID_TOPOLOGY, message })
    })
  }

  it('refuses patterns as an invalid request', () => {
    assert.throws(() => validateTopology(topologyOf([{ sourceTopicRegex: ['a.*'] }])), {
      code: ErrorCode.INVALID_REQUEST,
    })
  })

  it('compares topologies whatever the order of their subtopologies', () => {
    const topology = topologyOf([writer, reader])
    assert.ok(isSameTopology(topology, { ...topology, subtopologies: topology.subtopologies.toReversed() }))
    assert.ok(!isSameTopology(topology, { ...topology, epoch: 1 }))
    assert.ok(!isSameTopology(topology, topologyOf([source, reader])))
  })
})

describe('topology configuration', () => {
  it('reports missing sources, then wrong counts, then missing internal topics', () => {
    const statusWith = (counts: Record<string, number>) => configure([writer, reader], counts).status?.statusCode
    assert.equal(statusWith({ log: 2 }), StreamsStatus.MISSING_SOURCE_TOPICS)
    assert.equal(statusWith({ a: 3, log: 2 }), StreamsStatus.INCORRECTLY_PARTITIONED_TOPICS)
    assert.equal(statusWith({ a: 3, log: 3 }), StreamsStatus.MISSING_INTERNAL_TOPICS)
    assert.equal(statusWith({ a: 3, log: 3, r: 3 }), undefined)
  })

  it('follows the widest source, a stated count, and copartitioned topics', () => {
    const createdBy = (...parts: Partial<Subtopology>[]) => created(configure(parts, { a: 6, b: 2 }))
    assert.deepEqual(createdBy({ ...writer, sourceTopics: ['b', 'a'] }, reader), { r: 6, log: 6 })
    assert.deepEqual(createdBy(writer, { ...reader, repartitionSourceTopics: [topic('r', 4)] }), { r: 4, log: 4 })
    assert.deepEqual(createdBy(writer, { ...reader, sourceTopics: ['b'], ...copartitioned([0], [0]) }), {
      r: 2,
      log: 2,
    })
    const join = { repartitionSourceTopics: [topic('r'), topic('s')], ...copartitioned([], [0, 1]) }
    assert.deepEqual(createdBy(writer, { sourceTopics: ['b'], repartitionSinkTopics: ['s'] }, join), { r: 6, s: 6 })
  })

  it('reports copartitioned sources that disagree', () => {
    const { status } = configure([{ sourceTopics: ['a', 'b'], ...copartitioned([0, 1], []) }], { a: 6, b: 2 })
    assert.equal(status?.statusDetail, 'Topics a and b must be copartitioned, but have 6 and 2 partitions.')
  })

  it('resolves a cycle that a source feeds, as in a foreign-key join', () => {
    const parts = [
      { ...writer, repartitionSourceTopics: [topic('s')] },
      { ...reader, repartitionSinkTopics: ['s'] },
    ]
    assert.deepEqual(created(configure(parts, { a: 3 })), { r: 3, s: 3, log: 3 })
  })

  it('resolves the longest chain in the worst order', () => {
    const links = Array.from({ length: MAX_SUBTOPOLOGIES - 1 }, (_, i) => ({
      repartitionSourceTopics: [topic(`r${i}`)],
      repartitionSinkTopics: [`r${i + 1}`],
    }))
    const configured = configure([...links.reverse(), { ...source, repartitionSinkTopics: ['r0'] }], { a: 2 })
    assert.equal(configured.subtopologies?.get('0')?.taskCount, 2)
    assert.equal(configured.status?.statusDetail, 'Internal topics are missing: r0, r1, r10 and 996 additional topics')
  })

  it('creates nothing for too many tasks', () => {
    const configured = configure([writer, { repartitionSourceTopics: [topic('r', MAX_TASKS)] }], { a: 1 })
    assert.equal(configured.status?.statusCode, StreamsStatus.INCORRECTLY_PARTITIONED_TOPICS)
    assert.deepEqual(created(configured), {})
  })

  it('keeps its counts while the topics of a random topology are created one by one', () => {
    for (let seed = 1; seed <= 50; seed++) {
      const random = new SeededRandom(seed)
      const counts: Record<string, number> = { a: randomInt(random, 1, 9), b: randomInt(random, 1, 9) }
      const parts: Partial<Subtopology>[] = [{ ...source, repartitionSinkTopics: ['r0', 's0'] }]
      for (let i = 0; i < 3; i++) {
        const isStated = random.next() < 0.3
        parts.splice(randomInt(random, 0, parts.length), 0, {
          sourceTopics: ['b'],
          repartitionSourceTopics: [topic(`r${i}`, isStated ? randomInt(random, 1, 9) : 0), topic(`s${i}`)],
          repartitionSinkTopics: [`r${i + 1}`, `s${i + 1}`],
          stateChangelogTopics: [topic(`log${i}`)],
          ...(random.next() < 0.7 && copartitioned(isStated || random.next() < 0.5 ? [] : [0], [0, 1])),
        })
      }
      const { subtopologies, topicsToCreate } = configure(parts, counts)
      for (const { name, partitions } of topicsToCreate) {
        counts[name] = partitions
        assert.deepEqual(configure(parts, counts).subtopologies, subtopologies, `seed ${seed}`)
      }
      assert.equal(configure(parts, counts).status, undefined, `seed ${seed}`)
    }
  })
})
