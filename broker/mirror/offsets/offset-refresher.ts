/**
 * Copies a group's offsets once more while its consumer waits for them (docs/design/mirroring.md, M19).
 *
 * One round runs at a time, for all groups that wait, and it counts only for the requests that came before it began.
 */
import type { Clock } from '../../../common/clock.ts'
import type { Logger } from '../../../common/logger.ts'
import { sleep, type TimerHandle, type Timers } from '../../../common/timers.ts'
import type { OffsetRound } from './offset-round.ts'

interface Request {
  readonly groupId: string
  readonly timer: TimerHandle
  readonly resolve: () => void
}

interface RefresherContext {
  readonly clock: Clock
  readonly timers: Timers
  readonly logger: Logger
}

/** Below the request and session timeouts of clients. */
export const REFRESH_PATIENCE_MS = 5000
/** After a failure. Some clients ask for one partition after the other. */
export const REFRESH_PAUSE_MS = 30_000
const RETRY_MS = 200
const ALL_GROUPS = Symbol('all groups')

export class OffsetRefresher {
  readonly #context: RefresherContext
  readonly #copy: (groupIds: readonly string[]) => Promise<OffsetRound | undefined>
  readonly #requests = new Set<Request>()
  /** By the monotonic clock. */
  readonly #pausedUntilMs = new Map<string | typeof ALL_GROUPS, number>()
  /** The last one that ended while requests have been waiting. */
  #lastRound: OffsetRound | undefined
  #isRunning = false

  /** `copy` resolves with the round that it ran, if there is anything to copy. */
  constructor(context: RefresherContext, copy: (groupIds: readonly string[]) => Promise<OffsetRound | undefined>) {
    this.#context = context
    this.#copy = copy
  }

  /** Also resolves if the offsets could not be copied: a source that is gone must not keep a group from starting. */
  refresh(groupId: string): Promise<void> {
    const { clock, timers } = this.#context
    for (const [key, untilMs] of this.#pausedUntilMs)
      if (untilMs <= clock.monotonicMs()) this.#pausedUntilMs.delete(key)
    if (this.#pausedUntilMs.has(groupId) || this.#pausedUntilMs.has(ALL_GROUPS)) return Promise.resolve()
    return new Promise((resolve) => {
      const timer = timers.schedule(REFRESH_PATIENCE_MS, () => this.#giveUp(request))
      const request = { groupId, timer, resolve }
      this.#requests.add(request)
      if (!this.#isRunning) void this.#run()
    })
  }

  close(): void {
    for (const request of this.#requests) this.#finish(request)
  }

  async #run(): Promise<void> {
    this.#isRunning = true
    while (this.#requests.size > 0) {
      const requests = [...this.#requests]
      const round = (this.#lastRound = await this.#copy(requests.map(({ groupId }) => groupId)))
      const mayRecover = (round?.problem?.reason ?? 'SourceUnreachable') === 'SourceUnreachable'
      for (const request of requests.filter((each) => this.#requests.has(each))) {
        if (round?.isExact(request.groupId) ?? true) this.#finish(request)
        else if (!mayRecover) this.#giveUp(request)
      }
      if (requests.some((each) => this.#requests.has(each))) await sleep(this.#context.timers, RETRY_MS)
    }
    this.#lastRound = undefined
    this.#isRunning = false
  }

  #giveUp(request: Request): void {
    const { clock, logger } = this.#context
    const { groupId } = request
    const isSourceSilent = this.#lastRound?.isListed !== true
    this.#pausedUntilMs.set(isSourceSilent ? ALL_GROUPS : groupId, clock.monotonicMs() + REFRESH_PAUSE_MS)
    logger.warn(
      { groupId, ...this.#lastRound?.problem },
      "could not copy a group's latest offsets from the source, so it resumes at the last copy and may read records again: see ottla mirror status",
    )
    this.#finish(request)
  }

  #finish(request: Request): void {
    this.#requests.delete(request)
    request.timer.cancel()
    request.resolve()
  }
}
