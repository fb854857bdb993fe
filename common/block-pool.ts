/**
 * Reused memory for bytes that live for a short while: records on their way from a socket to the disk and to readers.
 *
 * Buffers made per request would cost far more than their bytes: each is memory outside of the JavaScript heap, and a
 * garbage collection of the whole heap follows every few dozen megabytes of it. So such bytes live in blocks that are
 * counted by reference and used again.
 *
 * Safety rests on one rule: a block is used again only when everybody who took a reference has released it. Whoever
 * forgets to release merely leaves the block to the garbage collector. Releasing twice is a bug, and is noticed.
 */
import { invariant } from './invariant.ts'

export interface BlockPoolOptions {
  /** The standard block size. The other size classes are this size halved or doubled repeatedly. */
  readonly blockBytes: number
  /** Free memory that is always kept, in standard blocks. The surplus is reused until the garbage collector takes it. */
  readonly maxFreeBlocks: number
}

const MIN_BLOCK_BYTES = 1024
/** Larger blocks have their exact size and are not reused. */
const MAX_POOLED_MULTIPLE = 16

interface SizeClass {
  readonly bytes: number
  readonly kept: Buffer[]
  readonly surplus: WeakRef<Buffer>[]
}

export class BlockPool {
  readonly blockBytes: number
  readonly #maxKeptBytes: number
  /** In ascending order. */
  readonly #classes: SizeClass[] = []
  #keptBytes = 0

  constructor({ blockBytes, maxFreeBlocks }: BlockPoolOptions) {
    this.blockBytes = blockBytes
    this.#maxKeptBytes = maxFreeBlocks * blockBytes
    for (let bytes = blockBytes * MAX_POOLED_MULTIPLE; bytes >= Math.min(blockBytes, MIN_BLOCK_BYTES); bytes >>>= 1) {
      this.#classes.unshift({ bytes, kept: [], surplus: [] })
    }
  }

  get freeBlocks(): number {
    return this.#keptBytes / this.blockBytes
  }

  /** A block of at least `bytes` with one reference, which is the caller's. Its content is arbitrary. */
  take(bytes: number): Block {
    const sizeClass = this.#classOf(bytes)
    if (sizeClass === undefined) return new Block(undefined, Buffer.allocUnsafeSlow(bytes))
    let buffer = sizeClass.kept.pop()
    if (buffer !== undefined) this.#keptBytes -= buffer.length
    while (buffer === undefined && sizeClass.surplus.length > 0) buffer = sizeClass.surplus.pop()?.deref()
    return new Block(this, buffer ?? Buffer.allocUnsafeSlow(sizeClass.bytes))
  }

  /** Called by a block that nobody references any more. */
  returned(bytes: Buffer): void {
    const sizeClass = this.#classOf(bytes.length)
    invariant(sizeClass !== undefined, 'a block returns to the pool that it came from')
    if (this.#keptBytes + bytes.length > this.#maxKeptBytes) {
      sizeClass.surplus.push(new WeakRef(bytes))
      return
    }
    this.#keptBytes += bytes.length
    sizeClass.kept.push(bytes)
  }

  #classOf(bytes: number): SizeClass | undefined {
    return this.#classes.find((sizeClass) => sizeClass.bytes >= bytes)
  }
}

/** Memory with a count of references. A new object for each use, so that a late release can't hit the next user. */
export class Block {
  readonly bytes: Buffer
  readonly #pool: BlockPool | undefined
  #references = 1

  constructor(pool: BlockPool | undefined, bytes: Buffer) {
    this.#pool = pool
    this.bytes = bytes
  }

  /** One more reference. */
  retain(): void {
    invariant(this.#references > 0, 'a block that was given back is retained')
    this.#references++
  }

  /** One reference less; after the last one nobody may look at the bytes. */
  release(): void {
    invariant(this.#references > 0, 'a block is released more often than it was retained')
    if (--this.#references === 0) this.#pool?.returned(this.bytes)
  }
}

/** Something that is held until it is released once. */
export interface Releasable {
  release(): void
}

export function releaseAll(held: readonly Releasable[]): void {
  for (const each of held) each.release()
}
