/** A consumer that reads a topic from the bucket: its rate beside the store's own, and its effect on a tailing consumer. */
import { join } from 'node:path'

import { LongProcess } from '../../../common/testing/process.ts'
import { sleep } from '../../../common/testing/wait.ts'
import { createBatches } from '../generator/batches.ts'
import { tail } from '../generator/consumer.ts'
import { produce } from '../generator/producer.ts'
import { createTopic } from '../generator/topic.ts'
import { cpuSecondsOf } from '../machine.ts'
import { readOnce, type Source } from './reads.ts'
import {
  BULK,
  higher,
  lower,
  PARTITIONS,
  record,
  RECORD_BYTES,
  type Scenario,
  startStandalone,
  TIERED,
  untilOffloaded,
} from './scenario.ts'

const TAILING = {
  batches: createBatches({ recordBytes: RECORD_BYTES, batchBytes: 16 * 1024, codec: 'none' }),
  bytesPerSecond: 10e6,
  isOrdered: true,
}
/** The last segment of each partition stays on the disk, so it is small. */
const SMALL_SEGMENTS = { 'segment.bytes': String(8 * 1024 * 1024) }

export async function catchUp(scenario: Scenario): Promise<void> {
  const { bucket, options, rounds } = scenario
  const [gigabytes, seconds] = options.quick ? [0.15, 0.5] : [1, 2]
  const { broker } = await startStandalone(scenario, 'broker', 'SeaweedFS')
  const address = { host: broker.host, port: broker.port }
  const topic = await createTopic(address, 'tiered', PARTITIONS, 1, { ...TIERED, ...SMALL_SEGMENTS })
  const live = await createTopic(address, 'live', PARTITIONS, 1)
  await produce(topic, { ...BULK, seconds: Infinity, maxBytes: gigabytes * 1e9 })
  await untilOffloaded(broker.webUrl, topic.name)
  const p99Ms = async (): Promise<number> =>
    (await tail(live, (onSend) => produce(live, { ...TAILING, seconds, onSend }))).p99Ms
  for (const source of [{ bucket }, { topic }]) await readOnce(source)
  await p99Ms()

  const measure = async (): Promise<ReturnType<typeof higher>[]> => {
    const direct = await readOnce({ bucket })
    const cpuBefore = cpuSecondsOf([broker.pid])
    const fetched = await readOnce({ topic })
    const cpuSeconds = cpuSecondsOf([broker.pid]) - cpuBefore
    const storeRate = direct.bytes / direct.seconds
    const aloneMs = await p99Ms()
    const p99Beside = async (source: Source): Promise<number> => (100 * (await whileReading(source, p99Ms))) / aloneMs
    return [
      higher("store's own rate", 'MB/s', storeRate / 1e6),
      higher('through the broker, relative', '%', (100 * fetched.bytes) / fetched.seconds / storeRate),
      lower("broker's CPU", 's/GB', cpuSeconds / (fetched.bytes / 1e9)),
      lower('tailing p99 alone', 'ms', aloneMs),
      lower('tailing p99 beside the catch-up, relative', '%', await p99Beside({ topic })),
      lower('tailing p99 beside a direct read of the store, relative', '%', await p99Beside({ bucket })),
    ]
  }
  await record(scenario, `Catch-up read of ${gigabytes} GB`, rounds, () => [broker.pid], measure)
}

async function whileReading<T>(source: Source, measure: () => Promise<T>): Promise<T> {
  const started = Promise.withResolvers<unknown>()
  const args = [join(import.meta.dirname, 'reads-main.ts'), JSON.stringify(source)]
  const reader = new LongProcess(process.execPath, args, { onLine: started.resolve })
  try {
    await Promise.race([started.promise, reader.exit])
    await sleep(200)
    const result = await measure()
    if (reader.exited !== undefined) throw new Error(`the reader ended: ${reader.recentErrors()}`)
    return result
  } finally {
    await reader.stop()
  }
}
