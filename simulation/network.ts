/**
 * The network of a simulation: real frames between processes, each with a delay, in order within a connection, as of TCP.
 * What a cut link swallows breaks the connection, which the two ends notice later, or by their own timeouts.
 */
import { randomInt, type Random } from '../common/random.ts'
import type { Endpoint } from '../crds/types/broker.ts'
import { decodeResponse, encodeRequest, responseCorrelationId } from '../broker/protocol/frame.ts'
import type { Input, Message } from '../broker/protocol/schema.ts'
import type { PeerApi, PeerConnection, PeerNetwork, PeerOutcome } from '../broker/peers/peer-network.ts'
import type { RequestProcessor } from '../broker/network/request-processor.ts'
import type { Scheduler } from './scheduler.ts'
import type { SimProcess } from './sim-process.ts'
import { ServerConnection } from './server-connection.ts'

interface Server {
  readonly process: SimProcess
  readonly processor: Pick<RequestProcessor, 'process'>
}

export interface NetworkFaults {
  /** Of a message, to be lost with its connection. */
  lossRate: number
  /** Of a message, to take up to a second. */
  slowRate: number
}

/** A request that is about to be sent. Once it is intercepted, its sender waits without a timeout. */
export interface InterceptedRequest {
  readonly name: string
  readonly from: string
  readonly to: string
  readonly body: object
  /** The sender sees a lost connection. The request can still be delivered. */
  readonly fail: () => void
  /** Sends it on a new connection. The result passes the response, which must have no byte fields, to the sender. */
  readonly deliver: () => Promise<() => void>
}

export const LISTENER = 'PLAINTEXT'

export class SimNetwork {
  readonly scheduler: Scheduler
  readonly #random: Random
  readonly #servers = new Map<string, Server>()
  readonly #cut = new Set<string>()
  readonly #blocked = new Set<string>()
  readonly faults: NetworkFaults = { lossRate: 0, slowRate: 0 }
  /** Returns true to take a request off the network. */
  interceptor: ((request: InterceptedRequest) => boolean) | undefined

  constructor(scheduler: Scheduler, random: Random) {
    this.scheduler = scheduler
    this.#random = random
  }

  attach(host: string, process: SimProcess, processor: Server['processor']): void {
    this.#servers.set(host, { process, processor })
  }

  detach(host: string): void {
    this.#servers.delete(host)
  }

  server(host: string): Server | undefined {
    return this.#servers.get(host)
  }

  /** Nothing gets from one to the other; the other way is another link. */
  cut(from: string, to: string): void {
    this.#cut.add(`${from}>${to}`)
  }

  mend(from: string, to: string): void {
    this.#cut.delete(`${from}>${to}`)
  }

  /** Like a stateful firewall: drops what `client` sends on its own connections to `host`, but not its responses. */
  blockRequests(client: string, host: string): void {
    this.#blocked.add(`${client}>${host}`)
  }

  isBlocked(client: string, host: string): boolean {
    return this.#blocked.has(`${client}>${host}`)
  }

  mendAll(): void {
    this.#blocked.clear()
    this.#cut.clear()
  }

  isLost(from: string, to: string): boolean {
    return this.#cut.has(`${from}>${to}`) || this.#random.next() < this.faults.lossRate
  }

  delayMs(): number {
    return this.#random.next() < this.faults.slowRate ? randomInt(this.#random, 5, 1000) : 0.05 + this.#random.next()
  }

  /** How long an end takes to notice that a connection has silently died. */
  noticeMs(): number {
    return randomInt(this.#random, 1, 5000)
  }

  /** The network as `process` sees it. */
  of(process: SimProcess): PeerNetwork {
    return { connect: (endpoint) => new SimConnection(this, process, endpoint.host) }
  }
}

interface Pending {
  readonly take: (frame: Buffer) => void
  readonly fail: (error: Error) => void
}

/** One TCP connection: it lives until either end or the network breaks it. */
class Wire {
  readonly network: SimNetwork
  readonly client: SimProcess
  readonly host: string
  readonly server: Server
  readonly pending = new Map<number, Pending>()
  readonly accepted: ServerConnection
  isBroken = false
  #toServerMs = 0
  #toClientMs = 0

  constructor(network: SimNetwork, client: SimProcess, host: string, server: Server) {
    this.network = network
    this.client = client
    this.host = host
    this.server = server
    this.accepted = new ServerConnection(server.processor, LISTENER, {
      send: (frame) => this.#toClient(frame),
      fail: (reason) => this.breakAfter(network.delayMs(), `the peer closed the connection: ${reason}`),
    })
    server.process.onEnd(this.#onServerEnd)
    client.onEnd(this.#onClientEnd)
  }

  toServer(frame: Buffer): void {
    const { network, server, client, host } = this
    if (network.isBlocked(client.name, host) || network.isLost(client.name, host)) {
      this.breakAfter(network.noticeMs(), 'the connection was lost')
      return
    }
    const { nowMs } = network.scheduler
    this.#toServerMs = Math.max(this.#toServerMs, nowMs + network.delayMs())
    server.process.arrive(this.#toServerMs, () => {
      if (!this.isBroken) this.accepted.receive(frame)
    })
  }

  #toClient(frame: Buffer): void {
    const { network, client, host } = this
    if (this.isBroken) return
    if (network.isLost(host, client.name)) {
      this.breakAfter(network.noticeMs(), 'the connection was lost')
      return
    }
    const { nowMs } = network.scheduler
    this.#toClientMs = Math.max(this.#toClientMs, nowMs + network.delayMs())
    client.arrive(this.#toClientMs, () => {
      if (this.isBroken) return
      const id = responseCorrelationId(frame)
      const pending = this.pending.get(id)
      if (pending === undefined) throw new Error(`${host} answered what was not asked`)
      this.pending.delete(id)
      pending.take(frame)
    })
  }

  /** Nothing passes from now on; both ends hear of it. */
  breakAfter(delayMs: number, reason: string): void {
    if (this.isBroken) return
    this.isBroken = true
    this.server.process.offEnd(this.#onServerEnd)
    this.client.offEnd(this.#onClientEnd)
    this.server.process.schedule(delayMs, () => this.accepted.close())
    this.client.schedule(delayMs, () => {
      const failed = [...this.pending.values()]
      this.pending.clear()
      for (const { fail } of failed) fail(new Error(reason))
    })
  }

  readonly #onServerEnd = (): void => this.breakAfter(this.network.delayMs(), 'connection reset')
  readonly #onClientEnd = (): void => this.breakAfter(this.network.delayMs(), 'connection reset')
}

class SimConnection implements PeerConnection {
  readonly #network: SimNetwork
  readonly #client: SimProcess
  readonly #host: string
  #wire: Wire | undefined
  #correlationId = 0
  #isClosed = false

  constructor(network: SimNetwork, client: SimProcess, host: string) {
    this.#network = network
    this.#client = client
    this.#host = host
  }

  send<Request extends Message, Response extends Message>(
    api: PeerApi<Request, Response>,
    body: Input<Request>,
    timeoutMs: number,
    done: (outcome: PeerOutcome<Response>) => void,
  ): void {
    const respond = (outcome: PeerOutcome<Response>): void => {
      this.#client.schedule(1, () => done(outcome))
    }
    const isIntercepted = this.#network.interceptor?.({
      name: api.request.name,
      from: this.#client.name,
      to: this.#host,
      body,
      fail: () => respond({ ok: false, error: new Error('the connection was lost') }),
      deliver: () =>
        new Promise((resolve) => {
          const connection = new SimConnection(this.#network, this.#client, this.#host)
          connection.#transmit(api, body, timeoutMs, (outcome) => {
            connection.close()
            resolve(() => respond(outcome))
          })
        }),
    })
    if (isIntercepted !== true) this.#transmit(api, body, timeoutMs, done)
  }

  #transmit<Request extends Message, Response extends Message>(
    { request, response, apiVersion }: PeerApi<Request, Response>,
    body: Input<Request>,
    timeoutMs: number,
    done: (outcome: PeerOutcome<Response>) => void,
  ): void {
    const fail = (error: Error): void => done({ ok: false, error })
    if (this.#isClosed) {
      this.#client.schedule(0, () => fail(new Error('the connection is closed')))
      return
    }
    const wire = this.#open()
    if (wire === undefined) {
      this.#client.schedule(this.#network.delayMs(), () => fail(new Error(`${this.#host} refuses connections`)))
      return
    }
    const id = ++this.#correlationId
    const timer = this.#client.schedule(timeoutMs, () => {
      this.#break(wire, `no answer within ${timeoutMs} ms`)
    })
    wire.pending.set(id, {
      take: (frame) => {
        timer.cancel()
        done({ ok: true, response: decodeResponse(response, apiVersion, frame) })
        // As on a real connection, where the next bytes are read into the same buffer.
        frame.fill(0xee)
      },
      fail: (error) => {
        timer.cancel()
        fail(error)
      },
    })
    // What is sent later must not change with what the sender does meanwhile.
    wire.toServer(Buffer.concat(encodeRequest(request, apiVersion, id, this.#client.name, body)).subarray(4))
  }

  close(): void {
    this.#isClosed = true
    if (this.#wire !== undefined) this.#break(this.#wire, 'the connection was closed')
  }

  #open(): Wire | undefined {
    if (this.#wire !== undefined && (!this.#wire.isBroken || this.#wire.pending.size > 0)) return this.#wire
    const server = this.#network.server(this.#host)
    this.#wire = server && new Wire(this.#network, this.#client, this.#host, server)
    return this.#wire
  }

  #break(wire: Wire, reason: string): void {
    if (this.#wire === wire) this.#wire = undefined
    wire.breakAfter(0, reason)
    // It may have been broken before, unnoticed.
    const failed = [...wire.pending.values()]
    wire.pending.clear()
    for (const { fail } of failed) this.#client.schedule(0, () => fail(new Error(reason)))
  }
}

export function endpointOf(brokerId: number): Endpoint {
  return { host: `broker-${brokerId}`, port: 9092 }
}
