import type { Clock } from '../../../common/clock.ts'
import type { Logger } from '../../../common/logger.ts'
import type { LiveConfig } from '../../../config/live-config.ts'
import type { LoadReport } from '../../../crds/types/load-report.ts'
import { StoreError, type ResourceStore } from '../../../store/resource-store.ts'
import { isReportUsable, type LoadReports } from '../../planner/moves/loads.ts'
import type { BrokerFacts } from '../broker-facts.ts'

export interface LoadReportSources {
  readonly store: ResourceStore
  readonly clock: Clock
  readonly logger: Logger
  readonly config: LiveConfig
}

/** Reads the brokers' load reports when they are needed. They are too large, and needed too rarely, for a watch. */
export class LoadReportCache {
  readonly #sources: LoadReportSources
  #reports: readonly LoadReport[] = []
  #readMs = -Infinity
  #isFailing = false

  constructor(sources: LoadReportSources) {
    this.#sources = sources
  }

  get intervalMs(): number {
    return this.#sources.config.current.get('ottla.load.report.interval.ms')
  }

  /** The usable reports, from a read at most `maxAgeMs` ago. A failed read is no error: a drain must work without their CRD. */
  async read(brokers: BrokerFacts, maxAgeMs: number): Promise<LoadReports> {
    const { clock } = this.#sources
    if (clock.monotonicMs() - this.#readMs >= Math.min(maxAgeMs, this.intervalMs)) await this.#refresh()
    const usable = this.#reports.filter(
      ({ spec }) =>
        spec.incarnation === brokers.get(spec.brokerId)?.status?.incarnation &&
        isReportUsable(spec, clock.wallMs(), this.intervalMs),
    )
    return new Map(usable.map(({ spec }) => [spec.brokerId, spec]))
  }

  async #refresh(): Promise<void> {
    const { store, clock, logger } = this.#sources
    this.#readMs = clock.monotonicMs()
    try {
      this.#reports = await store.list('LoadReport')
      this.#isFailing = false
    } catch (error) {
      if (!(error instanceof StoreError)) throw error
      if (!this.#isFailing) logger.warn({ err: error }, "could not read the brokers' load reports; retrying")
      this.#isFailing = true
    }
  }
}
