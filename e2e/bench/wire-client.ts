/**
 * A connection that sends requests without waiting for the answers to earlier ones, as light as it can be: what is
 * measured is the broker. Answers come in the order of the requests.
 */
import { createConnection, type Socket } from 'node:net'
import { connect as connectTls } from 'node:tls'

import { decodeResponse, encodeRequest, responseCorrelationId } from '../../broker/protocol/frame.ts'
import type { Api, Decoded, Input, Message } from '../../broker/protocol/schema.ts'

export interface Address {
  readonly host: string
  readonly port: number
  /** Connect with TLS, trusting this PEM certificate. */
  readonly ca?: string | undefined
}

interface Waiting {
  readonly correlationId: number
  /** With the answer, without its length. It is valid during the call. */
  readonly answered: (frame: Buffer) => void
  readonly failed: (error: Error) => void
}

/** Length, API key and version come before it. */
const CORRELATION_ID_POSITION = 8
const CONNECT_TIMEOUT_MS = 2000
const MIN_READ_BYTES = 4096

export class WireClient {
  readonly #socket: Socket
  readonly #waiting: Waiting[] = []
  /** The first of `#waiting` that has no answer yet. */
  #firstWaiting = 0
  /** The socket reads straight into this buffer, which grows to the largest response. */
  #received = Buffer.allocUnsafe(MIN_READ_BYTES)
  #receivedBytes = 0
  #correlationId = 0
  #failure: Error | undefined

  private constructor({ host, port, ca }: Address) {
    const onread = {
      buffer: () => this.#received.subarray(this.#receivedBytes),
      callback: (bytes: number) => {
        this.#receive(bytes)
        return true
      },
    }
    const options = { host, port, onread }
    const socket = ca === undefined ? createConnection(options) : connectTls({ ...options, ca })
    this.#socket = socket.setNoDelay()
    socket.on('error', (error) => this.#fail(error))
    socket.on('close', () => this.#fail(new Error('the broker closed the connection')))
  }

  static async connect(address: Address): Promise<WireClient> {
    const { host, port } = address
    const client = new WireClient(address)
    const socket = client.#socket
    // Nobody answers for a machine, or a pod, that is gone.
    socket.setTimeout(CONNECT_TIMEOUT_MS, () => socket.destroy(new Error(`no connection to ${host}:${port}`)))
    await new Promise<void>((resolve, reject) => {
      socket.once('connect', resolve)
      socket.once('error', reject)
    })
    socket.setTimeout(0)
    return client
  }

  /** The connection has ended: it takes no more requests. */
  get hasFailed(): boolean {
    return this.#failure !== undefined
  }

  /** Requests without an answer. */
  get inFlightCount(): number {
    return this.#waiting.length - this.#firstWaiting
  }

  /** Sends a whole frame, into which the next correlation id is written. */
  send(frame: Buffer, answered: (frame: Buffer) => void, failed: (error: Error) => void): void {
    if (this.#failure !== undefined) {
      failed(this.#failure)
      return
    }
    const correlationId = this.#nextCorrelationId()
    frame.writeInt32BE(correlationId, CORRELATION_ID_POSITION)
    this.#waiting.push({ correlationId, answered, failed })
    this.#socket.write(frame)
  }

  /** Like {@link call}, without copying records in either direction. They are valid only during `read`. */
  exchange<Request extends Message, Response extends Message, Result>(
    { request, response }: Api<Request, Response>,
    version: number,
    body: Input<Request>,
    read: (response: Decoded<Response>) => Result,
  ): Promise<Result> {
    if (this.#failure !== undefined) return Promise.reject(this.#failure)
    return new Promise((resolve, reject) => {
      const correlationId = this.#nextCorrelationId()
      const parts = encodeRequest(request, version, correlationId, 'bench', body)
      const answered = (frame: Buffer): void => {
        try {
          resolve(read(decodeResponse(response, version, frame)))
        } catch (error) {
          reject(error instanceof Error ? error : new Error(String(error)))
        }
      }
      this.#waiting.push({ correlationId, answered, failed: reject })
      this.#socket.cork()
      for (const part of parts) this.#socket.write(part)
      this.#socket.uncork()
    })
  }

  /** A request and its answer. */
  call<Request extends Message, Response extends Message>(
    { request, response }: Api<Request, Response>,
    version: number,
    body: Input<Request>,
  ): Promise<Decoded<Response>> {
    return new Promise((resolve, reject) => {
      const frame = frameOf(request, version, body)
      this.send(frame, (answer) => resolve(decodeResponse(response, version, Buffer.from(answer))), reject)
    })
  }

  async close(): Promise<void> {
    if (this.#socket.closed) return
    const closed = new Promise<void>((resolve) => this.#socket.once('close', () => resolve()))
    this.#socket.destroy()
    await closed
  }

  #nextCorrelationId(): number {
    this.#correlationId = (this.#correlationId + 1) % 0x7fffffff
    return this.#correlationId
  }

  #receive(readBytes: number): void {
    const bytes = this.#received.subarray(0, this.#receivedBytes + readBytes)
    let position = 0
    while (bytes.length - position >= 4) {
      const end = position + 4 + bytes.readInt32BE(position)
      if (bytes.length < end) break
      this.#answer(bytes.subarray(position + 4, end))
      position = end
    }
    this.#receivedBytes = bytes.length - position
    const neededBytes = MIN_READ_BYTES + (this.#receivedBytes >= 4 ? bytes.readInt32BE(position) : 0)
    const mustGrow = neededBytes > this.#received.length
    if (mustGrow) this.#received = Buffer.allocUnsafe(2 * neededBytes)
    if (mustGrow || position > 0) bytes.copy(this.#received, 0, position)
  }

  #answer(frame: Buffer): void {
    const waiting = this.#waiting[this.#firstWaiting++]
    if (this.#firstWaiting > 1000 && this.#firstWaiting * 2 > this.#waiting.length) {
      this.#waiting.splice(0, this.#firstWaiting)
      this.#firstWaiting = 0
    }
    const answeredId = responseCorrelationId(frame)
    if (waiting?.correlationId !== answeredId) throw new Error(`answer ${answeredId} has no request`)
    waiting.answered(frame)
  }

  #fail(error: Error): void {
    this.#failure ??= error
    const waiting = this.#waiting.splice(0).slice(this.#firstWaiting)
    this.#firstWaiting = 0
    for (const { failed } of waiting) failed(error)
  }
}

/** A request as it goes over the wire, in one piece. */
export function frameOf<Request extends Message>(request: Request, version: number, body: Input<Request>): Buffer {
  return Buffer.concat(encodeRequest(request, version, 0, 'bench', body))
}
