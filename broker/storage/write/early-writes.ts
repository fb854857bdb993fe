/**
 * Segment writes for appends that wait only for the page cache: those with `acks=1`, and those of topics with relaxed flushing.
 *
 * Each write costs a trip to the thread pool, so only a few run at a time. The appends that wait for their turn also go to the
 * journal, and are acknowledged by whichever is first. Under load that is the journal, which takes all of them in one write.
 */
export interface EarlyLog {
  /** Starts the write of what is neither in a segment nor in the journal. Undefined if there is none. Rejects if the log fails. */
  writeEarly(): Promise<void> | undefined
}

const CONCURRENT_WRITES = 4

export class EarlyWrites {
  readonly #waiting = new Set<EarlyLog>()
  #running = 0

  get hasRoom(): boolean {
    return this.#running < CONCURRENT_WRITES
  }

  request(log: EarlyLog): void {
    if (this.hasRoom) this.#start(log)
    else this.#waiting.add(log)
  }

  #start(log: EarlyLog): void {
    const write = log.writeEarly()
    if (write === undefined) return
    this.#running++
    // The log reports its own failure.
    write.then(this.#ended, this.#ended)
  }

  readonly #ended = (): void => {
    this.#running--
    for (const log of this.#waiting) {
      if (!this.hasRoom) return
      this.#waiting.delete(log)
      this.#start(log)
    }
  }
}
