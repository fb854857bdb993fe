/** For requests that name many things: each is asked for by itself, and others are served in between. */

/** So many take a few milliseconds at most. */
const ITEMS_PER_TURN = 200

/** Maps some of the items in each turn of the event loop. The results are in the order of the items. */
export async function mapInTurns<T, R>(items: readonly T[], map: (item: T) => R | Promise<R>): Promise<R[]> {
  const results: R[] = []
  for (let start = 0; start < items.length; start += ITEMS_PER_TURN) {
    if (start > 0) await new Promise(setImmediate)
    results.push(
      ...(await Promise.all(items.slice(start, start + ITEMS_PER_TURN).map(async (item) => await map(item)))),
    )
  }
  return results
}
