/** Values by topic (its name or its id) and partition, so that a look-up builds no key. */
export class PartitionMap<Value> {
  readonly #topics = new Map<string, Map<number, Value>>()
  #size = 0

  get size(): number {
    return this.#size
  }

  get(topic: string, partition: number): Value | undefined {
    return this.#topics.get(topic)?.get(partition)
  }

  /** For a partition that has no value yet. */
  add(topic: string, partition: number, value: Value): void {
    let partitions = this.#topics.get(topic)
    if (partitions === undefined) this.#topics.set(topic, (partitions = new Map<number, Value>()))
    partitions.set(partition, value)
    this.#size++
  }

  delete(topic: string, partition: number): void {
    const partitions = this.#topics.get(topic)
    if (partitions?.delete(partition) !== true) return
    this.#size--
    if (partitions.size === 0) this.#topics.delete(topic)
  }

  *values(): Generator<Value, void> {
    for (const partitions of this.#topics.values()) yield* partitions.values()
  }

  forEach(visit: (value: Value) => void): void {
    for (const partitions of this.#topics.values()) for (const value of partitions.values()) visit(value)
  }
}
