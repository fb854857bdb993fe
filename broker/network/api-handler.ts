/** What a request handler is: one object per API key. */
import type { Api, Decoded, Input, Message } from '../protocol/schema.ts'
import { apiName } from '../protocol/api-keys.ts'
import type { Releasable } from '../../common/block-pool.ts'
import type { ClientSignal } from '../replication/fetch/client-signal.ts'
import type { ErrorCode } from '../protocol/error-codes.ts'
import type { Identity } from '../security/identity.ts'

/** What a handler returns if it answers through {@link RequestContext.respond}. */
export interface PendingResponse<Response> {
  /** For a wrapper of the handler, before it returns: changes the response when it comes, unless that is null. */
  rewrite(change: (response: Response) => Response): void
}

/** A response, now or later. Null: no response at all (Produce with acks=0). */
export type Reply<Response> = Response | null | Promise<Response | null> | PendingResponse<Response>

/** What a handler knows of the request besides its body, and its way to answer without a promise. */
export interface RequestContext<Response = unknown> extends Identity {
  readonly apiVersion: number
  readonly correlationId: number
  readonly clientId: string | null
  /** Name of the listener that the request came through: it decides which endpoints Metadata answers. */
  readonly listener: string
  /** The client's address, for its quota and for log lines. */
  readonly remoteAddress: string
  /** Aborts when the connection is gone, so that parked work can be given up. */
  readonly signal: ClientSignal
  /** Whether the response's records may be file regions. */
  readonly sendsRegions?: boolean | undefined
  /** The handler returns this, never in a promise, and calls `respond` or `fail` once, before or after it returns. */
  readonly pending: PendingResponse<Response>
  /** Encodes the response at once, or when the handler returns if it still runs. Starts no other request before it returns. */
  respond(response: Response | null): void
  /** Answers as if the handler had thrown `error`. */
  fail(error: unknown): void
  /** Closes the client's connection, with a log line that says why: for what no response can say. */
  closeConnection(reason: string): void
  /**
   * Charges appended records to the connection's flow control, if it has any. The handler calls this before it
   * returns, and keeps no view of the request's frame. `written` and `replicated` follow once each, in that order, also
   * when the append fails.
   */
  trackAppend(recordBytes: number): void
  /** The records have left the write queue, and so the memory. */
  written(): void
  /** The request is answered, and its records are committed or no longer waited for. */
  replicated(): void
  /**
   * For a pipelined handler whose ordered part is asynchronous: the next request waits for `work`, which calls
   * `trackAppend` before the request is answered.
   */
  holdConnectionFor<T>(work: Promise<T>): Promise<T>
  /** Runs `work`, which the handler put off, and charges its time to the client's request quota. */
  charged<T>(work: () => T): T
  /** Keeps what the response refers to until it was sent, or can't be any more. */
  releaseWhenSent(held: readonly Releasable[]): void
}

/** An API as the connection sees it: types erased, versions checked by the caller. */
export interface ApiHandler {
  readonly apiKey: number
  readonly name: string
  /** First and last version advertised in ApiVersions. */
  readonly minVersion: number
  readonly maxVersion: number
  readonly requestSchema: Message
  readonly responseSchema: Message
  /**
   * Whether the next request of the connection may start before this one's response is ready. The handler must have
   * done all that is ordered when it returns.
   */
  readonly isPipelined: boolean
  /** Whether a request is another broker's, which no client quota concerns. */
  isOfBroker(request: unknown, context: Pick<RequestContext, 'apiVersion'>): boolean
  /** Returns a {@link Reply}. Bytes and records in `request` are views of memory that is used again once the call returned: copy what is kept. */
  handle(request: unknown, context: RequestContext): unknown
  /** The response that says `error` for the whole request. */
  errorResponse(request: unknown, error: ErrorCode, message: string | null, context: RequestContext): unknown
}

export interface ApiDefinition<Request extends Message, Response extends Message> {
  /** The versions to advertise, if they are not those of the schemas. */
  readonly versions?: readonly [min: number, max: number]
  readonly isPipelined?: boolean
  readonly isOfBroker?: (request: Decoded<Request>, context: Pick<RequestContext, 'apiVersion'>) => boolean
  readonly handle: (request: Decoded<Request>, context: RequestContext<Input<Response>>) => Reply<Input<Response>>
  readonly errorResponse: (
    request: Decoded<Request>,
    error: ErrorCode,
    message: string | null,
    context: RequestContext,
  ) => Input<Response> | null
}

/** Checks a handler's types against its schemas and erases them. */
export function defineApi<Request extends Message, Response extends Message>(
  { request, response }: Api<Request, Response>,
  definition: ApiDefinition<Request, Response>,
): ApiHandler {
  const { versions = [request.versions.first, request.versions.last], isPipelined = false } = definition
  return {
    apiKey: request.apiKey,
    name: apiName(request.apiKey),
    minVersion: versions[0],
    maxVersion: versions[1],
    requestSchema: request,
    responseSchema: response,
    isPipelined,
    isOfBroker: (body, context) => definition.isOfBroker?.(body as Decoded<Request>, context) ?? false,
    handle: (body, context) => definition.handle(body as Decoded<Request>, context as RequestContext<Input<Response>>),
    errorResponse: (body, error, message, context) =>
      definition.errorResponse(body as Decoded<Request>, error, message, context),
  }
}
