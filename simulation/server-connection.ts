/** A broker's end of a connection: requests are handled in order, and answered in order (as `broker/network/connection.ts`). */
import { withoutRegions } from '../common/file-region.ts'
import { releaseAll } from '../common/block-pool.ts'
import type { ConnectionInfo } from '../broker/network/client-request.ts'
import type { RequestProcessor } from '../broker/network/request-processor.ts'

export interface ServerConnectionPeer {
  /** Takes a frame without its length. */
  readonly send: (frame: Buffer) => void
  readonly fail: (reason: string) => void
}

/** A request whose response is not sent yet: undefined until there is one, null if there is to be none. */
interface Slot {
  answer: Buffer | null | undefined
}

export class ServerConnection implements ConnectionInfo {
  readonly remoteAddress = '127.0.0.1'
  readonly #processor: Pick<RequestProcessor, 'process'>
  readonly #listener: string
  readonly #peer: ServerConnectionPeer
  readonly #listeners = new Set<() => void>()
  readonly #waiting: Buffer[] = []
  readonly #slots: Slot[] = []
  /** The request whose response has to come before the next one is looked at. */
  #busy: Slot | undefined
  isClosed = false

  constructor(processor: Pick<RequestProcessor, 'process'>, listener: string, peer: ServerConnectionPeer) {
    this.#processor = processor
    this.#listener = listener
    this.#peer = peer
  }

  receive(frame: Buffer): void {
    this.#waiting.push(frame)
    this.#next()
  }

  onClose(listener: () => void): void {
    this.#listeners.add(listener)
  }

  offClose(listener: () => void): void {
    this.#listeners.delete(listener)
  }

  throttle(): void {
    // No quotas are set.
  }

  fail(reason: string): void {
    this.close()
    this.#peer.fail(reason)
  }

  close(): void {
    if (this.isClosed) return
    this.isClosed = true
    this.#waiting.length = 0
    for (const listener of [...this.#listeners]) listener()
  }

  #next(): void {
    while (this.#busy === undefined && !this.isClosed) {
      const frame = this.#waiting.shift()
      if (frame === undefined) return
      const slot: Slot = { answer: undefined }
      this.#slots.push(slot)
      this.#busy = slot
      const outcome = this.#processor.process(frame, this, this.#listener, (buffers, held) => {
        slot.answer = buffers === null ? null : Buffer.concat(withoutRegions(buffers)).subarray(4)
        releaseAll(held)
        if (this.#busy === slot) this.#busy = undefined
        this.#flush()
        queueMicrotask(() => this.#next())
      })
      // As on a real connection: the memory of a request is used again as soon as its handler was called.
      frame.fill(0xee)
      if (typeof outcome === 'string') {
        this.fail(outcome)
        return
      }
      if (outcome.isPipelined) this.#busy = undefined
    }
  }

  #flush(): void {
    while (this.#slots[0]?.answer !== undefined) {
      const answer = this.#slots.shift()?.answer
      if (answer != null && !this.isClosed) this.#peer.send(answer)
    }
  }
}
