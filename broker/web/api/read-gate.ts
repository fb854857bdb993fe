import { ApiError } from './api-error.ts'

const MAX_READING = 2
const MAX_WAITING = 16

/** Lets a few in at a time, and turns away who would wait too long. */
export class ReadGate {
  readonly #waiting: (() => void)[] = []
  #reading = 0

  async run<T>(read: () => Promise<T>): Promise<T> {
    if (this.#reading >= MAX_READING) {
      if (this.#waiting.length >= MAX_WAITING) {
        throw new ApiError(503, 'BUSY', 'Too many requests for records at once. Try again in a moment.')
      }
      await new Promise<void>((resolve) => this.#waiting.push(resolve))
    } else this.#reading++
    try {
      return await read()
    } finally {
      // Who waits takes over this place.
      const next = this.#waiting.shift()
      if (next === undefined) this.#reading--
      else next()
    }
  }
}
