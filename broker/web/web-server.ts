/**
 * The web port: health for probes, metrics for Prometheus, a page and its API for people.
 *
 * The port is taken at the start; what answers on it is loaded with the first request, or by {@link WebServer.load}, since most
 * of the time that a broker needs to start would go there. It can be replaced: the port may outlive its broker.
 */
import type { RequestListener, Server } from 'node:http'
import type { Socket } from 'node:net'
import type { Logger } from '../../common/logger.ts'

// An import would read every export of the module, and `WebSocket` loads undici, which slows the start.
const { createServer } = process.getBuiltinModule('node:http')

/** A connection that takes or sends nothing for so long is closed, also in the middle of an answer. */
const IDLE_TIMEOUT_MS = 30_000
const MAX_CONNECTIONS = 200

export class WebServer {
  readonly #server: Server
  /** Unlike `closeAllConnections`, this includes unfinished TLS handshakes. */
  readonly #sockets = new Set<Socket>()
  readonly #logger: Logger
  #load: () => Promise<RequestListener>
  #app: Promise<RequestListener> | undefined

  constructor(logger: Logger, load: () => Promise<RequestListener>, server: Server = createServer()) {
    this.#logger = logger
    this.#load = load
    this.#server = server.on('request', (request, response) => {
      this.#loaded().then(
        (app) => app(request, response),
        (error: unknown) => {
          this.#logger.error({ err: error }, 'could not handle a web request')
          response.writeHead(500).end()
        },
      )
    })
    this.#server.on('connection', (socket) => {
      this.#sockets.add(socket.once('close', () => this.#sockets.delete(socket)))
    })
    this.#server.timeout = IDLE_TIMEOUT_MS
    this.#server.maxConnections = MAX_CONNECTIONS
  }

  /** From now on, something else answers. Requests under way are answered by what was there. */
  replace(load: () => Promise<RequestListener>): void {
    this.#load = load
    this.#app = undefined
  }

  /** Loads it now. That keeps the event loop for a tenth of a second and more: not to be done under way, if there is a choice. */
  async load(): Promise<void> {
    await this.#loaded()
  }

  /** Resolves with the port; the one that it has, if it listens already. Errors: Node's (`EADDRINUSE`, ...). */
  async listen(host: string, port: number): Promise<number> {
    if (!this.#server.listening) {
      const { promise, resolve, reject } = Promise.withResolvers<undefined>()
      this.#server.once('error', reject)
      this.#server.listen({ host, port }, () => resolve(undefined))
      await promise
      this.#server.off('error', reject)
      this.#server.on('error', (error) => this.#logger.error({ err: error }, 'the web port failed'))
    }
    const address = this.#server.address()
    return typeof address === 'object' && address !== null ? address.port : port
  }

  async close(): Promise<void> {
    const closed = Promise.withResolvers<undefined>()
    if (!this.#server.listening) return
    this.#server.close(() => closed.resolve(undefined))
    for (const socket of this.#sockets) socket.destroy()
    await closed.promise
  }

  #loaded(): Promise<RequestListener> {
    return (this.#app ??= this.#load())
  }
}
