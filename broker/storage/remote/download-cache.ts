/**
 * What a broker has downloaded, within a budget (docs/design/tiered-storage.md, "Reads").
 *
 * Records are held until they are read, so more readers than the budget holds take turns, and do not evict each other's unread
 * bytes. Downloads that nobody waits for yet need credit, which reading earns and evicting unread bytes costs.
 */
import type { Clock } from '../../../common/clock.ts'
import { ObjectStoreError } from './object-store.ts'

interface Entry {
  readonly sizeBytes: number
  readonly value: Promise<unknown>
  /** Only records have one. */
  readonly onEvicted: (() => void) | undefined
  /** Finished entries are evicted first, then idle ones, and no others. */
  state: 'waiting' | 'loading' | 'held' | 'idle' | 'finished'
  /** By the monotonic clock. */
  usedAtMs: number
  unreadBytes: number
}

/** Records that nobody has read for so long make room for others: their reader may have left. */
const HOLD_MS = 30_000
/** While there is room, they stay as long as a consumer may pause by default. */
const KEEP_MS = 300_000
/** Of the budget. The rest is for trailers and pages, which uploads and followers need too. */
const MAX_HELD_SHARE = 7 / 8
const CREDIT_PER_BYTE_READ = 0.15
/** After so long without reads, new readers do not pay for earlier ones. */
const QUIET_MS = 3_600_000
const MAX_WAITING = 1024

export class DownloadCache {
  readonly maxBytes: number
  readonly #clock: Clock
  /** Least recently used first. */
  readonly #entries = new Map<string, Entry>()
  /** Trailers and pages first. */
  readonly #waiting: { readonly entry: Entry; readonly admit: () => void }[] = []
  #sizeBytes = 0
  /** Of records that are loading or held. */
  #heldBytes = 0
  /** Of records that are waiting, and of reservations. */
  #plannedBytes = 0
  /** From `-maxBytes` to `maxBytes`. */
  #creditBytes: number
  #creditedAtMs = -Infinity
  #ownerCount = 0

  constructor(maxBytes: number, clock: Clock) {
    this.maxBytes = this.#creditBytes = maxBytes
    this.#clock = clock
  }

  get sizeBytes(): number {
    return this.#sizeBytes
  }

  /** How much may be downloaded before anybody waits for it. That leaves half of the budget to those who do. */
  get spareBytes(): number {
    return Math.min(this.maxBytes / 2, this.#creditBytes) - this.#heldBytes - this.#plannedBytes
  }

  /** Begins the keys of entries that only one owner may use, because only its `download` and `onEvicted` run. */
  newKeyPrefix(): string {
    return `${this.#ownerCount++}:`
  }

  /** Takes from `spareBytes` while `work` finds out what to download. */
  async reserve<T>(sizeBytes: number, work: () => Promise<T>): Promise<T> {
    this.#plannedBytes += sizeBytes
    try {
      return await work()
    } finally {
      this.#plannedBytes -= sizeBytes
    }
  }

  /**
   * The value of `key`, downloaded once there is room. With `onEvicted` it is records, and is held. A failure evicts it. Throws
   * if too many wait.
   */
  load<T>(key: string, sizeBytes: number, download: () => Promise<T>, onEvicted?: () => void): Promise<T> {
    const known = this.#entries.get(key)
    if (known !== undefined) {
      this.#noteUse(key, known)
      return known.value as Promise<T>
    }
    if (this.#waiting.length >= MAX_WAITING) {
      throw new ObjectStoreError('Throttled', `over ${MAX_WAITING} reads are waiting for memory`)
    }
    const isRecords = onEvicted !== undefined
    const room = Promise.withResolvers<undefined>()
    const value = room.promise.then(download)
    const entry: Entry = { sizeBytes, value, onEvicted, state: 'waiting', usedAtMs: 0, unreadBytes: 0 }
    this.#entries.set(key, entry)
    this.#count(entry, 1)
    const place = isRecords ? this.#waiting.length : this.#waiting.findLastIndex((each) => !each.entry.onEvicted) + 1
    this.#waiting.splice(place, 0, { entry, admit: () => room.resolve(undefined) })
    const onLoaded = (): void => {
      if (isRecords) entry.unreadBytes = sizeBytes
      this.#setState(entry, isRecords ? 'held' : 'idle')
      this.#noteUse(key, entry)
    }
    void value.then(onLoaded, () => this.#remove(key, entry)).then(() => this.#admit())
    this.#admit()
    return value
  }

  /** Notes a read of loaded records. `isFinished`: this reader will not need them again. */
  touch(key: string, readBytes: number, isFinished: boolean): void {
    const entry = this.#entries.get(key)
    if (entry === undefined || entry.state === 'loading') return
    this.#addCredit(CREDIT_PER_BYTE_READ * readBytes)
    entry.unreadBytes = isFinished ? 0 : Math.max(0, entry.unreadBytes - readBytes)
    this.#setState(entry, isFinished ? 'finished' : 'held')
    this.#noteUse(key, entry)
    if (isFinished) this.#admit()
  }

  /** Releases what no reader is expected to come back for. Call it every few seconds. */
  trim(): void {
    const nowMs = this.#clock.monotonicMs()
    if (nowMs - this.#creditedAtMs >= QUIET_MS) this.#creditBytes = this.maxBytes
    for (const [key, entry] of this.#entries) {
      const unusedMs = nowMs - entry.usedAtMs
      if (entry.state === 'held' && unusedMs >= HOLD_MS) this.#setState(entry, 'idle')
      else if (entry.state === 'finished' && unusedMs >= HOLD_MS) this.#remove(key, entry)
      else if (entry.state === 'idle' && unusedMs >= KEEP_MS) this.#remove(key, entry)
    }
    this.#admit()
  }

  close(): void {
    // Their downloads fail, as the store is closed.
    for (const waiter of this.#waiting.splice(0)) waiter.admit()
  }

  #admit(): void {
    for (let next = this.#waiting[0]; next !== undefined && this.#makeRoom(next.entry); next = this.#waiting[0]) {
      this.#waiting.shift()
      this.#setState(next.entry, 'loading')
      next.admit()
    }
  }

  /** A batch may be larger than the whole budget. It then has the cache to itself. */
  #makeRoom({ sizeBytes, onEvicted }: Entry): boolean {
    if (onEvicted !== undefined && this.#heldBytes > Math.max(0, MAX_HELD_SHARE * this.maxBytes - sizeBytes))
      return false
    const othersBytes = Math.max(0, this.maxBytes - sizeBytes)
    for (const state of ['finished', 'idle']) {
      for (const [key, entry] of this.#entries) {
        if (this.#sizeBytes <= othersBytes) return true
        if (entry.state === state) this.#remove(key, entry)
      }
    }
    return this.#sizeBytes <= othersBytes
  }

  #noteUse(key: string, entry: Entry): void {
    entry.usedAtMs = this.#clock.monotonicMs()
    this.#entries.delete(key)
    this.#entries.set(key, entry)
  }

  #setState(entry: Entry, state: Entry['state']): void {
    this.#count(entry, -1)
    entry.state = state
    this.#count(entry, 1)
  }

  #count({ sizeBytes, state, onEvicted }: Entry, sign: 1 | -1): void {
    if (state !== 'waiting') this.#sizeBytes += sign * sizeBytes
    if (onEvicted === undefined) return
    if (state === 'waiting') this.#plannedBytes += sign * sizeBytes
    else if (state === 'loading' || state === 'held') this.#heldBytes += sign * sizeBytes
  }

  #addCredit(bytes: number): void {
    if (bytes === 0) return
    this.#creditedAtMs = this.#clock.monotonicMs()
    this.#creditBytes = Math.max(-this.maxBytes, Math.min(this.maxBytes, this.#creditBytes + bytes))
  }

  #remove(key: string, entry: Entry): void {
    this.#entries.delete(key)
    this.#count(entry, -1)
    this.#addCredit(-entry.unreadBytes)
    entry.onEvicted?.()
  }
}
