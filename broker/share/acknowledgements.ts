/** A member's acknowledgements for one partition, as ShareFetch and ShareAcknowledge carry them. */
import { ErrorCode, KafkaError } from '../protocol/error-codes.ts'

export const AcknowledgeType = { Gap: 0, Accept: 1, Release: 2, Reject: 3, Renew: 4 } as const

export interface OffsetRange {
  readonly firstOffset: number
  /** Inclusive. */
  readonly lastOffset: number
}

export interface AcknowledgementBatch extends OffsetRange {
  /** One for the range, or one per offset. */
  readonly acknowledgeTypes: readonly number[]
}

export interface Acknowledgement extends OffsetRange {
  readonly type: number
}

/** Ascending ranges of one type each. Throws {@link KafkaError} (Q7). */
export function parseAcknowledgements(batches: readonly AcknowledgementBatch[], mayRenew: boolean): Acknowledgement[] {
  const maxType = mayRenew ? AcknowledgeType.Renew : AcknowledgeType.Reject
  const parsed: Acknowledgement[] = []
  let previousOffset = -1
  for (const { firstOffset, lastOffset, acknowledgeTypes: types } of batches) {
    const isOrdered = previousOffset <= firstOffset && firstOffset <= lastOffset
    const hasTypes = types.length === 1 || types.length === lastOffset - firstOffset + 1
    if (!isOrdered || !hasTypes || types.some((type) => type < 0 || type > maxType))
      throw new KafkaError(
        ErrorCode.INVALID_REQUEST,
        'Acknowledgement batches must ascend, and have one valid type or one for each offset. RENEW needs isRenewAck.',
      )
    // Kafka has this error for ranges that share just one offset.
    if (parsed.length > 0 && firstOffset === previousOffset)
      throw new KafkaError(ErrorCode.INVALID_RECORD_STATE, `Offset ${firstOffset} is acknowledged twice.`)
    let start = 0
    for (const [index, type] of types.entries()) {
      const next = types[index + 1]
      if (next === type) continue
      const endOffset = next === undefined ? lastOffset : firstOffset + index
      parsed.push({ firstOffset: firstOffset + start, lastOffset: endOffset, type })
      start = index + 1
    }
    previousOffset = lastOffset
  }
  return parsed
}

export function sizeOf({ firstOffset, lastOffset }: OffsetRange): number {
  return lastOffset - firstOffset + 1
}
