/**
 * The health probe of a data volume: writes and fsyncs a small file in a thread of its own, with synchronous calls, so that
 * a queue of other disk work does not make a sound disk look dead. That the answer comes through the main loop proves that
 * this one runs. The thread starts with the first check; if it dies, the check fails, and the next starts another.
 */
import { siblingModule } from '../../common/sibling-module.ts'
import { WorkerHost } from '../../common/worker-host.ts'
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
  readonly #thread: WorkerHost<object, CanaryAnswer>

  /** `folder`: a folder of the data volume, there by the first check. */
  constructor(folder: string) {
    const workerData: CanaryWorkerData = { path: `${folder}/${CANARY_FILE}` }
    const module = siblingModule('disk-canary-worker', import.meta.url)
    this.#thread = new WorkerHost('the thread of the health probe', module, { name: 'disk-canary', workerData })
  }

  async check(): Promise<void> {
    const { problem } = await this.#thread.call({})
    if (problem !== undefined) throw new Error(`the data volume can't be written: ${problem}`)
  }

  close(): void {
    // Not awaited: it may sit in a call that the disk doesn't answer.
    void this.#thread.close('the health probe is closed')
  }
}
