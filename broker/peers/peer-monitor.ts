/**
 * Probes every other broker, so that the operator can tell an isolated broker from a slow one (replication rule R36).
 *
 * A probe is an empty replica Fetch on its own connection: it touches no disk, queues behind no records, and is exempt
 * from quotas and back-pressure. Silence is counted in timer ticks, so a pause of this process accuses nobody.
 */
import type { Logger } from '../../common/logger.ts'
import { PeriodicTask } from '../../common/periodic-task.ts'
import type { TimerHandle, Timers } from '../../common/timers.ts'
import { authority } from '../../crds/rules/authority.ts'
import type { HealthReport } from '../../crds/rules/health-report.ts'
import type { MetadataCache } from '../metadata/metadata-cache.ts'
import { ErrorCode } from '../protocol/error-codes.ts'
import { fetchApi } from '../protocol/messages/01-fetch.ts'
import { peerEndpoint } from './peer-endpoint.ts'
import type { PeerConnection, PeerNetwork } from './peer-network.ts'

export interface PeerMonitorOptions {
  readonly brokerId: number
  readonly brokerEpoch: number
  readonly clusterId: string
  readonly listenerName: string
  readonly peers: PeerNetwork
  readonly metadata: Pick<MetadataCache, 'brokers'>
  readonly timers: Timers
  readonly logger: Logger
  /** `broker.session.timeout.ms`. */
  readonly sessionTimeoutMs: number
}

export type Reachability = Pick<HealthReport, 'reachable' | 'unreachable'>

interface Peer {
  readonly address: string
  readonly connection: PeerConnection
  state: keyof Reachability | 'unknown'
  silentTicks: number
  isProbing: boolean
}

const FETCH = { ...fetchApi, apiVersion: 17 }
const TICKS_PER_SESSION = 6
const MAX_SILENT_TICKS = 3

export class PeerMonitor {
  readonly #options: PeerMonitorOptions
  readonly #peers = new Map<number, Peer>()
  #timer: TimerHandle | undefined

  constructor(options: PeerMonitorOptions) {
    this.#options = options
  }

  start(): void {
    const { timers, sessionTimeoutMs } = this.#options
    this.#timer = new PeriodicTask(timers, sessionTimeoutMs / TICKS_PER_SESSION, () => {
      this.#updatePeers()
      for (const [peerId, peer] of this.#peers) this.#probe(peerId, peer)
    }).start()
  }

  reachability(): Reachability {
    const idsIn = (state: Peer['state']): number[] =>
      [...this.#peers].filter(([, peer]) => peer.state === state).map(([peerId]) => peerId)
    return { reachable: idsIn('reachable'), unreachable: idsIn('unreachable') }
  }

  close(): void {
    this.#timer?.cancel()
    for (const { connection } of this.#peers.values()) connection.close()
    this.#peers.clear()
  }

  /** Fenced brokers are probed too: one that still answers has lost only the store. */
  #updatePeers(): void {
    const { metadata, peers, listenerName, brokerId } = this.#options
    const wanted = new Map(metadata.brokers().map((broker) => [broker.brokerId, peerEndpoint(broker, listenerName)]))
    for (const [peerId, { address, connection }] of this.#peers) {
      const endpoint = wanted.get(peerId)
      if (endpoint !== undefined && authority(endpoint) === address) continue
      connection.close()
      this.#peers.delete(peerId)
    }
    for (const [peerId, endpoint] of wanted) {
      if (peerId === brokerId || endpoint === undefined || this.#peers.has(peerId)) continue
      const [address, connection] = [authority(endpoint), peers.connect(endpoint)]
      this.#peers.set(peerId, { address, connection, state: 'unknown', silentTicks: 0, isProbing: false })
    }
  }

  #probe(peerId: number, peer: Peer): void {
    const { brokerId, brokerEpoch, clusterId, sessionTimeoutMs, logger } = this.#options
    if (peer.silentTicks++ === MAX_SILENT_TICKS) {
      peer.state = 'unreachable'
      logger.info({ peerId, address: peer.address }, 'a peer does not answer probes')
    }
    if (peer.isProbing) return
    peer.isProbing = true
    const replicaState = { replicaId: brokerId, replicaEpoch: brokerEpoch }
    const request = { clusterId, replicaState, maxWaitMs: 0, minBytes: 0, topics: [] }
    peer.connection.send(FETCH, request, sessionTimeoutMs, (outcome) => {
      peer.isProbing = false
      if (!outcome.ok || outcome.response.errorCode === ErrorCode.INCONSISTENT_CLUSTER_ID) return
      if (peer.state === 'unreachable') logger.info({ peerId }, 'a peer answers probes again')
      peer.state = 'reachable'
      peer.silentTicks = 0
    })
  }
}
