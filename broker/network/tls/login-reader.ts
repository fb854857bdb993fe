/**
 * Reads frames from a client that has not logged in. Its memory is limited per connection and is outside the budget of logged-in
 * clients, so it cannot get them evicted.
 */
import type { Readable } from 'node:stream'
import { MAX_LOGIN_BYTES } from '../../security/authentication/sasl-session.ts'

const SIZE_BYTES = 4

export class LoginReader {
  readonly #socket: Readable
  readonly #onOverflow: () => void
  #buffer = Buffer.alloc(1024)
  #start = 0
  #end = 0
  #wake: (() => void) | undefined

  /** `onOverflow` is called just before the socket is destroyed for sending or announcing too much. */
  constructor(socket: Readable, onOverflow: () => void) {
    this.#socket = socket.on('data', this.#onData).on('close', this.#onClose)
    this.#onOverflow = onOverflow
  }

  /** Undefined once the socket is closed. */
  async next(): Promise<Buffer | undefined> {
    if (!(await this.#waitFor(this.#start + SIZE_BYTES))) return undefined
    const start = this.#start + SIZE_BYTES
    const end = start + this.#buffer.readUInt32BE(this.#start)
    if (!(await this.#waitFor(end))) return undefined
    this.#start = end
    return this.#buffer.subarray(start, end)
  }

  /** Stops reading, and returns the bytes after the last frame. */
  detach(): Buffer {
    this.#socket.off('data', this.#onData).off('close', this.#onClose)
    return this.#buffer.subarray(this.#start, this.#end)
  }

  async #waitFor(end: number): Promise<boolean> {
    while (this.#fits(end) && this.#end < end) await new Promise<void>((resolve) => (this.#wake = resolve))
    return !this.#socket.destroyed
  }

  #fits(end: number): boolean {
    if (end > MAX_LOGIN_BYTES && !this.#socket.destroyed) {
      this.#onOverflow()
      this.#socket.destroy()
    }
    return !this.#socket.destroyed
  }

  readonly #onData = (chunk: Buffer): void => {
    const end = this.#end + chunk.length
    if (!this.#fits(end)) return
    if (end > this.#buffer.length) this.#buffer = Buffer.concat([this.#buffer], Math.min(MAX_LOGIN_BYTES, 2 * end))
    this.#end += chunk.copy(this.#buffer, this.#end)
    this.#wake?.()
  }

  readonly #onClose = (): void => this.#wake?.()
}
