/** Finishes the Archiving records of one share partition: with their dead letters (Q13), or without if the group wants none (Q15). */
import { backoffMs } from '../../common/backoff.ts'
import type { ShareGroupConfig } from '../../config/group-configs.ts'
import { ErrorCode } from '../protocol/error-codes.ts'
import { sizeOf } from './acknowledgements.ts'
import type { WrittenLetters } from './dead-letters.ts'
import { RecordState, type DeliveryState, type PendingRange } from './delivery-state.ts'
import type { ShareCounts } from './share-view.ts'

/** The share partition. */
export interface ArchiverHost {
  readonly config: () => ShareGroupConfig
  readonly counts: ShareCounts
  readonly isClosed: () => boolean
  /** Compares `config` with the metadata store. Unless `needsAnswer`, a store that does not answer counts as agreeing. */
  readonly isConfigUsable: (needsAnswer: boolean) => Promise<boolean>
  /** NONE once all changes so far are committed. */
  readonly committed: () => Promise<number> | number
  readonly changed: () => void
  readonly write: (topicName: string, ranges: readonly PendingRange[]) => Promise<WrittenLetters>
  readonly sleep: (delayMs: number) => Promise<void>
  readonly warn: (message: string, fields: object) => void
}

const FIRST_RETRY_MS = 50
const MAX_RETRY_MS = 10_000

export class Archiver {
  readonly #state: DeliveryState
  readonly #host: ArchiverHost
  #isRunning = false
  /** The records were loaded, or had to wait. A user may expect their dead letters. */
  #isOverdue: boolean

  constructor(state: DeliveryState, host: ArchiverHost) {
    this.#state = state
    this.#host = host
    this.#isOverdue = this.#hasWork
  }

  get isRunning(): boolean {
    return this.#isRunning
  }

  /** Runs until no record is Archiving. Does nothing while it runs. */
  start(): void {
    if (!this.#isRunning && this.#hasWork) void this.#run()
  }

  get #hasWork(): boolean {
    return this.#state.countOf(RecordState.Archiving) > 0
  }

  async #run(): Promise<void> {
    const state = this.#state
    const { isClosed, sleep, changed } = this.#host
    this.#isRunning = true
    for (let failures = 0; !isClosed() && this.#hasWork;) {
      // Once a dead letter has failed, the lock limit holds during the retries too.
      if (failures === 0) state.awaitsConfig = true
      const isDone = await this.#finish(state.pending())
      this.#isOverdue = !isDone
      if (isDone) failures = 0
      else {
        await sleep(backoffMs(failures++, FIRST_RETRY_MS, MAX_RETRY_MS))
        // An empty write finds out whether the group was reset or deleted meanwhile.
        state.version++
      }
      changed()
    }
    this.#isRunning = false
  }

  /** Goes by a config that was read after the records were given up. False if they have to wait. */
  async #finish(ranges: readonly PendingRange[]): Promise<boolean> {
    const { config, isConfigUsable, warn } = this.#host
    const hadTopic = config().deadLetterTopic !== undefined
    if (!(await isConfigUsable(!hadTopic))) return false
    const { deadLetterTopic } = config()
    if (deadLetterTopic !== undefined) return this.#writeTo(deadLetterTopic, ranges)
    // It was removed meanwhile, and the store may not have confirmed that.
    if (hadTopic) return false
    for (const range of ranges) this.#state.archive(range)
    if (this.#isOverdue)
      warn('archiving records without their dead letters: the group has no errors.deadletterqueue.topic.name', {
        count: ranges.reduce((sum, range) => sum + sizeOf(range), 0),
        firstOffset: ranges[0]?.firstOffset,
        lastOffset: ranges.at(-1)?.lastOffset,
      })
    return true
  }

  /** A record is Archiving in the stored state before its dead letter is written, and Archived only afterwards. */
  async #writeTo(topicName: string, ranges: readonly PendingRange[]): Promise<boolean> {
    const { counts, isClosed, committed, changed, write, warn } = this.#host
    this.#state.awaitsConfig = false
    if ((await committed()) !== ErrorCode.NONE) return false
    try {
      while (ranges.length > 0 && !isClosed()) {
        const { endOffset, letterCount } = await write(topicName, ranges)
        for (const { firstOffset, lastOffset } of ranges)
          this.#state.archive({ firstOffset, lastOffset: Math.min(lastOffset, endOffset - 1) })
        ranges = ranges
          .filter(({ lastOffset }) => lastOffset >= endOffset)
          .map((range) => ({ ...range, firstOffset: Math.max(range.firstOffset, endOffset) }))
        counts.deadLettered += letterCount
        changed()
      }
      return true
    } catch (error) {
      warn('could not write dead letters; retrying', { err: error })
      return false
    }
  }
}
