/** Damaged and unreadable segments of a data directory: logged, and remembered until the damage is deleted or the broker stops. */
import type { Clock } from '../../../common/clock.ts'
import type { Logger } from '../../../common/logger.ts'
import type { LogSegment } from './log-segment.ts'
import type { ScanResult } from './segment-scan.ts'

const REPEAT_MS = 60_000

export class DamagedSegmentError extends Error {
  override readonly name = 'DamagedSegmentError'
  readonly segment: LogSegment
  readonly position: number
  /** Where the good batches before the damage end, as far as they were read. */
  readonly offset: number

  constructor(segment: LogSegment, position: number, nextOffset: number, problem: string) {
    const offset = Math.max(nextOffset, segment.baseOffset)
    super(`${segment.file.path} is damaged at offset ${offset}, byte ${position}: ${problem}`)
    this.segment = segment
    this.position = position
    this.offset = offset
  }
}

/** @throws {@link DamagedSegmentError} if bad bytes ended the scan before `endOffset`. */
export function expectIntact(segment: LogSegment, scan: ScanResult, endOffset = Infinity): void {
  if (scan.problem === undefined || scan.nextOffset >= endOffset) return
  throw new DamagedSegmentError(segment, scan.endPosition, scan.nextOffset, scan.problem)
}

export class SegmentDamage {
  readonly #logger: Logger
  readonly #clock: Clock
  readonly #reports = new Map<LogSegment, { readonly error: DamagedSegmentError; readonly loggedMs: number }>()

  constructor(logger: Logger, clock: Clock) {
    this.#logger = logger
    this.#clock = clock
  }

  /** Logs a segment at most once a minute, since readers retry. */
  report(topicPartition: string, error: DamagedSegmentError): void {
    const { segment, offset, position, message: reason } = error
    const nowMs = this.#clock.monotonicMs()
    if (nowMs - (this.#reports.get(segment)?.loggedMs ?? -Infinity) < REPEAT_MS) return
    this.#reports.set(segment, { error, loggedMs: nowMs })
    this.#logger.error(
      { topicPartition, file: segment.file.path, offset, position, reason },
      'a segment is damaged; check the disk, and rebuild this replica from another',
    )
  }

  /** One error for each segment. */
  current(): DamagedSegmentError[] {
    this.forgetRemoved()
    return [...this.#reports.values()].map(({ error }) => error)
  }

  /** The log starts at `offset` now. If that is within a damaged batch, the next read reports it again. */
  forgetBefore(segment: LogSegment, offset: number): void {
    if ((this.#reports.get(segment)?.error.offset ?? Infinity) < offset) this.#reports.delete(segment)
  }

  /** Call it after a cut, before the segment grows again. */
  forgetRemoved(): void {
    for (const [segment, { error }] of this.#reports)
      if (segment.file.isDropped || error.position >= segment.writtenBytes) this.#reports.delete(segment)
  }
}
