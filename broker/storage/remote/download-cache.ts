/**
 * What a broker has downloaded, within a budget. A download waits for room. An entry makes room once it is finished with, or
 * has been idle for a while: more readers than the budget holds then take turns, and do not evict each other's unread bytes.
 */
import type { Clock } from '../../../common/clock.ts'
import type { TimerHandle, Timers } from '../../../common/timers.ts'
import { ObjectStoreError } from './object-store.ts'

interface Entry {
  readonly sizeBytes: number
  readonly value: Promise<unknown>
  readonly onEvicted: (() => void) | undefined
  /** By the monotonic clock; never while it is downloading. */
  evictableAtMs: number
  isFinished: boolean
}

const IDLE_MS = 2000
/** While there is room, what was read ahead stays this long for a slow reader. */
const KEEP_MS = 60_000
const MAX_WAITING = 1024

export class DownloadCache {
  readonly maxBytes: number
  readonly #clock: Clock
  readonly #timers: Timers
  /** Least recently used first. */
  readonly #entries = new Map<string, Entry>()
  readonly #waiting: { readonly sizeBytes: number; readonly admit: () => void }[] = []
  #sizeBytes = 0
  #ownerCount = 0
  #timer: TimerHandle | undefined

  constructor(maxBytes: number, clock: Clock, timers: Timers) {
    this.maxBytes = maxBytes
    this.#clock = clock
    this.#timers = timers
  }

  get sizeBytes(): number {
    return this.#sizeBytes
  }

  /** Whether there is room to read ahead, which leaves half of the budget to reads that are waited for. */
  get hasRoom(): boolean {
    const nowMs = this.#clock.monotonicMs()
    let neededBytes = 0
    for (const { sizeBytes, evictableAtMs } of this.#entries.values())
      if (evictableAtMs > nowMs) neededBytes += sizeBytes
    return neededBytes < this.maxBytes / 2
  }

  /** Begins the keys of entries that only one owner may use, because only its `download` and `onEvicted` run. */
  newKeyPrefix(): string {
    return `${this.#ownerCount++}:`
  }

  /** The value of `key`, downloaded once. A failure is not kept. */
  load<T>(key: string, sizeBytes: number, download: () => Promise<T>, onEvicted?: () => void): Promise<T> {
    const known = this.#entries.get(key)
    if (known !== undefined) {
      this.touch(key, false)
      return known.value as Promise<T>
    }
    if (this.#waiting.length >= MAX_WAITING) {
      return Promise.reject(new ObjectStoreError('Throttled', `over ${MAX_WAITING} reads are waiting for memory`))
    }
    const room = new Promise<void>((admit) => this.#waiting.push({ sizeBytes, admit }))
    const value = room.then(download)
    const entry: Entry = { sizeBytes, value, onEvicted, evictableAtMs: Infinity, isFinished: false }
    this.#entries.set(key, entry)
    void value
      .then(
        () => (entry.evictableAtMs = this.#clock.monotonicMs() + IDLE_MS),
        () => this.#remove(key, entry),
      )
      .then(() => this.#admit())
    this.#admit()
    return value
  }

  /** Notes a use. `isFinished`: this reader will not need it again. */
  touch(key: string, isFinished: boolean): void {
    const entry = this.#entries.get(key)
    if (entry === undefined || entry.evictableAtMs === Infinity) return
    entry.evictableAtMs = this.#clock.monotonicMs() + (isFinished ? 0 : IDLE_MS)
    entry.isFinished = isFinished
    this.#entries.delete(key)
    this.#entries.set(key, entry)
    if (isFinished) this.#admit()
  }

  /** Releases what no reader is expected to come back for. */
  trim(): void {
    const oldestMs = this.#clock.monotonicMs() - KEEP_MS
    for (const [key, entry] of this.#entries)
      if (entry.isFinished || entry.evictableAtMs < oldestMs) this.#remove(key, entry)
  }

  close(): void {
    this.#timer?.cancel()
    // Their downloads fail, as the store is closed.
    for (const waiter of this.#waiting.splice(0)) waiter.admit()
  }

  #admit(): void {
    for (let next = this.#waiting[0]; next !== undefined; next = this.#waiting[0]) {
      // A batch may be larger than the whole budget.
      if (!this.#evictDownTo(Math.max(0, this.maxBytes - next.sizeBytes))) {
        this.#timer ??= this.#timers.schedule(IDLE_MS / 4, () => {
          this.#timer = undefined
          this.#admit()
        })
        return
      }
      this.#waiting.shift()
      this.#sizeBytes += next.sizeBytes
      next.admit()
    }
  }

  #evictDownTo(sizeBytes: number): boolean {
    const nowMs = this.#clock.monotonicMs()
    for (const [key, entry] of this.#entries) {
      if (this.#sizeBytes <= sizeBytes) break
      if (entry.evictableAtMs <= nowMs) this.#remove(key, entry)
    }
    return this.#sizeBytes <= sizeBytes
  }

  #remove(key: string, entry: Entry): void {
    this.#entries.delete(key)
    this.#sizeBytes -= entry.sizeBytes
    entry.onEvicted?.()
  }
}
