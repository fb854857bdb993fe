import { StoreError, type StoreErrorReason } from '../resource-store.ts'

/** What a request was about, as far as it matters for what its failure means. */
export interface RequestFacts {
  readonly method: string
  readonly path: string
  /** The object that the path names; undefined for collections. */
  readonly objectName?: string | undefined
}

/** A request that the API server refused, or did not answer. */
export class ApiError extends StoreError {
  /** The HTTP status; undefined where there was no answer. */
  readonly status: number | undefined

  constructor(reason: StoreErrorReason, message: string, status?: number, options?: ErrorOptions) {
    super(reason, message, options)
    this.status = status
  }
}

/** The parts of Kubernetes' `Status` that tell what an answer means. */
interface StatusBody {
  readonly reason?: string
  readonly message?: string
  readonly details?: { readonly name?: string }
}

/**
 * What an answer that is no success means. A write is *not done* after 4xx but for 408: the server has refused it, or lost a
 * race to somebody. After 408 and 5xx it may have been done, and may still be done later. A read has no outcome: it only
 * fails.
 */
export function refusal(request: RequestFacts, status: number, body: string): ApiError {
  const answer = statusBody(body)
  const message = `${request.method} ${request.path}: ${status} ${answer.message ?? body.slice(0, 300)}`
  return new ApiError(reasonOf(request, status, answer), message, status)
}

/** So the server refuses to apply fields that a kind doesn't have, or values that it can't read, before anything is written. */
const UNREADABLE = /^failed to (create typed patch object|convert new object)/

function reasonOf(request: RequestFacts, status: number, answer: StatusBody): StoreErrorReason {
  switch (status) {
    case 404:
      // Only an answer that names the object says that it is missing; else its kind is, or its namespace.
      return answer.details?.name !== undefined && answer.details.name === request.objectName
        ? 'NotFound'
        : 'Unavailable'
    case 409:
      return answer.reason === 'AlreadyExists' ? 'AlreadyExists' : 'Conflict'
    case 400:
    case 413:
    case 422:
      return 'Invalid'
    case 500:
      return UNREADABLE.test(answer.message ?? '') ? 'Invalid' : unclear(request)
    default:
      // 401, 403, 410 and 429 are refusals before anything was done.
      return status > 400 && status < 500 && status !== 408 ? 'Unavailable' : unclear(request)
  }
}

function unclear({ method }: RequestFacts): StoreErrorReason {
  return method === 'GET' ? 'Unavailable' : 'UnknownOutcome'
}

/** What a request without a whole answer means: a connection that never was has carried nothing. */
export function noAnswer(request: RequestFacts, error: Error): ApiError {
  const isUnsent = request.method === 'GET' || isOfConnecting(error)
  const message = `${request.method} ${request.path}: no answer: ${error.message}`
  return new ApiError(isUnsent ? 'Unavailable' : 'UnknownOutcome', message, undefined, { cause: error })
}

/** Whether there was no connection to the server. */
export function isUnreached(error: unknown): boolean {
  return error instanceof ApiError && error.status === undefined && isOfConnecting(error.cause)
}

/** Whether the TLS handshake failed over a certificate, as it does after the cluster's CA was rotated. */
export function isCertificateError(error: unknown): boolean {
  const { code = '' } = (error ?? {}) as NodeJS.ErrnoException
  return /CERT|UNABLE_TO_VERIFY/.test(code)
}

function isOfConnecting(error: unknown): boolean {
  const { syscall } = (error ?? {}) as NodeJS.ErrnoException
  return syscall === 'connect' || syscall === 'getaddrinfo' || isCertificateError(error)
}

function statusBody(body: string): StatusBody {
  try {
    const value: unknown = JSON.parse(body)
    return typeof value === 'object' && value !== null ? value : {}
  } catch {
    // Proxies and unknown paths answer with plain text.
    return {}
  }
}
