/** Counts the offsets that the source deleted before they were copied (M8). */
import type { PartitionMirror } from '../../../crds/types/mirror.ts'
import type { Partition } from '../../replication/partition.ts'
import type { LogConfig } from '../../storage/log/log-config.ts'

type Loss = Pick<PartitionMirror, 'lostOffsets' | 'lossCountedTo'>

/** What the entry has to say before the copy may skip to the source's log start; undefined if it says that already. */
export function uncountedLoss({ entry, log, topicName }: Partition, sourceStartOffset: number): Loss | undefined {
  const { sourceEpoch, lostOffsets = 0, lossCountedTo } = entry.mirror ?? {}
  // What was gone when the copy began is no loss.
  if (log.nextOffset === 0 && sourceEpoch === undefined)
    return lossCountedTo === sourceStartOffset ? undefined : { lossCountedTo: sourceStartOffset }
  if ((log.nextOffset === 0 && lossCountedTo === undefined) || isPurgedByStreams(topicName, log.config))
    return undefined
  const count = sourceStartOffset - Math.max(log.nextOffset, lossCountedTo ?? 0)
  return count > 0 ? { lostOffsets: lostOffsets + count, lossCountedTo: sourceStartOffset } : undefined
}

/** Kafka Streams gives its repartition topics an unlimited retention, and deletes the records that it has processed. */
export function isPurgedByStreams(
  topicName: string,
  { retentionMs, retentionBytes }: Pick<LogConfig, 'retentionMs' | 'retentionBytes'>,
): boolean {
  return topicName.endsWith('-repartition') && retentionMs < 0 && retentionBytes < 0
}
