/**
 * The partitions of a fetch session, or of one request without a session, and which of them may have news. The work of a
 * fetch follows from what changed, not from how many partitions there are.
 *
 * A partition is marked when a request names it, and when its replica here changes: data, high watermark, leadership. A pass
 * reads the marked ones, in order. A mark goes only when the reader has been told all that there is, so the first response
 * lists every partition. What changes without a mark (retention, ACLs, the silence of followers) is found by marking all
 * partitions now and then, which also keeps a follower from seeming silent on idle ones.
 */
import { ErrorCode } from '../../protocol/error-codes.ts'
import type { ClientSignal } from './client-signal.ts'
import type { FetchPartitionResult } from './fetch-result.ts'
import type { Partition, ReadWaiter } from '../partition.ts'
import { PartitionMap } from './partition-map.ts'

/** The fetch that waits for a source. */
export interface SourceWaiter {
  partitionChanged(wanted: FetchPartition): void
  /** No change will be reported any more. */
  sourceClosed(): void
}

/** What a reader asks of one partition, and what it was told. */
export class FetchPartition implements ReadWaiter {
  readonly source: FetchSource
  /** Undefined where requests name topics: whatever topic has the name now. */
  readonly topicId: string | undefined
  /** Undefined while the topic id is unknown. */
  topicName: string | undefined
  readonly partition: number
  fetchOffset = 0
  maxBytes = 0
  /** -1: the client does not say. */
  currentLeaderEpoch = -1
  /** Epoch of the last record that the reader has; -1: none (KIP-595 truncation by diverging epoch). */
  lastFetchedEpoch = -1
  /** Where the log of a follower begins that fetches; -1 from a client. */
  followerLogStartOffset = -1
  /** The high watermark that the reader was told last; -1: none. */
  highWatermark = -1
  /** Where the log began when the reader was told last; -1: never. */
  logStartOffset = -1
  /** The replica that is watched. */
  replica: Partition | undefined
  /** The last pass found the reader at the end, and nothing has changed since. */
  isAtEnd = false
  /** The last pass found no record from the fetch offset up to here; -1: it met no such gap. */
  gapEndOffset = -1

  constructor(source: FetchSource, topic: string, partition: number) {
    this.source = source
    this.topicId = source.usesTopicIds ? topic : undefined
    this.topicName = source.usesTopicIds ? undefined : topic
    this.partition = partition
  }

  partitionChanged(): void {
    this.source.changed(this)
  }
}

export class FetchSource {
  /** Whether topics are named by id (Fetch 13 and later). */
  readonly usesTopicIds: boolean
  /** The largest limit that a request has set for one partition. */
  maxPartitionBytes = 0
  readonly #partitions = new PartitionMap<FetchPartition>()
  readonly #marked = new Set<FetchPartition>()
  /** Replicas are watched while there is one. */
  #signal: ClientSignal | undefined
  #followerId: number | undefined
  #waiter: SourceWaiter | undefined
  #allMarkedMs = -Infinity

  constructor(usesTopicIds: boolean) {
    this.usesTopicIds = usesTopicIds
  }

  get size(): number {
    return this.#partitions.size
  }

  get marked(): ReadonlySet<FetchPartition> {
    return this.#marked
  }

  /** A request names a partition; the caller fills in what it asks. */
  name(topic: string, partition: number): FetchPartition {
    let wanted = this.#partitions.get(topic, partition)
    if (wanted === undefined)
      this.#partitions.add(topic, partition, (wanted = new FetchPartition(this, topic, partition)))
    this.#mark(wanted)
    return wanted
  }

  forget(topic: string, partition: number): void {
    const wanted = this.#partitions.get(topic, partition)
    if (wanted === undefined) return
    this.#partitions.delete(topic, partition)
    this.#marked.delete(wanted)
    unwatch(wanted)
  }

  /** A request came over this connection, from a follower or (undefined) a client. The source is open until that closes. */
  open(signal: ClientSignal, followerId: number | undefined): void {
    this.#followerId = followerId
    if (signal === this.#signal) return
    this.close()
    this.#signal = signal
    signal.onClose(this.close)
  }

  isOpenFor(signal: ClientSignal): boolean {
    return signal === this.#signal
  }

  /** Watches no replica any more; the next pass, if there is one, reads all. */
  readonly close = (): void => {
    if (this.#signal === undefined) return
    this.#signal.offClose(this.close)
    this.#signal = undefined
    this.#partitions.forEach(unwatch)
    this.#allMarkedMs = -Infinity
    this.#waiter?.sourceClosed()
  }

  /** One fetch waits at a time, since a connection has one under way. */
  setWaiter(waiter: SourceWaiter | undefined): void {
    this.#waiter = waiter
  }

  /** What the next pass reads: all partitions, if that was last so `allEveryMs` ago. */
  next(nowMs: number, allEveryMs: number): FetchPartition[] {
    if (nowMs - this.#allMarkedMs >= allEveryMs) {
      if (this.#marked.size < this.size) this.#partitions.forEach((wanted) => this.#mark(wanted))
      this.#allMarkedMs = nowMs
    }
    return [...this.#marked]
  }

  /** A pass is about to read from this replica, or has found none. */
  reading(wanted: FetchPartition, replica: Partition | undefined): void {
    wanted.isAtEnd = false
    wanted.gapEndOffset = -1
    if (replica === wanted.replica) return
    unwatch(wanted)
    // While a pass was at the disk, the source may have closed or forgotten the partition.
    if (this.#signal === undefined || !this.#marked.has(wanted)) return
    wanted.replica = replica
    replica?.addReader(wanted, this.#followerId !== undefined)
  }

  changed(wanted: FetchPartition): void {
    this.#mark(wanted)
    this.#waiter?.partitionChanged(wanted)
  }

  /** The result of a pass is not sent, because the fetch waits. */
  withhold(wanted: FetchPartition, result: FetchPartitionResult): void {
    if (!isNews(wanted, result)) this.#unmarkIfIdle(wanted)
  }

  /** The result of a pass is sent. Returns whether it has anything that the reader doesn't know. */
  tell(wanted: FetchPartition, result: FetchPartitionResult): boolean {
    const hasNews = isNews(wanted, result)
    const isFailed = result.errorCode !== ErrorCode.NONE
    // After an error everything is told again.
    wanted.highWatermark = isFailed ? -1 : result.highWatermark
    wanted.logStartOffset = result.logStartOffset
    // Who gave data goes to the end of the line, so that no partition starves behind a busy one.
    if (result.sizeBytes > 0 && this.#marked.delete(wanted)) this.#marked.add(wanted)
    else if (!isFailed) this.#unmarkIfIdle(wanted)
    return hasNews
  }

  #mark(wanted: FetchPartition): void {
    wanted.isAtEnd = false
    this.#marked.add(wanted)
  }

  #unmarkIfIdle(wanted: FetchPartition): void {
    const { replica } = wanted
    if (!wanted.isAtEnd || replica === undefined) return
    // Any fetch may take a follower into the ISR, and any wait may send a consumer away from a deserted leader (R22a).
    const isIdle = this.#followerId === undefined ? !replica.isDeserted : replica.entry.isr.includes(this.#followerId)
    if (isIdle) this.#marked.delete(wanted)
  }
}

function unwatch(wanted: FetchPartition): void {
  wanted.replica?.removeReader(wanted)
  wanted.replica = undefined
}

function isNews({ highWatermark, logStartOffset }: FetchPartition, result: FetchPartitionResult): boolean {
  return (
    result.errorCode !== ErrorCode.NONE ||
    result.sizeBytes > 0 ||
    result.divergingEpoch !== undefined ||
    result.preferredReadReplica >= 0 ||
    result.highWatermark !== highWatermark ||
    result.logStartOffset !== logStartOffset
  )
}
