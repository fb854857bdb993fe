/** The listening side: accepts connections at one or more ports, within limits that they share, and closes idle ones. */
import { createServer, type Server, type Socket } from 'node:net'
import type { Clock } from '../../common/clock.ts'
import { invariant } from '../../common/invariant.ts'
import type { Logger } from '../../common/logger.ts'
import { hasLibc } from '../../common/libc.ts'
import { PeriodicTask } from '../../common/periodic-task.ts'
import type { TimerHandle, Timers } from '../../common/timers.ts'
import type { ListenerSecurity } from '../../crds/types/security-settings.ts'
import { ANONYMOUS, ANONYMOUS_PEER } from '../security/identity.ts'
import type { KafkaListenerSettings } from '../security/kafka-settings.ts'
import { Connection } from './connection.ts'
import { READ_PART, type MemoryBudget } from './memory-budget.ts'
import { readIntoBuffer } from './read-buffer.ts'
import { identityGate, type RequestGate } from './request-gate.ts'
import type { RequestProcessor } from './request-processor.ts'

/** A port, and the name by which brokers tell clients who came by it where to go next. */
export interface Listener extends ListenerSecurity {
  readonly kafka?: KafkaListenerSettings
  readonly name: string
  /** The bind address; the server's by default. */
  readonly host?: string
  /** 0: any free port. */
  readonly port: number
  /** The server starts even if it cannot bind this port. */
  readonly isOptional?: boolean
}

export type OpenConnection = (socket: Socket, gate: RequestGate) => Connection

/** Runs the TLS handshake and login of a listener's sockets. */
export interface Acceptor {
  /** Brokers are exempt from the connection limits, which clients could use up. */
  readonly isForPeers: boolean
  /** Calls `open` or destroys the socket. */
  accept(socket: Socket, open: OpenConnection): void
  /** Destroys the sockets that are not open yet. */
  close(): void
}

export interface SocketServerOptions {
  readonly host: string
  readonly listeners: readonly Listener[]
  /** Required for listeners with TLS or SASL. */
  readonly acceptorOf?: (listener: string) => Acceptor | undefined
  /** Whether a plaintext listener accepts broker-to-broker requests. */
  readonly acceptsPeers?: (listener: string) => boolean
  readonly maxFrameBytes: number
  readonly maxInFlightRequests: number
  /** For how long a new connection of an address is held up and then closed, since there are too many; 0: it is opened. */
  readonly throttleConnectionMs: (address: string) => number
  /** How many connections are taken; asked at each new one. */
  readonly limits: () => { readonly maxConnections: number; readonly maxConnectionsPerAddress: number }
  /** Negative: none is closed for being idle. */
  readonly maxIdleMs: number
}

/** Keep-alive closes the connections of vanished peers even if `connections.max.idle.ms` is disabled. */
const SOCKET_OPTIONS = {
  allowHalfOpen: true,
  noDelay: true,
  pauseOnConnect: true,
  keepAlive: true,
  keepAliveInitialDelay: 300_000,
}

/** The rest of a longer frame is read in place, which saves a copy. */
const READ_BUFFER_BYTES = 256 * 1024

/** How often connections are looked at. */
const CHECK_INTERVAL_MS = 10_000
/** How often it is looked whether memory is short. */
const MEMORY_CHECK_INTERVAL_MS = 250
/** How long a client may take nothing of its responses while memory is short and everybody waits for it. */
const MAX_STALL_MS = 1000
/** The same while others only get shorter fetch responses: clients' default request timeout. */
const MAX_READ_STALL_MS = 30_000

/** Of a connection that is not opened: it closes, and that is all. */
const ignore = (): void => undefined

interface OpenListener {
  readonly options: Listener
  readonly server: Server
  connectionCount: number
}

export class SocketServer {
  readonly #listeners: readonly OpenListener[]
  readonly #connections = new Set<Connection>()
  readonly #perAddress = new Map<string, number>()
  readonly #processor: RequestProcessor
  readonly #memory: MemoryBudget
  readonly #clock: Clock
  readonly #timers: Timers
  readonly #logger: Logger
  readonly #options: SocketServerOptions
  #checkTimer: TimerHandle | undefined
  #memoryTimer: TimerHandle | undefined
  #connectionCount = 0
  #isServing = false
  #isClosing = false
  /** Connections over the quota of their address; they are never read from. */
  readonly #heldUp = new Set<Socket>()
  readonly #closed = Promise.withResolvers<undefined>()
  /** All connections are read into it, one after another; what they keep they copy. */
  readonly #readBuffer = Buffer.allocUnsafeSlow(READ_BUFFER_BYTES)

  constructor(
    processor: RequestProcessor,
    memory: MemoryBudget,
    clock: Clock,
    timers: Timers,
    logger: Logger,
    options: SocketServerOptions,
  ) {
    this.#processor = processor
    this.#memory = memory
    this.#clock = clock
    this.#timers = timers
    this.#logger = logger
    this.#options = options
    this.#listeners = options.listeners.map((each) => {
      const server = createServer(SOCKET_OPTIONS, (socket) => {
        this.#accept(socket, listener)
      })
      server.on('error', (error) => {
        // A failure to bind is reported by #listen.
        if (server.listening) logger.error({ listener: each.name, err: error }, 'the listener failed')
      })
      const listener: OpenListener = { options: each, server, connectionCount: 0 }
      return listener
    })
  }

  /** By listener name. */
  get connectionCounts(): readonly (readonly [listener: string, count: number])[] {
    return [...Map.groupBy(this.#listeners, ({ options }) => options.name)].map(([name, listeners]) => [
      name,
      listeners.reduce((sum, { connectionCount }) => sum + connectionCount, 0),
    ])
  }

  /**
   * Checks that the ports are free, and resolves with that of each listener. They refuse connections until {@link serve}, as in
   * Kafka, so that clients and TCP health checks choose another broker. A port that the system chose could be lost meanwhile,
   * so it stays bound and closes its connections. Errors: Node's (`EADDRINUSE`, `EACCES`, ...).
   */
  async listen(): Promise<number[]> {
    const ports = []
    for (const listener of this.#listeners) {
      const { port, isOptional = false } = listener.options
      ports.push(isOptional ? port : await this.#listen(listener))
      if (port !== 0) listener.server.close()
    }
    return ports
  }

  async #listen({ server, options }: OpenListener): Promise<number> {
    const { name, host = this.#options.host, port, isOptional = false } = options
    const { promise, resolve, reject } = Promise.withResolvers<undefined>()
    server.once('error', reject)
    server.listen({ host, port, backlog: 1024 }, () => resolve(undefined))
    await promise.catch((error: unknown) => {
      if (!isOptional) throw error
      this.#logger.warn(
        { listener: name, port, err: error },
        'cannot bind the second port of the listener; using only its first',
      )
    })
    server.off('error', reject)
    const address = server.address()
    return typeof address === 'object' && address !== null ? address.port : port
  }

  /** Opens the ports. Errors: as for {@link listen}. */
  async serve(): Promise<void> {
    this.#isServing = true
    for (const listener of this.#listeners) {
      if (!this.#isClosing && !listener.server.listening) await this.#listen(listener)
    }
    if (this.#isClosing) return
    this.#checkConnections()
    this.#memoryTimer = new PeriodicTask(this.#timers, MEMORY_CHECK_INTERVAL_MS, () => this.#checkMemory()).start()
  }

  /** Accepts no more, answers what was taken, and closes all; connections that are not done after `graceMs` are cut. */
  async close(graceMs: number): Promise<void> {
    this.#isClosing = true
    this.#checkTimer?.cancel()
    this.#memoryTimer?.cancel()
    for (const { server, options } of this.#listeners) {
      server.close()
      this.#options.acceptorOf?.(options.name)?.close()
    }
    for (const socket of this.#heldUp) socket.destroy()
    for (const connection of this.#connections) connection.end()
    if (this.#connectionCount === 0) return
    const cut = this.#timers.schedule(graceMs, () => {
      for (const connection of this.#connections) connection.destroy()
    })
    await this.#closed.promise
    cut.cancel()
  }

  #accept(socket: Socket, listener: OpenListener): void {
    if (!this.#isServing || this.#isClosing) {
      socket.on('error', ignore).destroy()
      return
    }
    const address = socket.remoteAddress ?? 'unknown'
    const ofAddress = this.#perAddress.get(address) ?? 0
    const { maxConnections, maxConnectionsPerAddress } = this.#options.limits()
    const isExempt = this.#options.acceptorOf?.(listener.options.name)?.isForPeers === true
    const isOverLimit = this.#connectionCount >= maxConnections || ofAddress >= maxConnectionsPerAddress
    if (isOverLimit && !isExempt) {
      this.#logger.warn(
        { remoteAddress: address, connections: this.#connectionCount },
        'refusing a connection over the limit',
      )
      socket.on('error', ignore)
      socket.destroy()
      return
    }
    this.#perAddress.set(address, ofAddress + 1)
    this.#connectionCount++
    listener.connectionCount++
    const throttleMs = isExempt ? 0 : this.#options.throttleConnectionMs(address)
    if (throttleMs > 0) this.#holdUp(socket, address, listener, throttleMs)
    else this.#open(socket, address, listener)
  }

  /** A connection over the quota of its address: closed, but not at once, or it would be there again at once. */
  #holdUp(socket: Socket, address: string, listener: OpenListener, throttleMs: number): void {
    this.#heldUp.add(socket)
    const timer = this.#timers.schedule(throttleMs, () => socket.destroy())
    socket.on('error', ignore)
    socket.once('close', () => {
      timer.cancel()
      this.#heldUp.delete(socket)
      this.#left(address, listener)
    })
  }

  #open(accepted: Socket, address: string, listener: OpenListener): void {
    const { name, tls, authentication } = listener.options
    const { acceptorOf, acceptsPeers } = this.#options
    const acceptor = acceptorOf?.(name)
    if (acceptor !== undefined) {
      accepted.once('close', () => this.#left(address, listener))
      acceptor.accept(accepted, (socket, gate) => this.#connect(socket, gate, listener))
      return
    }
    invariant(tls === undefined && authentication === undefined, 'a secure listener is never served in plaintext')
    const socket = readIntoBuffer(accepted, this.#readBuffer, (bytes, length) => {
      connection.receive(bytes, length)
      return connection.nextReadTarget(this.#readBuffer)
    })
    const gate = identityGate(this.#processor, () => (acceptsPeers?.(name) ? ANONYMOUS_PEER : ANONYMOUS))
    const connection = this.#connect(socket, gate, listener, hasLibc)
    socket.once('close', () => this.#left(address, listener))
    socket.resume()
  }

  #connect(socket: Socket, gate: RequestGate, listener: OpenListener, sendsRegions = false): Connection {
    const { maxFrameBytes, maxInFlightRequests } = this.#options
    const connection = new Connection(socket, gate, this.#memory, this.#clock, this.#timers, this.#logger, {
      listener: listener.options.name,
      maxFrameBytes,
      maxInFlightRequests,
      sendsRegions,
    })
    this.#connections.add(connection)
    socket.once('close', () => this.#connections.delete(connection))
    return connection
  }

  #left(address: string, listener: OpenListener): void {
    this.#connectionCount--
    listener.connectionCount--
    const left = (this.#perAddress.get(address) ?? 1) - 1
    if (left === 0) this.#perAddress.delete(address)
    else this.#perAddress.set(address, left)
    if (this.#isClosing && this.#connectionCount === 0) this.#closed.resolve(undefined)
  }

  #checkConnections(): void {
    const { maxIdleMs } = this.#options
    if (maxIdleMs < 0) return
    const intervalMs = Math.min(CHECK_INTERVAL_MS, Math.max(100, maxIdleMs / 4))
    this.#checkTimer = new PeriodicTask(this.#timers, intervalMs, () =>
      this.#closeIdle(this.#clock.monotonicMs() - maxIdleMs),
    ).start()
  }

  #checkMemory(): void {
    const nowMs = this.#clock.monotonicMs()
    this.#closeStalled(nowMs - MAX_STALL_MS, this.#memory.limitBytes)
    this.#closeStalled(nowMs - MAX_READ_STALL_MS, this.#memory.limitBytes * READ_PART)
  }

  /** A client that only waits for a response is idle too, as in Kafka: it may be gone without a word. */
  #closeIdle(oldestMs: number): void {
    for (const connection of this.#connections) if (connection.lastActivityMs() < oldestMs) connection.destroy()
  }

  /** Memory is held by responses that are not taken, and others wait for it. */
  #closeStalled(oldestMs: number, limitBytes: number): void {
    for (const connection of this.#connections) {
      if (this.#memory.usedBytes < limitBytes) return
      if ((connection.stalledSinceMs() ?? Infinity) < oldestMs) {
        connection.fail('the client does not read its responses, and response memory is exhausted')
      }
    }
  }
}
