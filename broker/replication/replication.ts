/**
 * Replication of a broker as one part: changes of ISRs, fetchers, and the check for lag, around its replica manager.
 */
import type { Clock } from '../../common/clock.ts'
import type { Logger } from '../../common/logger.ts'
import type { Timers } from '../../common/timers.ts'
import type { BrokerConfig } from '../../config/resolve.ts'
import type { PartitionEntry } from '../../crds/types/partition-slice.ts'
import type { ResourceStore } from '../../store/resource-store.ts'
import type { MetadataCache } from '../metadata/metadata-cache.ts'
import { ErrorCode } from '../protocol/error-codes.ts'
import { offsetForLeaderEpochApi } from '../protocol/messages/23-offset-for-leader-epoch.ts'
import { hasSpaceToFollow } from './follower-space.ts'
import { IsrChanges, type IsrChange } from './isr-changes.ts'
import { PeerMonitor, type Reachability } from '../peers/peer-monitor.ts'
import { alivePeerEndpoint } from '../peers/peer-endpoint.ts'
import type { PeerNetwork } from '../peers/peer-network.ts'
import type { FetcherSettings } from './follower/replica-fetcher.ts'
import { ReplicaFetchers } from './follower/replica-fetchers.ts'
import { startLagCheck } from './replica-lag.ts'
import type { ReplicaManager } from './replica-manager.ts'
import { ReplicationThrottle } from './replication-throttle.ts'

export interface ReplicationOptions {
  readonly brokerId: number
  readonly clusterId: string
  /** The listener at which brokers reach each other. */
  readonly listenerName: string
  readonly peers: PeerNetwork
  readonly store: ResourceStore
  readonly metadata: MetadataCache
  readonly config: () => BrokerConfig
  /** Of the data volume. */
  readonly freeBytes: () => number
  readonly clock: Clock
  readonly timers: Timers
  readonly logger: Logger
}

const EPOCH_END = { ...offsetForLeaderEpochApi, apiVersion: 4 }
const ANSWER_TIMEOUT_MS = 1000

export class Replication {
  readonly #options: ReplicationOptions
  readonly #isrChanges: IsrChanges
  readonly #followerThrottle: ReplicationThrottle
  /** For what this broker sends as leader to replicas that catch up. */
  readonly leaderThrottle: ReplicationThrottle
  #fetchers: ReplicaFetchers | undefined
  #peerMonitor: PeerMonitor | undefined
  #stop: readonly (() => void)[] = []

  constructor(options: ReplicationOptions) {
    this.#options = options
    this.#isrChanges = new IsrChanges(options)
    this.#followerThrottle = new ReplicationThrottle({ ...options, side: 'follower' })
    this.leaderThrottle = new ReplicationThrottle({ ...options, side: 'leader' })
  }

  /** For the replica manager. */
  readonly proposeIsrChange = (change: IsrChange): void => this.#isrChanges.propose(change)

  /** For the replica manager: an entry as the store has it now. Errors: StoreError. */
  readonly readEntry = async (key: string): Promise<PartitionEntry | undefined> => {
    const { store, metadata } = this.#options
    const name = metadata.sliceOf(key)
    if (name === undefined) return undefined
    const slice = await store.get('PartitionSlice', { namespace: store.namespace, name })
    return slice?.spec.entries[key]
  }

  /** For the replica manager: where an epoch ends in the log of a partition's leader. */
  readonly askEpochEnd = async (topic: string, partition: number, leaderEpoch: number): Promise<number | undefined> => {
    const { metadata, peers, listenerName } = this.#options
    const leader = metadata.partition(topic, partition)?.leader
    const endpoint = alivePeerEndpoint(metadata.brokers(), leader, listenerName)
    if (endpoint === undefined) return undefined
    const connection = peers.connect(endpoint)
    const body = { replicaId: -1, topics: [{ topic, partitions: [{ partition, leaderEpoch }] }] }
    const endOffset = await new Promise<number | undefined>((resolve) => {
      connection.send(EPOCH_END, body, ANSWER_TIMEOUT_MS, (outcome) => {
        const found = outcome.ok ? outcome.response.topics[0]?.partitions[0] : undefined
        resolve(found?.errorCode === ErrorCode.NONE ? found.endOffset : undefined)
      })
    })
    connection.close()
    return endOffset
  }

  /** Follows, as the incarnation that was acknowledged with `brokerEpoch`, whomever the replicas are to follow. */
  start(replicas: ReplicaManager, brokerEpoch: number): void {
    const { config, clock, timers } = this.#options
    const floorBytes = config().get('ottla.disk.free.bytes.min')
    const fetchers = new ReplicaFetchers({
      ...this.#options,
      brokerEpoch,
      settings: () => fetcherSettings(config()),
      hasSpaceFor: (partition) =>
        hasSpaceToFollow(partition, this.#options.brokerId, this.#options.freeBytes(), floorBytes),
      throttle: this.#followerThrottle,
      onTruncated: (partition) => replicas.decideRole(partition),
      onRegressed: (partition, reason) => replicas.partitionRegressed(partition, reason),
    })
    this.#fetchers = fetchers
    const maxLagMs = (): number => config().get('replica.lag.time.max.ms')
    const lagCheck = startLagCheck(() => replicas.partitions(), maxLagMs, clock, timers)
    const sessionTimeoutMs = config().get('broker.session.timeout.ms')
    const peerMonitor = new PeerMonitor({ ...this.#options, brokerEpoch, sessionTimeoutMs })
    peerMonitor.start()
    this.#peerMonitor = peerMonitor
    this.#stop = [
      replicas.subscribe((partition) => fetchers.partitionChanged(partition)),
      () => fetchers.close(),
      () => lagCheck.cancel(),
      () => peerMonitor.close(),
    ]
  }

  /** Whether a leader that this broker follows answers, as far as is known. */
  isLeaderAnswering(leaderId: number): boolean {
    return this.#fetchers?.isAnswering(leaderId) === true
  }

  /** Which other brokers answer probes. */
  reachability(): Reachability {
    return this.#peerMonitor?.reachability() ?? { reachable: [], unreachable: [] }
  }

  close(): void {
    for (const stop of this.#stop) stop()
    this.#stop = []
    this.#isrChanges.close()
  }
}

function fetcherSettings(config: BrokerConfig): FetcherSettings {
  return {
    maxWaitMs: config.get('replica.fetch.wait.max.ms'),
    minBytes: config.get('replica.fetch.min.bytes'),
    maxBytes: config.get('replica.fetch.response.max.bytes'),
    maxPartitionBytes: config.get('replica.fetch.max.bytes'),
    backoffMs: config.get('replica.fetch.backoff.ms'),
    timeoutMs: config.get('replica.socket.timeout.ms'),
  }
}
