import type { Partition } from '../../replication/partition.ts'
import type { ApiSources } from '../web-sources.ts'

/** This broker's replica of a partition, if it is the leader. */
export function leaderReplica({ broker }: ApiSources, topicName: string, partition: number): Partition | undefined {
  const replica = broker.replicas.partition(topicName, partition)
  return replica?.isLeader === true ? replica : undefined
}
