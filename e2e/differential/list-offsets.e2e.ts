/**
 * Every ListOffsets spec, while DeleteRecords trims logs one offset at a time. Ottla must answer as Kafka does, except where
 * Kafka's answer is not true of the retained records.
 */
import assert from 'node:assert/strict'
import { mkdirSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { isDeepStrictEqual } from 'node:util'
import { ErrorCode } from '../../broker/protocol/error-codes.ts'
import { SeededRandom } from '../../common/random.ts'
import { waitFor } from '../../common/testing/wait.ts'
import { kafkaTieringConfig } from '../kafka/tiered-storage.ts'
import { KafkaTools } from '../kafka/tools.ts'
import { makeRunFolder } from '../lib/paths.ts'
import { brokerConfig } from './broker-config.ts'
import { onBoth, startBrokerPair, type Both, type BrokerPair } from './broker-pair.ts'
import { batch, produceBody, Session, TIMEOUT_MS, TIMESTAMP, valuesOf } from './session.ts'

const [LATEST, EARLIEST, MAX_TIMESTAMP, EARLIEST_LOCAL, LATEST_TIERED, EARLIEST_PENDING_UPLOAD] = [
  -1, -2, -3, -4, -5, -6,
]

/** Three segments of two batches of three records. The last segment is one open transaction, so neither broker uploads it. */
const RECORD_COUNT = 18
const LAST_SEGMENT = 12
const VALUE = new SeededRandom(1).bytes(3 * 140_000)

const TIERED = { 'remote.storage.enable': 'true' }
const STORAGES = {
  local: {},
  unsent: { ...TIERED, 'remote.log.copy.disable': 'true' },
  uploaded: TIERED,
  offloaded: { ...TIERED, 'local.retention.bytes': '1' },
}
const ORDERS = {
  rising: (offset: number) => offset,
  falling: (offset: number) => RECORD_COUNT - 1 - offset,
  mixed: (offset: number) => (7 * offset) % RECORD_COUNT,
}

const LOGS = Object.entries(STORAGES).flatMap(([storage, config]) =>
  Object.entries(ORDERS).flatMap(([order, rankOf]) =>
    (['none', 'lz4'] as const).map((compression) => ({
      name: `${storage}-${order}-${compression}`,
      storage,
      config,
      compression,
      records: Array.from({ length: RECORD_COUNT }, (_, offset) => ({ offset, timestamp: TIMESTAMP + rankOf(offset) })),
    })),
  ),
)
type Log = (typeof LOGS)[number]

interface Answer {
  readonly errorCode: number
  readonly timestamp: number
  readonly offset: number
  readonly leaderEpoch: number
}

const NOTHING: Answer = { errorCode: 0, timestamp: -1, offset: -1, leaderEpoch: -1 }

async function write(session: Session, { name, config, compression, records }: Log): Promise<void> {
  await session.topic(name, { 'segment.bytes': '1048576', ...config }, 0)
  const [idempotent, producer] = [await session.producer(null), await session.producer(name)]
  const topics = [{ name, partitions: [0] }]
  await session.require('AddPartitionsToTxn', 3, {
    v3AndBelowTransactionalId: name,
    v3AndBelowProducerId: producer.producerId,
    v3AndBelowProducerEpoch: producer.producerEpoch,
    v3AndBelowTopics: topics,
  })
  for (let offset = 0; offset < RECORD_COUNT; offset += 3) {
    const three = records.slice(offset, offset + 3).map(({ timestamp }, i) => {
      return { timestamp, key: null, value: VALUE.subarray(i * 140_000, (i + 1) * 140_000) }
    })
    const isTransactional = offset >= LAST_SEGMENT
    const writer = isTransactional
      ? { ...producer, baseSequence: offset - LAST_SEGMENT }
      : { ...idempotent, baseSequence: offset }
    const body = produceBody(name, batch({ records: three, compression, isTransactional, ...writer }))
    await session.require('Produce', 9, { ...body, transactionalId: writer.transactionalId })
  }
}

/** One answer for each log. */
async function listOffsets(session: Session, timestamp: number, isolationLevel = 0): Promise<Map<string, Answer>> {
  const topics = LOGS.map(({ name }) => ({ name, partitions: [{ partitionIndex: 0, timestamp }] }))
  const response = await session.send('ListOffsets', 11, {
    replicaId: -1,
    isolationLevel,
    timeoutMs: TIMEOUT_MS,
    topics,
  })
  const answered = response['topics'] as { name: string; partitions: [Answer] }[]
  return new Map(
    answered.map(({ name, partitions: [{ errorCode, timestamp, offset, leaderEpoch }] }) => {
      return [name, { errorCode, timestamp, offset, leaderEpoch }]
    }),
  )
}

/** Kafka's search in its bucket can time out, which leaves nothing to compare. */
function listKafkaOffsets(session: Session, timestamp: number, isolationLevel: number): Promise<Map<string, Answer>> {
  const attempt = async (): Promise<Map<string, Answer> | undefined> => {
    const answers = await listOffsets(session, timestamp, isolationLevel)
    return answers.values().some(({ errorCode }) => errorCode === ErrorCode.REQUEST_TIMED_OUT) ? undefined : answers
  }
  return waitFor("Kafka's offsets", 3 * TIMEOUT_MS, attempt, 200)
}

async function untilTiered(session: Session): Promise<void> {
  for (const [storage, spec] of [
    ['uploaded', EARLIEST_PENDING_UPLOAD],
    ['offloaded', EARLIEST_LOCAL],
  ] as const) {
    const isReady = async (): Promise<true | undefined> => {
      const answers = await listOffsets(session, spec)
      return LOGS.every((log) => log.storage !== storage || answers.get(log.name)?.offset === LAST_SEGMENT) || undefined
    }
    await waitFor(`the logs to be ${storage}`, 60_000, isReady, 200)
  }
}

/** What a search by time, or for the largest timestamp, must find among the records from `startOffset` on. */
function search({ records }: Log, startOffset: number, spec: number, isolationLevel: number): Answer {
  const retained = records.slice(startOffset)
  const wanted = spec === MAX_TIMESTAMP ? Math.max(...retained.map(({ timestamp }) => timestamp)) : spec
  const found = retained.find(({ timestamp }) => timestamp >= wanted)
  const isVisible = found !== undefined && (isolationLevel === 0 || found.offset < LAST_SEGMENT)
  return isVisible ? { ...NOTHING, ...found, leaderEpoch: 0 } : NOTHING
}

describe('ListOffsets on trimmed logs', () => {
  let folder: string
  let pair: BrokerPair | undefined
  let sessions: Both<Session> | undefined
  const cases: (Both<Answer | undefined> & { log: Log; startOffset: number; spec: number; isolationLevel: number })[] =
    []

  before(async () => {
    folder = makeRunFolder('list-offsets')
    mkdirSync(join(folder, 'kafka'))
    const tiering = { kafka: await kafkaTieringConfig(join(folder, 'kafka')), ottla: {} }
    const intervals = { 'remote.log.manager.task.interval.ms': '500', 'log.retention.check.interval.ms': '500' }
    pair = await startBrokerPair(
      await KafkaTools.open(),
      (kind) => ({ ...brokerConfig(kind), ...intervals, ...tiering[kind] }),
      ['--tiered-storage-dir', join(folder, 'ottla')],
    )
    sessions = { ottla: new Session(pair.ottla.port), kafka: new Session(pair.kafka.port) }
    for (const log of LOGS) await onBoth(sessions, (session) => write(session, log))
    for (const kind of ['ottla', 'kafka'] as const) {
      await untilTiered(sessions[kind]).catch((cause: unknown) => {
        throw new Error(`${kind} did not tier the logs\n${pair?.[kind].logTail() ?? ''}`, { cause })
      })
    }
    const times = [0, ...[1, 4, 6, 8, 11, 12, 14, 16, 17, 18].map((rank) => TIMESTAMP + rank)]
    const specs = [LATEST, EARLIEST, MAX_TIMESTAMP, EARLIEST_LOCAL, LATEST_TIERED, EARLIEST_PENDING_UPLOAD, ...times]
    for (let startOffset = 0; startOffset <= RECORD_COUNT; startOffset++) {
      const topics = LOGS.map(({ name }) => ({ name, partitions: [{ partitionIndex: 0, offset: startOffset }] }))
      await onBoth(sessions, async (session) => {
        const response = await session.require('DeleteRecords', 2, { topics, timeoutMs: TIMEOUT_MS })
        assert.deepEqual(new Set(valuesOf(response, /^lowWatermark$/)), new Set([startOffset]))
      })
      for (const spec of specs) {
        for (const isolationLevel of [0, 1]) {
          const [ottla, kafka] = await Promise.all([
            listOffsets(sessions.ottla, spec, isolationLevel),
            listKafkaOffsets(sessions.kafka, spec, isolationLevel),
          ])
          for (const log of LOGS)
            cases.push({
              log,
              startOffset,
              spec,
              isolationLevel,
              ottla: ottla.get(log.name),
              kafka: kafka.get(log.name),
            })
        }
      }
    }
  })

  after(async () => {
    if (sessions !== undefined) await onBoth(sessions, (session) => session.close())
    await pair?.close()
    rmSync(folder, { recursive: true, force: true })
  })

  type Case = (typeof cases)[number]
  const isSearch = ({ spec }: Case): boolean => spec >= 0 || spec === MAX_TIMESTAMP
  const truthOf = ({ log, startOffset, spec, isolationLevel }: Case): Answer =>
    search(log, startOffset, spec, isolationLevel)

  function assertNone(wrong: readonly Case[]): void {
    const lines = wrong.slice(0, 20).map(({ log, ...rest }) => `${log.name} ${JSON.stringify(rest)}`)
    assert.equal(wrong.length, 0, `${wrong.length} of ${cases.length} answers, such as:\n${lines.join('\n')}`)
  }

  it("gives Kafka's ends of the log and of its tiers, but no last stable offset below the start", () => {
    const expectedOf = ({ spec, startOffset, kafka }: Case): Answer | undefined =>
      spec === LATEST && kafka !== undefined ? { ...kafka, offset: Math.max(kafka.offset, startOffset) } : kafka
    assertNone(cases.filter((each) => !isSearch(each) && !isDeepStrictEqual(each.ottla, expectedOf(each))))
  })

  it('searches exactly the retained records', () => {
    assertNone(cases.filter((each) => isSearch(each) && !isDeepStrictEqual(each.ottla, truthOf(each))))
  })

  it('finds what Kafka finds, unless Kafka stops at a deleted record or leaves out its bucket', () => {
    const differing = cases.filter((each) => isSearch(each) && !isDeepStrictEqual(each.ottla, each.kafka))
    const stopsAtDeleted = ({ log, startOffset, spec, kafka }: Case): boolean => {
      const { offset } = search(log, 0, spec, 0)
      return offset >= 0 && offset < startOffset && kafka?.errorCode === 0 && kafka.offset < startOffset
    }
    const leavesOutBucket = ({ log, startOffset, spec }: Case): boolean =>
      spec === MAX_TIMESTAMP && log.storage === 'offloaded' && startOffset < LAST_SEGMENT
    assertNone(differing.filter((each) => !stopsAtDeleted(each) && !leavesOutBucket(each)))
    assert.ok(
      differing.some(stopsAtDeleted) && differing.some(leavesOutBucket),
      'a documented difference no longer occurs',
    )
  })
})
