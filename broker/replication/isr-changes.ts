/**
 * Brings a leader's changes of ISRs into the store: one patch per slice at a time, with all that is due for that slice.
 * Every change tests the whole entry that it was decided on.
 *
 * A change ends in one of two ways. The view of the metadata learns an entry of a greater partition epoch, from the patch's
 * answer, from a consistent read, or from a watch: then it is settled, whoever wrote that entry. Or the store has certainly
 * not made it and never will: then it is refused. An answer that says nothing ends nothing, since the patch may still land,
 * minutes later; what follows is a patch with the same test that changes nothing but the partition epoch, until one of the
 * two is seen to have won (docs/design/replication.md, R4).
 */
import { backoffMs } from '../../common/backoff.ts'
import type { Logger } from '../../common/logger.ts'
import type { TimerHandle, Timers } from '../../common/timers.ts'
import type { PartitionEntry } from '../../crds/types/partition-slice.ts'
import { StoreError, type ResourceStore } from '../../store/resource-store.ts'
import type { MetadataCache } from '../metadata/metadata-cache.ts'
import { isDeepStrictEqual } from 'node:util'
import { entryPatch, logEntryChanges, type EntryChange } from '../../store/entry-changes.ts'

export interface IsrChange extends EntryChange {
  /** The change was not made and will not be. */
  readonly refused: () => void
}

interface PendingChange extends IsrChange {
  /** Its outcome is unknown: from now on the entry is only to be told apart from what it was. */
  isUnsettled: boolean
}

interface SliceQueue {
  readonly pending: Map<string, PendingChange>
  isBusy: boolean
  attempts: number
  timer: TimerHandle | undefined
}

const MIN_BACKOFF_MS = 50
const MAX_BACKOFF_MS = 2_000

export interface IsrChangesDependencies {
  readonly store: ResourceStore
  readonly metadata: MetadataCache
  readonly timers: Timers
  readonly logger: Logger
}

export class IsrChanges {
  readonly #dependencies: IsrChangesDependencies
  readonly #queues = new Map<string, SliceQueue>()
  #isClosed = false

  constructor(dependencies: IsrChangesDependencies) {
    this.#dependencies = dependencies
  }

  /** Asks for a change. Until it has ended no other one may be asked for the same entry. */
  propose(change: IsrChange): void {
    const slice = this.#dependencies.metadata.sliceOf(change.key)
    if (this.#isClosed || slice === undefined) {
      change.refused()
      return
    }
    let queue = this.#queues.get(slice)
    if (queue === undefined) {
      queue = { pending: new Map(), isBusy: false, attempts: 0, timer: undefined }
      this.#queues.set(slice, queue)
    }
    queue.pending.set(change.key, { ...change, isUnsettled: false })
    this.#advance(slice, queue)
  }

  close(): void {
    this.#isClosed = true
    for (const queue of this.#queues.values()) queue.timer?.cancel()
    this.#queues.clear()
  }

  /** Sends what is due, after all that comes in the same turn was collected. */
  #advance(slice: string, queue: SliceQueue): void {
    if (queue.isBusy || queue.timer !== undefined) return
    queue.isBusy = true
    void Promise.resolve()
      .then(() => this.#send(slice, queue))
      .then((isHeldUp) => {
        queue.isBusy = false
        this.#dropSettled(queue)
        if (this.#isClosed) return
        if (queue.pending.size === 0) this.#queues.delete(slice)
        else if (isHeldUp) this.#retryLater(slice, queue)
        else this.#advance(slice, queue)
      })
  }

  #retryLater(slice: string, queue: SliceQueue): void {
    const delayMs = backoffMs(queue.attempts++, MIN_BACKOFF_MS, MAX_BACKOFF_MS)
    queue.timer = this.#dependencies.timers.schedule(delayMs, () => {
      queue.timer = undefined
      this.#advance(slice, queue)
    })
  }

  /** One patch with all changes that are due, and what its answer means for them. Returns whether to wait before the next. */
  async #send(slice: string, queue: SliceQueue): Promise<boolean> {
    this.#dropSettled(queue)
    const sent = [...queue.pending.values()]
    if (this.#isClosed || sent.length === 0) return false
    const { store, metadata, logger } = this.#dependencies
    const ref = { namespace: store.namespace, name: slice }
    const changes = sent.map((change) => (change.isUnsettled ? { ...change, to: change.from } : change))
    try {
      metadata.learnEntries(await store.patch('PartitionSlice', ref, changes.flatMap(entryPatch)))
      logEntryChanges(logger, { slice, changes, isConfirmed: true })
      queue.attempts = 0
      return false
    } catch (error) {
      if (!(error instanceof StoreError)) throw error
      switch (error.reason) {
        case 'UnknownOutcome':
          logEntryChanges(logger, { slice, changes, isConfirmed: false })
          for (const change of sent) change.isUnsettled = true
          return true
        case 'Unavailable':
          // What was never sent may be decided anew; what may still land has to be settled first.
          for (const change of sent) if (!change.isUnsettled) this.#refuse(queue, change)
          return true
        default:
          return await this.#readAgain(slice, queue, sent, error)
      }
    }
  }

  /** A test failed, or the store did not like an entry: only a consistent read tells which. */
  async #readAgain(
    slice: string,
    queue: SliceQueue,
    sent: readonly PendingChange[],
    cause: StoreError,
  ): Promise<boolean> {
    const { store, metadata, logger } = this.#dependencies
    try {
      const current = await store.get('PartitionSlice', { namespace: store.namespace, name: slice })
      if (current !== undefined) metadata.learnEntries(current)
      const isAsTested = ({ key, from }: PendingChange): boolean => isDeepStrictEqual(current?.spec.entries[key], from)
      const unchanged = sent.filter(isAsTested)
      // The entry is not there any more, or is another topic's: nothing that tests the old one can ever be made.
      for (const change of sent) if (isGone(current?.spec.entries[change.key], change)) this.#refuse(queue, change)
      if (unchanged.length < sent.length) return false
      logger.error({ slice, keys: sent.map(({ key }) => key), err: cause }, 'the metadata store rejected an ISR change')
      for (const change of unchanged) if (!change.isUnsettled) this.#refuse(queue, change)
      return true
    } catch (error) {
      if (!(error instanceof StoreError)) throw error
      return true
    }
  }

  #refuse(queue: SliceQueue, change: PendingChange): void {
    if (queue.pending.get(change.key) !== change) return
    queue.pending.delete(change.key)
    change.refused()
  }

  /** What the metadata knows a greater partition epoch of is settled. */
  #dropSettled(queue: SliceQueue): void {
    for (const [key, change] of queue.pending) {
      const known = this.#dependencies.metadata.entry(key)
      if (known?.topicId !== change.from.topicId || known.partitionEpoch > change.from.partitionEpoch) {
        queue.pending.delete(key)
      }
    }
  }
}

function isGone(entry: PartitionEntry | undefined, { from }: PendingChange): boolean {
  return entry?.topicId !== from.topicId || entry.partitionEpoch < from.partitionEpoch
}
