import { add, count } from '../placement.ts'

/**
 * How many replicas, or leaders, of some partitions each broker has. They count as spread while every peer is within a third of the
 * mean, rounded outwards. That band is the room in which load is balanced.
 */
export class Tally {
  readonly #counts = new Map<number, number>()
  readonly #peers: ReadonlySet<number>
  readonly #slack: number
  #onPeers = 0

  /** `slack` widens the band on both sides. */
  constructor(peers: ReadonlySet<number>, slack: number) {
    this.#peers = peers
    this.#slack = slack
  }

  of({ brokerId }: { readonly brokerId: number }): number {
    return count(this.#counts, brokerId)
  }

  add(brokerId: number, change: number): void {
    add(this.#counts, brokerId, change)
    if (this.#peers.has(brokerId)) this.#onPeers += change
  }

  get mean(): number {
    return this.#onPeers / this.#peers.size
  }

  get highest(): number {
    return Math.max(0, ...this.#counts.values())
  }

  get lowerBound(): number {
    return Math.floor((this.mean * 2) / 3) - this.#slack
  }

  get upperBound(): number {
    return Math.max(2, Math.ceil((this.mean * 4) / 3)) + this.#slack
  }

  get isSkewed(): boolean {
    const { lowerBound } = this
    return (
      this.highest > this.upperBound ||
      (lowerBound > 0 && this.#peers.values().some((id) => count(this.#counts, id) < lowerBound))
    )
  }

  /** Whether one can pass between the brokers without taking them, together, further out of the band. */
  allows(from: { readonly brokerId: number }, to: { readonly brokerId: number }): boolean {
    return this.of(from) > this.of(to) || (this.of(from) > this.lowerBound && this.of(to) < this.upperBound)
  }
}
