/** Finds the batches of a log on a simulated disk, and flips their bits. */
import * as recordBatch from '../../broker/protocol/records/record-batch.ts'
import type { UnifiedLog } from '../../broker/storage/log/unified-log.ts'
import type { LogSegment } from '../../broker/storage/segment/log-segment.ts'
import type { BrokerNode } from '../broker-node.ts'

export const NAMES_DAMAGE = 'the broker names the damage'

/** The last, least significant byte of each field. */
export const BASE_OFFSET_BYTE = 7
export const LEADER_EPOCH_BYTE = 15

export interface StoredBatch {
  readonly path: string
  readonly position: number
  readonly offset: number
  readonly bytes: Buffer
}

/** The fsynced batches of a segment that is still intact. */
export function storedBatches({ disk }: BrokerNode, { file: { path }, durableBytes }: LogSegment): StoredBatch[] {
  const content = (disk.peek(path) ?? Buffer.alloc(0)).subarray(0, durableBytes)
  return [...recordBatch.batchPositions(content)].map((position) => {
    const bytes = content.subarray(position, position + recordBatch.sizeInBytes(content, position))
    return { path, position, offset: recordBatch.baseOffset(bytes, 0), bytes }
  })
}

export function batchesOfLog(node: BrokerNode, log: UnifiedLog | undefined): StoredBatch[] {
  return log?.segments().flatMap((segment) => storedBatches(node, segment)) ?? []
}

export function flip({ disk }: BrokerNode, { path, position }: StoredBatch, byte: number, mask: number): void {
  disk.flip(path, position + byte, mask)
}

export function isNamed({ broker }: BrokerNode, { path, position }: StoredBatch): boolean {
  return (
    broker?.logs.damagedSegments.some((each) => each.segment.file.path === path && each.position === position) === true
  )
}
