/**
 * Which logs of a data dir have lost what was durable: found out by a recovery, and kept in a file until the operator knows
 * of it, since the next recovery finds nothing missing any more. A replica of these must not be taken for complete.
 */
import type { Disk } from '../../../common/disk.ts'

const LOST_LOGS_FILE = 'ottla-lost-logs'

/** Names of logs, `topic-partition`. */
export interface Losses {
  /** Their end is missing. */
  readonly tails: readonly string[]
  /** There is nothing left of them, not even a folder. */
  readonly logs: readonly string[]
}

export class LostLogs {
  readonly #disk: Disk
  readonly #folder: string
  readonly #tails: Set<string>
  readonly #logs: Set<string>
  #writing: Promise<void> = Promise.resolve()

  private constructor(disk: Disk, folder: string, { tails, logs }: Losses) {
    this.#disk = disk
    this.#folder = folder
    this.#tails = new Set(tails)
    this.#logs = new Set(logs)
  }

  static async open(disk: Disk, folder: string): Promise<LostLogs> {
    const content = await disk.readFile(`${folder}/${LOST_LOGS_FILE}`)
    const losses = content === undefined ? { tails: [], logs: [] } : (JSON.parse(content.toString()) as Losses)
    return new LostLogs(disk, folder, losses)
  }

  get losses(): Losses {
    return { tails: [...this.#tails].sort(), logs: [...this.#logs].sort() }
  }

  /** Notes a loss; durable when it resolves. */
  async add(name: string, isWhole: boolean): Promise<void> {
    const set = isWhole ? this.#logs : this.#tails
    if (set.has(name)) return
    set.add(name)
    await this.#write()
  }

  /** As {@link add}, for the ends of many logs. */
  async addTails(names: readonly string[]): Promise<void> {
    for (const name of names) this.#tails.add(name)
    await this.#write()
  }

  async #write(): Promise<void> {
    const written = this.#writing.then(() =>
      this.#disk.replaceFile(`${this.#folder}/${LOST_LOGS_FILE}`, JSON.stringify(this.losses)),
    )
    this.#writing = written.catch(() => undefined)
    await written
  }

  /** The operator knows. */
  async clear(): Promise<void> {
    if (this.#tails.size === 0 && this.#logs.size === 0) return
    this.#tails.clear()
    this.#logs.clear()
    await this.#disk.remove(`${this.#folder}/${LOST_LOGS_FILE}`)
    await this.#disk.syncFolder(this.#folder)
  }
}
