/**
 * Erases data on an explicit order, and reports in `Broker.status.storage` the data that no Topic owns.
 *
 * Invariants:
 * - A directory that a partition entry refers to is never erased here.
 * - There are two orders: a deletion record (`crds/types/deletions.ts`), and a stray id in the Broker's annotation. Missing metadata is none.
 * - A deletion is confirmed only when no directory of its topic id would survive a restart, and a tiered topic is marked in the bucket.
 */
import { createHash } from 'node:crypto'
import { isDeepStrictEqual } from 'node:util'
import type { Disk } from '../../common/disk.ts'
import { forEachConcurrently } from '../../common/for-each-concurrently.ts'
import type { Logger } from '../../common/logger.ts'
import { PeriodicTask } from '../../common/periodic-task.ts'
import type { Timers } from '../../common/timers.ts'
import type { Broker } from '../../crds/types/broker.ts'
import {
  DELETE_STRAY_ANNOTATION,
  MAX_LISTED_RETAINED,
  MAX_LISTED_STRAYS,
  type BrokerStorage,
  type StrayData,
} from '../../crds/types/broker-storage.ts'
import { refOf } from '../../crds/types/resource.ts'
import { annotationPointer } from '../../store/annotations.ts'
import type { ResourceStore } from '../../store/resource-store.ts'
import type { MetadataCache } from '../metadata/metadata-cache.ts'
import type { LogManager } from '../storage/log-manager.ts'
import { PartitionDirectories, type PartitionDirectory } from '../storage/partition-directories.ts'
import type { StatusReporter } from './status-reporter.ts'

export interface DataReclaimerOptions {
  readonly brokerId: number
  readonly store: ResourceStore
  readonly metadata: MetadataCache
  readonly logs: LogManager
  readonly disk: Disk
  readonly timers: Timers
  readonly logger: Logger
  /** Whether a deletion still has to be marked in the bucket. */
  readonly isUnmarked?: (topicId: string) => boolean
  /** Runs after each scan. Errors: StoreError. */
  readonly restoreInternalTopics: () => Promise<void>
}

interface StrayGroup {
  readonly data: StrayData
  readonly directories: readonly PartitionDirectory[]
}

/** How often the cached metadata is checked for new orders. */
const CHECK_INTERVAL_MS = 1000
/** Without a new order, the data directory is scanned at every tenth check. */
const CHECKS_PER_SCAN = 10
const CONCURRENT_ERASURES = 64

export class DataReclaimer {
  readonly #options: DataReclaimerOptions
  readonly #directories: PartitionDirectories
  #task: PeriodicTask | undefined
  #scannedOrders = ''
  #checksUntilScan = 0
  #lastFailure: string | undefined
  #isClosed = false

  /** As of the last scan. */
  totals = { strayPartitions: 0, strayBytes: 0, retainedPartitions: 0, retainedBytes: 0 }

  constructor(options: DataReclaimerOptions) {
    this.#options = options
    this.#directories = new PartitionDirectories(options.disk, options.logs)
  }

  start(status: StatusReporter): void {
    if (this.#isClosed) return
    this.#task = new PeriodicTask(this.#options.timers, CHECK_INTERVAL_MS, () => this.#check(status))
    this.#task.runNow()
  }

  async close(): Promise<void> {
    this.#isClosed = true
    await this.#task?.close()
  }

  async #check(status: StatusReporter): Promise<void> {
    const { metadata, brokerId, logs, logger } = this.#options
    const broker = metadata.brokerResource(brokerId)
    const ordered = metadata.orderedDeletions()
    const unmarked = ordered.filter((topicId) => this.#options.isUnmarked?.(topicId))
    const orders = JSON.stringify([ordered, unmarked, broker?.metadata.annotations?.[DELETE_STRAY_ANNOTATION]])
    if (logs.isOffline || (orders === this.#scannedOrders && --this.#checksUntilScan > 0)) return
    this.#scannedOrders = orders
    this.#checksUntilScan = CHECKS_PER_SCAN
    try {
      const storage = await this.#reclaim(new Set(ordered), unmarked, broker)
      if (broker !== undefined && !this.#isClosed) await this.#report(broker, status, storage)
      if (!this.#isClosed) await this.#options.restoreInternalTopics()
      this.#lastFailure = undefined
    } catch (error) {
      if (this.#lastFailure !== String(error))
        logger.warn({ err: error }, 'could not erase or report unused data; retrying')
      this.#lastFailure = String(error)
    }
  }

  async #reclaim(
    ordered: ReadonlySet<string>,
    unmarked: readonly string[],
    broker: Broker | undefined,
  ): Promise<BrokerStorage> {
    const { metadata } = this.#options
    const all = await this.#directories.list()
    const isDeleted = ({ topicId }: PartitionDirectory): boolean => topicId !== undefined && ordered.has(topicId)
    const unfinished = new Set([
      ...unmarked,
      ...(await this.#erase(all.filter(isDeleted), 'the topic was deleted')).map(({ topicId }) => topicId),
    ])
    const found = groupStrays(
      all.filter((each) => !isDeleted(each) && !this.#isInUse(each) && !this.#isBeingDeleted(each)),
      broker?.metadata.uid,
    )
    const strays = (broker === undefined ? found : await this.#eraseRequested(broker, found)).map(({ data }) => data)
    const retained = all.filter((each) => this.#isInUse(each) && metadata.topicResource(each.topicName) === undefined)
    this.totals = {
      strayPartitions: strays.reduce((sum, { partitions }) => sum + partitions, 0),
      strayBytes: bytesOf(strays),
      retainedPartitions: retained.length,
      retainedBytes: bytesOf(retained),
    }
    return {
      deletedTopicIds: [...ordered].filter((topicId) => !unfinished.has(topicId)),
      stray: strays.slice(0, MAX_LISTED_STRAYS),
      strayCount: strays.length,
      strayBytes: this.totals.strayBytes,
      retainedTopics: [...new Set(retained.map(({ topicName }) => topicName))].sort().slice(0, MAX_LISTED_RETAINED),
    }
  }

  /** A directory without a readable topic id may be the damaged log of the entry with its name. */
  #isInUse({ name, topicId, isSetAside }: PartitionDirectory): boolean {
    const entry = isSetAside ? undefined : this.#options.metadata.entry(name)
    return entry !== undefined && (topicId === undefined || topicId === entry.topicId)
  }

  /** The operator removes a topic's entries before it orders the erasure, which may also have been ordered during this scan. */
  #isBeingDeleted({ topicName, topicId }: PartitionDirectory): boolean {
    if (topicId === undefined) return false
    const { metadata } = this.#options
    const topic = metadata.topicResource(topicName)
    const isTerminating = topic?.status?.topicId === topicId && topic.metadata.deletionTimestamp !== undefined
    return isTerminating || metadata.isDeletionOrdered(topicId)
  }

  /** Returns the directories that may still exist. */
  async #erase(directories: readonly PartitionDirectory[], reason: string): Promise<PartitionDirectory[]> {
    const left: PartitionDirectory[] = []
    await forEachConcurrently(directories, CONCURRENT_ERASURES, async (directory) => {
      if (this.#isClosed || this.#isInUse(directory) || !(await this.#directories.erase(directory, reason)))
        left.push(directory)
    })
    if (left.length > 0) this.#checksUntilScan = 0
    return left
  }

  /** Carries out the Broker's annotation. Returns the groups that remain. */
  async #eraseRequested(broker: Broker, groups: readonly StrayGroup[]): Promise<readonly StrayGroup[]> {
    const { store, logger } = this.#options
    const value = broker.metadata.annotations?.[DELETE_STRAY_ANNOTATION]
    if (value === undefined) return groups
    const ids = new Set(value.match(/[^\s,]+/g))
    const requested = groups.filter(({ data }) => ids.has(data.id))
    for (const { data } of requested) logger.info({ ...data }, 'erasing stray data on request')
    const directories = requested.flatMap((group) => group.directories)
    if ((await this.#erase(directories, `requested by ${DELETE_STRAY_ANNOTATION}`)).length > 0) return groups
    if (requested.length < ids.size) {
      logger.warn(
        { count: ids.size - requested.length },
        `ignoring ids in ${DELETE_STRAY_ANNOTATION} that are not in status.storage.stray`,
      )
    }
    const path = annotationPointer(DELETE_STRAY_ANNOTATION)
    await store.patch('Broker', refOf(broker), [
      { op: 'test', path, value },
      { op: 'remove', path },
    ])
    return groups.filter(({ data }) => !ids.has(data.id))
  }

  async #report(broker: Broker, status: StatusReporter, storage: BrokerStorage): Promise<void> {
    const { logger } = this.#options
    const before = broker.status?.storage
    if (isDeepStrictEqual(before, storage)) return
    await status.write({ storage })
    if (storage.strayCount > (before?.strayCount ?? 0)) {
      const { strayCount: topics, strayBytes: bytes, stray } = storage
      logger.warn({ topics, bytes, first: stray[0]?.topicName }, 'keeping stray data that no partition entry refers to')
    }
  }
}

/** An id covers the Broker's uid and the directory names, so an annotation restored from a backup, or an outdated one, matches nothing. */
function groupStrays(strays: readonly PartitionDirectory[], brokerUid: string | undefined): StrayGroup[] {
  const groups = Map.groupBy(strays, ({ isSetAside, topicName, topicId }) =>
    [Number(isSetAside), topicName, topicId].join(),
  )
  return [...groups]
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .flatMap(([key, directories]) => {
      if (directories[0] === undefined) return []
      const { topicName, topicId, isSetAside } = directories[0]
      const names = directories.map(({ name }) => name).sort()
      const id = createHash('sha256')
        .update(JSON.stringify([brokerUid, key, names]))
        .digest('hex')
        .slice(0, 12)
      const size = { partitions: names.length, bytes: bytesOf(directories) }
      return { data: { id, topicName, ...(topicId !== undefined && { topicId }), isSetAside, ...size }, directories }
    })
}

function bytesOf(items: readonly { readonly bytes: number }[]): number {
  return items.reduce((sum, { bytes }) => sum + bytes, 0)
}
