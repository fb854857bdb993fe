import type { Releasable } from '../../../common/block-pool.ts'
import { freeBuffer } from '../../../common/free-buffer.ts'

/**
 * Bytes that the cache and responses share, freed with the last release. Left to the garbage collector, a catch-up read
 * causes several major collections a second.
 */
export class DownloadedBytes implements Releasable {
  readonly bytes: Buffer
  #references = 1

  constructor(bytes: Buffer) {
    this.bytes = bytes
  }

  retain(): this {
    this.#references++
    return this
  }

  release(): void {
    if (--this.#references === 0) freeBuffer(this.bytes)
  }
}
