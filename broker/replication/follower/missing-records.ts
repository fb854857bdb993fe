/**
 * What a follower with missing segments does (docs/design/storage.md, J10). Pure. It sends two probes, neither of which can take it
 * into the ISR, and empties its log only after both:
 *
 * 1. A fetch beyond any end. The leader tells where its log begins, and whether it has all that is committed here (R19).
 * 2. A fetch of the first missing offset. The leader's files may be gone too, which it notices only at its next start.
 */
import { ErrorCode } from '../../protocol/error-codes.ts'
import type { FetchResponse } from '../../protocol/messages/01-fetch.ts'
import type { OffsetRange } from '../../storage/log/log-parts.ts'
import { truncationFor, type FollowerLog, type Truncation } from './follower-truncation.ts'

export const FIRST_PROBE_OFFSET = Number.MAX_SAFE_INTEGER

type Step =
  | Truncation
  | { readonly kind: 'accept' }
  | { readonly kind: 'retry' }
  | { readonly kind: 'probe'; readonly offset: number }

export function stepAfterProbe(
  log: FollowerLog,
  missing: OffsetRange,
  probeOffset: number,
  {
    errorCode,
    divergingEpoch,
    logStartOffset,
    highWatermark,
  }: FetchResponse['responses'][number]['partitions'][number],
  isUnclean: boolean,
): Step {
  if (logStartOffset >= missing.endOffset) return { kind: 'accept' }
  const rebuild = { kind: 'cut', offset: logStartOffset, isFull: true } as const
  const isFirst = probeOffset === FIRST_PROBE_OFFSET
  const expectedError = isFirst ? ErrorCode.OFFSET_OUT_OF_RANGE : ErrorCode.OFFSET_MOVED_TO_TIERED_STORAGE
  if (errorCode !== ErrorCode.NONE && errorCode !== expectedError) return { kind: 'retry' }
  if (!isFirst) return rebuild
  const truncation = truncationFor(log, divergingEpoch, logStartOffset, isUnclean)
  if (truncation.kind === 'regressed') return truncation
  const offset = Math.max(missing.startOffset, logStartOffset)
  // At the high watermark, the fetch would count as caught up.
  return offset < highWatermark ? { kind: 'probe', offset } : rebuild
}
