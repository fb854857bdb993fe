import { silentLogger } from '../../../common/logger.ts'
import type { MemoryDisk } from '../../../common/testing/memory-disk.ts'
import type { PartitionEntry, PartitionSlice } from '../../../crds/types/partition-slice.ts'
import type { Kind, Kinds, ResourceStore } from '../../../store/resource-store.ts'
import type { Topic } from '../../../crds/types/topic.ts'
import { MetadataCache } from '../../metadata/metadata-cache.ts'
import { logConfig, ManualTime, openManager, TOPIC_ID } from '../../storage/testing/log-fixture.ts'
import { ReplicaManager, type ReplicaManagerDependencies } from '../replica-manager.ts'

/** Of the broker, whose id is 1, and of all others. */
export const BROKER_EPOCH = 1

interface TestReplicas {
  readonly time: ManualTime
  readonly metadata: MetadataCache
  readonly replicas: ReplicaManager
  /** What a watch shows. */
  readonly tell: <K extends Kind>(kind: K, object: Kinds[K]) => void
}

interface TestReplicasOptions extends Partial<
  Pick<
    ReplicaManagerDependencies,
    'maxReadBytes' | 'readEntry' | 'askEpochEnd' | 'silenceMs' | 'logConfigOf' | 'proposeIsrChange'
  >
> {
  readonly tailCacheBytes?: number
}

/** The replicas of broker 1 on a disk, and what the store tells it. */
export async function startReplicas(
  disk: MemoryDisk,
  { maxReadBytes = 1e7, tailCacheBytes = 1e7, ...others }: TestReplicasOptions = {},
): Promise<TestReplicas> {
  const time = new ManualTime()
  const started: { replicas?: ReplicaManager } = {}
  const onProgress = (log: Parameters<ReplicaManager['logProgressed']>[0]): void => started.replicas?.logProgressed(log)
  const logs = await openManager(disk, { time, tailCacheBytes, listener: { onProgress } })
  const listeners = new Map<Kind, (event: unknown) => void>()
  const metadata = new MetadataCache(silentLogger)
  const synced = metadata.start({
    watch: (kind: Kind, listener: (event: never) => void) => {
      listeners.set(kind, listener as (event: unknown) => void)
      return { close: () => undefined }
    },
  } as unknown as ResourceStore)
  for (const listener of listeners.values()) listener({ type: 'sync', items: [] })
  await synced
  const replicas = new ReplicaManager({
    brokerId: 1,
    metadata,
    logs,
    clock: time,
    timers: time,
    logger: silentLogger,
    maxReadBytes,
    logConfigOf: () => logConfig,
    isSuperseded: () => false,
    readEntry: () => Promise.resolve(undefined),
    askEpochEnd: () => Promise.resolve(undefined),
    proposeIsrChange: () => undefined,
    silenceMs: () => 3000,
    isLeaseExpired: () => false,
    ...others,
  })
  started.replicas = replicas
  await replicas.start(BROKER_EPOCH)
  return { time, metadata, replicas, tell: (kind, object) => listeners.get(kind)?.({ type: 'put', object }) }
}

export const metadataOf = (name: string): Topic['metadata'] => ({
  name,
  namespace: 'default',
  uid: `uid-${name}`,
  resourceVersion: '1',
  generation: 1,
  creationTimestamp: '2026-01-01T00:00:00Z',
})

/** Of a partition that broker 1 leads. */
export function entryOf(change: Partial<PartitionEntry> = {}): PartitionEntry {
  const { replicas = [1] } = change
  return {
    topicId: TOPIC_ID,
    replicas,
    brokerEpochs: replicas.map(() => BROKER_EPOCH),
    leader: 1,
    leaderEpoch: 0,
    isr: replicas,
    elr: [],
    minIsr: 1,
    partitionEpoch: 0,
    ...change,
  }
}

export function sliceOf(entries: Readonly<Record<string, PartitionEntry>>, name = 'slice'): PartitionSlice {
  return {
    apiVersion: 'ottla.dev/v1alpha1',
    kind: 'PartitionSlice',
    metadata: metadataOf(name),
    spec: { allocationEpoch: 0, entries },
  }
}
