/** Start time and resident memory: with and without S3 configured, and with ten times the objects in the bucket. */
import { fetchApi } from '../../../broker/protocol/messages/01-fetch.ts'
import { sleep } from '../../../common/testing/wait.ts'
import { createBatches } from '../generator/batches.ts'
import { produce } from '../generator/producer.ts'
import { checkError, createTopic, withConnection } from '../generator/topic.ts'
import { residentBytesOf } from '../machine.ts'
import {
  BULK,
  lower,
  PARTITIONS,
  PROMPT_CONFIG,
  record,
  RECORD_BYTES,
  type Scenario,
  type Standalone,
  startStandalone,
  TIERED,
  untilOffloaded,
  untilUploaded,
} from './scenario.ts'

interface Start {
  readonly seconds: number
  readonly megabytes: number
}

const TOPIC = 'tiered'
const SETTLE_MS = 1000
const FACTOR = 10
const SEGMENT_BYTES = 1024 * 1024
/** Each check uploads whatever is pending, so objects are small and many. */
const EAGER_CONFIG = {
  ...PROMPT_CONFIG,
  'log.segment.bytes': String(SEGMENT_BYTES),
  'remote.log.manager.task.interval.ms': '10',
  'ottla.remote.upload.interval.ms': '0',
}

export async function startWithS3(scenario: Scenario): Promise<void> {
  const plain = await startStandalone(scenario, 'plain', 'none')
  const tiering = await startStandalone(scenario, 'tiering', 'SeaweedFS')
  const pids = (): number[] => [plain.broker.pid, tiering.broker.pid]
  await record(scenario, 'Start of an empty broker', scenario.rounds, pids, async () => [
    ...figuresOf('without tiering', await restart(plain)),
    ...figuresOf('with S3', await restart(tiering)),
  ])
}

export async function startWithObjects(scenario: Scenario): Promise<void> {
  const count = scenario.options.quick ? 12 : 200
  const few = await startWithTopic(scenario, count)
  const many = await startWithTopic(scenario, FACTOR * count)
  const pids = (): number[] => [few.broker.pid, many.broker.pid]
  await record(scenario, 'Start until the oldest records are read', scenario.rounds, pids, async () => [
    ...figuresOf(`with ${count} objects`, await restart(few, readOldest)),
    ...figuresOf(`with ${FACTOR * count} objects`, await restart(many, readOldest)),
  ])
}

async function startWithTopic(scenario: Scenario, objectCount: number): Promise<Standalone> {
  const standalone = await startStandalone(scenario, `objects-${objectCount}`, 'a directory', EAGER_CONFIG)
  const { host, port, webUrl } = standalone.broker
  const topic = await createTopic({ host, port }, TOPIC, PARTITIONS, 1, TIERED)
  const batches = createBatches({ recordBytes: RECORD_BYTES, batchBytes: RECORD_BYTES, codec: 'none' })
  await produce(topic, { ...BULK, seconds: Infinity, maxBytes: 1.5 * SEGMENT_BYTES * PARTITIONS })
  for (;;) {
    const { partitions } = await untilUploaded(webUrl, TOPIC, 5)
    if (partitions.reduce((sum, { remote }) => sum + (remote?.objectCount ?? 0), 0) >= objectCount) break
    await produce(topic, { batches, seconds: Infinity, maxBytes: PARTITIONS * batches.valueBytes })
  }
  await untilOffloaded(webUrl, TOPIC)
  return standalone
}

async function restart({ broker, start }: Standalone, use?: typeof readOldest): Promise<Start> {
  await broker.stop()
  const startMs = performance.now()
  await start(use && { [TOPIC]: PARTITIONS })
  await use?.(broker)
  const seconds = (performance.now() - startMs) / 1000
  await sleep(SETTLE_MS)
  return { seconds, megabytes: residentBytesOf([broker.pid]) / 1e6 }
}

/** Fetches the first batch of each partition, which only the bucket has. */
function readOldest({ host, port }: Standalone['broker']): Promise<void> {
  return withConnection({ host, port }, async (connection) => {
    for (let partition = 0; partition < PARTITIONS;) {
      const topics = [{ topic: TOPIC, partitions: [{ partition, fetchOffset: 0, partitionMaxBytes: 1 }] }]
      const body = { maxWaitMs: 500, minBytes: 1, topics }
      const response = await connection.call(fetchApi, 12, body)
      const { errorCode = response.errorCode, records } = response.responses[0]?.partitions[0] ?? {}
      checkError('Fetch', errorCode)
      if ((records?.length ?? 0) > 0) partition++
    }
  })
}

function figuresOf(which: string, { seconds, megabytes }: Start): ReturnType<typeof lower>[] {
  return [lower(`time ${which}`, 's', seconds), lower(`resident memory ${which}`, 'MB', megabytes)]
}
