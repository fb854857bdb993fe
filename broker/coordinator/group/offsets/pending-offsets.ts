/**
 * The offsets that open transactions have written to one shard. Of several commits for a partition the latest in the log
 * wins, whatever the order of their markers, because that is the record that compaction keeps (T13).
 */
import type { GroupRecordOf } from '../records/group-record.ts'
import { GroupOffsets, type CommittedOffset } from './group-offsets.ts'

type OffsetKey = GroupRecordOf<'OffsetCommit'>['key']

export interface PendingOffset {
  readonly producerId: number
  readonly key: OffsetKey
  readonly value: CommittedOffset
  /** A later record for the partition is committed. */
  isSuperseded: boolean
}

export class PendingOffsets {
  /** In log order; at most one per producer. */
  readonly byPartition = new GroupOffsets<readonly PendingOffset[]>()
  readonly #byProducer = new Map<number, Set<PendingOffset>>()

  add(producerId: number, key: OffsetKey, value: CommittedOffset): void {
    const previous = this.#of(key).find((each) => each.producerId === producerId)
    if (previous !== undefined) this.#drop(previous)
    const pending = { producerId, key, value, isSuperseded: false }
    this.byPartition.put(key.group, key.topic, key.partition, [...this.#of(key), pending])
    this.#byProducer.set(producerId, (this.#byProducer.get(producerId) ?? new Set<PendingOffset>()).add(pending))
  }

  /** An offset was committed outside of a transaction. */
  supersede(key: OffsetKey): void {
    if (this.#byProducer.size > 0) for (const pending of this.#of(key)) pending.isSuperseded = true
  }

  remove(key: OffsetKey): void {
    for (const pending of this.#of(key)) this.#drop(pending)
  }

  /** Ends a producer's transaction. Returns the offsets that take effect. */
  complete(producerId: number, isCommit: boolean): PendingOffset[] {
    const completed = [...(this.#byProducer.get(producerId) ?? [])]
    for (const pending of completed) {
      const all = this.#of(pending.key)
      if (isCommit) for (const earlier of all.slice(0, all.indexOf(pending))) earlier.isSuperseded = true
      this.#drop(pending)
    }
    return isCommit ? completed.filter((pending) => !pending.isSuperseded) : []
  }

  #of({ group, topic, partition }: OffsetKey): readonly PendingOffset[] {
    return this.byPartition.get(group, topic, partition) ?? []
  }

  #drop(pending: PendingOffset): void {
    const { key, producerId } = pending
    const rest = this.#of(key).filter((each) => each !== pending)
    if (rest.length > 0) this.byPartition.put(key.group, key.topic, key.partition, rest)
    else this.byPartition.remove(key.group, key.topic, key.partition)
    const ofProducer = this.#byProducer.get(producerId)
    ofProducer?.delete(pending)
    if (ofProducer?.size === 0) this.#byProducer.delete(producerId)
  }
}
