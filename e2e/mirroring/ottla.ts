/** `ottla start` with a config file, driven as a user would: by editing the file, and with the command and the console's API. */
import assert from 'node:assert/strict'
import { appendFileSync, readFileSync, renameSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { MirrorsView, MirrorView } from '../../broker/web/api/mirrors.ts'
import { freePort } from '../../common/testing/net.ts'
import { runProgramOk } from '../../common/testing/process.ts'
import type { MirrorProblemReason, MirrorSpec, MirroredTopicStatus } from '../../crds/types/mirror.ts'
import { FEW_PARTITIONS } from '../ecosystem/world.ts'
import { OttlaBroker } from '../lib/ottla-broker.ts'
import { rootFolder } from '../lib/paths.ts'
import { type Client, until, untilEqual } from './client.ts'
import { connect, defer, newDirectory } from './hooks.ts'
import type { StandaloneSource } from './source-kafka.ts'

type StandaloneMirror = Omit<MirrorSpec, 'source'> & { readonly name: string; readonly source: StandaloneSource }

interface Options {
  readonly brokers?: number
  readonly config?: Readonly<Record<string, string>>
  /** More keys of the config file. */
  readonly settings?: object
}

export class Ottla {
  readonly directory = newDirectory('ottla')
  readonly process: OttlaBroker
  readonly client: Client
  readonly #configFile = join(this.directory, 'ottla.yaml')
  readonly #logFile = join(this.directory, 'ottla.log')
  readonly #settings: object

  private constructor(port: number, { brokers = 1, config, settings }: Options) {
    const all = { ...FEW_PARTITIONS, 'group.initial.rebalance.delay.ms': '0', ...config }
    this.process = new OttlaBroker({ folder: this.directory, config: all }, port, port + brokers)
    this.client = connect(Array.from({ length: brokers }, (_, id) => `127.0.0.1:${port + id}`).join())
    this.#settings = { brokers, ...settings }
  }

  /** It is killed after the test. */
  static async start(options: Options = {}): Promise<Ottla> {
    const ottla = new Ottla(await freePort((options.brokers ?? 1) + 1), options)
    ottla.mirror()
    await ottla.restart()
    defer(() => ottla.process.kill())
    return ottla
  }

  async restart(): Promise<void> {
    const onLogLine = (line: string): void => appendFileSync(this.#logFile, `${line}\n`)
    onLogLine('--- started')
    await this.process.start({ args: ['--config', this.#configFile], onLogLine })
  }

  /** Replaces the file's Mirrors. */
  mirror(...mirrors: readonly StandaloneMirror[]): void {
    writeFileSync(`${this.#configFile}.new`, JSON.stringify({ ...this.#settings, mirrors }))
    renameSync(`${this.#configFile}.new`, this.#configFile)
  }

  log(): string {
    return readFileSync(this.#logFile, 'utf8')
  }

  /** Runs the command `ottla`, and returns its output. */
  async run(...args: string[]): Promise<string> {
    const words = [join(rootFolder, 'cli', 'main.ts'), ...args, '--http', new URL(this.process.webUrl).host]
    return (await runProgramOk(process.execPath, words, { timeoutMs: 240_000 })).stdout
  }

  /** Resolves once `ottla mirror promote` has ended, with the steps that it printed. */
  async promote(mirror: string, topics: readonly string[], ...flags: string[]): Promise<string> {
    await until(`the status of ${topics.join()}`, async () => {
      const listed = (await this.#status(mirror))?.topics ?? []
      return topics.every((topic) => listed.some(({ name, state }) => name === topic && state !== 'NotCopied'))
    })
    return await this.run('mirror', 'promote', mirror, ...topics, '--config', this.#configFile, ...flags)
  }

  async mirrors(): Promise<readonly MirrorView[]> {
    const response = await fetch(`${this.process.webUrl}/api/v1/mirrors`)
    assert.equal(response.status, 200)
    return ((await response.json()) as MirrorsView).mirrors
  }

  async #topicStatus(mirror: string, topic: string): Promise<MirroredTopicStatus | undefined> {
    return (await this.#status(mirror))?.topics.find(({ name }) => name === topic)
  }

  /** Of the topic, or else of the Mirror. */
  untilProblem(mirror: string, reason: MirrorProblemReason, topic?: string): Promise<void> {
    const read = async (): Promise<string | undefined> =>
      (await (topic === undefined ? this.#status(mirror) : this.#topicStatus(mirror, topic)))?.problem?.reason
    return untilEqual(`the problem of ${topic ?? mirror}`, read, reason)
  }

  /** Until nothing has a problem or lag. */
  untilHealthy(mirror: string): Promise<void> {
    const read = async (): Promise<unknown> => {
      const { problem, offsets, topics = [] } = (await this.#status(mirror)) ?? {}
      return { problem: problem ?? offsets?.problem, lags: new Set(topics.map(({ lag }) => lag)) }
    }
    return untilEqual(`the status of ${mirror}`, read, { problem: undefined, lags: new Set([0]) })
  }

  async #status(mirror: string): Promise<MirrorView | undefined> {
    return (await this.mirrors()).find(({ name }) => name === mirror)
  }
}
