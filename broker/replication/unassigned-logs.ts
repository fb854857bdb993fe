/**
 * Decides what happens to a log that is not assigned to this broker.
 *
 * What no entry names any more is stopped at once. Its directory stays in place until a deletion record orders otherwise
 * (`lifecycle/data-reclaimer.ts`), and is set aside only when another topic needs its name. A replica that was moved to other brokers is
 * deleted once a consistent read says that they hold all without it; and, unless it was seen on its way, once their leader says so
 * too, since the metadata may be older than the replica.
 */
import type { Logger } from '../../common/logger.ts'
import type { Timers } from '../../common/timers.ts'
import { effectiveMinIsr } from '../../crds/rules/in-sync-replicas.ts'
import type { PartitionEntry } from '../../crds/types/partition-slice.ts'
import { StoreError } from '../../store/resource-store.ts'
import type { MetadataCache } from '../metadata/metadata-cache.ts'
import type { LogManager } from '../storage/log-manager.ts'
import type { UnifiedLog } from '../storage/log/unified-log.ts'

export interface UnassignedLogsDependencies {
  readonly brokerId: number
  readonly metadata: MetadataCache
  readonly logs: LogManager
  readonly timers: Timers
  readonly logger: Logger
  /** An entry as the store has it now: a consistent read. Errors: StoreError. */
  readonly readEntry: (key: string) => Promise<PartitionEntry | undefined>
  /** Where an epoch ends in the log of a partition's leader, -1 where that knows no such epoch; undefined without an answer. */
  readonly askEpochEnd: (topicName: string, partition: number, leaderEpoch: number) => Promise<number | undefined>
}

/** What {@link UnassignedLogs} needs from the replica manager. */
interface ReplicaHost {
  isStarted(): boolean
  isClosed(): boolean
  /** Applies the newest entry of a key again. */
  reapply(key: string): void
}

/** When a replica that may not be deleted yet is looked at again. */
const REMOVAL_RETRY_MS = 5000

export class UnassignedLogs {
  readonly #dependencies: UnassignedLogsDependencies
  readonly #host: ReplicaHost
  /** Keys of replicas that were on their way from here, or to here, when an entry came that does not name this broker any more. */
  readonly #movedAway = new Set<string>()

  constructor(dependencies: UnassignedLogsDependencies, host: ReplicaHost) {
    this.#dependencies = dependencies
    this.#host = host
  }

  /** A replica was stopped because its entry changed from `before` to `after`. */
  replicaStopped(key: string, before: PartitionEntry, after: PartitionEntry | undefined): void {
    if (after?.topicId === before.topicId && this.#isMoving(before)) this.#movedAway.add(key)
  }

  replicaOpened(key: string): void {
    this.#movedAway.delete(key)
  }

  /** Deletes, sets aside or keeps a log that its entry does not assign to this broker. */
  async dispose(key: string, log: UnifiedLog): Promise<void> {
    const { logs, metadata, logger } = this.#dependencies
    const { topicName, partitionIndex: partition } = log
    const before = metadata.entry(key)
    if (before?.topicId === log.topicId) await this.#deleteMoved(key, log)
    else if (metadata.isDeletionOrdered(log.topicId))
      await logs.deleteLog(topicName, partition, 'the topic was deleted')
    else if (before !== undefined) {
      logger.warn(
        { partition: key, topicId: log.topicId },
        'keeping a log as stray data: the metadata has another topic id for its partition',
      )
      await logs.setAside(topicName, partition)
    }
  }

  #isAssigned(entry: PartitionEntry | undefined): boolean {
    return entry?.replicas.includes(this.#dependencies.brokerId) ?? false
  }

  /**
   * Whether a move takes, or brings, the replica here. Metadata that went back to before a move has ended it without that; its
   * epochs may have grown above those that are known here.
   */
  #isMoving({ addingReplicas = [], removingReplicas = [] }: PartitionEntry): boolean {
    return [...addingReplicas, ...removingReplicas].includes(this.#dependencies.brokerId)
  }

  /**
   * Deletes a replica that was moved to other brokers, once a consistent read says that they hold all without it. Throws where they
   * don't, by what their leader says.
   */
  async #deleteMoved(key: string, log: UnifiedLog): Promise<void> {
    const { logs, timers, readEntry, askEpochEnd, brokerId } = this.#dependencies
    const lookAgain = (): void => {
      timers.schedule(REMOVAL_RETRY_MS, () => {
        if (!this.#host.isClosed()) this.#host.reapply(key)
      })
    }
    const mustAsk = !this.#movedAway.has(key) && log.highWatermark > log.logStartOffset
    if (mustAsk && !this.#host.isStarted()) {
      // Nobody waits for the others with its start.
      lookAgain()
      return
    }
    let entry: PartitionEntry | undefined
    try {
      entry = await readEntry(key)
    } catch (error) {
      if (!(error instanceof StoreError)) throw error
      lookAgain()
      return
    }
    // What the store says now may be newer than what is known here, and name this broker again.
    if (entry?.topicId !== log.topicId || entry.replicas.includes(brokerId)) return
    if (this.#isAssigned(this.#dependencies.metadata.entry(key))) return
    const isHeld = entry.isr.length >= effectiveMinIsr(entry)
    const heldTo =
      isHeld && mustAsk && !this.#host.isClosed()
        ? await askEpochEnd(log.topicName, log.partitionIndex, log.lastEpoch)
        : undefined
    if (!isHeld || (mustAsk && heldTo === undefined)) {
      lookAgain()
      return
    }
    if (heldTo !== undefined && heldTo < log.highWatermark) {
      throw new Error(
        `this replica is no longer assigned here, but has records that the leader lacks, after a metadata rollback or an unclean election. To recover them, reassign the partition to broker ${brokerId}; to delete them, then cancel that reassignment`,
      )
    }
    // The answers took their time.
    if (this.#isAssigned(this.#dependencies.metadata.entry(key))) return
    await logs.deleteLog(
      log.topicName,
      log.partitionIndex,
      `the partition moved to the brokers [${entry.replicas.join()}]`,
    )
    this.#movedAway.delete(key)
  }
}
