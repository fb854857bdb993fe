/** Milliseconds that the event loop has spent in each state since it started. */
export interface LoopTimes {
  readonly idle: number
  readonly active: number
}

const MIN_WINDOW_MS = 30_000

/** Returns a reader of the event loop's recent idle share. More scrapers do not shorten its window below {@link MIN_WINDOW_MS}. */
export function idleShare(sample: () => LoopTimes): () => number {
  let start = sample()
  let nextStart = start
  return () => {
    const now = sample()
    const msSince = ({ idle, active }: LoopTimes): number => now.idle - idle + now.active - active
    if (msSince(nextStart) >= MIN_WINDOW_MS) [start, nextStart] = [nextStart, now]
    return msSince(start) === 0 ? 1 : (now.idle - start.idle) / msSince(start)
  }
}
