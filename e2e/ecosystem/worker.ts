/** The JVM of the system under test. It runs in the test's directory and appends its output to `worker.log` there. */
import { appendFileSync } from 'node:fs'
import { join } from 'node:path'
import { LongProcess } from '../../common/testing/process.ts'

export class Worker {
  /** The distinct lines of its standard output. A test may clear them. */
  readonly printed = new Set<string>()
  readonly #directory: string
  readonly #args: () => readonly string[]
  readonly #env: Readonly<Record<string, string>>
  #process: LongProcess | undefined

  /** `args` is called for each start. */
  constructor(directory: string, args: () => readonly string[], env: Readonly<Record<string, string>>) {
    this.#directory = directory
    this.#args = args
    this.#env = env
  }

  start(): void {
    const log = (line: string): void => appendFileSync(join(this.#directory, 'worker.log'), `${line}\n`)
    log(`--- started at ${new Date().toISOString()}`)
    // A killed JVM leaves its temporary files behind.
    const args = [`-Djava.io.tmpdir=${this.#directory}`, '-Dorg.slf4j.simpleLogger.showDateTime=true', ...this.#args()]
    this.#process = new LongProcess('java', args, {
      cwd: this.#directory,
      env: this.#env,
      onLine: (line) => {
        this.printed.add(line)
        log(line)
      },
      onErrorLine: log,
    })
  }

  signal(name: NodeJS.Signals): void {
    this.#process?.signal(name)
  }

  async kill(): Promise<void> {
    this.signal('SIGKILL')
    await this.#process?.exit
    this.#process = undefined
  }

  throwIfExited(): void {
    if (this.#process?.exited !== undefined) throw new Error(`the worker exited:\n${this.#process.recentErrors()}`)
  }
}
