/** One partition as an untiered log without retention would hold it: every committed batch that was seen, wherever. */
import { readEndTransactionMarker } from '../../broker/protocol/records/control-record.ts'
import * as recordBatch from '../../broker/protocol/records/record-batch.ts'
import { NO_TXN } from '../../broker/storage/producer/producer-state.ts'

export interface ReferenceBatch {
  readonly bytes: Buffer
  readonly baseOffset: number
  readonly endOffset: number
  readonly producerId: number
  readonly kind: 'plain' | 'transactional' | 'COMMIT' | 'ABORT'
}

export interface ReferenceProducer {
  /** Its last batch or marker. */
  last: ReferenceBatch
  /** NO_TXN while no transaction is open. */
  txnFirstOffset: number
}

export class ReferenceLog {
  /** Ascending. Batches that were deleted before anybody saw them leave gaps. */
  readonly #batches: ReferenceBatch[] = []

  get endOffset(): number {
    return this.#batches.at(-1)?.endOffset ?? 0
  }

  /** Returns the offset of the first batch that differs from what was seen before, if there is one. */
  add(buffer: Buffer): number | undefined {
    for (const position of recordBatch.batchPositions(buffer)) {
      const bytes = buffer.subarray(position, position + recordBatch.sizeInBytes(buffer, position))
      const baseOffset = recordBatch.baseOffset(bytes, 0)
      const index = this.#batches.findLastIndex(({ endOffset }) => endOffset <= baseOffset) + 1
      const known = this.#batches[index]
      if (known === undefined || known.baseOffset >= recordBatch.nextOffset(bytes, 0)) {
        this.#batches.splice(index, 0, describe(Buffer.from(bytes)))
      } else if (!known.bytes.equals(bytes)) return baseOffset
    }
    return undefined
  }

  truncateTo(offset: number): void {
    while (this.endOffset > offset) this.#batches.pop()
  }

  /** The batches that overlap the range. */
  between(startOffset: number, endOffset: number): ReferenceBatch[] {
    return this.#batches.filter((batch) => batch.endOffset > startOffset && batch.baseOffset < endOffset)
  }

  /** By id, what the range tells of producers. Undefined if part of it was not seen. */
  producers(startOffset: number, endOffset: number): Map<number, ReferenceProducer> | undefined {
    const producers = new Map<number, ReferenceProducer>()
    let offset = startOffset
    for (const batch of this.between(startOffset, endOffset)) {
      if (batch.baseOffset > offset) return undefined
      offset = batch.endOffset
      if (batch.producerId === recordBatch.NO_PRODUCER_ID) continue
      const openAt = producers.get(batch.producerId)?.txnFirstOffset ?? NO_TXN
      const txnFirstOffset = batch.kind !== 'transactional' ? NO_TXN : openAt === NO_TXN ? batch.baseOffset : openAt
      producers.set(batch.producerId, { last: batch, txnFirstOffset })
    }
    return offset === endOffset ? producers : undefined
  }
}

function describe(bytes: Buffer): ReferenceBatch {
  const marker = recordBatch.isControlBatch(bytes, 0) ? readEndTransactionMarker(bytes, 0)?.marker.type : undefined
  return {
    bytes,
    baseOffset: recordBatch.baseOffset(bytes, 0),
    endOffset: recordBatch.nextOffset(bytes, 0),
    producerId: recordBatch.producerId(bytes, 0),
    kind: marker ?? (recordBatch.isTransactional(bytes, 0) ? 'transactional' : 'plain'),
  }
}
