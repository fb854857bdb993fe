import type { ReplicaLogEnd } from '../../crds/broker.ts'
import { ELECT_ANNOTATION } from '../../crds/topic-commands.ts'
import type { MetadataCache } from '../metadata/metadata-cache.ts'
import { Partition } from './partition.ts'

/**
 * Where logs end that elections may have to compare, by key; at most `maxCount`. Those first that are to be compared now: others
 * wait for their in-sync replicas, maybe for ever.
 */
export function logEnds(
  partitions: Iterable<Partition>,
  metadata: MetadataCache,
  maxCount: number,
): Record<string, ReplicaLogEnd> {
  const now: [string, ReplicaLogEnd][] = []
  const maybe: [string, ReplicaLogEnd][] = []
  for (const partition of partitions) {
    const { key, logEnd } = partition
    if (logEnd !== undefined) (isCompared(partition, metadata) ? now : maybe).push([key, logEnd])
  }
  return Object.fromEntries([...now, ...maybe].slice(0, maxCount))
}

/** Whether the ends of logs decide who leads a partition: the metadata went back, or the topic, or a person, allows it. */
function isCompared({ entry, isRegressed, log, topicName }: Partition, metadata: MetadataCache): boolean {
  // Without `recovery`, those that had all have lost their disks, and a person is waited for.
  if (isRegressed || (entry.recovery !== undefined && entry.isr.length === 0 && entry.elr.length === 0)) return true
  if (log.config.uncleanLeaderElectionEnable) return true
  const { annotations } = metadata.topicResource(topicName)?.metadata ?? {}
  return annotations?.[ELECT_ANNOTATION] !== undefined
}
