/**
 * Calls on built-in kinds, through `@kubernetes/client-node`. Adds what the library lacks: a deadline for each call, and one
 * connection pool in place of a new one for each request.
 *
 * {@link LibraryTransport.send} passes bodies as JSON, not as models. The library's serializer silently drops fields that it does
 * not know, so a misspelt or newer field of a Cluster's pod template would be neither applied nor refused.
 */
import { isDeepStrictEqual } from 'node:util'
import { createConfiguration, RequestContext, ServerConfiguration, type Configuration } from '@kubernetes/client-node'
import type { Credentials } from './connection.ts'
import type { KubeconfigConnection } from './kubeconfig.ts'
import { awaitCredentials, type HttpRequest, type HttpResponse, type Transport } from './transport.ts'

/** For calls of the generated APIs, which bring no deadline of their own. */
const CALL_TIMEOUT_MS = 30_000

interface Pool {
  readonly tls: Credentials['tls']
  readonly dispatcher: ReturnType<RequestContext['getDispatcher']>
}

export class LibraryTransport implements Transport {
  /** For the generated APIs: `new CoreV1Api(transport.configuration)`. */
  readonly configuration: Configuration
  readonly #connection: KubeconfigConnection
  #pool: Pool | undefined

  constructor(connection: KubeconfigConnection) {
    this.#connection = connection
    this.configuration = createConfiguration({
      baseServer: new ServerConfiguration(connection.server, {}),
      authMethods: {
        default: { getName: () => 'kubeconfig', applySecurityAuthentication: (context) => this.#prepare(context) },
      },
    })
  }

  async send({ method, url, headers, body }: HttpRequest, signal: AbortSignal): Promise<HttpResponse> {
    const context = new RequestContext(url.href, method)
    for (const [name, value] of Object.entries(headers)) context.setHeaderParam(name, value)
    context.setBody(body)
    context.setSignal(signal)
    await this.#prepare(context)
    try {
      const response = await this.configuration.httpApi.send(context).toPromise()
      const bytes = response.body.stream() as ReadableStream | null
      return {
        status: response.httpStatusCode,
        retryAfter: response.headers['retry-after'],
        body: bytes?.pipeThrough(new TextDecoderStream()) ?? [],
      }
    } catch (error) {
      // Only the cause of "fetch failed" shows whether the request was sent.
      throw error instanceof TypeError && error.cause instanceof Error ? error.cause : error
    }
  }

  dropConnections(): void {
    const dispatcher = this.#pool?.dispatcher
    this.#pool = undefined
    // Requests that were just prepared are dispatched first; `close` lets them finish.
    setImmediate(() => void dispatcher?.close())
  }

  async #prepare(context: RequestContext): Promise<void> {
    const signal = context.getSignal() ?? AbortSignal.timeout(CALL_TIMEOUT_MS)
    context.setSignal(signal)
    const { headers = {}, tls } = await awaitCredentials(this.#connection, signal)
    if (this.#pool !== undefined && !isDeepStrictEqual(this.#pool.tls, tls)) this.dropConnections()
    if (this.#pool === undefined) await this.#connection.kubeConfig().applySecurityAuthentication(context)
    this.#pool ??= { tls, dispatcher: context.getDispatcher() }
    if (this.#pool.dispatcher !== undefined) context.setDispatcher(this.#pool.dispatcher)
    for (const [name, value] of Object.entries(headers)) context.setHeaderParam(name, value)
  }
}
