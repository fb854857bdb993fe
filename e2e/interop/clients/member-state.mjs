// What the JavaScript clients share as members of consumer groups: the events that e2e/interop/group-members.ts
// describes, and how far the member has come.
import { tell } from './worker.mjs'

const keyOf = ({ topic, partition }) => `${topic} ${partition}`
const pairs = (partitions) => partitions.map(({ topic, partition }) => [topic, partition])

export class MemberState {
  /** Partitions that the member has, by key. */
  #assigned = new Map()
  /** The offset after the last record that was told, by key. */
  #positions = new Map()

  /** `partitions`: those that came. */
  assigned(partitions) {
    for (const one of partitions) this.#assigned.set(keyOf(one), one)
    tell({ event: 'assigned', partitions: pairs(partitions) })
  }

  /** `partitions`: those that went. */
  revoked(partitions) {
    for (const one of partitions) this.#positions.delete(keyOf(one))
    this.#release(partitions)
  }

  #release(partitions) {
    for (const one of partitions) this.#assigned.delete(keyOf(one))
    tell({ event: 'revoked', partitions: pairs(partitions) })
  }

  /** For a client that gives everything up in each rebalance. */
  replaceAll(partitions) {
    this.revoked([...this.#assigned.values()])
    this.assigned(partitions)
  }

  /**
   * For a client that tells only what it has: the difference, if there is one. A position outlasts its partition until the
   * next commit, because @platformatic/kafka resumes from it if the partition returns without a committed offset.
   */
  replaceChanged(partitions) {
    const next = new Set(partitions.map(keyOf))
    const gone = [...this.#assigned.values()].filter((one) => !next.has(keyOf(one)))
    const come = partitions.filter((one) => !this.#assigned.has(keyOf(one)))
    if (gone.length > 0) this.#release(gone)
    if (come.length > 0) this.assigned(come)
  }

  record(topic, partition, offset) {
    const key = keyOf({ topic, partition })
    if (this.#assigned.has(key)) this.#positions.set(key, { topic, partition, offset: offset + 1 })
    tell({ event: 'record', at: [topic, partition, offset] })
  }

  /** `{ topic, partition, offset }` to commit. */
  positions() {
    for (const key of this.#positions.keys()) if (!this.#assigned.has(key)) this.#positions.delete(key)
    return [...this.#positions.values()]
  }

  error(kafka, error) {
    tell({ event: 'error', kafka, message: String(error?.message ?? error) })
  }
}

/** How `commit` answers. */
export const triples = (positions) => positions.map(({ topic, partition, offset }) => [topic, partition, offset])
