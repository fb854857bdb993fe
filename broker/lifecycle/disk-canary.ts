/**
 * The health probe of a data volume: writes and fsyncs a small file in a thread of its own, with synchronous calls, so that
 * a queue of other disk work does not make a sound disk look dead. That the answer comes through the main loop proves that
 * this one runs. The thread starts with the first check; if it dies, the check fails, and the next starts another.
 */
import { Worker } from 'node:worker_threads'
import { siblingModule } from '../../common/sibling-module.ts'
import { invariant } from '../../common/invariant.ts'
import type { HealthProbe } from '../metadata/health-probe.ts'

/** What the thread is started with. */
export interface CanaryWorkerData {
  readonly path: string
}

/** What the thread answers to each message: nothing wrong, or what. */
export interface CanaryAnswer {
  readonly problem: string | undefined
}

const CANARY_FILE = '.health-canary'

export class DiskCanary implements HealthProbe {
  readonly #path: string
  #worker: Worker | undefined
  #waiting: PromiseWithResolvers<undefined> | undefined
  #isClosed = false

  /** `folder`: a folder of the data volume, there by the first check. */
  constructor(folder: string) {
    this.#path = `${folder}/${CANARY_FILE}`
  }

  async check(): Promise<void> {
    invariant(this.#waiting === undefined, 'the canary is asked one thing at a time')
    if (this.#isClosed) throw new Error('the health probe is closed')
    const waiting = Promise.withResolvers<undefined>()
    this.#waiting = waiting
    this.#worker ??= this.#start()
    this.#worker.postMessage('check')
    await waiting.promise
  }

  close(): void {
    this.#isClosed = true
    const worker = this.#worker
    this.#worker = undefined
    this.#settle(new Error('the health probe is closed'))
    // Not awaited: it may sit in a call that the disk doesn't answer.
    void worker?.terminate()
  }

  #start(): Worker {
    const workerData: CanaryWorkerData = { path: this.#path }
    const worker = new Worker(siblingModule('disk-canary-worker', import.meta.url), {
      name: 'disk-canary',
      workerData,
    })
    worker.unref()
    worker.on('message', ({ problem }: CanaryAnswer) => {
      this.#settle(problem === undefined ? undefined : new Error(`the data volume can't be written: ${problem}`))
    })
    worker.on('error', (error: unknown) => this.#died(worker, error))
    worker.on('exit', (code) => this.#died(worker, new Error(`it ended with code ${code}`)))
    return worker
  }

  #died(worker: Worker, cause: unknown): void {
    if (this.#worker !== worker) return
    this.#worker = undefined
    this.#settle(new Error('the thread of the health probe is gone', { cause }))
  }

  #settle(error: Error | undefined): void {
    const waiting = this.#waiting
    this.#waiting = undefined
    if (error === undefined) waiting?.resolve(undefined)
    else waiting?.reject(error)
  }
}
