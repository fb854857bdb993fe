/**
 * The producers of one log, as rows in a few buffers: the garbage collector does not visit them, and an append allocates none.
 * Rows never move, so growth leaves no garbage either.
 */
import { systemRandom } from '../../../common/random.ts'
import { type ProducerIdentities, producerIdOfRow, ProducerStateEntry, ROW_BYTES } from './producer-state.ts'

/** Most logs have few producers, so the first pages are small. */
const FIRST_PAGE_ROWS = [2, 8, 24]
const MAX_PAGE_ROWS = 64
const EMPTY = -1
const DELETED = -2
/** Shared, since the first producer replaces it. */
const NO_SLOTS = new Int32Array(2).fill(EMPTY)
/** Clients choose the ids, and must not be able to make them collide. No result depends on it. */
const HASH_SEED = (systemRandom.next() * 2 ** 32) | 0
/** 2^32 over the golden ratio. */
const HASH_FACTOR = 0x9e3779b9

export class ProducerTable implements ProducerIdentities {
  /**
   * A hash table with linear probing, less than half full, of addresses: the number of a page times `MAX_PAGE_ROWS`, plus the row in
   * it. A `Map` takes three times the memory, on the heap.
   */
  #slots = NO_SLOTS
  readonly #pages: DataView[] = []
  #nextAddress = 0
  #size = 0
  #deletedRows = 0
  #identities: Map<number, object> | undefined

  get size(): number {
    return this.#size
  }

  get(producerId: number): ProducerStateEntry | undefined {
    const address = this.#addressOf(producerId)
    return address === EMPTY ? undefined : this.#entryAt(address)
  }

  getOrAdd(producerId: number): ProducerStateEntry {
    return this.get(producerId) ?? this.#add(producerId).reset(producerId)
  }

  /** In the order in which they were added. */
  *values(): Generator<ProducerStateEntry, undefined> {
    for (let address = 0; address < this.#nextAddress; address = addressAfter(address)) {
      const entry = this.#entryAt(address)
      if (this.#deletedRows === 0 || this.#addressOf(entry.producerId) === address) yield entry
    }
  }

  identityOf(producerId: number): object {
    const identity = this.#identities?.get(producerId) ?? {}
    this.#identities ??= new Map()
    this.#identities.set(producerId, identity)
    return identity
  }

  /** Its row is not used again, since an entry may still show it. */
  delete(producerId: number): void {
    this.#identities?.delete(producerId)
    const slot = this.#slotOf(producerId)
    if (this.#slots[slot] === EMPTY) return
    this.#slots[slot] = DELETED
    this.#size--
    this.#deletedRows++
  }

  /** This table, or a smaller copy once a third of its rows are deleted. */
  compacted(): ProducerTable {
    return this.#deletedRows > this.size / 2 ? this.filter(() => true) : this
  }

  /** A copy. */
  filter(isKept: (entry: ProducerStateEntry) => boolean): ProducerTable {
    const kept = new ProducerTable()
    for (const entry of this.values()) if (isKept(entry)) entry.copyTo(kept.#add(entry.producerId))
    kept.#identities = this.#identities
    return kept
  }

  #addressOf(producerId: number): number {
    return this.#slots[this.#slotOf(producerId)] as number
  }

  /** The producer's slot, or the empty one that it would get. */
  #slotOf(producerId: number): number {
    const mask = this.#slots.length - 1
    const hash = mix(mix(HASH_SEED ^ producerId) ^ (producerId / 2 ** 32))
    for (let slot = hash >>> Math.clz32(mask); ; slot = (slot + 1) & mask) {
      const address = this.#slots[slot] as number
      if (address === EMPTY || (address !== DELETED && this.#producerIdAt(address) === producerId)) return slot
    }
  }

  #producerIdAt(address: number): number {
    return producerIdOfRow(this.#pages[pageOf(address)] as DataView, positionOf(address))
  }

  #entryAt(address: number): ProducerStateEntry {
    return new ProducerStateEntry(this, this.#pages[pageOf(address)] as DataView, positionOf(address))
  }

  /** The caller fills the row before the next look-up. */
  #add(producerId: number): ProducerStateEntry {
    if (2 * (++this.#size + this.#deletedRows) >= this.#slots.length) this.#growSlots()
    const address = this.#nextAddress
    this.#pages[pageOf(address)] ??= new DataView(new ArrayBuffer(pageBytesAt(address)))
    this.#nextAddress = addressAfter(address)
    this.#slots[this.#slotOf(producerId)] = address
    return this.#entryAt(address)
  }

  #growSlots(): void {
    const old = this.#slots
    this.#slots = new Int32Array(2 * old.length).fill(EMPTY)
    for (const address of old) if (address >= 0) this.#slots[this.#slotOf(this.#producerIdAt(address))] = address
  }
}

function mix(bits: number): number {
  const product = Math.imul(bits ^ (bits >>> 16), HASH_FACTOR)
  return Math.imul(product ^ (product >>> 15), HASH_FACTOR)
}

function pageOf(address: number): number {
  return Math.floor(address / MAX_PAGE_ROWS)
}

function positionOf(address: number): number {
  return (address % MAX_PAGE_ROWS) * ROW_BYTES
}

function pageBytesAt(address: number): number {
  return (FIRST_PAGE_ROWS[pageOf(address)] ?? MAX_PAGE_ROWS) * ROW_BYTES
}

function addressAfter(address: number): number {
  return positionOf(address) + ROW_BYTES < pageBytesAt(address) ? address + 1 : (pageOf(address) + 1) * MAX_PAGE_ROWS
}
