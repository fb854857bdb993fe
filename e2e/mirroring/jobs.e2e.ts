/** Jobs that start against Kafka, and resume against the promoted copy: from their own checkpoints, or from their group's offsets. */
import assert from 'node:assert/strict'
import { globSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { compiledProgram } from '../ecosystem/java.ts'
import { latestCheckpoint, readFileSink, SINK_TOPICS, SPARK_ENV, SPARK_FLAGS } from '../ecosystem/jobs.ts'
import { Worker } from '../ecosystem/worker.ts'
import { type Client, READ_COMMITTED, until, untilEqual, values } from './client.ts'
import { defer, newDirectory, sourceKafka } from './hooks.ts'
import { Ottla } from './ottla.ts'

const PARTITIONS = 3
const BATCH_SIZE = 30
const WORDS = 5

interface Job {
  readonly input: string
  readonly sinks: readonly string[]
  /** Of Kafka Streams: its group, and the prefix of its internal topics. */
  readonly applicationId?: string
  readonly valueOf: (id: number) => string
  readonly start: (client: Client, isRestored: boolean) => Worker
  /** The lines that this input adds to the output. */
  readonly expected: (id: number) => readonly string[]
  readonly output: (client: Client) => Promise<readonly string[]>
  /** Resolves once a checkpoint covers all output so far. */
  readonly untilCheckpointed?: () => Promise<unknown>
}

/** Of three batches of input, the job reads one from Kafka, one from the copy, and one that is written after the promotion. */
async function migrate(job: Job): Promise<void> {
  const kafka = await sourceKafka()
  const topics = [job.input, ...job.sinks]
  const ids: number[] = []
  const write = async (client: Client): Promise<void> => {
    const batch = Array.from({ length: BATCH_SIZE }, (_, index) => ids.length + index)
    ids.push(...batch)
    const records = batch.map((id) => ({ partition: id % PARTITIONS, value: job.valueOf(id) }))
    // Aborted records and markers take offsets, which a copy by a consumer and a producer would not keep.
    for (const step of ['abort', 'commit'] as const) {
      await client.begin(job.input, job.input, records)
      await client.end(job.input, step)
    }
  }
  const untilProcessed = (client: Client, worker: Worker): Promise<void> => {
    const output = async (): Promise<string[]> => {
      worker.throwIfExited()
      return (await job.output(client)).toSorted()
    }
    return untilEqual('the output', output, ids.flatMap(job.expected).toSorted())
  }
  for (const topic of topics) await kafka.client.createTopic(topic, PARTITIONS)
  await write(kafka.client)
  const onKafka = job.start(kafka.client, false)
  await untilProcessed(kafka.client, onKafka)
  await job.untilCheckpointed?.()
  await onKafka.kill()
  await write(kafka.client)

  const ottla = await Ottla.start()
  const groups = job.applicationId === undefined ? [] : [job.applicationId]
  const internal = (await kafka.client.topics()).filter((name) => groups.some((id) => name.startsWith(`${id}-`)))
  ottla.mirror({ name: 'kafka', source: kafka.login(), topics: [...topics, ...internal], groups })
  for (const topic of topics) await ottla.client.untilCopied(kafka.client, topic)
  await ottla.promote('kafka', [...topics, ...internal])
  await write(ottla.client)
  await untilProcessed(ottla.client, job.start(ottla.client, true))
}

function startWorker(directory: string, args: readonly string[], env: Record<string, string> = {}): Worker {
  const worker = new Worker(directory, () => args, env)
  defer(() => worker.kill())
  worker.start()
  return worker
}

async function linesOf(client: Client, topic: string): Promise<string[]> {
  return values(await client.read(topic, READ_COMMITTED)).map((value) => `${topic} ${String(value)}`)
}

describe('jobs that are restored from a checkpoint of Kafka', () => {
  it('Flink gives the exact result', async () => {
    const program = await compiledProgram('FlinkJob', 'flink')
    const directory = newDirectory('flink')
    const checkpoint = (): { id: number; path: string } => latestCheckpoint(directory) ?? assert.fail('no checkpoint')
    await migrate({
      input: 'words',
      sinks: SINK_TOPICS,
      valueOf: (id) => `word-${id % WORDS}`,
      start: ({ bootstrap }, isRestored) =>
        startWorker(directory, [...program, bootstrap, ...(isRestored ? [checkpoint().path] : [])]),
      expected: (id) => SINK_TOPICS.map((topic) => `${topic} word-${id % WORDS} ${Math.floor(id / WORDS) + 1}`),
      output: async (client) => (await Promise.all(SINK_TOPICS.map((topic) => linesOf(client, topic)))).flat(),
      untilCheckpointed: () => {
        const { id } = checkpoint()
        return until('another checkpoint', () => checkpoint().id > id + 1)
      },
    })
  })

  it('Spark gives the exact result', async () => {
    const program = await compiledProgram('SparkJob', 'spark')
    const directory = newDirectory('spark')
    await migrate({
      input: 'events',
      sinks: ['copies'],
      valueOf: (id) => `event-${id}`,
      start: ({ bootstrap }) => startWorker(directory, [...SPARK_FLAGS, ...program, bootstrap], SPARK_ENV),
      expected: (id) => [`file event-${id}`, `copies event-${id}`],
      output: async (client) => [
        ...readFileSink(join(directory, 'files')).map((value) => `file ${value}`),
        ...(await linesOf(client, 'copies')),
      ],
      untilCheckpointed: () =>
        until('both queries to commit', () => globSync('checkpoints/*/commits/0', { cwd: directory }).length === 2),
    })
  })
})

describe("a streams group of Kafka's", () => {
  it('resumes at its copied offsets and state, with the exact result', async () => {
    const program = await compiledProgram('WordCountJob', 'streams')
    await migrate({
      input: 'terms',
      sinks: ['counts'],
      applicationId: 'word-count',
      valueOf: (id) => `word-${id % WORDS}`,
      start: ({ bootstrap }) => {
        const directory = newDirectory('streams')
        writeFileSync(join(directory, 'job.properties'), `bootstrap.servers=${bootstrap}\ngroup.protocol=streams\n`)
        return startWorker(directory, [...program, 'job.properties', 'terms'])
      },
      expected: (id) => [`counts word-${id % WORDS} ${Math.floor(id / WORDS) + 1}`],
      output: (client) => linesOf(client, 'counts'),
    })
  })
})
