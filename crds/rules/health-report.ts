import type { Lease } from '../types/lease.ts'

/**
 * What a broker observes about its peers and its disk (replication rule R36). It travels as JSON in an annotation of
 * each Lease renewal, so the operator knows how fresh it is and reading it costs no extra request.
 */
export interface HealthReport {
  /** Peers that answer probes. A peer in neither list has not been probed for long enough. */
  readonly reachable: readonly number[]
  readonly unreachable: readonly number[]
  /** Free space is below `ottla.disk.free.bytes.min`. */
  readonly isDiskFull: boolean
  /** Absent from older brokers. */
  readonly volume?: VolumeUsage
}

/** The file system of the data volume. */
export interface VolumeUsage {
  readonly freeBytes: number
  readonly totalBytes: number
  /** `ottla.disk.free.bytes.min`. */
  readonly floorBytes: number
}

export const HEALTH_REPORT_ANNOTATION = 'ottla.dev/health'
/** Enough for thousands of peers. */
const MAX_REPORT_LENGTH = 32 * 1024

export function encodeHealthReport(incarnation: string, report: HealthReport): string {
  return JSON.stringify({ incarnation, ...report })
}

/** Undefined if the annotation is absent, malformed, or left over from another incarnation. */
export function healthReportOf(lease: Lease | undefined, incarnation: string): HealthReport | undefined {
  const text = lease?.metadata.annotations?.[HEALTH_REPORT_ANNOTATION]
  if (text === undefined || text.length > MAX_REPORT_LENGTH) return undefined
  let fields: Readonly<Record<string, unknown>> | null
  try {
    fields = JSON.parse(text) as typeof fields
  } catch (error) {
    // Someone edited it. The next renewal overwrites it.
    if (error instanceof SyntaxError) return undefined
    throw error
  }
  if (fields?.['incarnation'] !== incarnation) return undefined
  const { reachable, unreachable, isDiskFull, volume } = fields
  const isValid = isIdList(reachable) && isIdList(unreachable) && typeof isDiskFull === 'boolean'
  return isValid ? { reachable, unreachable, isDiskFull, ...(isUsage(volume) && { volume }) } : undefined
}

function isUsage(value: unknown): value is VolumeUsage {
  const { freeBytes, totalBytes, floorBytes } = (value ?? {}) as Readonly<Record<string, unknown>>
  const isSize = (bytes: unknown): boolean => typeof bytes === 'number' && Number.isFinite(bytes) && bytes >= 0
  return [freeBytes, totalBytes, floorBytes].every(isSize) && totalBytes !== 0
}

function isIdList(value: unknown): value is readonly number[] {
  return Array.isArray(value) && value.every(Number.isInteger)
}
