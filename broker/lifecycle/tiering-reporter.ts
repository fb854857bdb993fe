/** Reports the state of tiered storage in `Broker.status`: only changes, and with a pause after each write. */
import type { Logger } from '../../common/logger.ts'
import type { TimerHandle, Timers } from '../../common/timers.ts'
import { brokerObjectName, type TieringProblem } from '../../crds/types/broker.ts'
import { StoreError, type ResourceStore } from '../../store/resource-store.ts'

export interface TieringReporterOptions {
  readonly store: ResourceStore
  readonly timers: Timers
  readonly logger: Logger
  readonly brokerId: number
  readonly incarnation: string
  readonly tiering: { readonly problem: TieringProblem | undefined; readonly hasWritten: boolean }
}

const CHECK_INTERVAL_MS = 1000
const PAUSE_MS = 10_000
const MAX_MESSAGE_LENGTH = 1000

export class TieringReporter {
  readonly #options: TieringReporterOptions
  /** As JSON. The registration has written the first. */
  #reported: string | undefined = '{}'
  #timer: TimerHandle | undefined
  #reporting: Promise<void> | undefined
  #isClosed = false

  constructor(options: TieringReporterOptions) {
    this.#options = options
    this.#schedule(CHECK_INTERVAL_MS)
  }

  async close(): Promise<void> {
    this.#isClosed = true
    this.#timer?.cancel()
    await this.#reporting
  }

  #schedule(delayMs: number): void {
    if (this.#isClosed) return
    this.#timer = this.#options.timers.schedule(delayMs, () => {
      this.#reporting = this.#report().then((hasTried) => this.#schedule(hasTried ? PAUSE_MS : CHECK_INTERVAL_MS))
    })
  }

  async #report(): Promise<boolean> {
    const { store, logger, brokerId, incarnation, tiering } = this.#options
    const { problem, hasWritten } = tiering
    const value = {
      ...(hasWritten && { hasWritten }),
      ...(problem && { problem: { reason: problem.reason, message: problem.message.slice(0, MAX_MESSAGE_LENGTH) } }),
    }
    if (JSON.stringify(value) === this.#reported) return false
    try {
      await store.patch(
        'Broker',
        { namespace: store.namespace, name: brokerObjectName(brokerId) },
        [
          { op: 'test', path: '/status/incarnation', value: incarnation },
          { op: 'add', path: '/status/tieredStorage', value },
        ],
        { subresource: 'status' },
      )
      this.#reported = JSON.stringify(value)
    } catch (error) {
      if (!(error instanceof StoreError)) throw error
      if (this.#reported !== undefined) logger.warn({ err: error }, 'could not report on tiered storage; retrying')
      // The write may have taken effect.
      this.#reported = undefined
    }
    return true
  }
}
