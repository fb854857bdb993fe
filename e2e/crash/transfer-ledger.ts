/** Checks the output of one TransferLoad.java: its own transfers, and everything that its live consumer read. */
import { isDeepStrictEqual } from 'node:util'

interface Entry {
  readonly partition: string
  readonly writer: string
  readonly sequence: number
  readonly amount: number
}

export class TransferLedger {
  readonly counts = { committing: 0, committed: 0, aborted: 0, abandoned: 0, failed: 0 }
  readonly #writer: string
  readonly #sequences = { committing: new Set<number>(), committed: new Set<number>() }
  readonly #reads = { live: [] as Entry[], final: [] as Entry[] }
  #groupOffset = -1

  constructor(writer: string) {
    this.#writer = writer
  }

  addLine(line: string): void {
    const [kind = '', first = '', writer = '', sequence, amount] = line.split(' ')
    if (kind === 'live' || kind === 'final') {
      this.#reads[kind].push({ partition: first, writer, sequence: Number(sequence), amount: Number(amount) })
    }
    if (kind === 'committing' || kind === 'committed') this.#sequences[kind].add(Number(first))
    if (kind === 'offset') this.#groupOffset = Number(first)
    if (kind in this.counts) this.counts[kind as keyof typeof this.counts]++
  }

  /** Returns the violations, once the program has ended. */
  check(): string[] {
    return [...this.#checkTransfers(), ...this.#checkLiveReads()].map((text) => `${this.#writer}: ${text}`)
  }

  *#checkTransfers(): Generator<string> {
    const own = this.#reads.final.filter(({ writer }) => writer === this.#writer)
    const transfers = Map.groupBy(own, ({ sequence }) => sequence)
    let last = -1
    for (const [sequence, entries] of transfers) {
      last = Math.max(last, sequence)
      if (!this.#sequences.committing.has(sequence)) yield `aborted transfer ${sequence} was read`
      const total = entries.reduce((sum, { amount }) => sum + amount, 0)
      if (entries.length !== 2 || total !== 0)
        yield `transfer ${sequence} has ${entries.length} records that total ${total}`
    }
    for (const sequence of this.#sequences.committed) {
      if (!transfers.has(sequence)) yield `committed transfer ${sequence} is missing`
    }
    if (this.#groupOffset !== last) yield `the group's offset is ${this.#groupOffset}, but the last transfer is ${last}`
  }

  /** What was read under load must be a prefix of each partition's final contents. */
  *#checkLiveReads(): Generator<string> {
    const final = Map.groupBy(this.#reads.final, ({ partition }) => partition)
    for (const [partition, live] of Map.groupBy(this.#reads.live, (entry) => entry.partition)) {
      const wrong = live.find((entry, index) => !isDeepStrictEqual(entry, final.get(partition)?.[index]))
      if (wrong !== undefined) yield `the live consumer diverged from the log at ${JSON.stringify(wrong)}`
    }
  }
}
