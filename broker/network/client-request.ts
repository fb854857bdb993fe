/**
 * A decoded request on its way from its handler to its encoded response, and the handler's context meanwhile. This is the
 * one place where an unforeseen error becomes an error code and a log line, and where clients over their quota are throttled.
 */
import type { Releasable } from '../../common/block-pool.ts'
import type { Clock } from '../../common/clock.ts'
import type { Chunk } from '../../common/file-region.ts'
import { invariant, InvariantError } from '../../common/invariant.ts'
import type { Logger } from '../../common/logger.ts'
import { ApiKey } from '../protocol/api-keys.ts'
import { ErrorCode, KafkaError } from '../protocol/error-codes.ts'
import { encodeResponseChunks, type RequestHeader } from '../protocol/frame.ts'
import { includes } from '../protocol/schema.ts'
import { EncodeError } from '../protocol/wire/errors.ts'
import type { ClientQuotas } from '../quota/client-quotas.ts'
import type { ClientSignal } from '../replication/fetch/client-signal.ts'
import type { Identity } from '../security/identity.ts'
import type { ApiHandler, PendingResponse, RequestContext } from './api-handler.ts'
import type { RequestTimes } from './request-metrics.ts'
import type { ErrorCounter } from './response-errors.ts'

/**
 * Takes the response's buffers (null where the request has no response) and what they lie in, to be released
 * once they were sent. Called once, maybe in the middle of a partition's update, so it starts no other request.
 */
export type Respond = (buffers: readonly Chunk[] | null, held: readonly Releasable[]) => void

/** See {@link RequestContext.trackAppend}. */
export interface AppendFlowControl {
  appendStarted(recordBytes: number): void
  appendWritten(recordBytes: number): void
  appendReplicated(recordBytes: number): void
}

export interface ConnectionInfo extends ClientSignal {
  readonly remoteAddress: string
  /** See {@link RequestContext.sendsRegions}. */
  readonly sendsRegions?: boolean
  readonly flowControl?: AppendFlowControl
  /** Closes the connection with one log line. */
  fail(reason: string): void
  /** Takes no further request for that time. */
  throttle(timeMs: number): void
  /** See {@link RequestContext.holdConnectionFor}. */
  holdFor?<T>(work: Promise<T>): Promise<T>
}

/** What all requests of one API share. */
export interface ServedApi {
  readonly handler: ApiHandler
  readonly times: RequestTimes
  readonly countErrors: ErrorCounter
  readonly clock: Clock
  readonly logger: Logger
  readonly quotas: ClientQuotas | undefined
}

export const NOTHING_HELD: readonly Releasable[] = []

export class ClientRequest implements RequestContext, PendingResponse<unknown> {
  readonly apiVersion: number
  readonly correlationId: number
  readonly clientId: string | null
  readonly user: string
  readonly alias: string | undefined
  readonly isAuthenticated: boolean
  readonly isPeer: boolean
  readonly listener: string
  readonly #api: ServedApi
  readonly #connection: ConnectionInfo
  #onResponse: Respond | undefined
  #body: unknown
  #frameBytes = 0
  #recordBytes = 0
  #startMs = 0
  /** How long the handler ran before it first let go of the request; undefined until then. */
  #busyMs: number | undefined
  /** What it ran later, in {@link charged}. */
  #laterMs = 0
  #held = NOTHING_HELD
  #rewrite: ((response: unknown) => unknown) | undefined
  #outcome: 'none' | 'response' | 'error' = 'none'
  /** The response or error that came while the handler still ran. */
  #early: unknown

  constructor(
    api: ServedApi,
    header: RequestHeader,
    identity: Identity,
    connection: ConnectionInfo,
    listener: string,
    onResponse: Respond,
  ) {
    this.apiVersion = header.apiVersion
    this.correlationId = header.correlationId
    this.clientId = header.clientId
    this.user = identity.user
    this.alias = identity.alias
    this.isAuthenticated = identity.isAuthenticated
    this.isPeer = identity.isPeer
    this.listener = listener
    this.#api = api
    this.#connection = connection
    this.#onResponse = onResponse
  }

  get remoteAddress(): string {
    return this.#connection.remoteAddress
  }

  get signal(): ClientSignal {
    return this.#connection
  }

  get sendsRegions(): boolean {
    return this.#connection.sendsRegions === true
  }

  get pending(): PendingResponse<unknown> {
    return this
  }

  /** Calls the handler. `startMs`: when the frame's turn came. */
  start(body: unknown, frameBytes: number, startMs: number): void {
    const { handler, times, clock } = this.#api
    this.#body = body
    this.#frameBytes = frameBytes
    this.#startMs = startMs
    try {
      const reply = handler.handle(body, this)
      if (reply instanceof Promise) reply.then(this.respond.bind(this), this.fail.bind(this))
      else if (reply !== this) this.respond(reply)
    } catch (error) {
      this.#outcome = 'error'
      this.#early = error
    }
    this.#busyMs = clock.monotonicMs() - startMs
    times.local.record(this.#busyMs)
    if (this.#outcome === 'response') this.#finish(this.#early)
    else if (this.#outcome === 'error') this.#finishWithError(this.#early)
  }

  respond(response: unknown): void {
    if (this.#settle('response', response)) this.#finish(response)
  }

  fail(error: unknown): void {
    if (this.#settle('error', error)) this.#finishWithError(error)
  }

  rewrite(change: (response: unknown) => unknown): void {
    const inner = this.#rewrite
    this.#rewrite = inner === undefined ? change : (response) => change(inner(response))
  }

  closeConnection(reason: string): void {
    this.#connection.fail(reason)
  }

  holdConnectionFor<T>(work: Promise<T>): Promise<T> {
    return this.#connection.holdFor?.(work) ?? work
  }

  charged<T>(work: () => T): T {
    const { clock } = this.#api
    const startMs = clock.monotonicMs()
    const result = work()
    this.#laterMs += clock.monotonicMs() - startMs
    return result
  }

  releaseWhenSent(held: readonly Releasable[]): void {
    this.#held = this.#held.concat(held)
  }

  trackAppend(recordBytes: number): void {
    this.#recordBytes = recordBytes
    this.#connection.flowControl?.appendStarted(recordBytes)
  }

  written(): void {
    this.#connection.flowControl?.appendWritten(this.#recordBytes)
  }

  replicated(): void {
    this.#connection.flowControl?.appendReplicated(this.#recordBytes)
  }

  /** Whether to finish now. While the handler runs it is too early, since a rule around it may yet ask for a rewrite. */
  #settle(outcome: 'response' | 'error', value: unknown): boolean {
    // A handler that threw may have parked work before.
    if (this.#outcome === 'error') return false
    invariant(this.#outcome === 'none', 'a request is answered once')
    this.#outcome = outcome
    if (this.#busyMs === undefined) this.#early = value
    return this.#busyMs !== undefined
  }

  #finish(response: unknown): void {
    let buffers: readonly Chunk[] | null
    try {
      buffers = this.#encode(this.#rewrite === undefined || response === null ? response : this.#rewrite(response))
    } catch (error) {
      this.#finishWithError(error)
      return
    }
    this.#deliver(buffers)
  }

  #finishWithError(error: unknown): void {
    if (error instanceof InvariantError) throw error
    const { handler, times } = this.#api
    const [code, message] =
      error instanceof KafkaError ? [error.code, error.message] : [ErrorCode.UNKNOWN_SERVER_ERROR, null]
    let buffers: readonly Chunk[] | null = null
    times.errorCount++
    try {
      buffers = this.#encode(handler.errorResponse(this.#body, code, message, this))
      if (!(error instanceof KafkaError)) this.#logUnforeseen(error)
    } catch (encodingError) {
      // What can't even be said as an error response ends the connection, so that the client does not wait for ever.
      if (encodingError instanceof InvariantError) throw encodingError
      if (!(encodingError instanceof EncodeError)) this.#logUnforeseen(encodingError)
      this.#connection.fail(`could not encode the response to ${handler.name}: ${String(encodingError)}`)
    }
    this.#deliver(buffers)
  }

  /** A tracked append keeps its context until it is replicated, so that lets go of the request and the response. */
  #deliver(buffers: readonly Chunk[] | null): void {
    this.#onResponse?.(buffers, this.#held)
    this.#onResponse = undefined
    this.#body = undefined
    this.#early = undefined
    this.#rewrite = undefined
  }

  /** Also charges the request to its quotas and counts it. */
  #encode(response: unknown): readonly Chunk[] | null {
    const { handler, times, countErrors, clock, quotas } = this.#api
    const isCharged = quotas?.isActive === true && !(this.isPeer && handler.isOfBroker(this.#body, this))
    const told = isCharged ? this.#throttled(quotas, response) : response
    const buffers =
      told === null
        ? null
        : encodeResponseChunks(handler.responseSchema, this.apiVersion, this.correlationId, told as object)
    times.count++
    countErrors(response, times.errorCounts)
    times.total.record(clock.monotonicMs() - this.#startMs)
    return buffers
  }

  /**
   * Charges a request to its client's quotas. Over one of them, the response says for how long the client is throttled,
   * and its connection is not read for that time (KIP-219). A handler may have found a reason of its own.
   */
  #throttled(quotas: ClientQuotas, response: unknown): unknown {
    const { handler } = this.#api
    const isUnanswered = response === null
    let throttleTimeMs = isUnanswered ? 0 : ((response as { throttleTimeMs?: number }).throttleTimeMs ?? 0)
    if (handler.apiKey === ApiKey.Produce)
      throttleTimeMs = Math.max(throttleTimeMs, quotas.chargeProduce(this, this.#frameBytes))
    // A producer that takes no answers can't be told to wait for the time of its requests.
    if (!isUnanswered)
      throttleTimeMs = Math.max(throttleTimeMs, quotas.chargeRequest(this, (this.#busyMs ?? 0) + this.#laterMs))
    if (throttleTimeMs === 0) return response
    this.#connection.throttle(throttleTimeMs)
    const field = handler.responseSchema.fields['throttleTimeMs']
    if (isUnanswered || field === undefined || !includes(field.versions, this.apiVersion)) return response
    return { ...(response as object), throttleTimeMs }
  }

  #logUnforeseen(err: unknown): void {
    const { handler, logger } = this.#api
    logger.error({ api: handler.name, version: this.apiVersion, err }, 'a request failed unexpectedly')
  }
}
