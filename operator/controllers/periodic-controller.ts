import { PeriodicTask } from '../../common/periodic-task.ts'
import type { Timers } from '../../common/timers.ts'
import { StoreError } from '../../store/resource-store.ts'

/** A run that fails with a StoreError is reported to `onStoreError`, and the next one follows as usual. */
export function periodicController(
  timers: Timers,
  periodMs: number | (() => number),
  run: () => Promise<void>,
  onStoreError: (error: StoreError) => void,
): PeriodicTask {
  return new PeriodicTask(timers, periodMs, () =>
    run().catch((error: unknown) => {
      if (!(error instanceof StoreError)) throw error
      onStoreError(error)
    }),
  )
}
