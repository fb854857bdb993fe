/** What the scenarios of mirroring share: Kafka as the source, and a standalone broker whose Mirror they change. */
import { renameSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'

import { freePort } from '../../../common/testing/net.ts'
import { sleep, waitFor } from '../../../common/testing/wait.ts'
import type { BrokerProcess } from '../../lib/broker.ts'
import { OttlaBroker } from '../../lib/ottla-broker.ts'
import { compiledCheckout } from '../compiled.ts'
import { sumOffsets } from '../generator/consumer.ts'
import { produce } from '../generator/producer.ts'
import { createTopic, deleteTopic, endOffsets, openTopic, type Topic } from '../generator/topic.ts'
import { cpuSecondsOf } from '../machine.ts'
import type { Measurement } from '../measure.ts'
import type { BenchContext } from '../parts.ts'
import { BULK, RECORD_BYTES } from '../tiering/scenario.ts'
import type { Address } from '../wire-client.ts'

export interface Scenario extends BenchContext {
  readonly rounds: number
  /** Of each backfill. */
  readonly gigabytes: number
  readonly kafka: BrokerProcess
  readonly cleanup: AsyncDisposableStack
}

export type Figures = Measurement['metrics']

const COPY_TIMEOUT_MS = 120_000
const POLL_INTERVAL_MS = 20
/** The broker has applied a changed config file after this time. */
const REREAD_MS = 1500
const PROMPT_DELETION = {
  'log.segment.bytes': String(64 * 1024 * 1024),
  'log.segment.delete.delay.ms': '100',
  'log.retention.check.interval.ms': '500',
}

export const addressOf = ({ host, port }: BrokerProcess): Address => ({ host, port })

/** Records one measurement a round. The CPU of Kafka and of `pids` does not count as other work. */
export function record(
  { recorder, rounds, kafka }: Scenario,
  what: string,
  pids: () => readonly number[],
  measure: (round: number) => Promise<Figures>,
): Promise<void> {
  let round = 0
  const measured = {
    name: 'ottla-fsync',
    get pids() {
      return [kafka.pid, ...pids()]
    },
  } as const
  return recorder.inTurn('mirroring', what, rounds, [measured], async () => {
    const before = cpuSecondsOf([process.pid])
    const metrics = await measure(round++)
    return { metrics, toolCpuSeconds: cpuSecondsOf([process.pid]) - before }
  })
}

export async function fill(topic: Topic, gigabytes: number): Promise<void> {
  await produce(topic, { ...BULK, connections: 4, seconds: Infinity, maxBytes: gigabytes * 1e9 })
}

export async function filledSource({ kafka, gigabytes }: Scenario, name: string, partitions: number): Promise<Topic> {
  const topic = await createTopic(addressOf(kafka), name, partitions, 1)
  await fill(topic, gigabytes)
  return topic
}

/** Of all record values so far. */
export async function bytesOf(topic: Topic): Promise<number> {
  return sumOffsets(await endOffsets(topic)) * RECORD_BYTES
}

/** Returns what the topic then has. */
export function untilAtLeast(topic: Topic, bytes: number, everyMs = POLL_INTERVAL_MS): Promise<number> {
  const probe = async (): Promise<number | undefined> => {
    const found = await bytesOf(topic)
    return found >= bytes ? found : undefined
  }
  return waitFor(`${bytes} bytes in the copy of ${topic.name}`, COPY_TIMEOUT_MS, probe, everyMs)
}

/** One broker with default flushing. */
export class Destination implements AsyncDisposable {
  readonly broker: OttlaBroker
  readonly address: Address
  readonly #configFile: string
  readonly #source: string
  #mirrorCount = 0

  private constructor(broker: OttlaBroker, configFile: string, source: string) {
    this.broker = broker
    this.address = addressOf(broker)
    this.#configFile = configFile
    this.#source = source
  }

  static async start({ folder, kafka }: Scenario, name: string): Promise<Destination> {
    const port = await freePort(2)
    const options = { folder: join(folder, name), config: PROMPT_DELETION, checkout: await compiledCheckout() }
    const broker = new OttlaBroker(options, port, port + 1)
    const destination = new Destination(broker, join(options.folder, 'ottla.yaml'), kafka.bootstrap)
    destination.#write([])
    await broker.start({ args: ['--config', destination.#configFile] })
    return destination
  }

  /** Returns the copy as soon as it exists. */
  startCopy({ name }: Topic, limit: { maxBytesPerSecond?: number } = {}): Promise<Topic> {
    const source = { bootstrapServers: [this.#source], tls: false }
    this.#write([{ name: `kafka-${++this.#mirrorCount}`, source, topics: [name], ...limit }])
    return openTopic(this.address, name)
  }

  /** Deletes the Mirror, and then the copy, which the Mirror would create again. */
  async dropCopy({ name }: Topic): Promise<void> {
    this.#write([])
    await sleep(REREAD_MS)
    await deleteTopic(this.address, name)
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.broker.kill()
  }

  #write(mirrors: readonly object[]): void {
    writeFileSync(`${this.#configFile}.tmp`, JSON.stringify({ mirrors }))
    renameSync(`${this.#configFile}.tmp`, this.#configFile)
  }
}
