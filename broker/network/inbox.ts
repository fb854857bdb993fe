import { LinkedList } from '../../common/linked-list.ts'
import { type Frame, ownFrame } from './frame-decoder.ts'

/** What a frame that waits costs besides its bytes. */
const WAITING_FRAME_OVERHEAD_BYTES = 128

/** A connection's frames that are not started yet. A linked list, because an array that empties drops its storage each time. */
export class Inbox {
  #frames = new LinkedList<Frame>()
  #bytes = 0

  get first(): Frame | undefined {
    return this.#frames.first
  }

  get isEmpty(): boolean {
    return this.#frames.first === undefined
  }

  /** Of the frames, with their overhead. */
  get bytes(): number {
    return this.#bytes
  }

  push(frame: Frame): void {
    this.#frames.add(frame)
    this.#bytes += frame.bytes.length + WAITING_FRAME_OVERHEAD_BYTES
  }

  removeFirst(): void {
    const frame = this.#frames.first
    if (frame === undefined) return
    this.#frames.delete(frame)
    this.#bytes -= frame.bytes.length + WAITING_FRAME_OVERHEAD_BYTES
  }

  /** Copies the frames out of the memory that they were read into. */
  own(): void {
    for (let frame = this.#frames.first; frame !== undefined; frame = frame.next) ownFrame(frame)
  }

  clear(): void {
    this.#frames = new LinkedList()
    this.#bytes = 0
  }
}
