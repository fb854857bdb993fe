/** What users are shown of a cluster's load, and of what keeps it uneven. Pure. */
import type { ClusterLoad } from '../../../crds/types/cluster-balance.ts'
import { leastBy, type PlacementBroker } from '../placement.ts'
import { leads, loadOn, MEASURES, type ClusterModel, type Host, type Measure } from './cluster-model.ts'
import { isOverDiskLimit, largestOn, LOAD_RATIOS, loadRatio, type LoadBalancer } from './load-balance.ts'
import { DISK_LIMIT, sumOf } from './loads.ts'

const MAX_OBSTACLES = 10
const MEASURE_NAMES = { Disk: 'disk use', BytesIn: 'incoming traffic', BytesOut: 'outgoing traffic' }

export function clusterLoad(model: ClusterModel): ClusterLoad {
  const whole = (amount: number): number => Math.min(Number.MAX_SAFE_INTEGER, Math.max(0, Math.round(amount)))
  const skewOf = (measure: Measure): number =>
    Math.round(100 * Math.max(1, ...model.peers.map((host) => loadRatio(model, host, measure)))) / 100
  return {
    brokers: [...model.hosts.values()].map(({ brokerId, partitions, leaders, load, report }) => ({
      brokerId,
      replicas: partitions.size,
      leaders,
      ...(report !== undefined && { capacityBytes: report.capacityBytes }),
      sizeBytes: whole(load.Disk),
      bytesInPerSecond: whole(load.BytesIn),
      bytesOutPerSecond: whole(load.BytesOut),
    })),
    skew: { disk: skewOf('Disk'), bytesIn: skewOf('BytesIn'), bytesOut: skewOf('BytesOut') },
  }
}

/** Why the load of the cluster is not known; undefined if it is. */
export function missingReports(
  brokers: readonly PlacementBroker[],
  hasReport: (brokerId: number) => boolean,
): string | undefined {
  const usable = brokers.filter(({ isUsable }) => isUsable)
  const missing = usable.find(({ isLive }) => !isLive) ?? usable.find(({ brokerId }) => !hasReport(brokerId))
  // A single broker writes no reports.
  if (missing === undefined || brokers.length === 1) return undefined
  return missing.isLive
    ? `Broker ${missing.brokerId} has no current load report. If that lasts, check its version, its clock and its log.`
    : `Broker ${missing.brokerId} is down. Start it, or cordon it to balance the others.`
}

export function balanceObstacles(model: ClusterModel, balancer: LoadBalancer): string[] {
  const full = model.peers
    .filter(isOverDiskLimit)
    .map(
      ({ brokerId }) =>
        `The volume of broker ${brokerId} stays over ${100 * DISK_LIMIT}% full. Expand it, or add brokers.`,
    )
  const overloaded = MEASURES.flatMap((measure) =>
    model.peers
      .filter((host) => balancer.isOverloaded(host, measure))
      .map((host) => overloadText(model, host, measure)),
  )
  const queues = [...model.topics]
    .filter(([, { partitions, leaders }]) => partitions[0]?.keepsLeader === true && leaders.isSkewed)
    .map(([name]) => `The leaders of ${name} stay uneven while share groups read it, so that they lose no lock.`)
  return [...full, ...queues, ...overloaded].slice(0, MAX_OBSTACLES)
}

function overloadText(model: ClusterModel, host: Host, measure: Measure): string {
  const ratio = loadRatio(model, host, measure)
  const fact = `The ${MEASURE_NAMES[measure]} of broker ${host.brokerId} stays at ${ratio.toFixed(2)} times the mean`
  const pinned = sumOf(host.partitions, (each) => (each.isPinned ? loadOn(host, each, measure) : 0))
  const example = leastBy([...host.partitions], (each) => [Number(!each.isPinned), -loadOn(host, each, measure)])
  if (example !== undefined && pinned > host.load[measure] / 2)
    return `${fact}: most of it belongs to pinned partitions, such as ${example.key}.`
  const largest = largestOn(host, measure)
  const part = largest === undefined ? 0 : loadOn(host, largest, measure) / host.load[measure]
  if (largest !== undefined && part * ratio > LOAD_RATIOS.start)
    return `${fact}: partition ${largest.key} alone has ${Math.round(100 * part)}% of it. More partitions would spread it.`
  if (largest?.keepsLeader === true && leads(host, largest))
    return `${fact}: it stays the leader of ${largest.key} while share groups read that.`
  return `${fact}: no move was found that keeps racks, nodes and topics spread, and overloads no other broker.`
}
