/** Which replica a consumer had better read from: one in its own rack (KIP-392), where the broker is told to select so. */
import type { Partition } from '../../replication/partition.ts'
import type { BrokerContext } from './broker-context.ts'

/** Kafka's name of the selector. */
export const RACK_AWARE_SELECTOR = 'org.apache.kafka.common.replica.RackAwareReplicaSelector'

/** Whether consumers may be sent to followers. */
export function selectsReplicas(config: BrokerContext['config']): boolean {
  return config.get('replica.selector.class') === RACK_AWARE_SELECTOR
}

/**
 * What chooses a replica for a client in `rackId`: the leader if it is in that rack, else the replica of the ISR there that
 * has most, and has what the client asks for. Undefined where nothing is to be chosen.
 */
export function closestReplica(
  { brokerId, config, metadata }: BrokerContext,
  rackId: string,
): ((partition: Partition, fetchOffset: number) => number | undefined) | undefined {
  if (rackId === '' || !selectsReplicas(config)) return undefined
  const inRack = new Set<number>()
  for (const broker of metadata.brokers()) if (broker.rack === rackId && !broker.isFenced) inRack.add(broker.brokerId)
  if (inRack.size === 0 || inRack.has(brokerId)) return undefined
  return (partition, fetchOffset) => {
    let best: number | undefined
    for (const id of partition.entry.isr) {
      if (!inRack.has(id) || !partition.canFollowerServe(id, fetchOffset)) continue
      if (best === undefined || partition.followerOffset(id) > partition.followerOffset(best)) best = id
    }
    return best
  }
}
