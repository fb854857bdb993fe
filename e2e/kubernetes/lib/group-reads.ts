/** What the only member of a consumer group has read and committed, as `GroupReader.java` prints it, and what is wrong with that. */
import { partitionName } from '../../crash/ledger.ts'

export class GroupReads {
  readonly #group: string
  /** By partition: the offsets after what was read, and after what was committed. */
  readonly #read = new Map<string, number>()
  readonly #committed = new Map<string, number>()
  readonly violations: string[] = []

  constructor(group: string, lines: readonly string[] = []) {
    this.#group = group
    for (const line of lines) this.add(line)
  }

  add(line: string): void {
    const [kind, topic = '', partition = '', from, to] = line.split(' ')
    if (kind === 'c') this.#committed.set(partitionName(topic, partition), Number(from))
    else if (kind === 'r') this.#take(partitionName(topic, partition), Number(from), Number(to))
  }

  committed(partition: string): number {
    return this.#committed.get(partition) ?? 0
  }

  /** Records may come again after a rebalance, as far as they were not committed; none may be left out. */
  #take(partition: string, from: number, to: number): void {
    const read = this.#read.get(partition) ?? 0
    const committed = this.committed(partition)
    if (from > read) this.#note(`was not given the records ${read} to ${from - 1} of ${partition}`)
    if (from < committed) this.#note(`had committed offset ${committed} of ${partition}, and was sent back to ${from}`)
    this.#read.set(partition, Math.max(read, to))
  }

  #note(text: string): void {
    this.violations.push(`the group '${this.#group}' ${text}`)
  }
}
