import type { Clock } from '../../../common/clock.ts'
import type { Logger } from '../../../common/logger.ts'
import type { Random } from '../../../common/random.ts'
import type { Timers } from '../../../common/timers.ts'
import type { LiveConfig } from '../../../config/live-config.ts'
import type { ClusterState } from '../../../crds/types/cluster-state.ts'
import type { ResourceStore } from '../../../store/resource-store.ts'
import type { MetadataCache } from '../../metadata/metadata-cache.ts'
import type { ObjectStore } from '../../storage/remote/object-store.ts'

/** What the parts of the backup share. */
export interface BackupContext {
  readonly brokerId: number
  readonly clusterId: string
  /** As the broker found it at its start. Its ownership and timeline hold until the broker exits (V4). */
  readonly state: ClusterState
  readonly bucket: ObjectStore
  /** Comes before every write, and after reading the version that the write replaces. Errors: ObjectStoreError. */
  readonly checkWritable: () => Promise<void>
  readonly store: ResourceStore
  readonly metadata: MetadataCache
  readonly configs: LiveConfig
  readonly logger: Logger
  readonly clock: Clock
  readonly random: Random
  readonly timers: Timers
}
