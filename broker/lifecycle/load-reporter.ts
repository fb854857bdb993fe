/** Writes this broker's LoadReport: once per interval, and sooner after a change that could matter to a plan. */
import { backoffMs } from '../../common/backoff.ts'
import type { Clock } from '../../common/clock.ts'
import type { Logger } from '../../common/logger.ts'
import { PeriodicTask } from '../../common/periodic-task.ts'
import type { Timers } from '../../common/timers.ts'
import type { LiveConfig } from '../../config/live-config.ts'
import { brokerObjectName } from '../../crds/types/broker.ts'
import {
  AVERAGED_INTERVALS,
  MAX_REPORTED_QUEUES,
  MAX_REPORTED_REPLICAS,
  type LoadReportSpec,
  type ReplicaLoad,
} from '../../crds/types/load-report.ts'
import { StoreError, type ResourceStore } from '../../store/resource-store.ts'
import { LoadMeter, type MeasuredReplica } from '../replication/load-meter.ts'
import type { ReplicaManager } from '../replication/replica-manager.ts'
import type { LogManager } from '../storage/log-manager.ts'

export interface LoadReporterOptions {
  readonly brokerId: number
  readonly incarnation: string
  readonly replicas: Pick<ReplicaManager, 'partitions' | 'subscribe'>
  readonly logs: Pick<LogManager, 'volume'>
  /** The topics that share groups are reading. */
  readonly queues: () => Iterable<string>
  readonly configs: LiveConfig
  readonly store: Pick<ResourceStore, 'namespace' | 'create' | 'patch'>
  readonly clock: Clock
  readonly timers: Timers
  readonly logger: Logger
}

type Space = Pick<LoadReportSpec, 'capacityBytes' | 'otherBytes'>

interface Totals extends ReplicaLoad, Space {
  readonly replicaCount: number
  readonly queues: readonly string[]
  /** By the monotonic clock. */
  readonly sampledMs: number
}

const FIRST_REPORT_MS = 2000
const SAMPLES_PER_INTERVAL = 20
const MIN_SAMPLE_MS = 500
/** A total has changed materially once it differs by this share, and by its floor. */
const MATERIAL_SHARE = 0.1
const FLOORS = [
  ['sizeBytes', 1_000_000],
  ['bytesInPerSecond', 10_000],
  ['bytesOutPerSecond', 10_000],
  ['capacityBytes', 0],
  ['otherBytes', 100_000_000],
] as const

export class LoadReporter {
  readonly #options: LoadReporterOptions
  readonly #meter: LoadMeter
  readonly #task: PeriodicTask
  readonly #unsubscribe: () => void
  #reported: Totals | undefined
  #failures = 0

  constructor(options: LoadReporterOptions) {
    const { brokerId, replicas, configs, clock, timers } = options
    this.#options = options
    this.#meter = new LoadMeter(brokerId, clock)
    for (const partition of replicas.partitions()) this.#meter.track(partition)
    this.#unsubscribe = replicas.subscribe((partition) => this.#meter.track(partition))
    const periodMs = (): number => backoffMs(this.#failures, this.#sampleMs, this.#intervalMs)
    this.#task = new PeriodicTask(timers, periodMs, () => this.#sample()).start(Math.min(FIRST_REPORT_MS, periodMs()))
    // The interval may be shorter now.
    configs.subscribe(() => this.#task.start(0))
  }

  close(): void {
    this.#task.cancel()
    this.#unsubscribe()
  }

  get #intervalMs(): number {
    return this.#options.configs.current.get('ottla.load.report.interval.ms')
  }

  get #sampleMs(): number {
    return Math.max(MIN_SAMPLE_MS, this.#intervalMs / SAMPLES_PER_INTERVAL)
  }

  async #sample(): Promise<void> {
    const { brokerId, incarnation, replicas, clock, logger } = this.#options
    const measured = this.#meter.sample(replicas.partitions(), AVERAGED_INTERVALS * this.#intervalMs)
    const space = this.#space()
    const queues = [...this.#options.queues()].sort().slice(0, MAX_REPORTED_QUEUES)
    const totals = {
      ...sumOf(measured),
      ...space,
      queues,
      replicaCount: measured.length,
      sampledMs: clock.monotonicMs(),
    }
    if (!this.#isDue(totals)) return
    const measuredAt = new Date(clock.wallMs()).toISOString()
    try {
      await this.#write({
        brokerId,
        incarnation,
        measuredAt,
        ...space,
        ...listed(measured, totals),
        ...(queues.length > 0 && { queues }),
      })
      this.#reported = totals
      this.#failures = 0
    } catch (error) {
      if (this.#failures++ > 0) return
      logger.warn(
        { err: error },
        "could not write the LoadReport, which balancing needs; if this lasts, check its CRD and the brokers' Role",
      )
    }
  }

  #space(): Space {
    const { totalBytes, freeBytes } = this.#options.logs.volume
    let otherBytes = totalBytes - freeBytes
    for (const { log } of this.#options.replicas.partitions()) otherBytes -= log.sizeBytes
    // Elastic file systems claim exabytes.
    return { capacityBytes: Math.min(totalBytes, Number.MAX_SAFE_INTEGER), otherBytes: Math.max(0, otherBytes) }
  }

  #isDue(now: Totals): boolean {
    const last = this.#reported
    return (
      now.replicaCount !== last?.replicaCount ||
      now.queues.join() !== last.queues.join() ||
      now.sampledMs + this.#sampleMs > last.sampledMs + this.#intervalMs ||
      // A changed replica is reported at once, and again when it has been measured for a whole sample.
      this.#meter.changedMs + this.#sampleMs > last.sampledMs ||
      FLOORS.some(([name, floor]) => Math.abs(now[name] - last[name]) > Math.max(floor, MATERIAL_SHARE * last[name]))
    )
  }

  async #write(spec: LoadReportSpec): Promise<void> {
    const { store } = this.#options
    const metadata = { namespace: store.namespace, name: brokerObjectName(spec.brokerId) }
    try {
      await store.patch('LoadReport', metadata, [{ op: 'add', path: '/spec', value: spec }])
    } catch (error) {
      if (!(error instanceof StoreError) || error.reason !== 'NotFound') throw error
      await store.create({ kind: 'LoadReport', metadata, spec })
    }
  }
}

function sumOf(measured: readonly MeasuredReplica[]): ReplicaLoad {
  const sum = { sizeBytes: 0, bytesInPerSecond: 0, bytesOutPerSecond: 0 }
  for (const [, load] of measured) {
    sum.sizeBytes += load.sizeBytes
    sum.bytesInPerSecond += load.bytesInPerSecond
    sum.bytesOutPerSecond += load.bytesOutPerSecond
  }
  return sum
}

/** Lists the replicas with the greatest share of any total, and averages the others. */
function listed(
  measured: readonly MeasuredReplica[],
  totals: ReplicaLoad,
): Pick<LoadReportSpec, 'replicas' | 'unlisted'> {
  const shareOf = ([, load]: MeasuredReplica): number =>
    Math.max(
      load.sizeBytes / (totals.sizeBytes + 1),
      load.bytesInPerSecond / (totals.bytesInPerSecond + 1),
      load.bytesOutPerSecond / (totals.bytesOutPerSecond + 1),
    )
  const ranked = measured.toSorted((a, b) => shareOf(b) - shareOf(a))
  const others = ranked.splice(MAX_REPORTED_REPLICAS)
  const sum = sumOf(others)
  const mean = (name: keyof ReplicaLoad): number => Math.round(sum[name] / Math.max(1, others.length))
  return {
    replicas: Object.fromEntries(ranked),
    unlisted: {
      sizeBytes: mean('sizeBytes'),
      bytesInPerSecond: mean('bytesInPerSecond'),
      bytesOutPerSecond: mean('bytesOutPerSecond'),
    },
  }
}
