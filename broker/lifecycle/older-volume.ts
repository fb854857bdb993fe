/** Finds out at a start whether the volume is an older copy, whose replicas must not count as complete (rule R37). */
import type { Logger } from '../../common/logger.ts'
import type { Timers } from '../../common/timers.ts'
import { leaseName, VOLUME_SEQUENCE_ANNOTATION } from '../../crds/types/lease.ts'
import type { ResourceStore } from '../../store/resource-store.ts'
import type { MetadataCache } from '../metadata/metadata-cache.ts'
import type { LogManager } from '../storage/log-manager.ts'
import { throughOutages } from './broker-lifecycle.ts'

/** To be called before the Lease is taken over. Errors: StoreError, and those of the disk. */
export async function checkVolumeAge(
  brokerId: number,
  logs: LogManager,
  metadata: MetadataCache,
  { store, timers, logger }: { readonly store: ResourceStore; readonly timers: Timers; readonly logger: Logger },
): Promise<void> {
  const ref = { namespace: store.namespace, name: leaseName(brokerId) }
  const lease = await throughOutages(store, timers, logger, () => store.get('Lease', ref))
  await logs.sequence.compare(lease?.metadata.annotations?.[VOLUME_SEQUENCE_ANNOTATION], async () => {
    const keys = [...metadata.keys()].filter((key) => metadata.entry(key)?.replicas.includes(brokerId))
    logger.warn(
      { brokerId, partitions: keys.length },
      'the volume is an older copy; its replicas leave the ISR until they have caught up with the others',
    )
    await logs.noteLostTails(keys)
  })
}
