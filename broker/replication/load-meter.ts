/** Measures the traffic of a broker's in-sync replicas, by sampling counters that the data path keeps anyway. */
import type { Clock } from '../../common/clock.ts'
import type { ReplicaLoad } from '../../crds/types/load-report.ts'
import type { Partition } from './partition.ts'

export type MeasuredReplica = readonly [key: string, load: ReplicaLoad]

interface Rates {
  readonly isLeader: boolean
  readonly bytesIn: AverageRate
  readonly bytesOut: AverageRate
}

/** One batch in a replica's first milliseconds is no high rate. */
const MIN_AGE_MS = 500

export class LoadMeter {
  /** When a replica last joined or left its ISR, or changed its role; by the monotonic clock. */
  changedMs = -Infinity
  readonly #brokerId: number
  readonly #clock: Clock
  readonly #rates = new WeakMap<Partition, Rates>()

  constructor(brokerId: number, clock: Clock) {
    this.#brokerId = brokerId
    this.#clock = clock
  }

  /** Call it for each new or changed replica. Counting begins in the ISR, because catching up is not traffic. */
  track(partition: Partition): void {
    const { entry, isLeader, log, stats } = partition
    const nowMs = this.#clock.monotonicMs()
    const before = this.#rates.get(partition)
    if (!entry.isr.includes(this.#brokerId)) {
      if (this.#rates.delete(partition)) this.changedMs = nowMs
    } else if (before?.isLeader !== isLeader) {
      const bytesIn = before?.bytesIn ?? new AverageRate(log.appendedBytes, nowMs)
      // Consumers follow the leader. If the former one kept its average, the sum over the replicas would count them twice.
      this.#rates.set(partition, { isLeader, bytesIn, bytesOut: new AverageRate(stats.bytesOut, nowMs) })
      this.changedMs = nowMs
    }
  }

  /** The load of those that are in sync, with rates averaged over about `windowMs`. */
  sample(partitions: Iterable<Partition>, windowMs: number): MeasuredReplica[] {
    const nowMs = this.#clock.monotonicMs()
    const measured: MeasuredReplica[] = []
    for (const partition of partitions) {
      const rates = this.#rates.get(partition)
      if (rates === undefined) continue
      const { key, log, stats } = partition
      const bytesInPerSecond = rates.bytesIn.sample(log.appendedBytes, nowMs, windowMs)
      const bytesOutPerSecond = rates.bytesOut.sample(stats.bytesOut, nowMs, windowMs)
      measured.push([key, { sizeBytes: log.sizeBytes, bytesInPerSecond, bytesOutPerSecond }])
    }
    return measured
  }
}

/** An exponential average of a counter's rate. Bytes and time decay alike, so a young average is not biased towards zero. */
class AverageRate {
  #count: number
  #sampledMs: number
  #bytes = 0
  #ageMs = 0

  constructor(count: number, nowMs: number) {
    this.#count = count
    this.#sampledMs = nowMs
  }

  /** Whole bytes a second. */
  sample(count: number, nowMs: number, windowMs: number): number {
    const elapsedMs = nowMs - this.#sampledMs
    // The second term takes up a window that was shortened.
    const kept = Math.exp(-elapsedMs / windowMs) * Math.min(1, windowMs / this.#ageMs)
    this.#bytes = this.#bytes * kept + count - this.#count
    this.#ageMs = this.#ageMs * kept + elapsedMs
    this.#count = count
    this.#sampledMs = nowMs
    return Math.round((1000 * this.#bytes) / Math.max(MIN_AGE_MS, this.#ageMs))
  }
}
