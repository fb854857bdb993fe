/** From a frame to its handler: header, handler look-up, version check and decoding. */
import type { Clock } from '../../common/clock.ts'
import type { Logger } from '../../common/logger.ts'
import { ApiKey } from '../protocol/api-keys.ts'
import { ErrorCode } from '../protocol/error-codes.ts'
import { decodeRequest, decodeRequestHeader, encodeResponse, type RequestHeader } from '../protocol/frame.ts'
import { apiVersionsApi } from '../protocol/messages/18-api-versions.ts'
import { EncodeError, ProtocolError } from '../protocol/wire/errors.ts'
import { ANONYMOUS_PEER, type Identity } from '../security/identity.ts'
import type { ApiHandler } from './api-handler.ts'
import { ClientRequest, type ConnectionInfo, NOTHING_HELD, type Respond, type ServedApi } from './client-request.ts'
import { legacyProduceResponse } from './legacy-produce.ts'
import type { ClientQuotas } from '../quota/client-quotas.ts'
import type { RequestMetrics } from './request-metrics.ts'
import { errorCounterOf } from './response-errors.ts'

/** A request that is being handled, or the reason for which the connection has to be closed. */
export type ProcessOutcome = { readonly isPipelined: boolean } | string

const SEQUENTIAL = { isPipelined: false }
const PIPELINED = { isPipelined: true }

export class RequestProcessor {
  readonly #handlers = new Map<number, ApiHandler>()
  /** By API key, from an API's first request on: only then does it have metrics. */
  readonly #served: (ServedApi | undefined)[] = []
  readonly #metrics: RequestMetrics
  readonly #clock: Clock
  readonly #logger: Logger
  readonly #quotas: ClientQuotas | undefined

  constructor(
    handlers: readonly ApiHandler[],
    metrics: RequestMetrics,
    clock: Clock,
    logger: Logger,
    quotas?: ClientQuotas,
  ) {
    for (const handler of handlers) this.#handlers.set(handler.apiKey, handler)
    this.#metrics = metrics
    this.#clock = clock
    this.#logger = logger
    this.#quotas = quotas
  }

  /** Whether a request is the fetch of another broker's replica. */
  isReplicaFetch(frame: Buffer): boolean {
    try {
      const header = decodeRequestHeader(frame)
      const handler = header.apiKey === ApiKey.Fetch ? this.#handlers.get(header.apiKey) : undefined
      if (handler === undefined || header.apiVersion < handler.minVersion || header.apiVersion > handler.maxVersion)
        return false
      return handler.isOfBroker(decodeRequest(handler.requestSchema, frame, header), header)
    } catch (error) {
      // Its connection is closed when its turn comes.
      if (error instanceof ProtocolError) return false
      throw error
    }
  }

  /** `respond` may be called before this returns. */
  process(
    frame: Buffer,
    connection: ConnectionInfo,
    listener: string,
    respond: Respond,
    identity: Identity = ANONYMOUS_PEER,
  ): ProcessOutcome {
    const startMs = this.#clock.monotonicMs()
    let header: RequestHeader
    let body: unknown
    let handler: ApiHandler | undefined
    try {
      header = decodeRequestHeader(frame)
      handler = this.#handlers.get(header.apiKey)
      if (handler === undefined) return `unknown or unsupported API key ${header.apiKey}`
      if (header.apiVersion < handler.minVersion || header.apiVersion > handler.maxVersion) {
        return this.#unsupportedVersion(header, handler, respond)
      }
      if (header.apiKey === ApiKey.Produce && header.apiVersion < handler.requestSchema.versions.first) {
        respond(legacyProduceResponse(frame, header), NOTHING_HELD)
        return SEQUENTIAL
      }
      body = decodeRequest(handler.requestSchema, frame, header)
    } catch (error) {
      if (error instanceof ProtocolError) return `malformed request: ${error.message}`
      // A name that is no UTF-8 becomes longer when it is said again.
      if (error instanceof EncodeError) return `could not encode the response: ${error.message}`
      throw error
    }
    const api = (this.#served[header.apiKey] ??= this.#serve(handler))
    new ClientRequest(api, header, identity, connection, listener, respond).start(body, frame.length, startMs)
    return handler.isPipelined ? PIPELINED : SEQUENTIAL
  }

  #serve(handler: ApiHandler): ServedApi {
    const times = this.#metrics.of(handler.name)
    const countErrors = errorCounterOf(handler.responseSchema.fields)
    return { handler, times, countErrors, clock: this.#clock, logger: this.#logger, quotas: this.#quotas }
  }

  /** ApiVersions answers in version 0 what it does support (KIP-511); any other request can't be answered in a form the client knows. */
  #unsupportedVersion(header: RequestHeader, handler: ApiHandler, respond: Respond): ProcessOutcome {
    if (header.apiKey !== ApiKey.ApiVersions) {
      return `${handler.name} version ${header.apiVersion}, where ${handler.minVersion} to ${handler.maxVersion} are supported`
    }
    const response = {
      errorCode: ErrorCode.UNSUPPORTED_VERSION,
      apiKeys: [...this.#handlers.values()].map(({ apiKey, minVersion, maxVersion }) => ({
        apiKey,
        minVersion,
        maxVersion,
      })),
    }
    respond(encodeResponse(apiVersionsApi.response, 0, header.correlationId, response), NOTHING_HELD)
    return SEQUENTIAL
  }
}
