/**
 * Which brokers fail together: those of a rack, and those of a node. Every planner that chooses a broker for a replica compares
 * brokers by {@link FailureDomains.crowding}, so racks come first, then nodes. Pure.
 */
export interface LocatedBroker {
  readonly brokerId: number
  /** Brokers without one count as one rack. */
  readonly rack: string | undefined
  /** A broker without one counts as alone on its node. */
  readonly node?: string | undefined
}

/** How many other replicas of a partition are in each failure domain of a broker, the widest domain first. */
export type Crowding = readonly [inRack: number, onNode: number]

export class FailureDomains {
  readonly #brokers: ReadonlyMap<number, LocatedBroker>

  constructor(brokers: readonly LocatedBroker[]) {
    this.#brokers = new Map(brokers.map((broker) => [broker.brokerId, broker]))
  }

  /** `replicas` may include the broker itself, which is not counted. */
  crowding(brokerId: number, replicas: readonly number[]): Crowding {
    const { rack, node } = this.#brokers.get(brokerId) ?? {}
    let inRack = 0
    let onNode = 0
    for (const id of replicas) {
      if (id === brokerId) continue
      const other = this.#brokers.get(id)
      if (other?.rack === rack) inRack++
      if (node !== undefined && other?.node === node) onNode++
    }
    return [inRack, onNode]
  }

  /** How the crowding of a replica changes when it moves. Negative is better. */
  change(replicas: readonly number[], from: number, to: number): Crowding {
    const others = replicas.filter((id) => id !== from)
    const [before, after] = [this.crowding(from, others), this.crowding(to, others)]
    return [after[0] - before[0], after[1] - before[1]]
  }

  sharesNode(brokerId: number, replicas: readonly number[]): boolean {
    return this.crowding(brokerId, replicas)[1] > 0
  }

  /** Whether any two brokers run on one node. */
  hasSharedNode(): boolean {
    const all = [...this.#brokers.keys()]
    return all.some((brokerId) => this.sharesNode(brokerId, all))
  }

  /** The candidates on which the replica of `from` would share its node with fewer replicas, and its rack with no more. */
  freerBrokers(replicas: readonly number[], from: number, candidates: readonly number[]): number[] {
    if (!this.sharesNode(from, replicas)) return []
    return candidates.filter((to) => {
      const [inRack, onNode] = this.change(replicas, from, to)
      return inRack <= 0 && onNode < 0 && !replicas.includes(to)
    })
  }
}
