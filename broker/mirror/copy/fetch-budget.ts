const BROKER_BYTES = 64 * 1024 * 1024
const MAX_RESPONSE_BYTES = 8 * 1024 * 1024
const MIN_RESPONSE_BYTES = 64 * 1024
/** A fetcher asks for the next response while the last one is being committed. */
export const RESPONSES_PER_FETCHER = 2

/** Divides a broker's memory for copied records among the fetchers of all Mirrors (M14). */
export class FetchBudget {
  fetcherCount = 0

  /** A throttled Mirror fetches in small steps, so that other clients meet no bursts. */
  responseBytes(maxBytesPerSecond: number): number {
    const share = BROKER_BYTES / RESPONSES_PER_FETCHER / this.fetcherCount
    return Math.floor(Math.max(MIN_RESPONSE_BYTES, Math.min(share, MAX_RESPONSE_BYTES, maxBytesPerSecond / 10)))
  }
}
