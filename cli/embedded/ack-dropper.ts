/** Closes a producer's connection in place of an acknowledgement, as a network failure after the write would. */
import type { ApiHandler, RequestContext } from '../../broker/network/api-handler.ts'
import { ApiKey } from '../../broker/protocol/api-keys.ts'
import { ErrorCode } from '../../broker/protocol/error-codes.ts'
import type { ProduceResponseInput } from '../../broker/protocol/messages/00-produce.ts'

/** Brokers produce too: the dead letters of share groups. */
const BROKER_CLIENT_ID = /^broker-\d$/

export class AckDropper {
  readonly #droppedCount: Int32Array
  #dueCount = 0

  constructor(droppedCount: Int32Array) {
    this.#droppedCount = droppedCount
  }

  dropNext(): void {
    this.#dueCount++
  }

  wrap(handler: ApiHandler): ApiHandler {
    if (handler.apiKey !== ApiKey.Produce) return handler
    const handle = (request: unknown, context: RequestContext): unknown => {
      const reply = handler.handle(request, context)
      context.pending.rewrite((response) => {
        if (this.#dueCount > 0 && isAcknowledgement(response as ProduceResponseInput)) this.#drop(context)
        return response
      })
      return reply
    }
    return { ...handler, handle }
  }

  #drop(context: RequestContext): void {
    if (context.signal.isClosed || BROKER_CLIENT_ID.test(context.clientId ?? '')) return
    this.#dueCount--
    Atomics.add(this.#droppedCount, 0, 1)
    context.closeConnection('the test asked to lose an acknowledgement')
  }
}

function isAcknowledgement({ responses = [] }: ProduceResponseInput): boolean {
  return responses.some(({ partitionResponses = [] }) =>
    partitionResponses.some(({ errorCode = ErrorCode.NONE }) => errorCode === ErrorCode.NONE),
  )
}
