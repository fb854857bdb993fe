/** What request handlers work with. One object per broker, made by the broker's composition. */
import type { Clock } from '../../../common/clock.ts'
import type { Logger } from '../../../common/logger.ts'
import type { Timers } from '../../../common/timers.ts'
import type { LiveConfig } from '../../../config/live-config.ts'
import type { BrokerConfig } from '../../../config/resolve.ts'
import type { ResourceStore } from '../../../store/resource-store.ts'
import type { GroupCoordinator } from '../../coordinator/group/group-coordinator.ts'
import type { MetadataCache } from '../../metadata/metadata-cache.ts'
import type { ProducerIdAllocator } from '../../metadata/producer-id-allocator.ts'
import type { PartitionEnds } from '../../replication/partition-ends.ts'
import type { ReplicaManager } from '../../replication/replica-manager.ts'
import type { ReplicationThrottle } from '../../replication/replication-throttle.ts'
import type { ConfigAdmin } from '../../admin/config-admin.ts'
import type { ValidationPool } from '../../storage/validation/validation-pool.ts'
import type { FetchSessionCache } from './fetch-session.ts'
import type { ClientQuotas } from '../../quota/client-quotas.ts'
import type { AclAdmin } from '../../admin/users/acl-admin.ts'
import type { ScramAdmin } from '../../admin/users/scram-admin.ts'
import type { AccessControl } from '../../security/access-control.ts'
import type { QuotaAdmin } from '../../admin/quota-admin.ts'
import type { TopicAdmin } from '../../admin/topic-admin.ts'
import type { TopicCommander } from '../../admin/topic-commander.ts'
import type { Transactions } from '../../coordinator/transaction/transactions.ts'
import type { FinalizedFeatures } from '../../lifecycle/finalized-features.ts'
import type { Mirroring } from '../../mirror/mirroring.ts'
import type { ShareManager } from '../../share/share-manager.ts'

/** The broker's data dir, as clients may see it. */
export interface LogDirView {
  readonly path: string
  readonly isOffline: () => boolean
  /** Of the volume that holds it. */
  readonly space: () => Promise<{ readonly freeBytes: number; readonly totalBytes: number }>
}

export interface BrokerContext {
  readonly brokerId: number
  readonly clusterId: string
  /** The bind addresses. */
  readonly listeners: readonly { readonly name: string; readonly host: string; readonly port: number }[]
  readonly interBrokerListener: string
  /** The configs in force when it is read: read it each time, keep none. */
  readonly config: BrokerConfig
  /** For who keeps what was made from configs, and has to hear of changes. */
  readonly configs: LiveConfig
  readonly metadata: MetadataCache
  readonly replicas: ReplicaManager
  readonly ends: PartitionEnds
  readonly leaderThrottle: ReplicationThrottle
  readonly groups: GroupCoordinator
  readonly transactions: Transactions
  readonly loadShares: () => Promise<ShareManager>
  /** Undefined until the cluster has had a Mirror. */
  readonly mirroring: () => Pick<Mirroring, 'refreshOffsets'> | undefined
  readonly features: FinalizedFeatures
  readonly store: ResourceStore
  /** Time since the store last accepted a write of this broker's Lease. */
  readonly storeContactAgeMs: () => number
  readonly topics: TopicAdmin
  readonly commander: TopicCommander
  readonly configAdmin: ConfigAdmin
  readonly quotaAdmin: QuotaAdmin
  readonly quotas: ClientQuotas
  /** These three are undefined without `security`. */
  readonly access: AccessControl | undefined
  readonly aclAdmin: AclAdmin | undefined
  readonly scramAdmin: ScramAdmin | undefined
  readonly producerIds: ProducerIdAllocator
  readonly fetchSessions: FetchSessionCache
  readonly logDir: LogDirView
  /** False while the data dir's free space is below the floor: producers are refused, everything else goes on. */
  readonly hasSpaceForProducers: () => boolean
  readonly validation: ValidationPool
  readonly clock: Clock
  readonly timers: Timers
  readonly logger: Logger
}
