/** Who waits for an offset of one partition to be passed, in the order of the offsets. */
export interface OffsetWaiter {
  /** The awaited offset was passed. */
  offsetPassed(): void
  /** It can't be awaited any longer: the partition failed or its leadership ended. */
  waitFailed(errorCode: number): void
}

const MAX_SERVED_ENTRIES = 256

/**
 * A queue ordered by offset. Waiters come almost in order, so inserting walks back from the end.
 */
export class OffsetWaiters {
  /** Two arrays, so that waiting allocates nothing. Entries before `#head` were served, and those from `#end` on are unused. */
  readonly #offsets: number[] = []
  readonly #waiters: (OffsetWaiter | undefined)[] = []
  #head = 0
  #end = 0

  get size(): number {
    return this.#end - this.#head
  }

  /** `offset` is exclusive: the waiter is served once the watched offset is at least `offset`. */
  add(offset: number, waiter: OffsetWaiter): void {
    let at = this.#end++
    for (; at > this.#head && (this.#offsets[at - 1] ?? 0) > offset; at--) this.#move(at - 1, at)
    this.#offsets[at] = offset
    this.#waiters[at] = waiter
  }

  /** Serves all that wait for `offset` or less. */
  advance(offset: number): void {
    while (this.size > 0 && (this.#offsets[this.#head] ?? 0) <= offset) this.#shift()?.offsetPassed()
  }

  /** Forgets a waiter. */
  remove(waiter: OffsetWaiter): void {
    const at = this.#waiters.indexOf(waiter)
    if (at < 0) return
    this.#offsets.splice(at, 1)
    this.#waiters.splice(at, 1)
    this.#end--
  }

  failAll(errorCode: number): void {
    const failed = Array.from({ length: this.size }, () => this.#shift())
    for (const waiter of failed) waiter?.waitFailed(errorCode)
  }

  #move(from: number, to: number): void {
    this.#offsets[to] = this.#offsets[from] ?? 0
    this.#waiters[to] = this.#waiters[from]
  }

  #shift(): OffsetWaiter | undefined {
    const waiter = this.#waiters[this.#head]
    this.#waiters[this.#head++] = undefined
    if (this.#head >= MAX_SERVED_ENTRIES && this.#head >= this.size) {
      this.#offsets.splice(0, this.#head)
      this.#waiters.splice(0, this.#head)
      this.#end -= this.#head
      this.#head = 0
    } else if (this.size === 0) this.#head = this.#end = 0
    return waiter
  }
}
