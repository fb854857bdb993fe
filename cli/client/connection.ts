/** Requests to one address, one at a time, over the sessions that Mirrors use. It reconnects after a failure. */
import pLimit from 'p-limit'
import { SourceSession, type SessionOptions, type SessionSecurity } from '../../broker/network/source/source-session.ts'
import type { PeerOutcome } from '../../broker/peers/peer-network.ts'
import { SourceError } from '../../broker/peers/source-error.ts'
import type { Api, Decoded, Input, Message } from '../../broker/protocol/schema.ts'
import { within } from '../../common/within.ts'
import { authority } from '../../crds/rules/authority.ts'
import type { Endpoint } from '../../crds/types/broker.ts'
import type { SourceCredentials } from '../../crds/types/mirror-access.ts'

export interface ClientSettings {
  readonly servers: readonly Endpoint[]
  /** `pem`: what the TLS context was built from. */
  readonly security: SessionSecurity & { readonly pem?: SourceCredentials }
  readonly clientId: string
  readonly timeoutMs: number
}

/** An API, and the first and last version that the caller can use. */
export type ClientApi<Request extends Message, Response extends Message> = readonly [
  Api<Request, Response>,
  number,
  number,
]

/** Of the timeout, so that a wrong address is named soon, and the next one is tried. */
const CONNECT_SHARE = 0.2

export class Connection {
  readonly #endpoint: Endpoint
  readonly #options: ClientSettings & SessionOptions
  readonly #inTurn = pLimit(1)
  #session: SourceSession | undefined
  #isClosed = false

  constructor(endpoint: Endpoint, options: ClientSettings & SessionOptions) {
    this.#endpoint = endpoint
    this.#options = options
  }

  /** `waitMs`: how long the broker may hold the request on purpose. Errors: {@link SourceError}. */
  send<Request extends Message, Response extends Message>(
    [api, first, last]: ClientApi<Request, Response>,
    body: Input<Request>,
    waitMs = 0,
  ): Promise<Decoded<Response>> {
    return this.#inTurn(async () => {
      if (this.#isClosed) throw new Error('the client is closed')
      const { security, timeoutMs } = this.#options
      if (this.#session?.isEnded !== false) this.#session = new SourceSession(this.#endpoint, security, this.#options)
      const session = this.#session
      await this.#within(
        Math.max(1000, timeoutMs * CONNECT_SHARE),
        session.prepare(timeoutMs).then(() => true),
      )
      const chosen = { ...api, apiVersion: last }
      while (chosen.apiVersion > first && session.unsupported(chosen)) chosen.apiVersion--
      const response = new Promise<Decoded<Response>>((resolve, reject) => {
        session.send(chosen, body, timeoutMs + waitMs, (outcome: PeerOutcome<Response>) =>
          outcome.ok ? resolve(withOwnBytes(outcome.response)) : reject(outcome.error),
        )
      })
      return await this.#within(timeoutMs + waitMs, response)
    })
  }

  close(): void {
    this.#isClosed = true
    this.#session?.close()
  }

  async #within<T>(limitMs: number, work: Promise<T>): Promise<T> {
    try {
      const result = await within(this.#options.timers, limitMs, work)
      if (result !== undefined) return result
      const silence = `${authority(this.#endpoint)} did not answer within ${Math.round(limitMs / 1000)} s`
      throw new SourceError('SourceUnreachable', `${silence}: check the address and firewalls, or raise --timeout`)
    } catch (error) {
      this.#session?.close()
      throw error
    }
  }
}

/** Replaces the views of the socket's buffer, which is used again, with copies. */
function withOwnBytes<T extends object>(message: T): T {
  for (const [name, value] of Object.entries<unknown>(message as Record<string, unknown>)) {
    if (Buffer.isBuffer(value)) Reflect.set(message, name, Buffer.from(value))
    else if (typeof value === 'object' && value !== null) withOwnBytes(value)
  }
  return message
}
