import { parsePartitionKey } from '../../../crds/types/partition-slice.ts'
import type { Condition } from '../../../crds/types/resource.ts'
import { isInternalTopic } from '../../../crds/types/topic.ts'
import type { ClusterView } from '../cluster-view.ts'

const SUPPORTED_PARTITIONS = 100_000
/** On average, since placement is never quite even. */
const SUPPORTED_REPLICAS_PER_BROKER = 10_000
/** Up to this many partitions are supported however they are placed. */
const SMALL_CLUSTER_PARTITIONS = 10_000
/** A failover writes each slice that names the broker. Unmixed slices hold its supported replicas in about half as many. */
const SUPPORTED_SLICES_PER_BROKER = 350

type Told = Pick<Condition, 'status' | 'reason' | 'message'>

/** The Cluster's `TooManyPartitions` condition. Pure. */
export function tooManyPartitions(view: Pick<ClusterView, 'entries' | 'sliceCounts'> | undefined): Told {
  const { entries = [], sliceCounts = new Map<number, number>() } = view ?? {}
  const counted = entries.filter(([key]) => !isInternalTopic(parsePartitionKey(key)?.topicName ?? ''))
  const count = counted.length
  if (count > SUPPORTED_PARTITIONS) {
    const message = `${count} partitions, of which about ${SUPPORTED_PARTITIONS} are supported: failovers take longer and load the Kubernetes API. Delete topics, or move some to another Cluster`
    return { status: 'True', reason: 'AboveSupportedSize', message }
  }
  const replicas = Math.round(counted.reduce((sum, [, entry]) => sum + entry.replicas.length, 0) / sliceCounts.size)
  if (replicas > SUPPORTED_REPLICAS_PER_BROKER) {
    const message = `${count} partitions give each broker ${replicas} replicas on average, of which about ${SUPPORTED_REPLICAS_PER_BROKER} are supported: starts and failovers take longer. Add brokers, or delete topics`
    return { status: 'True', reason: 'AboveSupportedSize', message }
  }
  const slices = Math.max(...sliceCounts.values())
  if (count > SMALL_CLUSTER_PARTITIONS && slices > SUPPORTED_SLICES_PER_BROKER) {
    const message = `one broker's failover writes ${slices} PartitionSlices, of which about ${SUPPORTED_SLICES_PER_BROKER} are supported: partitions that were placed by 0.4 or earlier, or reassigned, share slices with those of other brokers. Delete or recreate topics, or move some to another Cluster`
    return { status: 'True', reason: 'MixedSlices', message }
  }
  return { status: 'False', reason: 'WithinSupportedSize', message: `at most ${SUPPORTED_PARTITIONS} partitions` }
}
