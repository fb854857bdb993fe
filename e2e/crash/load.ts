/** The programs that write and read while the broker is being killed. */
import { join } from 'node:path'

import type { InstalledClients } from '../interop/install-clients.ts'
import type { KafkaTools } from '../kafka/tools.ts'
import { LongProcess } from '../../common/testing/process.ts'
import { type Ledger, partitionName } from './ledger.ts'
import { Programs } from './programs.ts'
import { verifiableProducer } from './value.ts'

export interface CrashTopic {
  readonly topic: string
  readonly partitions: number
  readonly config: Readonly<Record<string, string>>
}

/** Segments of 1 MiB roll all the time; one topic loses its old segments; one is compressed anew by the broker. */
export const crashTopics: readonly CrashTopic[] = [
  { topic: 'crash-one', partitions: 1, config: {} },
  { topic: 'crash-many', partitions: 6, config: { 'segment.bytes': '1048576', 'index.interval.bytes': '512' } },
  {
    topic: 'crash-retained',
    partitions: 2,
    config: { 'segment.bytes': '1048576', 'retention.bytes': '1048576', 'file.delete.delay.ms': '1000' },
  },
  { topic: 'crash-recompressed', partitions: 1, config: { 'compression.type': 'lz4', 'segment.bytes': '1048576' } },
]

/** Kafka's VerifiableProducer has a topic of its own. */
export const verifiableTopic: CrashTopic = {
  topic: 'crash-verifiable',
  partitions: 2,
  config: { 'segment.bytes': '1048576' },
}

export const allTopics: readonly CrashTopic[] = [...crashTopics, verifiableTopic]

export function topicArgs(topics: readonly Pick<CrashTopic, 'topic' | 'partitions'>[]): string[] {
  return topics.map(({ topic, partitions }) => `${topic}:${partitions}`)
}

/** Rates that leave a slow machine time for all the rest: producers make up for what an outage has kept them from. */
const producers = [
  { name: 'java-idempotent', program: 'java', isIdempotent: true, codec: 'lz4', perSecond: 200 },
  { name: 'java-plain', program: 'java', isIdempotent: false, codec: 'none', perSecond: 100 },
  { name: 'librdkafka-idempotent', program: 'librdkafka', isIdempotent: true, codec: 'none', perSecond: 200 },
  { name: 'librdkafka-plain', program: 'librdkafka', isIdempotent: false, codec: 'snappy', perSecond: 100 },
] as const

interface Producer {
  readonly name: string
  readonly program: 'java' | 'librdkafka'
  readonly isIdempotent: boolean
  readonly codec: string
  readonly perSecond: number
}

export interface LoadTarget {
  readonly tools: KafkaTools
  readonly clients: InstalledClients
  readonly bootstrap: string
  readonly ledger: Ledger
}

/**
 * When a partition gets another leader, librdkafka may send that what is new before what the old one has not answered: its
 * limit of one request in flight is that of a connection (librdkafka's issues 1092 and 1969).
 */
export function mayReorder(program: Producer['program'], isIdempotent: boolean, bootstrap: string): boolean {
  return program === 'librdkafka' && !isIdempotent && bootstrap.includes(',')
}

/** One that never gives up, and reports to the ledger. */
export function startProducer(
  { tools, clients, bootstrap, ledger }: LoadTarget,
  { name, program, isIdempotent, codec, perSecond }: Producer,
  topics: readonly Pick<CrashTopic, 'topic' | 'partitions'>[],
): LongProcess {
  ledger.addProducer({
    name,
    isIdempotent,
    isPersistent: true,
    mayReorder: mayReorder(program, isIdempotent, bootstrap),
  })
  const args = [bootstrap, name, String(isIdempotent), codec, String(perSecond), ...topicArgs(topics)]
  const onLine = (line: string): void => readProducerLine(ledger, name, line)
  if (program === 'java') return tools.start('crash-producer', args, onLine)
  return new LongProcess(clients.nativeNode, [join(import.meta.dirname, 'librdkafka-producer.mjs'), ...args], {
    env: { OTTLA_E2E_CLIENTS: clients.npmFolder },
    onLine,
  })
}

export class Load {
  readonly #producers = new Programs()
  readonly #others = new Programs()

  /** `pace` scales all rates. */
  constructor(target: LoadTarget, pace = 1) {
    const { tools, bootstrap, ledger } = target
    for (const producer of producers) {
      const paced = { ...producer, perSecond: producer.perSecond * pace }
      this.#producers.running.set(producer.name, startProducer(target, paced, crashTopics))
    }
    // It never tries again, so it is as good as idempotent; but what it was not told may be missing.
    ledger.addProducer({ name: verifiableProducer, isIdempotent: true, isPersistent: false })
    const verifiable = tools.start(
      'kafka-verifiable-producer',
      [
        ...['--bootstrap-server', bootstrap, '--topic', verifiableTopic.topic, '--max-messages', '-1'],
        // Keys spread the records over the partitions.
        ...['--throughput', String(100 * pace), '--acks', '-1', '--repeating-keys', '20'],
      ],
      (line) => readVerifiableLine(ledger, line),
    )
    const follower = tools.start('log-reader', [bootstrap, 'follow', ...topicArgs(allTopics)], (line) => {
      const [kind, topic, partition, offset, crc] = line.split(' ')
      if (kind === 'r') ledger.see(partitionName(topic ?? '', partition ?? ''), Number(offset), Number(crc))
    })
    this.#others.running.set('VerifiableProducer', verifiable).set('the follower', follower)
  }

  findDead(): string | undefined {
    return this.#producers.findDead() ?? this.#others.findDead()
  }

  /** Lets the producers deliver what they have, and ends everything. */
  async finish(timeoutMs: number): Promise<void> {
    await this.#producers.finish(timeoutMs)
    await this.#others.running.get('VerifiableProducer')?.stop(10_000)
    this.#others.running.delete('VerifiableProducer')
    await this.#others.finish(timeoutMs)
  }

  killAll(): void {
    this.#producers.killAll()
    this.#others.killAll()
  }
}

/** Takes down what a producer prints: see CrashProducer.java. */
export function readProducerLine(ledger: Ledger, name: string, line: string): void {
  const [kind, topic = '', partition = '', number, ...rest] = line.split(' ')
  const where = partitionName(topic, partition)
  if (kind === 'a') ledger.acknowledge(name, where, Number(number), Number(rest[0]))
  else if (kind === 'e') ledger.fail(name, where, Number(number), rest.join(' '))
  else if (kind === 's') ledger.finish(name, where, Number(number))
}

function readVerifiableLine(ledger: Ledger, line: string): void {
  const event = JSON.parse(line) as { name: string; topic: string; partition: number; value: string; offset: number }
  if (event.name !== 'producer_send_success') return
  ledger.acknowledge(verifiableProducer, partitionName(event.topic, event.partition), Number(event.value), event.offset)
}
