/** The ranges of producer ids. */

/** Ids from here on belong to producers of another cluster, and are never handed out (docs/design/mirroring.md, M3). */
export const FIRST_MIRRORED_PRODUCER_ID = 2 ** 52

/**
 * The higher of two producer ids, unless `candidate` is mirrored or so high that a client has made it up. The id counter skips past
 * the result, and must keep room below the mirrored ids.
 */
export function higherProducerId(highest: number, candidate: number): number {
  return candidate < FIRST_MIRRORED_PRODUCER_ID / 2 ? Math.max(highest, candidate) : highest
}
