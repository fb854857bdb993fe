/** How long a producer counts as idle after a load, and which idle ones may be forgotten early. */
import { NO_TXN, type ProducerStateEntry } from './producer-state.ts'
import type { ProducerTable } from './producer-table.ts'

/** The grace period is a twelfth of the expiry, up to this: several times a client's default delivery timeout. */
const MAX_GRACE_MS = 15 * 60 * 1000
/** A write that awaits its coordinator's confirmation relies on the producer's last marker (T6). */
const MIN_MARKER_AGE_SECONDS = 60

/** By its last timestamp. One in the future is as doubtful as one in the past, and must not keep it through every restart. */
export function idleSeconds(
  { lastTimestamp, currentTxnFirstOffset }: ProducerStateEntry,
  wallMs: number,
  producerIdExpirationMs: number,
): number {
  if (currentTxnFirstOffset !== NO_TXN) return 0
  const graceMs = Math.min(producerIdExpirationMs / 12, MAX_GRACE_MS)
  return Math.floor(Math.min(Math.abs(wallMs - lastTimestamp), producerIdExpirationMs - graceMs) / 1000)
}

export function* evictable(producers: ProducerTable, nowSeconds: number): Generator<ProducerStateEntry> {
  const newest = nowSeconds - MIN_MARKER_AGE_SECONDS
  for (const entry of producers.values()) {
    if (entry.currentTxnFirstOffset === NO_TXN && (entry.coordinatorEpoch < 0 || entry.lastAppendSeconds <= newest))
      yield entry
  }
}
