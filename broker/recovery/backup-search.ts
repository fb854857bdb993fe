/** Reads the backup for a volume report in the background, so that a recovery from the volumes never waits for the bucket. */
import type { Logger } from '../../common/logger.ts'
import type { VolumeContents } from '../../crds/types/volume-contents.ts'
import { ObjectStoreError, type ObjectStore } from '../storage/remote/object-store.ts'

type Result = VolumeContents['backup']

/** After a failure, the next attempt comes with the tenth call. */
const CALLS_PER_ATTEMPT = 10

export class BackupSearch {
  readonly #options: { readonly objectStore?: ObjectStore | undefined; readonly logger: Logger }
  #search: { readonly key: string; result: Result; reason?: string; callsUntilAttempt: number } | undefined

  constructor(options: { readonly objectStore?: ObjectStore | undefined; readonly logger: Logger }) {
    this.#options = options
  }

  /** Returns the same object until the result changes, and undefined until there is one. */
  resultFor(recoveryId: string, clusterId: string | undefined): Result {
    if (clusterId === undefined) return undefined
    const key = `${recoveryId} ${clusterId}`
    if (this.#search?.key !== key) this.#search = { key, result: undefined, callsUntilAttempt: 1 }
    const search = this.#search
    if (--search.callsUntilAttempt !== 0) return search.result
    this.#read(clusterId).then(
      (backup) => (search.result = backup),
      (error: unknown) => {
        const problem = error instanceof Error ? error.message : String(error)
        search.callsUntilAttempt = CALLS_PER_ATTEMPT
        // Each result becomes a VolumeReport, and messages may differ at every attempt.
        const reason = error instanceof ObjectStoreError ? error.reason : problem
        if (reason === search.reason) return
        search.reason = reason
        this.#options.logger.warn({ clusterId, problem }, 'could not read the backup in the bucket; retrying')
        search.result = { problem }
      },
    )
    return search.result
  }

  async #read(clusterId: string): Promise<Result> {
    const { objectStore } = this.#options
    if (objectStore === undefined) throw new Error('tiered storage is not configured')
    const { readBackup } = await import('./bucket/read-backup.ts')
    return await readBackup(objectStore, clusterId)
  }
}
