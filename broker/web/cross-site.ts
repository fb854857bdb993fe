/**
 * What a request that changes something must show, so that no foreign site can have a browser send it (CSRF): a browser adds
 * its credentials by itself. Each of these alone stops a browser of today; together they don't hang on one rule.
 * - Sec-Fetch-Site and Origin, which pages can't set, name this very origin, where they are sent at all;
 * - the content is declared as JSON, which a page may send elsewhere only after a preflight, and no preflight succeeds.
 * Other programs send neither of the first two.
 */
import type { IncomingHttpHeaders } from 'node:http'
import { ApiError } from './api/api-error.ts'

/** Throws ApiError (403, 415) for what may come from another site. The Host header must have been checked. */
export function requireSameSite(headers: IncomingHttpHeaders): void {
  const site = headers['sec-fetch-site']
  const isForeignSite = site !== undefined && site !== 'same-origin'
  if (isForeignSite || (headers.origin !== undefined && !isOwnOrigin(headers.origin, headers.host))) {
    throw new ApiError(
      403,
      'CROSS_SITE',
      'Cross-site requests cannot make changes. Use the console at this address, or a client other than a browser.',
    )
  }
  if (!/^application\/json *(;|$)/i.test(headers['content-type'] ?? '')) {
    throw new ApiError(
      415,
      'CONTENT_TYPE',
      'A request for a change must have the header Content-Type: application/json.',
    )
  }
}

/** Whether the origin is the address that the request was sent to. The scheme is not compared: a proxy may add TLS. */
function isOwnOrigin(origin: string, host: string | undefined): boolean {
  const match = /^https?:\/\/([^/?#@]+)$/i.exec(origin)
  return match !== null && host !== undefined && match[1]?.toLowerCase() === host.toLowerCase()
}
