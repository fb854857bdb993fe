/** Several brokers in one process, as `npm start -- --brokers N` runs them. */
import { mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { freePort } from '../../common/testing/net.ts'
import { makeRunFolder, rootFolder } from '../lib/paths.ts'
import { LongProcess } from '../../common/testing/process.ts'
import { waitFor } from '../../common/testing/wait.ts'

const START_TIMEOUT_MS = 60_000

export class StandaloneBrokers {
  readonly count: number
  readonly dataDir: string
  readonly #firstPort: number
  readonly #process: LongProcess

  private constructor(count: number, dataDir: string, firstPort: number, process: LongProcess) {
    this.count = count
    this.dataDir = dataDir
    this.#firstPort = firstPort
    this.#process = process
  }

  static async start(
    count: number,
    dataDir = join(makeRunFolder('web-standalone'), 'data'),
  ): Promise<StandaloneBrokers> {
    const firstPort = await freePort(2 * count)
    mkdirSync(dataDir, { recursive: true })
    let isReady = false
    const started = new LongProcess(
      process.execPath,
      [
        join(rootFolder, 'cli', 'main.ts'),
        'start',
        ...['--brokers', String(count), '--data-dir', dataDir, '--log-level', 'warn'],
        ...['--port', String(firstPort), '--http-port', String(firstPort + count)],
      ],
      { cwd: rootFolder, onLine: (line) => (isReady ||= line.includes('is ready')) },
    )
    await waitFor('the brokers to be ready', START_TIMEOUT_MS, () => {
      if (started.exited !== undefined) throw new Error(`the brokers ended while starting\n${started.recentErrors()}`)
      return isReady ? true : undefined
    })
    return new StandaloneBrokers(count, dataDir, firstPort, started)
  }

  portOf(brokerId: number): number {
    return this.#firstPort + brokerId
  }

  /** `host:port` of all, for clients. */
  get bootstrap(): string {
    return Array.from({ length: this.count }, (_, id) => `127.0.0.1:${this.portOf(id)}`).join(',')
  }

  /** Of a web port; without a slash at its end. */
  webUrlOf(brokerId: number): string {
    return `http://127.0.0.1:${this.#firstPort + this.count + brokerId}`
  }

  /** Runs `ottla` with the arguments and the web port of broker 0. */
  command(...args: readonly string[]): { command: string; args: readonly string[] } {
    const http = this.webUrlOf(0)
    return { command: process.execPath, args: [join(rootFolder, 'cli', 'main.ts'), ...args, '--http', http] }
  }

  async stop(): Promise<void> {
    const exit = await this.#process.stop()
    if (exit.code !== 0) throw new Error(`ended with ${JSON.stringify(exit)}\n${this.#process.recentErrors()}`)
  }
}
