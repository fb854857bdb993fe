/** Ottla as the broker under test: the sources of this checkout, run by the Node that the checkout pins. */
import { mkdirSync } from 'node:fs'
import { join } from 'node:path'

import type { BrokerOptions, BrokerProcess, StartOptions } from './broker.ts'
import { entryPoint } from './entry-point.ts'
import { rootFolder } from './paths.ts'
import { type ExitStatus, LongProcess } from '../../common/testing/process.ts'
import { waitUntilServing } from './probe.ts'

export class OttlaBroker implements BrokerProcess {
  readonly kind = 'ottla'
  readonly host = '127.0.0.1'
  readonly port: number
  readonly bootstrap: string
  readonly dataFolder: string
  readonly #checkout: string
  readonly #dataDir: string
  readonly #httpPort: number
  readonly #config: Readonly<Record<string, string>>
  readonly #output: string[] = []
  #process: LongProcess | undefined

  constructor(options: BrokerOptions, port: number, httpPort: number) {
    this.port = port
    this.#httpPort = httpPort
    this.bootstrap = `${this.host}:${port}`
    this.#dataDir = join(options.folder, 'data')
    this.dataFolder = join(this.#dataDir, 'broker-0')
    this.#checkout = options.checkout ?? rootFolder
    this.#config = options.config ?? {}
    mkdirSync(this.#dataDir, { recursive: true })
  }

  /** Of the web port; without a slash at its end. */
  get webUrl(): string {
    return `http://${this.host}:${this.#httpPort}`
  }

  get pid(): number {
    return this.#running().pid
  }

  get exit(): Promise<ExitStatus> {
    return this.#running().exit
  }

  async start(options: StartOptions = {}): Promise<number> {
    if (this.#process !== undefined && this.#process.exited === undefined) throw new Error('Ottla runs already')
    const timeoutMs = options.timeoutMs ?? 60_000
    const startedMs = performance.now()
    let announceReady: () => void = () => undefined
    const ready = new Promise<'ready'>((resolve) => (announceReady = () => resolve('ready')))
    const started = new LongProcess(
      process.execPath,
      [
        entryPoint(options.checkout ?? this.#checkout, 'cli/main'),
        'start',
        ...['--port', String(this.port), '--http-port', String(this.#httpPort), '--host', this.host],
        ...['--data-dir', this.#dataDir],
        ...(options.args ?? []),
        ...Object.entries(this.#config).flatMap(([key, value]) => ['--set', `${key}=${value}`]),
      ],
      {
        cwd: rootFolder,
        env: options.env ?? {},
        onErrorLine: (line) => options.onLogLine?.(line),
        onLine: (line) => {
          this.#output.push(line)
          if (line.includes('ready') && line.includes(this.bootstrap)) announceReady()
        },
      },
    )
    this.#process = started
    let timer: NodeJS.Timeout | undefined
    const late = new Promise<'late'>((resolve) => (timer = setTimeout(() => resolve('late'), timeoutMs)))
    const first = await Promise.race([ready, started.exit, late])
    clearTimeout(timer)
    if (first !== 'ready') {
      const what =
        first === 'late' ? `said nothing of being ready within ${timeoutMs} ms` : `ended (${JSON.stringify(first)})`
      if (first === 'late') await started.stop(1000)
      throw new Error(`Ottla ${what} while starting\n${this.logTail()}`)
    }
    await waitUntilServing(this.host, this.port, options.leaders ?? {}, timeoutMs, () => started.exited === undefined)
    return performance.now() - startedMs
  }

  async stop({ mayLackBucket = false } = {}): Promise<void> {
    const exit = await this.#running().stop()
    if (mayLackBucket && exit.code === 1 && this.logTail().includes('the last save to the bucket failed')) return
    if (exit.code !== 0) throw new Error(`Ottla ended with ${JSON.stringify(exit)} on SIGTERM\n${this.logTail()}`)
  }

  async kill(): Promise<void> {
    const running = this.#running()
    running.signal('SIGKILL')
    const exit = await running.exit
    if (exit.signal !== 'SIGKILL') throw new Error(`Ottla ended by itself: ${JSON.stringify(exit)}\n${this.logTail()}`)
  }

  logTail(): string {
    return [...this.#output.slice(-10), this.#process?.recentErrors() ?? ''].join('\n')
  }

  #running(): LongProcess {
    if (this.#process === undefined) throw new Error('Ottla was not started')
    return this.#process
  }
}
