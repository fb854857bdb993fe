/** The names that a request mentions more than once: admin requests are refused for these, as Kafka does it. */
export function duplicatesOf(names: Iterable<string>): ReadonlySet<string> {
  const seen = new Set<string>()
  const duplicates = new Set<string>()
  for (const name of names) {
    if (seen.has(name)) duplicates.add(name)
    else seen.add(name)
  }
  return duplicates
}

/** One item per key: the last, in the position of the first. */
export function distinctBy<T>(items: readonly T[], keyOf: (item: T) => unknown): T[] {
  return [...new Map(items.map((item) => [keyOf(item), item])).values()]
}

/** The values of all items with one key, each once. Repeating a resource in a request must not multiply the response. */
export function mergeBy<T, Key, Value>(
  items: readonly T[],
  entryOf: (item: T) => readonly [key: Key, values: Iterable<Value>],
): Map<Key, Set<Value>> {
  const merged = new Map<Key, Set<Value>>()
  for (const item of items) {
    const [key, values] = entryOf(item)
    const known = merged.get(key) ?? new Set<Value>()
    for (const value of values) known.add(value)
    merged.set(key, known)
  }
  return merged
}
