import { type Frame, ownFrame } from './frame-decoder.ts'

/** What a frame that waits costs besides its bytes. */
const WAITING_FRAME_OVERHEAD_BYTES = 128

/** A connection's frames that are not started yet. A linked list, because an array that empties drops its storage each time. */
export class Inbox {
  #first: Frame | undefined
  #last: Frame | undefined
  #bytes = 0

  get first(): Frame | undefined {
    return this.#first
  }

  get isEmpty(): boolean {
    return this.#first === undefined
  }

  /** Of the frames, with their overhead. */
  get bytes(): number {
    return this.#bytes
  }

  push(frame: Frame): void {
    if (this.#last === undefined) this.#first = frame
    else this.#last.next = frame
    this.#last = frame
    this.#bytes += frame.bytes.length + WAITING_FRAME_OVERHEAD_BYTES
  }

  removeFirst(): void {
    const frame = this.#first
    if (frame === undefined) return
    this.#first = frame.next
    frame.next = undefined
    if (frame === this.#last) this.#last = undefined
    this.#bytes -= frame.bytes.length + WAITING_FRAME_OVERHEAD_BYTES
  }

  /** Copies the frames out of the memory that they were read into. */
  own(): void {
    for (let frame = this.#first; frame !== undefined; frame = frame.next) ownFrame(frame)
  }

  clear(): void {
    this.#first = undefined
    this.#last = undefined
    this.#bytes = 0
  }
}
