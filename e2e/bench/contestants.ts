/** The brokers that are compared: Kafka and Ottla, each with and without an fsync before it acknowledges. */
import { join } from 'node:path'

import { clientTraits } from '../interop/world.ts'
import { WorkerClient } from '../interop/client.ts'
import type { KafkaTools } from '../kafka/tools.ts'
import type { BrokerKind, BrokerProcess } from '../lib/broker.ts'
import { createBroker } from '../lib/create-broker.ts'
import { waitUntilServing } from '../lib/probe.ts'
import { type Cell, isLargeFleet, isReadOnly } from './matrix/cells.ts'
import type { ContestantName } from './options.ts'

const NEVER = '9223372036854775807'
/** The kernel sizes the socket buffers, as it does for Ottla. Kafka's fixed defaults throttle it on loopback. */
const KAFKA_CONFIG = {
  'socket.send.buffer.bytes': '-1',
  'socket.receive.buffer.bytes': '-1',
  'replica.socket.receive.buffer.bytes': '-1',
}

export const brokerConfig: Readonly<Record<ContestantName, Readonly<Record<string, string>>>> = {
  kafka: KAFKA_CONFIG,
  'kafka-fsync': { ...KAFKA_CONFIG, 'log.flush.interval.messages': '1' },
  ottla: { 'log.flush.interval.messages': NEVER },
  'ottla-fsync': {},
}

/** Gives one topic the contestant's flush policy, whatever the broker's is. */
export function topicConfig(name: ContestantName): Record<string, string> {
  return { 'flush.messages': hasFsync(name) ? '1' : NEVER }
}

export function hasFsync(name: ContestantName): boolean {
  return name.endsWith('-fsync')
}

/**
 * Flushing does not affect reads. A second topic for a large fleet would double the broker's partitions and producer
 * states. At half load, Kafka with fsync would set a rate that loads nobody else.
 */
export function takesPart(name: ContestantName, cell: Cell): boolean {
  if (isReadOnly(cell) || isLargeFleet(cell)) return name === 'kafka' || name === 'ottla-fsync'
  return cell.kind !== 'latency' || name !== 'kafka-fsync'
}

export function isOttla(name: ContestantName): boolean {
  return name.startsWith('ottla')
}

export function kindOf(name: ContestantName): BrokerKind {
  return isOttla(name) ? 'ottla' : 'kafka'
}

/**
 * Deleted topics free the disk soon, so that one measurement does not pay for the last one; what is to be compacted is
 * compacted soon; the first member of a group waits for no others; streams groups are assigned at once, with a standby.
 */
const sharedConfig = {
  'log.segment.delete.delay.ms': '1000',
  'log.cleaner.backoff.ms': '1000',
  'group.initial.rebalance.delay.ms': '0',
  'group.streams.initial.rebalance.delay.ms': '0',
  'group.streams.assignment.interval.ms': '0',
  'group.streams.num.standby.replicas': '1',
}

export class Contestant {
  readonly name: ContestantName
  readonly broker: BrokerProcess
  readonly #tools: KafkaTools
  #nextTopic = 1

  private constructor(name: ContestantName, broker: BrokerProcess, tools: KafkaTools) {
    this.name = name
    this.broker = broker
    this.#tools = tools
  }

  /** A broker of its own with an empty data folder, not yet started. */
  static async create(name: ContestantName, tools: KafkaTools, folder: string): Promise<Contestant> {
    const config = { ...sharedConfig, ...brokerConfig[name] }
    return new Contestant(name, await createBroker(kindOf(name), tools, { folder: join(folder, name), config }), tools)
  }

  get pids(): readonly number[] {
    try {
      return [this.broker.pid]
    } catch {
      return [] // It was not started.
    }
  }

  /** Makes a topic and waits until all its partitions have leaders. */
  async createTopic(about: string, partitions: number, config: Readonly<Record<string, string>> = {}): Promise<string> {
    const topic = `bench-${about}-${this.#nextTopic++}`
    await this.withAdmin((admin) => admin.call('createTopic', { topic, partitions, replicationFactor: 1, config }))
    await this.waitForLeaders({ [topic]: partitions })
    return topic
  }

  /** Waits until so many partitions of each topic have leaders. */
  async waitForLeaders(leaders: Readonly<Record<string, number>>): Promise<void> {
    await waitUntilServing(this.broker.host, this.broker.port, leaders, 300_000)
  }

  async deleteTopic(topic: string): Promise<void> {
    await this.withAdmin((admin) => admin.call('deleteTopic', { topic }))
  }

  /** A Java admin client for the time of `use`, so that none is there to disturb a measurement. */
  async withAdmin<T>(use: (admin: WorkerClient) => Promise<T>): Promise<T> {
    const args = this.#tools.javaArgs('client-worker', [this.broker.bootstrap])
    const admin = new WorkerClient(clientTraits.java, 'java', args)
    try {
      return await use(admin)
    } finally {
      await admin.close()
    }
  }
}
