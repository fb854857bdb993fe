/** One broker for the tests of a `describe` block. */
import assert from 'node:assert/strict'
import { rmSync } from 'node:fs'
import { isDeepStrictEqual } from 'node:util'
import { waitFor } from '../../common/testing/wait.ts'
import { createTopic } from '../bench/generator/topic.ts'
import { KafkaTools, type ToolName } from '../kafka/tools.ts'
import { chosenBrokerKind, type BrokerProcess } from '../lib/broker.ts'
import { createBroker } from '../lib/create-broker.ts'
import { OttlaBroker } from '../lib/ottla-broker.ts'
import { makeRunFolder } from '../lib/paths.ts'
import { ShareGroup } from '../lib/share-group.ts'
import { append, PROMPT_MEMBERSHIP } from './topics.ts'

export class SingleBroker {
  readonly tools: KafkaTools
  readonly broker: BrokerProcess
  readonly #folder: string

  private constructor(tools: KafkaTools, broker: BrokerProcess, folder: string) {
    this.tools = tools
    this.broker = broker
    this.#folder = folder
  }

  /** `argsOf` returns more arguments for `ottla start`, given the run's directory. */
  static async start(
    config: Readonly<Record<string, string>> = {},
    argsOf: (folder: string) => readonly string[] = () => [],
  ): Promise<SingleBroker> {
    const tools = await KafkaTools.open()
    const folder = makeRunFolder('queues')
    const all = { ...PROMPT_MEMBERSHIP, 'offsets.topic.num.partitions': '1', ...config }
    const broker = await createBroker(chosenBrokerKind(), tools, { folder, config: all })
    await broker.start({ args: argsOf(folder) })
    return new SingleBroker(tools, broker, folder)
  }

  async stop(): Promise<void> {
    await this.broker.stop()
    rmSync(this.#folder, { recursive: true })
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.stop()
  }

  get webUrl(): string {
    assert.ok(this.broker instanceof OttlaBroker, 'only Ottla has a web port')
    return this.broker.webUrl
  }

  async metrics(): Promise<string> {
    return (await fetch(`${this.webUrl}/metrics`)).text()
  }

  /** `expected` names a group's series of its one partition, without the prefix `ottla_sharegroup_`. */
  async waitForMetrics(groupId: string, expected: Readonly<Record<string, number>>): Promise<void> {
    let found = {}
    const probe = async (): Promise<true | undefined> => {
      const samples = (await this.metrics()).matchAll(/^ottla_sharegroup_(\w+)\{sharegroup="([^"]*)".*\} (\d+)$/gm)
      const wanted = samples.filter(([, name = '', group]) => group === groupId && name in expected)
      found = Object.fromEntries(wanted.map(([, name = '', , value]) => [name, Number(value)]))
      return isDeepStrictEqual(found, expected) || undefined
    }
    await waitFor('the metrics', 60_000, probe, 200).catch((cause: unknown) => {
      throw new Error(`expected ${JSON.stringify(expected)}, found ${JSON.stringify(found)}`, { cause })
    })
  }

  /** A topic of one partition with one batch, and a group of the same name that starts at offset 0. */
  async queue(
    name: string,
    values: readonly string[],
    config: Readonly<Record<string, string>> = {},
  ): Promise<ShareGroup> {
    await createTopic(this.broker, name, 1, 1, config)
    if (values.length > 0) await append(this.broker, name, values)
    return new ShareGroup(this.broker, name, name).reset([0])
  }

  /** Runs a tool that must succeed, and returns its output with single spaces. `args` is split at spaces. */
  async run(tool: ToolName, args: string): Promise<string> {
    const { stdout } = await this.tools.runOk(tool, ['--bootstrap-server', this.broker.bootstrap, ...args.split(' ')])
    return stdout.replace(/ +/g, ' ')
  }

  /** The values that the console share consumer prints for the queue of that name. */
  async consume(name: string, count: number, more = ''): Promise<string[]> {
    const args = `--topic ${name} --group ${name} --max-messages ${count} ${more}`.trim()
    return (await this.run('kafka-console-share-consumer', args)).trim().split('\n')
  }
}
