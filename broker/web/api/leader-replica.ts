import { NO_LEADER } from '../../../crds/partition-slice.ts'
import type { Partition } from '../../replication/partition.ts'
import type { ApiSources } from '../web-sources.ts'

/** The leader's replica of a partition, if this broker or another one of the same process leads it. */
export function leaderReplica(
  { broker, control }: Pick<ApiSources, 'broker' | 'control'>,
  topicName: string,
  partition: number,
): Partition | undefined {
  const own = broker.replicas.partition(topicName, partition)
  if (own?.isLeader === true) return own
  const leader = broker.metadata.partition(topicName, partition)?.leader ?? NO_LEADER
  const theirs = control?.broker(leader)?.replicas.partition(topicName, partition)
  return theirs?.isLeader === true ? theirs : undefined
}
