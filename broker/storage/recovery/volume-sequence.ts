/**
 * A number on the volume that rises as its logs grow. The broker's Lease repeats it, so a volume whose number is below the
 * Lease's is an older copy (docs/design/replication.md, R37).
 */
import type { Disk } from '../../../common/disk.ts'

const SEQUENCE_FILE = 'ottla-volume-sequence'

export class VolumeSequence {
  readonly #disk: Disk
  readonly #path: string
  readonly #directoryId: string
  #durable: number
  #logEnds = 0
  /** Until then the number stands still: an older copy must not catch up with the Lease by waiting for the store. */
  #isCompared = false

  private constructor(disk: Disk, path: string, directoryId: string, durable: number) {
    this.#disk = disk
    this.#path = path
    this.#directoryId = directoryId
    this.#durable = durable
  }

  /** A missing or damaged file counts as 0. */
  static async open(disk: Disk, folder: string, directoryId: string): Promise<VolumeSequence> {
    const path = `${folder}/${SEQUENCE_FILE}`
    return new VolumeSequence(disk, path, directoryId, parse((await disk.readFile(path))?.toString()))
  }

  /** For the Lease. It is never ahead of the file. */
  get text(): string {
    return `${this.#directoryId}/${this.#durable}`
  }

  /** Raises the number unless `logEnds`, the sum of all log end offsets, is as it was. Calls must not overlap. */
  async advance(logEnds: number): Promise<void> {
    if (!this.#isCompared || logEnds === this.#logEnds) return
    await this.#write(this.#durable + 1)
    this.#logEnds = logEnds
  }

  /** Continues above the `published` {@link text}. If that is a later one of this directory, it first waits for `onOlder`. */
  async compare(published: string | undefined, onOlder: () => Promise<void>): Promise<void> {
    const [directoryId, sequence] = published?.split('/') ?? []
    if (parse(sequence) > this.#durable) {
      if (directoryId === this.#directoryId) await onOlder()
      await this.#write(parse(sequence) + 1)
    }
    this.#isCompared = true
  }

  async #write(sequence: number): Promise<void> {
    await this.#disk.replaceFile(this.#path, String(sequence))
    this.#durable = sequence
  }
}

function parse(text = ''): number {
  return /^\d{1,15}$/.test(text) ? Number(text) : 0
}
