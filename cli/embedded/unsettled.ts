/** Decides whether clients see the end of a change to a cluster, whichever broker they ask. */
import type { Broker } from '../../broker/broker.ts'
import { INTERNAL_LISTENER } from '../../broker/broker-server.ts'
import { NO_LEADER, type PartitionEntry } from '../../crds/types/partition-slice.ts'

type Running = ReadonlyMap<number, Broker>

/** What is still under way; undefined if nothing is. `running`: the running brokers, by id. */
export function unsettled(running: Running): string | undefined {
  for (const [brokerId, { metadata }] of running) {
    const listed = metadata.aliveBrokers(INTERNAL_LISTENER).map((broker) => broker.brokerId)
    if (listed.length !== running.size || !listed.every((id) => running.has(id)))
      return `broker ${brokerId} lists the brokers ${listed.join(', ')}`
    for (const key of metadata.keys()) {
      const entry = metadata.entry(key)
      const problem = entry && unsettledPartition(running, key, entry)
      if (problem !== undefined) return `partition ${key} ${problem}`
    }
  }
  return undefined
}

function unsettledPartition(running: Running, key: string, entry: PartitionEntry): string | undefined {
  const { leader, isr, elr, replicas, partitionEpoch } = entry
  // It stays offline until a broker that has all its records is started.
  if (leader === NO_LEADER && [...isr, ...elr].some((id) => running.has(id))) return 'has no leader'
  if (leader !== NO_LEADER && !running.has(leader)) return `is led by the stopped broker ${leader}`
  for (const [brokerId, broker] of running) {
    if (broker.metadata.entry(key)?.partitionEpoch !== partitionEpoch) return `differs on broker ${brokerId}`
    if (leader === NO_LEADER || !replicas.includes(brokerId)) continue
    if (!isr.includes(brokerId)) return `is not in sync on broker ${brokerId}`
    const replica = broker.replicas.partitionOf(key)
    if (replica?.entry.partitionEpoch !== partitionEpoch) return `is not open on broker ${brokerId}`
    if (brokerId === leader && !(replica.isLeader && (replica.isEndOffsetKnown || replica.isUnderMinIsr)))
      return `is not served by broker ${brokerId}`
  }
  return undefined
}
