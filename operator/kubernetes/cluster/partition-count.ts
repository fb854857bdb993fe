import { parsePartitionKey } from '../../../crds/types/partition-slice.ts'
import type { Condition } from '../../../crds/types/resource.ts'
import { isInternalTopic } from '../../../crds/types/topic.ts'
import type { KeyedEntry } from '../../planner/placement.ts'

/** Every failover writes the entries of a broker's partitions to the Kubernetes API. */
const SUPPORTED_PARTITIONS = 10_000

/** The Cluster's `TooManyPartitions` condition. Pure. */
export function tooManyPartitions(entries: readonly KeyedEntry[]): Pick<Condition, 'status' | 'reason' | 'message'> {
  const count = entries.filter(([key]) => !isInternalTopic(parsePartitionKey(key)?.topicName ?? '')).length
  if (count <= SUPPORTED_PARTITIONS)
    return { status: 'False', reason: 'WithinSupportedSize', message: `at most ${SUPPORTED_PARTITIONS} partitions` }
  const message = `${count} partitions, of which about ${SUPPORTED_PARTITIONS} are supported: failovers take longer and load the Kubernetes API. Delete topics, or move some to another Cluster`
  return { status: 'True', reason: 'AboveSupportedSize', message }
}
