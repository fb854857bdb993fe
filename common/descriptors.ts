/** Keeps the files of a disk within RLIMIT_NOFILE, so that a lack of descriptors delays an operation and is not taken for a failed disk. */
import fs from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'
import { promisify } from 'node:util'

/** The rest is for sockets. */
const MAX_FILE_SHARE = 3 / 4
/** Then an open goes ahead, since the holders of the other files may be waiting for it. */
const MAX_QUEUED_MS = 5000
const RETRY_MS = 100
const MAX_RETRIES = 300

const open = promisify(fs.open)
const close = promisify(fs.close)

export class Descriptors {
  readonly limit: number = descriptorLimit()
  readonly #queue = new Set<() => void>()
  #count = 0

  /** Files that are open or being opened. */
  get count(): number {
    return this.#count
  }

  async open(path: string, flags: string | number): Promise<number> {
    if (this.#isFull) await this.#takeInTurn()
    else this.#count++
    try {
      return await retryOnShortage(() => open(path, flags, 0o644))
    } catch (error) {
      this.#release()
      throw error
    }
  }

  close(fd: number): Promise<void> {
    this.#release()
    return close(fd)
  }

  get #isFull(): boolean {
    return this.#count >= this.limit * MAX_FILE_SHARE
  }

  #takeInTurn(): Promise<void> {
    return new Promise((resolve) => {
      const take = (): void => {
        clearTimeout(timer)
        this.#queue.delete(take)
        this.#count++
        resolve()
      }
      const timer = setTimeout(take, MAX_QUEUED_MS)
      this.#queue.add(take)
    })
  }

  #release(): void {
    this.#count--
    if (!this.#isFull) this.#queue.values().next().value?.()
  }
}

/** Repeats an operation while the process or the system has no descriptor left for it. */
export async function retryOnShortage<T>(operation: () => Promise<T>): Promise<T> {
  for (let retries = 0; ; retries++) {
    try {
      return await operation()
    } catch (error) {
      const { code } = error as NodeJS.ErrnoException
      if ((code !== 'EMFILE' && code !== 'ENFILE') || retries === MAX_RETRIES) throw error
    }
    await sleep(RETRY_MS)
  }
}

/** Where it cannot be read, this assumes macOS's OPEN_MAX. */
function descriptorLimit(): number {
  const limits = fs.existsSync('/proc/self/limits') ? fs.readFileSync('/proc/self/limits', 'utf8') : ''
  return Number(/^Max open files +(\d+)/m.exec(limits)?.[1] ?? 10_240)
}
