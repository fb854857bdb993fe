/** The load generator as a program, for profiling any Kafka-protocol cluster. */
import { readFileSync } from 'node:fs'
import { parseArgs } from 'node:util'

import { compressionTypes } from '../../../broker/protocol/compression/compression.ts'
import { evictTopic } from '../disk.ts'
import { processCpuSeconds, residentBytes } from '../machine.ts'
import { createBatches } from './batches.ts'
import { consume, type Latency, tail } from './consumer.ts'
import { Fleet } from './fleet.ts'
import { produce, type ProduceOptions, type Transfer } from './producer.ts'
import { createTopic, deleteTopic } from './topic.ts'

const usage = `usage: node e2e/bench/generator/main.ts [OPTION...] [STEP...]
Creates a topic, runs the steps in order (default: produce), and deletes the topic.
  produce   produce with acks=all
  tail      produce while a consumer follows; with --rate, this measures open-loop latency
  consume   read everything that earlier steps produced
  cold      the same, after evicting the topic from the page cache (needs --data-dir)
Options, with their defaults:
  --bootstrap 127.0.0.1:9092  --partitions 6  --replication-factor 1  --seconds 3
  --record-bytes 1024  --batch-bytes 65536 (before compression)  --codec none
  --connections 1  producer connections per leader
  --fleet N        N idempotent producers with one request in flight each, and one record per batch
  --batches-per-request 1  for --fleet
  --rate MB/S      offered load (default: as fast as possible)
  --pids PID,...   report the CPU and memory of these processes and their descendants
  --data-dir DIR   a directory that contains the brokers' logs
  --ca FILE        use TLS and trust this certificate
  --keep           keep the topic`

const flags = {
  bootstrap: { type: 'string', default: '127.0.0.1:9092' },
  partitions: { type: 'string', default: '6' },
  'replication-factor': { type: 'string', default: '1' },
  seconds: { type: 'string', default: '3' },
  'record-bytes': { type: 'string', default: '1024' },
  'batch-bytes': { type: 'string', default: '65536' },
  codec: { type: 'string', default: 'none' },
  connections: { type: 'string', default: '1' },
  fleet: { type: 'string' },
  'batches-per-request': { type: 'string', default: '1' },
  rate: { type: 'string' },
  pids: { type: 'string' },
  'data-dir': { type: 'string' },
  ca: { type: 'string' },
  keep: { type: 'boolean', default: false },
  help: { type: 'boolean', default: false },
} as const

async function main(): Promise<void> {
  const { values, positionals } = parseArgs({ options: flags, allowPositionals: true })
  if (values.help) {
    console.log(usage)
    return
  }
  const number = (flag: keyof typeof flags, text = values[flag]): number => {
    if (!(Number(text) > 0)) throw new Error(`--${flag} ${String(text)}: expected a positive number`)
    return Number(text)
  }
  const codec = compressionTypes.find((type) => type === values.codec)
  if (codec === undefined) throw new Error(`--codec ${values.codec}: expected one of ${compressionTypes.join(', ')}`)
  const unknown = positionals.find((step) => !['produce', 'tail', 'consume', 'cold'].includes(step))
  if (unknown !== undefined) throw new Error(`unknown step ${unknown}\n${usage}`)
  const dataDir = values['data-dir'] ?? ''
  if (positionals.includes('cold') && dataDir === '') throw new Error('the step cold needs --data-dir')
  const [, host, port] = /^([^,]+):(\d+)/.exec(values.bootstrap) ?? []
  if (host === undefined) throw new Error(`--bootstrap ${values.bootstrap}: expected HOST:PORT`)
  const bootstrap = {
    host,
    port: Number(port),
    ca: values.ca === undefined ? undefined : readFileSync(values.ca, 'utf8'),
  }
  const pids = values.pids?.split(',').map((pid) => number('pids', pid)) ?? []
  const recordBytes = number('record-bytes')
  const load = {
    batches: createBatches({ recordBytes, batchBytes: number('batch-bytes'), codec }),
    seconds: number('seconds'),
    connections: Math.ceil(number('connections')),
    isOrdered: values.rate !== undefined,
    bytesPerSecond: values.rate === undefined ? undefined : number('rate') * 1e6,
  }
  const topic = await createTopic(
    bootstrap,
    `generator-${Date.now()}`,
    number('partitions'),
    number('replication-factor'),
  )
  const producers = values.fleet === undefined ? 0 : number('fleet')
  const fleet = new Fleet(topic, { producers, batchesPerRequest: number('batches-per-request'), recordBytes })
  const send = (options: ProduceOptions): Promise<Transfer> =>
    producers > 0 ? fleet.produce(options) : produce(topic, options)
  const measure = (step: string, run: Parameters<typeof report>[3]): Promise<void> =>
    report(step, pids, producers > 0 ? recordBytes : undefined, run)
  try {
    await fleet.connect()
    for (const step of positionals.length > 0 ? positionals : ['produce']) {
      if (step === 'cold') await evictTopic(dataDir, topic.name)
      if (step === 'produce') await measure(step, () => send(load))
      else if (step === 'tail') await measure(step, () => tail(topic, (onSend) => send({ ...load, onSend })))
      else await measure(step, () => consume(topic, recordBytes))
    }
  } finally {
    await fleet.close()
    if (!values.keep) await deleteTopic(bootstrap, topic.name)
  }
}

/** With `batchBytes`, the rate and the CPU are given per batch. */
async function report(
  step: string,
  pids: readonly number[],
  batchBytes: number | undefined,
  run: () => Promise<Transfer | (Transfer & Latency)>,
): Promise<void> {
  const total = (read: (pid: number) => number): number => pids.reduce((sum, pid) => sum + read(pid), 0)
  const cpuBefore = total(processCpuSeconds)
  const ownBefore = process.cpuUsage()
  const result = await run()
  const { user, system } = process.cpuUsage(ownBefore)
  const gigabytes = result.bytes / 1e9
  const figures = [`${(result.bytes / 1e6 / result.seconds).toFixed(1)} MB/s`, `${gigabytes.toFixed(2)} GB`]
  const cost = (seconds: number): string =>
    batchBytes === undefined
      ? `${(seconds / gigabytes).toFixed(2)} CPU s/GB`
      : `${((seconds * 1e6 * batchBytes) / result.bytes).toFixed(1)} CPU µs/batch`
  if (batchBytes !== undefined) figures.push(`${(result.bytes / batchBytes / result.seconds).toFixed(0)} batches/s`)
  if ('p99Ms' in result) figures.push(`p50 ${result.p50Ms.toFixed(1)} ms`, `p99 ${result.p99Ms.toFixed(1)} ms`)
  if (pids.length > 0) {
    figures.push(`broker ${cost(total(processCpuSeconds) - cpuBefore)}`)
    figures.push(`RSS ${(total(residentBytes) / 1e6).toFixed(0)} MB`)
  }
  console.log(`${step}: ${figures.join(', ')}, generator ${cost((user + system) / 1e6)}`)
}

try {
  await main()
} catch (error) {
  console.error(error instanceof Error ? error.message : error)
  process.exitCode = 1
}
