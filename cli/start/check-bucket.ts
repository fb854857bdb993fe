/**
 * Refuses a bucket other than the one with the cluster's records, as after a typo, or with an unmounted volume. Brokers would
 * upload to it and delete their local copies, and then neither bucket would have all records. On Kubernetes, the API server
 * refuses the change.
 */
import { join } from 'node:path'
import type { Disk } from '../../common/disk.ts'
import type { Logger } from '../../common/logger.ts'
import type { Timers } from '../../common/timers.ts'
import { within } from '../../common/within.ts'
import { timelineOf } from '../../crds/rules/recovery.ts'
import type { ClusterState } from '../../crds/types/cluster-state.ts'
import type { ResourceStore } from '../../store/resource-store.ts'
import { getObject, ownerKey } from '../../broker/recovery/bucket/backup-objects.ts'
import { isOutdated, readLeaseFile } from '../../broker/recovery/bucket/lease-file.ts'
import { isOwner, type Owner } from '../../broker/recovery/bucket/owner.ts'
import { recordedTerms } from '../../broker/recovery/bucket/recorded-terms.ts'
import { META_PROPERTIES } from '../../broker/storage/log-dir.ts'
import { TIERED_MARK } from '../../broker/storage/log/remote-tier.ts'
import { ObjectStoreError, type ObjectStore } from '../../broker/storage/remote/object-store.ts'
import { segmentFileName } from '../../broker/storage/segment/log-segment.ts'
import { UsageError } from '../shared/errors.ts'

/** An outage of the bucket must not keep the brokers from serving. */
const MAX_WAIT_MS = 5000
const FIRST_SEGMENT = segmentFileName(0, '.log')

/** `folders`: those of the brokers. Errors: UsageError. */
export async function checkBucket(
  bucket: ObjectStore,
  clusterId: string,
  folders: readonly string[],
  { disk, timers, logger }: { readonly disk: Disk; readonly timers: Timers; readonly logger: Logger },
): Promise<void> {
  const partition = await findTieredLog(disk, folders)
  if (partition === undefined) return
  try {
    const isFound = await within(timers, MAX_WAIT_MS, hasKeys(bucket, `${clusterId}/`))
    if (isFound === undefined)
      throw new ObjectStoreError('Unavailable', `tiered storage did not respond within ${MAX_WAIT_MS} ms`)
    if (isFound) return
  } catch (error) {
    if (!(error instanceof ObjectStoreError)) throw error
    logger.warn({ err: error }, "could not check that tiered storage has this cluster's records; starting anyway")
    return
  }
  throw new UsageError(
    `${partition} has moved records to tiered storage, but the configured location has nothing of cluster ${clusterId}: configure the previous directory, or bucket and prefix, or pass --allow-empty-tiered-storage if those records are lost`,
  )
}

/** Refuses a copy that would reuse offsets which the bucket has (docs/design/tiered-storage.md, B9). Errors: UsageError. */
export async function refuseOlderCopy(
  bucket: ObjectStore,
  store: Pick<ResourceStore, 'list'>,
  state: ClusterState,
  folders: readonly string[],
  { disk, timers, logger }: { readonly disk: Disk; readonly timers: Timers; readonly logger: Logger },
): Promise<void> {
  const files = await Promise.all(folders.map((folder) => readLeaseFile(disk, folder, timelineOf(state))))
  const known = files.filter((each) => each !== undefined)
  if (known.length === 0) return
  const stored = await within(timers, MAX_WAIT_MS, getObject<Owner>(bucket, ownerKey(state.spec.clusterId))).catch(
    (error: unknown) => {
      if (!(error instanceof ObjectStoreError)) throw error
      logger.warn({ err: error }, 'could not check that this data directory is as recent as tiered storage')
    },
  )
  const lease = stored?.value !== undefined && isOwner(stored.value, state) ? stored.value.lease : undefined
  if (lease === undefined || !known.every((each) => isOutdated(each, lease))) return
  // The only directory that knew the term may have been wiped. Its broker then goes by the store.
  const isUnknownTerm = known.every(({ terms }) => terms.every(({ term }) => term !== lease.term))
  if (isUnknownTerm && known.length < files.length && (await recordedTerms(store, state)).includes(lease.term)) return
  throw new UsageError(
    'another copy of this data directory has used tiered storage more recently. To continue from this copy, stop the other for good and delete metadata/ here. To only read it, pass --allow-empty-tiered-storage',
  )
}

/** The name of a log that has deleted segments because they were uploaded. */
async function findTieredLog(disk: Disk, folders: readonly string[]): Promise<string | undefined> {
  for (const folder of folders) {
    if ((await disk.stat(join(folder, META_PROPERTIES))) === undefined) continue
    for (const { name, isFolder } of await disk.list(folder)) {
      const has = async (file: string): Promise<boolean> => (await disk.stat(join(folder, name, file))) !== undefined
      // The mark is written before the first upload.
      if (isFolder && /-\d+$/.test(name) && (await has(TIERED_MARK)) && !(await has(FIRST_SEGMENT))) return name
    }
  }
  return undefined
}

async function hasKeys(bucket: ObjectStore, prefix: string): Promise<boolean> {
  const keys = bucket.list(prefix)[Symbol.asyncIterator]()
  const { done } = await keys.next()
  await keys.return?.()
  return done !== true
}
