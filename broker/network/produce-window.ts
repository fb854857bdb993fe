/** A connection's part of the window. Only the window changes it. */
export interface WindowHolder {
  unreplicatedBytes: number
}

/**
 * Flow control for producers: the bytes that each connection has appended and that are not replicated yet.
 *
 * A connection is paused while the broker's total is at the limit and the connection holds at least an equal share of it. So:
 * - A connection that holds nothing is never paused, whatever the others wait for, and small requests stay pipelined.
 * - A paused connection holds something, and its own next release resumes it. No queue of waiters is needed.
 * - Under steady overload the total is at most the limit plus one request per connection.
 */
export class ProduceWindow {
  readonly #limitBytes: number
  /** Connections that hold something. */
  #holderCount = 0
  #usedBytes = 0

  constructor(limitBytes: number) {
    this.#limitBytes = limitBytes
  }

  get usedBytes(): number {
    return this.#usedBytes
  }

  isFullFor(connection: WindowHolder): boolean {
    return this.#usedBytes >= this.#limitBytes && connection.unreplicatedBytes >= this.#limitBytes / this.#holderCount
  }

  take(connection: WindowHolder, bytes: number): void {
    if (connection.unreplicatedBytes === 0) this.#holderCount++
    connection.unreplicatedBytes += bytes
    if (connection.unreplicatedBytes === 0) this.#holderCount--
    this.#usedBytes += bytes
  }

  release(connection: WindowHolder, bytes: number): void {
    this.take(connection, -bytes)
  }
}
