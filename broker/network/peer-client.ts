/** Connections from broker to broker over sockets. */
import { connect, type LookupFunction, type Socket, type TcpNetConnectOpts } from 'node:net'
import type { TimerHandle, Timers } from '../../common/timers.ts'
import type { Endpoint } from '../../crds/types/broker.ts'
import { decodeResponse, encodeRequest, responseCorrelationId } from '../protocol/frame.ts'
import type { Input, Message } from '../protocol/schema.ts'
import type { PeerEndpoint } from '../peers/peer-endpoint.ts'
import type { PeerApi, PeerConnection, PeerNetwork, PeerOutcome } from '../peers/peer-network.ts'
import { type Frame, FrameDecoder, FrameError } from './frame-decoder.ts'
import { lookupWithFallback } from './lookup-fallback.ts'
import { queueWrite, tryWrite } from './socket-writes.ts'

/** Opens a TLS connection; undefined if this peer is reached in plaintext. */
export type ConnectSecurely = (peer: PeerEndpoint, options: TcpNetConnectOpts) => Socket | undefined

export interface PeerClientOptions {
  /** Who connects, for the peer's logs. */
  readonly clientId: string
  readonly maxFrameBytes: number
  /** Of all arrays in one response. Default: as in a request. */
  readonly maxElements?: number
  readonly timers: Timers
  readonly connectSecurely?: ConnectSecurely
  /** Maps a peer's advertised address to the one to connect to. */
  readonly resolve?: ((advertised: Endpoint) => Endpoint) | undefined
  /** Default: the system's resolver. */
  readonly lookup?: LookupFunction
}

const READ_BUFFER_BYTES = 1024 * 1024

export class PeerClient implements PeerNetwork {
  readonly #options: PeerClientOptions
  /** All connections read into it, one after the other. */
  readonly #readBuffer = Buffer.allocUnsafeSlow(READ_BUFFER_BYTES)

  constructor(options: PeerClientOptions) {
    this.#options = { ...options, lookup: lookupWithFallback(options.timers, options.lookup) }
  }

  connect(advertised: PeerEndpoint): PeerConnection {
    const endpoint = { ...advertised, ...this.#options.resolve?.(advertised) }
    return new SocketPeerConnection(endpoint, this.#options, this.#readBuffer)
  }
}

/** A request that was sent; its answer is told once. */
interface Pending {
  readonly take: (frame: Buffer) => void
  readonly fail: (error: Error) => void
  readonly timer: TimerHandle
}

export class SocketPeerConnection implements PeerConnection {
  readonly #endpoint: PeerEndpoint
  readonly #options: PeerClientOptions
  readonly #readBuffer: Buffer
  /** In the order in which they were sent: so they are answered. */
  readonly #pending = new Map<number, Pending>()
  #socket: Socket | undefined
  #correlationId = 0
  #isClosed = false

  constructor(endpoint: PeerEndpoint, options: PeerClientOptions, readBuffer: Buffer) {
    this.#endpoint = endpoint
    this.#options = options
    this.#readBuffer = readBuffer
  }

  send<Request extends Message, Response extends Message>(
    { request, response, apiVersion }: PeerApi<Request, Response>,
    body: Input<Request>,
    timeoutMs: number,
    done: (outcome: PeerOutcome<Response>) => void,
  ): void {
    if (this.#isClosed) {
      queueMicrotask(() => done({ ok: false, error: new Error('the connection is closed') }))
      return
    }
    const correlationId = this.#correlationId
    this.#correlationId = (correlationId + 1) & 0x7fffffff
    const frames = encodeRequest(request, apiVersion, correlationId, this.#options.clientId, body)
    const timer = this.#options.timers.schedule(timeoutMs, () =>
      this.#break(new Error(`no answer within ${timeoutMs} ms`)),
    )
    this.#pending.set(correlationId, {
      take: (frame) => done(decoded(response, apiVersion, frame, this.#options.maxElements)),
      fail: (error) => done({ ok: false, error }),
      timer,
    })
    const socket = (this.#socket ??= this.#open())
    queueWrite(socket, tryWrite(socket, frames))
  }

  close(): void {
    this.#isClosed = true
    this.#break(new Error('the connection was closed'))
  }

  #open(): Socket {
    const { host, port } = this.#endpoint
    const decoder = new FrameDecoder(this.#options.maxFrameBytes)
    const onread = {
      buffer: () => decoder.readTarget ?? this.#readBuffer,
      callback: (bytesRead: number, buffer: Uint8Array) => {
        this.#onBytes(socket, decoder, buffer as Buffer, bytesRead)
        return true
      },
    }
    const { lookup } = this.#options
    const options = { host, port, noDelay: true, onread, ...(lookup && { lookup }) }
    const socket = this.#options.connectSecurely?.(this.#endpoint, options) ?? connect(options)
    const onEnd = (error?: Error): void => {
      if (this.#socket === socket) this.#break(error ?? new Error('the peer closed the connection'))
    }
    socket.on('error', onEnd)
    socket.on('end', () => onEnd())
    socket.on('close', () => onEnd())
    return socket
  }

  #onBytes(socket: Socket, decoder: FrameDecoder, bytes: Buffer, length: number): void {
    if (this.#socket !== socket) return
    const frames: Frame[] = []
    try {
      decoder.push(bytes, frames, length)
    } catch (error) {
      this.#break(error instanceof Error ? error : new Error(String(error)))
      return
    }
    for (const { bytes: frame, block } of frames) {
      const correlationId = frame.length < 4 ? -1 : responseCorrelationId(frame)
      const pending = this.#pending.get(correlationId)
      if (pending === undefined) {
        this.#break(new FrameError(`the peer sent a response with the unexpected correlation id ${correlationId}`))
        return
      }
      this.#pending.delete(correlationId)
      pending.timer.cancel()
      pending.take(frame)
      block?.release()
    }
  }

  /** Gives the socket up, with all that was to be answered on it. */
  #break(error: Error): void {
    const socket = this.#socket
    this.#socket = undefined
    socket?.destroy()
    const failed = [...this.#pending.values()]
    this.#pending.clear()
    for (const { timer, fail } of failed) {
      timer.cancel()
      // Not from within a send or a close.
      queueMicrotask(() => fail(error))
    }
  }
}

function decoded<Response extends Message>(
  response: Response,
  apiVersion: number,
  frame: Buffer,
  maxElements: number | undefined,
): PeerOutcome<Response> {
  try {
    return { ok: true, response: decodeResponse(response, apiVersion, frame, maxElements) }
  } catch (error) {
    return { ok: false, error: error instanceof Error ? error : new Error(String(error)) }
  }
}
