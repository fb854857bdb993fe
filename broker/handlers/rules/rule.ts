/**
 * An authorization rule stands in front of an API's handler. It refuses the request, passes on the parts that the client may
 * ask for, or filters the response. So a handler never acts on a forbidden resource, and its errors do not reveal that one exists.
 *
 * A rule calls the handler before it returns, since requests are ordered and their frames are reused.
 */
import { invariant } from '../../../common/invariant.ts'
import type { AclOperation } from '../../../crds/types/user.ts'
import type { ApiHandler, PendingResponse, Reply, RequestContext } from '../../network/api-handler.ts'
import { ClientRequest } from '../../network/client-request.ts'
import { ErrorCode } from '../../protocol/error-codes.ts'
import type { Api, Decoded, Input, Message } from '../../protocol/schema.ts'
import type { Access } from '../../security/authorization/access.ts'
import { OPERATIONS_NOT_REQUESTED } from '../support/authorized-operations.ts'
import type { BrokerContext } from '../support/broker-context.ts'

export interface Call<Request, Response> {
  readonly access: Access
  readonly context: RequestContext
  readonly broker: BrokerContext
  readonly handle: (request: Request) => Reply<Response>
  /** The handler's error response for all of `request`. */
  readonly refuse: (request: Request, errorCode: ErrorCode) => Response | null
}

export interface Rule {
  /** Absent if the rule fits any API. */
  readonly requestSchema?: Message
  readonly apply: (request: unknown, call: Call<unknown, unknown>) => unknown
}

export const DENIED = {
  Topic: ErrorCode.TOPIC_AUTHORIZATION_FAILED,
  Group: ErrorCode.GROUP_AUTHORIZATION_FAILED,
  Cluster: ErrorCode.CLUSTER_AUTHORIZATION_FAILED,
  TransactionalId: ErrorCode.TRANSACTIONAL_ID_AUTHORIZATION_FAILED,
} as const

/** Any client may call the API. */
export const unrestricted: Rule = { apply: (request, { handle }) => handle(request) }

/** Checks a rule's types against the API's schemas and erases them. */
export function defineRule<Request extends Message, Response extends Message>(
  { request: requestSchema }: Api<Request, Response>,
  apply: (request: Decoded<Request>, call: Call<Decoded<Request>, Input<Response>>) => Reply<Input<Response>>,
): Rule {
  return { requestSchema, apply: apply as Rule['apply'] }
}

/** The handler behind its rule. Without security, the handler itself. */
export function withRule(broker: BrokerContext, handler: ApiHandler, { requestSchema, apply }: Rule): ApiHandler {
  invariant(
    requestSchema === undefined || requestSchema === handler.requestSchema,
    `${handler.name} has the rule of another API`,
  )
  const { access } = broker
  if (access === undefined) return handler
  return {
    ...handler,
    handle: (request, context) =>
      apply(request, {
        access: access.of(context, handler.name),
        context,
        broker,
        handle: (allowed) => handler.handle(allowed, context),
        refuse: (denied, errorCode) => handler.errorResponse(denied, errorCode, null, context),
      }),
  }
}

/** The error for an operation that the client may not perform. */
export function denial(
  { access }: { readonly access: Access },
  operation: AclOperation,
  type: keyof typeof DENIED,
  name?: string,
): ErrorCode | undefined {
  return access.allows(operation, type, name) ? undefined : DENIED[type]
}

/** Refuses the whole request if there is an error, and handles it otherwise. */
export function handleUnless<Request, Response>(
  request: Request,
  call: Call<Request, Response>,
  errorCode: ErrorCode | undefined,
): Reply<Response> {
  return errorCode === undefined ? call.handle(request) : call.refuse(request, errorCode)
}

/** Handles the entries of a request's list that have no error, and appends the refusals of the others to the response's list. */
export function handleEach<
  RequestList extends string,
  ResponseList extends string,
  Request extends Readonly<Record<RequestList, readonly unknown[]>>,
  Response extends Readonly<Partial<Record<ResponseList, readonly unknown[] | undefined>>>,
>(
  request: Request,
  call: Call<Request, Response>,
  [requestList, responseList]: readonly [RequestList, ResponseList],
  errorOf: (entry: Request[RequestList][number]) => ErrorCode | undefined,
): Reply<Response> {
  const errors = request[requestList].map(errorOf)
  if (errors.every((errorCode) => errorCode === undefined)) return call.handle(request)
  const byError = Map.groupBy(request[requestList], (_entry, index) => errors[index])
  const allowed = byError.get(undefined)
  const handled = allowed === undefined ? undefined : call.handle({ ...request, [requestList]: allowed })
  const refusals = [...byError].flatMap(([errorCode, entries]) =>
    errorCode === undefined ? [] : [call.refuse({ ...request, [requestList]: entries }, errorCode)],
  )
  const first = handled === undefined ? (refusals.shift() ?? null) : handled
  return mapReply(first, (response) => ({
    ...response,
    [responseList]: [response, ...refusals].flatMap((part) => part?.[responseList] ?? []),
  }))
}

export function mapReply<Response>(
  reply: Reply<Response>,
  change: (response: Response) => NoInfer<Response>,
): Reply<Response> {
  if (!isPending(reply)) return Promise.resolve(reply).then((response) => (response === null ? null : change(response)))
  reply.rewrite(change)
  return reply
}

function isPending<Response>(reply: Reply<Response>): reply is PendingResponse<Response> {
  return reply instanceof ClientRequest
}

/** Narrows the authorized operations that a handler reported (KIP-430) to those of the client. */
export function narrowOperations(
  { access }: { readonly access: Access },
  reported: number | undefined,
  type: keyof typeof DENIED,
  name?: string,
): number | undefined {
  if (reported === undefined || reported === OPERATIONS_NOT_REQUESTED) return reported
  return access.sees('Describe', type, name) ? reported & access.operations(type, name) : 0
}
