/**
 * Decides whether a log bypasses the journal, and writes and fsyncs its own segment (docs/design/storage.md). Pure. The writer
 * and the journal are passed as they are, so a decision allocates nothing.
 */

export const BYPASS_REASONS = [
  'flush_policy',
  'new_segment',
  'disabled',
  'low_space',
  'not_started',
  'revocation',
  'write_backlog',
  'large_write',
] as const
export type BypassReason = (typeof BYPASS_REASONS)[number]

export interface LogFacts {
  /** The log's flushing is relaxed, and a write of its own is cheap or due. */
  readonly prefersSegment: boolean
  /** The segment of the latest append has a durable directory entry. */
  readonly isSegmentDurable: boolean
  /** Bytes of the pending appends; 0 while they have to wait for a flush of the segment. */
  readonly readyBytes: number
}

export interface JournalFacts {
  readonly status: 'running' | 'disabled' | 'low_space' | 'not_started'
  /** Frames wait for the fsyncs that retire the other file. */
  readonly isAheadOfRetirement: boolean
  readonly hasRevocations: boolean
  readonly hasWriteBacklog: boolean
}

/** Writing this much of one log twice costs more than an fsync. */
const LARGE_WRITE_BYTES = 256 * 1024

/** Asked for each append, and again for a log's pending appends when a frame is committed. Undefined: use the journal. */
export function bypassReason(at: 'append' | 'commit', log: LogFacts, journal: JournalFacts): BypassReason | undefined {
  if (at === 'append' && log.prefersSegment) return 'flush_policy'
  if (at === 'append' && !log.isSegmentDurable) return 'new_segment'
  if (journal.status !== 'running') return journal.status
  if (at === 'append') return undefined
  // A revocation does not wait, and its frame must not take the waiting appends along.
  if (journal.isAheadOfRetirement && journal.hasRevocations) return 'revocation'
  if (!journal.isAheadOfRetirement && journal.hasWriteBacklog) return 'write_backlog'
  return log.readyBytes >= LARGE_WRITE_BYTES ? 'large_write' : undefined
}
