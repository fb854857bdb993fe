/** The fewest items that must shrink to `shrunkSize` for all to fit into `maxSize`, so the largest. Pure. */
export function largestOver<T>(
  items: readonly T[],
  sizeOf: (item: T) => number,
  maxSize: number,
  shrunkSize = 0,
): Set<T> {
  const sized = items.map((item) => ({ item, size: sizeOf(item) }))
  let excess = sized.reduce((sum, { size }) => sum + size, -maxSize)
  const largest = new Set<T>()
  if (excess <= 0) return largest
  for (const { item, size } of sized.sort((a, b) => b.size - a.size)) {
    if (excess <= 0) break
    largest.add(item)
    excess -= size - shrunkSize
  }
  return largest
}

export function jsonBytes(value: unknown): number {
  return Buffer.byteLength(JSON.stringify(value))
}
