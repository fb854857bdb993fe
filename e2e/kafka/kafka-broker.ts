/** Apache Kafka as the broker under test: broker and controller in one process (KRaft), alone or one of several. */
import { randomBytes } from 'node:crypto'
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'

import type { BrokerOptions, BrokerProcess, StartOptions } from '../lib/broker.ts'
import { e2eFolder } from '../lib/paths.ts'
import { waitUntilServing } from '../lib/probe.ts'
import { type ExitStatus, LongProcess } from '../../common/testing/process.ts'
import { serverJvmFlags } from './tools.ts'

/** The nodes that a broker is one of, each with a client port and, next to it, a controller port. */
export interface KafkaQuorum {
  readonly clusterId: string
  /** Of this node, from 1. */
  readonly nodeId: number
  /** Client ports of all nodes, by node. */
  readonly ports: readonly number[]
}

/** The broker's jars, and its `kafka-storage`. */
export interface KafkaRelease {
  readonly libFolder: string
  runOk(tool: 'kafka-storage', args: readonly string[]): Promise<unknown>
}

export class KafkaBroker implements BrokerProcess {
  readonly kind = 'kafka'
  readonly host = '127.0.0.1'
  readonly port: number
  readonly bootstrap: string
  readonly dataFolder: string
  readonly #folder: string
  readonly #tools: KafkaRelease
  readonly #config: Readonly<Record<string, string>>
  readonly #quorum: KafkaQuorum
  #process: LongProcess | undefined

  /** Listens on `port` for clients and on the next one as controller. */
  constructor(tools: KafkaRelease, options: BrokerOptions, port: number, quorum?: KafkaQuorum) {
    this.#quorum = quorum ?? { clusterId: newClusterId(), nodeId: 1, ports: [port] }
    this.#tools = tools
    this.#folder = options.folder
    this.port = port
    this.bootstrap = `${this.host}:${port}`
    this.dataFolder = join(options.folder, 'data')
    this.#config = options.config ?? {}
    mkdirSync(join(options.folder, 'logs'), { recursive: true })
  }

  get pid(): number {
    return this.#running().pid
  }

  get exit(): Promise<ExitStatus> {
    return this.#running().exit
  }

  /** Writes the config file, and formats a new data directory. Returns the file's path. */
  async prepare(): Promise<string> {
    const properties = join(this.#folder, 'server.properties')
    writeFileSync(properties, this.#properties())
    if (!existsSync(join(this.dataFolder, 'meta.properties'))) {
      await this.#tools.runOk('kafka-storage', ['format', '-t', this.#quorum.clusterId, '-c', properties])
    }
    return properties
  }

  async start(options: StartOptions = {}): Promise<number> {
    if (this.#process !== undefined && this.#process.exited === undefined) throw new Error('Kafka runs already')
    const properties = await this.prepare()
    const startedMs = performance.now()
    const started = new LongProcess(
      'java',
      [
        '-Xms1G',
        '-Xmx1G',
        ...(options.jvmFlags ?? serverJvmFlags),
        `-Dkafka.logs.dir=${join(this.#folder, 'logs')}`,
        `-Dlog4j2.configurationFile=${join(e2eFolder, 'kafka', 'log4j2-server.properties')}`,
        '-cp',
        join(this.#tools.libFolder, '*'),
        'kafka.Kafka',
        properties,
      ],
      { cwd: this.#folder },
    )
    this.#process = started
    try {
      const timeoutMs = options.timeoutMs ?? 90_000
      await waitUntilServing(this.host, this.port, options.leaders ?? {}, timeoutMs, () => started.exited === undefined)
    } catch (error) {
      // Left running, it would keep the suite from ending.
      started.signal('SIGKILL')
      throw new Error(`Kafka did not start\n${this.logTail()}`, { cause: error })
    }
    return performance.now() - startedMs
  }

  async stop(): Promise<void> {
    const exit = await this.#running().stop()
    // A Java virtual machine that ends in good order on SIGTERM reports 128 + 15.
    if (exit.code !== 143 && exit.code !== 0) {
      throw new Error(`Kafka ended with ${JSON.stringify(exit)} on SIGTERM\n${this.logTail()}`)
    }
  }

  async kill(): Promise<void> {
    const running = this.#running()
    running.signal('SIGKILL')
    await running.exit
  }

  logTail(): string {
    const log = join(this.#folder, 'logs', 'server.log')
    const lines = existsSync(log) ? readFileSync(log, 'utf8').split('\n').slice(-30) : []
    return [...lines, this.#process?.recentErrors() ?? ''].join('\n')
  }

  #running(): LongProcess {
    if (this.#process === undefined) throw new Error('Kafka was not started')
    return this.#process
  }

  #properties(): string {
    const { nodeId, ports } = this.#quorum
    const copies = String(Math.min(3, ports.length))
    const inSync = String(Math.max(1, Math.min(2, ports.length - 1)))
    const settings: Record<string, string> = {
      'process.roles': 'broker,controller',
      'node.id': String(nodeId),
      'controller.quorum.voters': ports.map((port, i) => `${i + 1}@${this.host}:${port + 1}`).join(),
      'controller.listener.names': 'CONTROLLER',
      listeners: `PLAINTEXT://${this.bootstrap},CONTROLLER://${this.host}:${this.port + 1}`,
      'advertised.listeners': `PLAINTEXT://${this.bootstrap}`,
      'listener.security.protocol.map': 'PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT',
      'inter.broker.listener.name': 'PLAINTEXT',
      'log.dirs': this.dataFolder,
      'offsets.topic.replication.factor': copies,
      'transaction.state.log.replication.factor': copies,
      'transaction.state.log.min.isr': inSync,
      'share.coordinator.state.topic.replication.factor': copies,
      'share.coordinator.state.topic.min.isr': inSync,
      'group.initial.rebalance.delay.ms': '0',
      ...this.#config,
    }
    return Object.entries(settings)
      .map(([key, value]) => `${key}=${value}\n`)
      .join('')
  }
}

/** 16 random bytes as Kafka prints ids; never with a leading dash, which its tools read as an option. */
export function newClusterId(): string {
  const text = randomBytes(16).toString('base64url')
  return text.startsWith('-') ? newClusterId() : text
}
