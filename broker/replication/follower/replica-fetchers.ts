/**
 * All fetchers of a broker: gives each partition that follows somebody to a fetcher of its leader.
 *
 * There are two per leader, on connections of their own, so that what catches up does not hold up what is in sync (R32): a
 * partition begins in the first and goes over to the second once it has all that is committed. The first also makes that
 * a new leadership is taken up at once, since its requests never wait for long.
 */
import type { Logger } from '../../../common/logger.ts'
import type { Timers } from '../../../common/timers.ts'
import type { Endpoint } from '../../../crds/types/broker.ts'
import type { BrokerImage, MetadataCache } from '../../metadata/metadata-cache.ts'
import type { Partition } from '../partition.ts'
import { peerEndpoint } from '../../peers/peer-endpoint.ts'
import type { PeerNetwork } from '../../peers/peer-network.ts'
import { ReplicaFetcher, type FetcherSettings } from './replica-fetcher.ts'
import type { ReplicationThrottle } from '../replication-throttle.ts'

export interface ReplicaFetchersOptions {
  readonly brokerId: number
  readonly brokerEpoch: number
  readonly clusterId: string
  /** The listener at which brokers reach each other. */
  readonly listenerName: string
  readonly peers: PeerNetwork
  readonly metadata: MetadataCache
  readonly settings: () => FetcherSettings
  /** Whether the disk has room for more records of this replica. */
  readonly hasSpaceFor: (partition: Partition) => boolean
  readonly throttle: ReplicationThrottle
  readonly timers: Timers
  readonly logger: Logger
  /** The role of a replica is to be decided again: its log was truncated. */
  readonly onTruncated: (partition: Partition) => void
  readonly onRegressed: (partition: Partition, reason: string) => void
}

type Lane = 'catching-up' | 'in-sync'

interface LeaderConnection {
  /** Where it listens, as which incarnation. */
  readonly identity: string
  /** It was fenced since: of the connections nobody knows whether the other side still has them. */
  isDoubtful: boolean
  /** What has caught up, and goes over with the next request of the other lane: until then it is fetched where it is. */
  readonly caughtUp: Set<Assignment>
  readonly lanes: Readonly<Record<Lane, ReplicaFetcher>>
}

interface Assignment {
  readonly partition: Partition
  readonly leaderId: number
  readonly leaderEpoch: number
  lane: Lane
  /** As its entry said last. */
  isInSync: boolean
}

export class ReplicaFetchers {
  readonly #options: ReplicaFetchersOptions
  readonly #leaders = new Map<number, LeaderConnection>()
  readonly #assignments = new Map<string, Assignment>()
  readonly #unsubscribe: () => void
  #isClosed = false

  constructor(options: ReplicaFetchersOptions) {
    this.#options = options
    this.#unsubscribe = options.metadata.subscribe(({ brokersChanged }) => {
      if (brokersChanged) this.#followLeaders()
    })
  }

  /** A replica was opened, got a newer entry, was truncated, or was stopped. */
  partitionChanged(partition: Partition): void {
    if (this.#isClosed) return
    const followed = partition.followedLeader
    const before = this.#assignments.get(partition.key)
    if (
      followed !== undefined &&
      before?.partition === partition &&
      before.leaderId === followed.leaderId &&
      before.leaderEpoch === followed.leaderEpoch
    ) {
      this.#followMembership(before)
      return
    }
    // An old replica of the same name may be told of after the new one was.
    if (before !== undefined && (before.partition === partition || followed !== undefined)) this.#unassign(before)
    if (followed === undefined) return
    const assignment: Assignment = { partition, ...followed, lane: 'catching-up', isInSync: this.#isInSync(partition) }
    this.#assignments.set(partition.key, assignment)
    this.#lanes(followed.leaderId)?.[assignment.lane].add(partition, followed.leaderEpoch)
  }

  /** Partitions that are fetched from somebody. */
  get partitionCount(): number {
    return this.#assignments.size
  }

  /** Whether a leader answers what it is asked, as far as is known. */
  isAnswering(leaderId: number): boolean {
    const lanes = this.#leaders.get(leaderId)?.lanes
    return lanes !== undefined && Object.values(lanes).every((fetcher) => !fetcher.isFailing)
  }

  close(): void {
    this.#isClosed = true
    this.#unsubscribe()
    for (const { lanes } of this.#leaders.values()) for (const fetcher of Object.values(lanes)) fetcher.close()
    this.#leaders.clear()
    this.#assignments.clear()
  }

  #isInSync({ entry }: Partition): boolean {
    return entry.isr.includes(this.#options.brokerId)
  }

  /** What has left the ISR catches up again, apart from the others; what has joined it is not throttled any more. */
  #followMembership(assignment: Assignment): void {
    const { partition, leaderId, leaderEpoch, isInSync } = assignment
    const lanes = this.#leaders.get(leaderId)?.lanes
    assignment.isInSync = this.#isInSync(partition)
    if (isInSync && !assignment.isInSync && assignment.lane === 'in-sync') {
      lanes?.[assignment.lane].remove(partition)
      assignment.lane = 'catching-up'
      lanes?.[assignment.lane].add(partition, leaderEpoch)
    } else lanes?.[assignment.lane].wake()
  }

  #unassign(assignment: Assignment): void {
    this.#assignments.delete(assignment.partition.key)
    const leader = this.#leaders.get(assignment.leaderId)
    leader?.caughtUp.delete(assignment)
    leader?.lanes[assignment.lane].remove(assignment.partition)
  }

  /** The fetchers of a leader; undefined while its address is not known. */
  #lanes(leaderId: number): LeaderConnection['lanes'] | undefined {
    const known = this.#leaders.get(leaderId)
    if (known !== undefined) return known.lanes
    const leader = this.#imageOf(leaderId)
    const endpoint = peerEndpoint(leader, this.#options.listenerName)
    if (leader === undefined || endpoint === undefined) return undefined
    const create = (lane: Lane): ReplicaFetcher => this.#create(leaderId, endpoint, lane)
    const lanes = { 'catching-up': create('catching-up'), 'in-sync': create('in-sync') }
    const identity = identityOf(endpoint, leader)
    this.#leaders.set(leaderId, { identity, isDoubtful: leader.isFenced, caughtUp: new Set(), lanes })
    return lanes
  }

  #create(leaderId: number, endpoint: Endpoint, lane: Lane): ReplicaFetcher {
    const { peers, onTruncated, onRegressed, ...rest } = this.#options
    return new ReplicaFetcher({
      ...rest,
      leaderId,
      connection: peers.connect(endpoint),
      isCatchingUp: lane === 'catching-up',
      listener: {
        caughtUp: (partition) => this.#caughtUp(partition),
        truncated: (partition) => {
          this.#forget(partition)
          onTruncated(partition)
        },
        regressed: (partition, reason) => {
          this.#forget(partition)
          onRegressed(partition, reason)
        },
        takeOver: () => (lane === 'in-sync' ? this.#takeOver(leaderId) : []),
      },
    })
  }

  #forget(partition: Partition): void {
    const assignment = this.#assignments.get(partition.key)
    if (assignment?.partition === partition) this.#unassign(assignment)
  }

  #caughtUp(partition: Partition): void {
    const assignment = this.#assignments.get(partition.key)
    if (assignment?.partition !== partition || assignment.lane === 'in-sync') return
    const leader = this.#leaders.get(assignment.leaderId)
    leader?.caughtUp.add(assignment)
    leader?.lanes['in-sync'].wake()
  }

  /**
   * The other lane may have appended since a partition had caught up. What is not flushed must not be told to the leader (R16),
   * and a request without the partition may wait there for long: until a later one it is fetched where it is.
   */
  #takeOver(leaderId: number): Assignment[] {
    const leader = this.#leaders.get(leaderId)
    if (leader === undefined || leader.caughtUp.size === 0) return []
    const taken = [...leader.caughtUp].filter(({ partition: { log } }) => log.flushedOffset >= log.nextOffset)
    for (const assignment of taken) {
      leader.caughtUp.delete(assignment)
      leader.lanes[assignment.lane].remove(assignment.partition)
      assignment.lane = 'in-sync'
    }
    return taken
  }

  /**
   * Leaders that were not reachable so far, have moved, were started again, or are back from the dead are fetched from anew: a
   * connection to a machine that lost its power, or its network, is silent until its requests time out.
   */
  #followLeaders(): void {
    for (const [leaderId, connection] of this.#leaders) {
      const leader = this.#imageOf(leaderId)
      const endpoint = peerEndpoint(leader, this.#options.listenerName)
      if (leader === undefined || endpoint === undefined) continue
      if (leader.isFenced) connection.isDoubtful = true
      const isBack = connection.isDoubtful && !leader.isFenced
      if (!isBack && identityOf(endpoint, leader) === connection.identity) continue
      for (const fetcher of Object.values(connection.lanes)) fetcher.close()
      this.#leaders.delete(leaderId)
    }
    for (const assignment of this.#assignments.values()) {
      const { partition, leaderId, leaderEpoch } = assignment
      if (this.#leaders.has(leaderId) && this.#isFetched(assignment)) continue
      // It is being truncated, and is assigned anew then.
      if (partition.followedLeader === undefined) continue
      assignment.lane = 'catching-up'
      this.#lanes(leaderId)?.[assignment.lane].add(partition, leaderEpoch)
    }
  }

  #isFetched({ leaderId, lane, partition }: Assignment): boolean {
    return this.#leaders.get(leaderId)?.lanes[lane].has(partition) ?? false
  }

  #imageOf(brokerId: number): BrokerImage | undefined {
    return this.#options.metadata.brokers().find((each) => each.brokerId === brokerId)
  }
}

function identityOf({ host, port }: Endpoint, { brokerEpoch }: BrokerImage): string {
  return `${host}:${port} ${brokerEpoch}`
}
