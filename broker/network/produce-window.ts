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
  readonly #bytesByConnection = new Map<object, number>()
  #usedBytes = 0

  constructor(limitBytes: number) {
    this.#limitBytes = limitBytes
  }

  get usedBytes(): number {
    return this.#usedBytes
  }

  isFullFor(connection: object): boolean {
    if (this.#usedBytes < this.#limitBytes) return false
    return (this.#bytesByConnection.get(connection) ?? 0) >= this.#limitBytes / this.#bytesByConnection.size
  }

  take(connection: object, bytes: number): void {
    const heldBytes = (this.#bytesByConnection.get(connection) ?? 0) + bytes
    if (heldBytes === 0) this.#bytesByConnection.delete(connection)
    else this.#bytesByConnection.set(connection, heldBytes)
    this.#usedBytes += bytes
  }

  release(connection: object, bytes: number): void {
    this.take(connection, -bytes)
  }
}
