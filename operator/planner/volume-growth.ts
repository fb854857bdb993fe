/**
 * When a broker's volume is expanded, and by how much. Pure.
 *
 *  1. One expansion at a time: none while the PVC's request exceeds its capacity, or the file system is well below that capacity.
 *     Otherwise one shortage would be answered again and again, up to `maxSize`.
 *  2. A volume grows once its free space is below the reserve, or its sustained growth would refuse producers within an hour.
 *  3. The growth rate counts only for a volume that is half full, and a step at most doubles it. So a burst, such as a
 *     reassignment, gets space for what it has written, not for what it would write if it never ended.
 *  4. A step restores the reserve and adds twelve hours of growth: some clouds allow one expansion in six.
 *  5. A replaced or added volume gets its size in one step, before its replicas arrive.
 */
import type { VolumeUsage } from '../../crds/rules/health-report.ts'

export interface VolumeFacts {
  readonly requestBytes: number
  readonly capacityBytes: number
  readonly maxBytes: number
  /** What the broker's replicas are known to need: the capacity of its former volume, or of the other brokers'. */
  readonly expectedBytes: number
  /** Undefined without a report about this very volume. */
  readonly usage: VolumeUsage | undefined
  /** Undefined until it has been measured. */
  readonly bytesPerMs: number | undefined
  /** See {@link sustainedRate}. */
  readonly sustainedBytesPerMs: number
}

export type GrowthDecision =
  | { readonly type: 'none' | 'inFlight' | 'fileSystemTooSmall' | 'atMaxSize' }
  /** `sizes`: the largest first. The others are for when a quota refuses it. */
  | { readonly type: 'expand'; readonly sizes: readonly number[] }

export interface UsageSample {
  readonly atMs: number
  readonly usedBytes: number
}

const GIB = 2 ** 30
const HOUR_MS = 3_600_000
/** Above the 15% at which OttlaRunningOutOfSpace fires. */
const RESERVE_SHARE = 0.2
const LEAD_MS = HOUR_MS
const STEP_LASTS_MS = 12 * HOUR_MS
const MIN_STEP_SHARE = 0.25
const UNMEASURED_STEP_SHARE = 0.5
/** Leaves room for a file system's metadata, and exceeds the 80% that it has when it missed the smallest step. */
const MIN_FILE_SYSTEM_SHARE = 0.85

/** Spans several retention checks, which free space in bulk. */
const RATE_WINDOW_MS = 15 * 60_000
const MIN_RATE_SPAN_MS = 60_000
/** Each half has a retention check, at the default interval. */
const MIN_SUSTAINED_SPAN_MS = 10 * 60_000
const SAMPLE_INTERVAL_MS = 10_000

export function decideGrowth(facts: VolumeFacts): GrowthDecision {
  const { requestBytes, capacityBytes, maxBytes, expectedBytes } = facts
  if (requestBytes > capacityBytes) return { type: 'inFlight' }
  const catchUpBytes = Math.min(expectedBytes, maxBytes)
  const decision = decideByUsage(facts)
  if (catchUpBytes <= capacityBytes) return decision
  const sizes = new Set([catchUpBytes, ...(decision.type === 'expand' ? decision.sizes : [])])
  return { type: 'expand', sizes: [...sizes].sort((a, b) => b - a) }
}

function decideByUsage(facts: VolumeFacts): GrowthDecision {
  const { capacityBytes, maxBytes, usage, bytesPerMs, sustainedBytesPerMs } = facts
  if (usage === undefined) return { type: 'none' }
  const { freeBytes, totalBytes, floorBytes } = usage
  // Mirrors pause at twice the floor.
  const missingBytes = Math.max(totalBytes * RESERVE_SHARE, 2 * floorBytes) - freeBytes
  const fillsSoon = freeBytes <= totalBytes / 2 && freeBytes - floorBytes < sustainedBytesPerMs * LEAD_MS
  if (missingBytes <= 0 && !fillsSoon) return { type: 'none' }
  if (totalBytes < capacityBytes * MIN_FILE_SYSTEM_SHARE) return { type: 'fileSystemTooSmall' }
  // Some drivers provide more than the PVC says. A request within that would add nothing.
  const sizeBytes = Math.max(capacityBytes, totalBytes)
  if (sizeBytes >= maxBytes) return { type: 'atMaxSize' }
  const minStepBytes = sizeBytes * MIN_STEP_SHARE
  const growthBytes = bytesPerMs === undefined ? sizeBytes * UNMEASURED_STEP_SHARE : bytesPerMs * STEP_LASTS_MS
  const stepBytes = Math.min(sizeBytes, Math.max(0, missingBytes) + Math.max(minStepBytes, growthBytes))
  const sizes = [stepBytes, minStepBytes].map((bytes) => Math.min(maxBytes, Math.ceil((sizeBytes + bytes) / GIB) * GIB))
  return { type: 'expand', sizes: [...new Set(sizes)] }
}

/** Adds a sample unless the last is recent, and drops those outside the window. */
export function withSample(samples: readonly UsageSample[], sample: UsageSample): readonly UsageSample[] {
  if (sample.atMs - (samples.at(-1)?.atMs ?? -Infinity) < SAMPLE_INTERVAL_MS) return samples
  return [...samples.filter(({ atMs }) => sample.atMs - atMs <= RATE_WINDOW_MS), sample]
}

/** Net bytes per millisecond, and 0 for a volume that empties. Undefined while the samples span less than a minute. */
export function growthRate(samples: readonly UsageSample[]): number | undefined {
  const [first, last] = [samples[0], samples.at(-1)]
  if (first === undefined || last === undefined || last.atMs - first.atMs < MIN_RATE_SPAN_MS) return undefined
  return Math.max(0, (last.usedBytes - first.usedBytes) / (last.atMs - first.atMs))
}

/** The growth that retention does not take back, between the lowest samples of the two halves. 0 while they span less than ten minutes. */
export function sustainedRate(samples: readonly UsageSample[]): number {
  const [startMs, endMs] = [samples[0]?.atMs ?? 0, samples.at(-1)?.atMs ?? 0]
  if (endMs - startMs < MIN_SUSTAINED_SPAN_MS) return 0
  const middleMs = (startMs + endMs) / 2
  const lowest = (half: readonly UsageSample[]): number => Math.min(...half.map(({ usedBytes }) => usedBytes))
  const early = lowest(samples.filter(({ atMs }) => atMs < middleMs))
  const late = lowest(samples.filter(({ atMs }) => atMs >= middleMs))
  return Math.max(0, (late - early) / (middleMs - startMs))
}
