/**
 * Tells the operator, in `Broker.status`, which entries this broker can't serve, so that others are elected for
 * them. Level-based and rate-limited: what was not told is told later, and what has not changed is not told again.
 */
import type { Logger } from '../../common/logger.ts'
import type { TimerHandle, Timers } from '../../common/timers.ts'
import { brokerObjectName, type ReplicaLogEnd } from '../../crds/types/broker.ts'
import { StoreError, type ResourceStore } from '../../store/resource-store.ts'

export interface OfflineReporterOptions {
  readonly store: ResourceStore
  readonly timers: Timers
  readonly logger: Logger
  readonly brokerId: number
  readonly incarnation: string
  /** Keys of entries that can't be served now, sorted. */
  readonly offlineKeys: () => readonly string[]
  /** The broker epoch of this incarnation. */
  readonly brokerEpoch: number
  /** Where logs end that elections may have to compare, by key; at most `maxCount`. */
  readonly logEnds: (maxCount: number) => Readonly<Record<string, ReplicaLogEnd>>
}

/** From a failure to its report, where none was sent just before: failures come in groups. */
const REPORT_DELAY_MS = 100
/** How often it is looked without being called; so the least time between two reports. */
const CHECK_INTERVAL_MS = 1000
/** A list of more keys would be too large an object; a broker that has lost its data dir is fenced soon after. */
const MAX_KEYS = 5000
/** The next ones are told when those have their leaders. */
const MAX_LOG_ENDS = 1000
const NOTHING = '{}'

export class OfflineReporter {
  readonly #options: OfflineReporterOptions
  #reported: string | undefined = ''
  #reportedEnds = NOTHING
  #timer: TimerHandle | undefined
  /** Nothing was sent the last time, and no look is due before its time. */
  #isQuiet = true
  #reporting: Promise<void> | undefined
  #isFailing = false
  #isClosed = false

  constructor(options: OfflineReporterOptions) {
    this.#options = options
  }

  start(): void {
    this.#schedule(CHECK_INTERVAL_MS)
  }

  /** Something may have changed; cheap. */
  check(): void {
    if (!this.#isQuiet || this.#isClosed) return
    this.#isQuiet = false
    this.#schedule(REPORT_DELAY_MS)
  }

  async close(): Promise<void> {
    this.#isClosed = true
    this.#timer?.cancel()
    await this.#reporting
  }

  #schedule(delayMs: number): void {
    this.#timer?.cancel()
    this.#timer = this.#options.timers.schedule(delayMs, () => {
      this.#isQuiet = false
      this.#reporting = this.#report().finally(() => {
        this.#reporting = undefined
        if (!this.#isClosed) this.#schedule(CHECK_INTERVAL_MS)
      })
    })
  }

  async #report(): Promise<void> {
    const { store, brokerId, incarnation, brokerEpoch, offlineKeys, logEnds, logger } = this.#options
    const offline = offlineKeys().slice(0, MAX_KEYS)
    const text = offline.join('\n')
    const partitions = logEnds(MAX_LOG_ENDS)
    const endsText = JSON.stringify(partitions)
    if (text === this.#reported && endsText === this.#reportedEnds) {
      this.#isQuiet = true
      return
    }
    try {
      await store.patch(
        'Broker',
        { namespace: store.namespace, name: brokerObjectName(brokerId) },
        [
          { op: 'test', path: '/status/incarnation', value: incarnation },
          { op: 'add', path: '/status/offline', value: offline },
          { op: 'add', path: '/status/logEnds', value: { brokerEpoch, partitions } },
        ],
        { subresource: 'status' },
      )
      if (text !== this.#reported) {
        logger.warn({ brokerId, count: offline.length, first: offline[0] }, 'partitions that this broker can not serve')
      }
      this.#reported = text
      this.#reportedEnds = endsText
      this.#isFailing = false
    } catch (error) {
      if (!(error instanceof StoreError)) throw error
      if (!this.#isFailing)
        logger.warn({ err: error }, "the offline partitions couldn't be reported; it is tried again")
      this.#isFailing = true
      // The write may have taken effect.
      this.#reported = undefined
    }
  }
}
