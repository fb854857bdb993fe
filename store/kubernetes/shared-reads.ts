/**
 * One read at a time of each place. Who asks while one is under way waits for the next, which begins after they asked, and shares
 * it with all others who ask for the same: so a server that is slow gets no more to do, and nobody sees an older state than theirs.
 */
export class SharedReads {
  /** By place: the last read that was asked for. */
  readonly #last = new Map<string, Promise<unknown>>()
  /** By place and question: reads that have not begun. */
  readonly #waiting = new Map<string, Promise<unknown>>()

  /** `read` answers the question; where the same one waits already, that one's is the answer. */
  async ask<T>(place: string, question: string, read: () => Promise<T>): Promise<T> {
    const key = `${place} ${question}`
    // The same question has an answer of the same type.
    const shared = this.#waiting.get(key) as Promise<T> | undefined
    return await (shared ?? this.#begin(place, key, read))
  }

  async #begin<T>(place: string, key: string, read: () => Promise<T>): Promise<T> {
    const before = this.#last.get(place)
    const answer = before === undefined ? read() : this.#after(before, key, read)
    if (before !== undefined) this.#waiting.set(key, answer)
    this.#last.set(place, answer)
    try {
      return await answer
    } finally {
      if (this.#last.get(place) === answer) this.#last.delete(place)
    }
  }

  async #after<T>(before: Promise<unknown>, key: string, read: () => Promise<T>): Promise<T> {
    await Promise.allSettled([before])
    this.#waiting.delete(key)
    return await read()
  }
}
