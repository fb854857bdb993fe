/** What keeps tiered storage from working on this broker, for the log, the metrics and the Broker's status. */
import { asError } from '../../common/as-error.ts'
import type { Logger } from '../../common/logger.ts'
import type { TieringProblem } from '../../crds/types/broker.ts'
import { ObjectStoreError } from '../storage/remote/object-store.ts'

const PUT_IT_BACK = '. Restore the object, or see "Faults" in docs/use/tiered-storage.md'
/** For the failures that do not know their own. */
const REMEDIES: Readonly<Record<string, string>> = { ObjectMissing: PUT_IT_BACK, ObjectDamaged: PUT_IT_BACK }

export class Problems {
  readonly #logger: Logger
  /** By what has failed, oldest first. */
  readonly #problems = new Map<string, TieringProblem>()
  #isClosed = false

  constructor(logger: Logger) {
    this.#logger = logger
  }

  /** The oldest, so that it changes seldom. */
  get first(): TieringProblem | undefined {
    const [first] = this.#problems.values()
    return first
  }

  /** Each once. */
  get reasons(): readonly string[] {
    return [...new Set(this.#problems.values().map(({ reason }) => reason))]
  }

  /** Notes why `task` has failed, or with undefined that it works. */
  set(task: string, failure: unknown): void {
    if (this.#isClosed) return
    if (failure === undefined) {
      if (this.#problems.delete(task) && this.#problems.size === 0) this.#logger.info({}, 'tiered storage works again')
    } else {
      const error = asError(failure)
      const reason = error instanceof ObjectStoreError ? error.reason : 'Failed'
      const isNew = this.#problems.get(task)?.reason !== reason
      this.#problems.set(task, { reason, message: error.message + (REMEDIES[reason] ?? '') })
      if (isNew)
        this.#logger.warn(
          { task, reason, err: error },
          'tiered storage failed; retrying. See "Faults" in docs/use/tiered-storage.md',
        )
    }
  }

  /** What fails from now on does so because the broker stops. */
  close(): void {
    this.#isClosed = true
  }

  /** Runs `work` and notes its outcome, which is passed on. */
  async watch<T>(task: string, work: () => Promise<T>): Promise<T> {
    try {
      const result = await work()
      this.set(task, undefined)
      return result
    } catch (error) {
      this.set(task, error)
      throw error
    }
  }
}
