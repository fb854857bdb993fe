import pLimit from 'p-limit'

/** Runs `work` when all earlier work has ended, in a later turn of the event loop. */
export type TurnQueue = <T>(work: () => T | Promise<T>) => Promise<T>

/**
 * For work that takes tens of milliseconds. Without a queue, a hundred clients that ask at once would share one turn, and
 * hold their results in memory together.
 */
export function createTurnQueue(): TurnQueue {
  const limit = pLimit(1)
  return (work) =>
    limit(async () => {
      await new Promise(setImmediate)
      return await work()
    })
}
