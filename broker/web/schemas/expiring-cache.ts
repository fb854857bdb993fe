import type { Clock } from '../../../common/clock.ts'

/** Entries expire, and the oldest go when the sum of the sizes exceeds a limit. */
export class ExpiringCache<Value> {
  readonly #clock: Clock
  readonly #maxSize: number
  readonly #entries = new Map<string, { readonly value: Value; readonly size: number; readonly expiryMs: number }>()
  #size = 0

  constructor(clock: Clock, maxSize: number) {
    this.#clock = clock
    this.#maxSize = maxSize
  }

  /** Whether the entry is there and has not expired. */
  has(key: string): boolean {
    return this.#clock.monotonicMs() < (this.#entries.get(key)?.expiryMs ?? -Infinity)
  }

  /** Also after it has expired. */
  last(key: string): Value | undefined {
    return this.#entries.get(key)?.value
  }

  set(key: string, value: Value, lifetimeMs: number, size = 1): void {
    this.#delete(key)
    this.#entries.set(key, { value, size, expiryMs: this.#clock.monotonicMs() + lifetimeMs })
    this.#size += size
    for (const oldest of this.#entries.keys()) {
      if (this.#size <= this.#maxSize) break
      this.#delete(oldest)
    }
  }

  #delete(key: string): void {
    this.#size -= this.#entries.get(key)?.size ?? 0
    this.#entries.delete(key)
  }
}
