import { addAbortListener } from 'node:events'
import { ApiError } from './api-error.ts'
import type { Connection, Credentials } from './connection.ts'

/** Authenticates a request and sends it, once. Budgets, deadlines and the meaning of a response are the `ApiClient`'s. */
export interface Transport {
  /** Resolves when the response begins. `signal` also ends the reading of its body. */
  send(request: HttpRequest, signal: AbortSignal): Promise<HttpResponse>
  /** Stops reusing the pooled connections: a request timed out, so they may lead to a dead server. */
  dropConnections(): void
}

export interface HttpRequest {
  readonly method: 'GET' | 'POST' | 'PUT' | 'PATCH' | 'DELETE'
  readonly url: URL
  readonly headers: Readonly<Record<string, string>>
  readonly body: string | undefined
}

export interface HttpResponse {
  readonly status: number
  readonly retryAfter: string | undefined
  readonly body: AsyncIterable<string> | Iterable<string>
}

/** Waits for credentials until `signal` is aborted. Errors: Unavailable, since nothing was sent. */
export async function awaitCredentials(connection: Connection, signal: AbortSignal): Promise<Credentials> {
  const aborted = Promise.withResolvers<never>()
  const listener = addAbortListener(signal, () => aborted.reject(signal.reason))
  try {
    return await Promise.race([aborted.promise, connection.credentials()])
  } catch (error) {
    const message = `no credentials for the API server: ${(error as Error).message}`
    throw new ApiError('Unavailable', message, undefined, { cause: error })
  } finally {
    listener[Symbol.dispose]()
  }
}
