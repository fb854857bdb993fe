/**
 * Flow control holds producers back for followers that make progress, never for one that has stopped: with acks=0 or 1 they did
 * not ask for that. A follower that holds a high watermark back for {@link STALL_MS} is stalled, and no partition waits for it until
 * it moves again.
 */
import type { Partition } from '../partition.ts'

export const STALL_MS = 3000

export class FollowerStalls {
  /** By broker id: where each stalled follower stopped. */
  readonly #stalls = new Map<number, { readonly partition: Partition; readonly offset: number }>()

  /** Whether the partition's high watermark is worth waiting for. */
  isMoving(partition: Partition): boolean {
    return !partition.isUnderMinIsr && !partition.entry.isr.some(this.#isStalled)
  }

  /** The partition's high watermark has stood still for {@link STALL_MS}. */
  record(partition: Partition): void {
    const { isr, leader } = partition.entry
    for (const brokerId of isr) {
      const offset = partition.followerOffset(brokerId)
      if (brokerId !== leader && offset <= partition.highWatermark) this.#stalls.set(brokerId, { partition, offset })
    }
  }

  readonly #isStalled = (brokerId: number): boolean => {
    const stall = this.#stalls.get(brokerId)
    if (stall === undefined) return false
    const { partition, offset } = stall
    if (partition.isLeader && partition.entry.isr.includes(brokerId) && partition.followerOffset(brokerId) === offset)
      return true
    this.#stalls.delete(brokerId)
    return false
  }
}
