/** Which load reports can be trusted, and what they say about each partition. Pure. */
import { memoized } from '../../../common/memoized.ts'
import type { LoadReportSpec, ReplicaLoad } from '../../../crds/types/load-report.ts'

/** The usable reports, by broker id. */
export type LoadReports = ReadonlyMap<number, LoadReportSpec>

/** Shares of a volume: above the first it gives replicas away, and up to the second it takes them. */
export const DISK_LIMIT = 0.8
export const DISK_TARGET = 0.75

const MAX_AGE_INTERVALS = 3
/** A file system that compresses holds more than its capacity. */
const MAX_COMPRESSION = 4
const MAX_BYTES_PER_SECOND = 1e11

export function isReportUsable(report: LoadReportSpec, nowMs: number, intervalMs: number): boolean {
  return Math.abs(nowMs - Date.parse(report.measuredAt)) <= MAX_AGE_INTERVALS * intervalMs && isPlausible(report)
}

const isPlausible = memoized(({ capacityBytes, otherBytes, replicas, unlisted }: LoadReportSpec): boolean => {
  const loads = [unlisted, ...Object.values(replicas)]
  return (
    otherBytes <= capacityBytes &&
    sumOf(loads, ({ sizeBytes }) => sizeBytes) < MAX_COMPRESSION * capacityBytes &&
    sumOf(loads, (load) => load.bytesInPerSecond + load.bytesOutPerSecond) <= MAX_BYTES_PER_SECOND
  )
})

/** The load of each partition that some report lists. Consumers may read from any replica, so their rates add up. */
export function listedLoads(reports: LoadReports): Map<string, ReplicaLoad> {
  const loads = new Map<string, ReplicaLoad>()
  for (const { replicas } of reports.values()) {
    for (const [key, own] of Object.entries(replicas)) {
      const other = loads.get(key)
      loads.set(key, {
        sizeBytes: Math.max(own.sizeBytes, other?.sizeBytes ?? 0),
        bytesInPerSecond: Math.max(own.bytesInPerSecond, other?.bytesInPerSecond ?? 0),
        bytesOutPerSecond: own.bytesOutPerSecond + (other?.bytesOutPerSecond ?? 0),
      })
    }
  }
  return loads
}

/** The load of a partition that no report lists: that of an average unlisted replica on its brokers. */
export function estimatedLoad(reports: LoadReports, isr: readonly number[]): ReplicaLoad {
  const loads = isr.map((brokerId) => reports.get(brokerId)?.unlisted).filter((load) => load !== undefined)
  const count = Math.max(1, loads.length)
  return {
    sizeBytes: sumOf(loads, (load) => load.sizeBytes) / count,
    bytesInPerSecond: sumOf(loads, (load) => load.bytesInPerSecond) / count,
    bytesOutPerSecond: sumOf(loads, (load) => load.bytesOutPerSecond),
  }
}

/** The topics that share groups are reading. A change of leader would end their locks. */
export function queuesOf(reports: LoadReports): ReadonlySet<string> {
  return new Set(reports.values().flatMap(({ queues = [] }) => queues))
}

export function sumOf<T>(items: Iterable<T>, amountOf: (item: T) => number): number {
  let sum = 0
  for (const item of items) sum += amountOf(item)
  return sum
}
