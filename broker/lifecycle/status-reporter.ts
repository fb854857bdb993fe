/** Keeps one field of `Broker.status` up to date: only changes, and with a pause after each write. */
import type { Logger } from '../../common/logger.ts'
import type { TimerHandle, Timers } from '../../common/timers.ts'
import { brokerObjectName, type BrokerStatus, type TieringProblem } from '../../crds/types/broker.ts'
import { StoreError, type ResourceStore } from '../../store/resource-store.ts'

export interface StatusReporterOptions {
  readonly store: ResourceStore
  readonly timers: Timers
  readonly logger: Logger
  readonly brokerId: number
  readonly incarnation: string
}

export interface ReportedField {
  readonly name: keyof BrokerStatus
  /** An empty object says nothing, so it is written only to replace another value. */
  readonly value: () => object
  readonly pauseMs: number
}

const CHECK_INTERVAL_MS = 1000
/** Every broker receives each write, so a large value gets a longer pause. */
const MAX_BYTES_PER_MS = 20
const MAX_MESSAGE_LENGTH = 1000

export function tieringField(tiering: {
  readonly problem: TieringProblem | undefined
  readonly hasWritten: boolean
}): ReportedField {
  const value = (): NonNullable<BrokerStatus['tieredStorage']> => {
    const { problem, hasWritten } = tiering
    return {
      ...(hasWritten && { hasWritten }),
      ...(problem && { problem: { reason: problem.reason, message: problem.message.slice(0, MAX_MESSAGE_LENGTH) } }),
    }
  }
  return { name: 'tieredStorage', value, pauseMs: 10_000 }
}

export class StatusReporter {
  readonly #options: StatusReporterOptions
  readonly #field: ReportedField
  /** As JSON. */
  #reported: string | undefined = '{}'
  #timer: TimerHandle | undefined
  #reporting: Promise<void> | undefined
  #isClosed = false

  constructor(options: StatusReporterOptions, field: ReportedField) {
    this.#options = options
    this.#field = field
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
      this.#reporting = this.#report().then((pauseMs) => this.#schedule(pauseMs))
    })
  }

  /** Returns the pause before the next check. */
  async #report(): Promise<number> {
    const { store, logger, brokerId, incarnation } = this.#options
    const { name, pauseMs } = this.#field
    const value = this.#field.value()
    const json = JSON.stringify(value)
    if (json === this.#reported) return CHECK_INTERVAL_MS
    try {
      await store.patch(
        'Broker',
        { namespace: store.namespace, name: brokerObjectName(brokerId) },
        [
          { op: 'test', path: '/status/incarnation', value: incarnation },
          { op: 'add', path: `/status/${name}`, value },
        ],
        { subresource: 'status' },
      )
      this.#reported = json
    } catch (error) {
      if (!(error instanceof StoreError)) throw error
      if (this.#reported !== undefined)
        logger.warn({ err: error, field: name }, "could not update the Broker's status; retrying")
      // The write may have taken effect.
      this.#reported = undefined
    }
    return Math.max(pauseMs, json.length / MAX_BYTES_PER_MS)
  }
}
