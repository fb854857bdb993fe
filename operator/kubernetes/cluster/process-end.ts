/**
 * How the operator notices within moments that a broker's process has ended, long before its Lease lapses. Both signs only ask
 * the liveness controller to fence that very process; were one wrong, the next renewal of the Lease undoes it.
 */
import { connect, type Socket } from 'node:net'
import type { Logger } from '../../../common/logger.ts'
import type { TimerHandle, Timers } from '../../../common/timers.ts'
import type { Broker, BrokerStatus } from '../../../crds/types/broker.ts'
import { REPLICATION_LISTENER } from '../../../crds/types/security-settings.ts'
import { BROKER_CONTAINER, KAFKA_PORT } from '../../resources/names.ts'
import type { Pod } from '../api.ts'

/** Whether the process that reported `status` ran in a container of this pod that has ended. Pure. */
export function endedIn(pod: Pod, { podUid, startedAt }: BrokerStatus): boolean {
  if (podUid !== pod.metadata.uid || startedAt === undefined) return false
  const container = pod.status?.containerStatuses?.find(({ name }) => name === BROKER_CONTAINER)
  // It runs in the container that runs: an earlier one seems to have ended later where the clock was set back since.
  const runningSince = container?.state?.running?.startedAt
  if (runningSince !== undefined && Date.parse(runningSince) <= Date.parse(startedAt)) return false
  const ends = [container?.state?.terminated?.finishedAt, container?.lastState?.terminated?.finishedAt]
  // Both times are of the node's clock; a kubelet tells whole seconds, and a container that ended before was an earlier one.
  return ends.some((end) => end !== undefined && Date.parse(end) >= Date.parse(startedAt))
}

const RECONNECT_MS = 1000

export interface BrokerConnectionsOptions {
  readonly timers: Timers
  readonly logger: Logger
  /** The process of that incarnation serves no more. */
  readonly onEnd: (brokerId: number, incarnation: string) => void
  /** For tests. */
  readonly port?: number
}

interface Held {
  readonly incarnation: string
  readonly host: string
  readonly port: number
  socket: Socket | undefined
  timer: TimerHandle | undefined
}

/**
 * Holds an idle connection to each broker. The kernel closes it when the process ends, whatever ended it; a port that is then
 * closed to a new connection says that nobody took over. A connection that never came about says nothing.
 */
export class BrokerConnections {
  readonly #options: BrokerConnectionsOptions
  readonly #held = new Map<number, Held>()

  constructor(options: BrokerConnectionsOptions) {
    this.#options = options
  }

  /** Follows these brokers, and no others: by id, with the pods that they run in. */
  follow(brokers: ReadonlyMap<number, Broker>, pods: ReadonlyMap<number, Pod>): void {
    const wanted = new Map<number, { incarnation: string; host: string; port: number }>()
    for (const [brokerId, pod] of pods) {
      const status = brokers.get(brokerId)?.status
      const host = pod.status?.podIP
      const incarnation = status?.acknowledged?.incarnation
      if (incarnation === undefined || incarnation !== status?.incarnation) continue
      // A secured broker may have no plaintext port. It closes this one at each handshake timeout, and we reconnect.
      const port = status.endpoints?.[REPLICATION_LISTENER]?.port ?? KAFKA_PORT
      if (host !== undefined && status.podUid === pod.metadata.uid) wanted.set(brokerId, { incarnation, host, port })
    }
    for (const [brokerId, held] of this.#held) {
      if (wanted.get(brokerId)?.incarnation !== held.incarnation) this.#drop(brokerId, held)
    }
    for (const [brokerId, { incarnation, host, port }] of wanted) {
      if (this.#held.has(brokerId)) continue
      const held: Held = { incarnation, host, port, socket: undefined, timer: undefined }
      this.#held.set(brokerId, held)
      this.#connect(brokerId, held, false)
    }
  }

  close(): void {
    for (const [brokerId, held] of this.#held) this.#drop(brokerId, held)
  }

  #drop(brokerId: number, held: Held): void {
    this.#held.delete(brokerId)
    held.timer?.cancel()
    held.socket?.destroy()
  }

  /** `wasOpen`: the connection before this one had come about. */
  #connect(brokerId: number, held: Held, wasOpen: boolean): void {
    let openedMs: number | undefined
    let refusal: string | undefined
    const socket = connect({ host: held.host, port: this.#options.port ?? held.port, noDelay: true, keepAlive: true })
    held.socket = socket
    socket.on('connect', () => {
      openedMs = performance.now()
    })
    // An answer to nothing is not expected; it is read so that the end is seen.
    socket.resume()
    socket.on('error', (error: NodeJS.ErrnoException) => {
      refusal = error.code
    })
    socket.on('close', () => {
      if (this.#held.get(brokerId) !== held) return
      if (openedMs !== undefined) {
        // A broker that has as many connections as it takes closes each new one at once.
        const waitMs = performance.now() - openedMs < RECONNECT_MS ? RECONNECT_MS : 0
        held.timer = this.#options.timers.schedule(waitMs, () => this.#connect(brokerId, held, true))
        return
      }
      if (wasOpen && refusal === 'ECONNREFUSED') {
        this.#options.logger.info({ brokerId }, 'a broker closed its connection and refuses new ones')
        this.#options.onEnd(brokerId, held.incarnation)
      }
      held.timer = this.#options.timers.schedule(RECONNECT_MS, () => this.#connect(brokerId, held, false))
    })
  }
}

/** Whether a process whose connections told its end is still that of the status, and did not stop in order. */
export function hasBrokenOff(incarnation: string, status: BrokerStatus): boolean {
  return status.incarnation === incarnation && status.shuttingDown !== incarnation
}
