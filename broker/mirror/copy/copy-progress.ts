import { QUIET_MS } from '../../../crds/types/mirror.ts'

/** What was seen of the source before that says nothing about the lag. */
const MAX_OBSERVATION_AGE_MS = 10_000

/** How far the copy of a partition is behind its source. Times are by the monotonic clock. */
export class CopyProgress {
  /** The source's high watermark. */
  sourceEndOffset = -1
  /** All that the source had at this time is committed here. */
  caughtUpMs: number | undefined
  #observedMs = -Infinity
  #changedMs = 0
  /** Under load a copy is always a little behind, so it catches up with where the source was. */
  #target: { readonly offset: number; readonly atMs: number } | undefined

  sourceEndsAt(offset: number, nowMs: number): void {
    if (offset !== this.sourceEndOffset) this.#changedMs = nowMs
    this.sourceEndOffset = offset
  }

  /** The source answered a request that was sent at `sentMs`, so it did not end above `sourceEndOffset` then. */
  observed(sentMs: number, highWatermark: number): void {
    this.#observedMs = sentMs
    if (this.#target !== undefined && highWatermark >= this.#target.offset) {
      this.caughtUpMs = this.#target.atMs
      this.#target = undefined
    }
    if (highWatermark < this.sourceEndOffset) this.#target ??= { offset: this.sourceEndOffset, atMs: sentMs }
    else this.caughtUpMs = sentMs
  }

  disconnected(): void {
    this.#observedMs = -Infinity
  }

  /** Undefined if it is unknown. */
  lag(highWatermark: number, nowMs: number): number | undefined {
    return nowMs - this.#observedMs > MAX_OBSERVATION_AGE_MS
      ? undefined
      : Math.max(0, this.sourceEndOffset - highWatermark)
  }

  /** Whether the source was seen, not before `notBeforeMs`, to have stood still for {@link QUIET_MS} (M11). */
  isQuiet(notBeforeMs: number): boolean {
    return this.#observedMs > notBeforeMs && this.#observedMs - this.#changedMs >= QUIET_MS
  }
}
