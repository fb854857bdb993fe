import { TokenBucket } from '../../common/token-bucket.ts'
import { ApiError, type RequestFacts } from './api-error.ts'

interface BudgetedRequest extends RequestFacts {
  readonly query?: Readonly<Record<string, string | undefined>>
  readonly isUrgent?: boolean
}

const MAX_RETRY_AFTER_MS = 60_000

/** When a request may be sent: within the client's own rate, and not before the server's Retry-After for the same request. */
export class RequestBudget {
  readonly #requestsPerSecond: number
  readonly #burst: number
  readonly #tokens = new TokenBucket()
  readonly #notBeforeMs = new Map<string, number>()

  constructor(requestsPerSecond = 50, burst = 200) {
    this.#requestsPerSecond = requestsPerSecond
    this.#burst = burst
  }

  /** Counts a request and returns how long it has to wait. Errors: Unavailable, if that is more than `maxWaitMs`. */
  reserve(request: BudgetedRequest, maxWaitMs: number, nowMs: number): number {
    const rate = this.#requestsPerSecond
    const rateWaitMs = ((1 - this.#tokens.left(rate, this.#burst, nowMs)) / rate) * 1000
    const retryWaitMs = (this.#notBeforeMs.get(keyOf(request)) ?? nowMs) - nowMs
    const waitMs = request.isUrgent === true ? 0 : Math.max(0, rateWaitMs, retryWaitMs)
    if (waitMs > maxWaitMs) {
      const reason = retryWaitMs > rateWaitMs ? 'the API server asked to retry later' : 'too many requests are queued'
      throw new ApiError('Unavailable', `${request.method} ${request.path}: not sent: ${reason}`)
    }
    this.#tokens.take(1)
    return waitMs
  }

  /** Records a 429. Kubernetes gives Retry-After in seconds. */
  throttled(request: BudgetedRequest, retryAfter: string | undefined, nowMs: number): void {
    for (const [key, endMs] of this.#notBeforeMs) if (endMs <= nowMs) this.#notBeforeMs.delete(key)
    const delayMs = Math.min(Number(retryAfter) * 1000, MAX_RETRY_AFTER_MS)
    if (delayMs > 0) this.#notBeforeMs.set(keyOf(request), nowMs + delayMs)
  }
}

/** A server whose watch cache is starting refuses watches while it serves lists. */
function keyOf({ method, path, query }: BudgetedRequest): string {
  return `${query?.['watch'] === undefined ? method : 'WATCH'} ${path}`
}
