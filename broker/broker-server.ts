/**
 * One broker with its ports: the Kafka ports and the web port.
 *
 * Start: ports are checked first, so that a clash is reported at once. The Kafka ports refuse connections until the broker serves.
 * Stop: others lead what this broker led (controlled shutdown), no more requests are taken, those under way are answered,
 * then the broker is closed.
 */
import type { RequestListener } from 'node:http'
import { PeerPool } from './peers/peer-pool.ts'
import { PeriodicTask } from '../common/periodic-task.ts'
import type { TimerHandle } from '../common/timers.ts'
import type { Endpoint } from '../crds/types/broker.ts'
import { REPLICATION_LISTENER, type SecuritySettings } from '../crds/types/security-settings.ts'
import { Broker, type BrokerDependencies, type BrokerOptions } from './broker.ts'
import { budgetSizesOf } from './network/budget-sizes.ts'
import { MemoryBudget } from './network/memory-budget.ts'
import { PeerClient } from './network/peer-client.ts'
import { SocketServer, type Listener } from './network/socket-server.ts'
import type { SourceAccess } from './network/source/source-access.ts'
import { sourceNetworks } from './network/source/source-networks.ts'
import type { BrokerSecurity, BrokerSecurityOptions } from './lifecycle/broker-security.ts'
import { readSecurityLevel } from './lifecycle/secured-volume.ts'
import type { AccessControlOptions } from './security/access-control.ts'
import { StallDetector } from './lifecycle/stall-detector.ts'
import type { BrokerControl } from './web/broker-control.ts'
import { HealthHistory, SAMPLE_INTERVAL_MS, type ReadCluster } from './web/health/history.ts'
import { ReadGate } from './web/api/read-gate.ts'
import type { RecordDecoder } from './web/schemas/record-decoder.ts'
import type { SchemaRegistrySettings } from './web/schemas/registry-settings.ts'
import { isLoopback } from './web/security.ts'
import { SECURE_WEB_ENDPOINT, WEB_ENDPOINT } from './web/web-endpoint.ts'
import { WebServer } from './web/web-server.ts'
import type { WebSources } from './web/web-sources.ts'

export interface ServerListener extends Listener {
  /** Another port on which the same listener accepts connections, if that port can be bound. */
  readonly secondPort?: number
  /** Port 0 stands for the bound port. Absent: the operator writes the address to `Broker.spec`. */
  readonly advertised?: Endpoint
}

export type ServerSecurity = SecuritySettings & AccessControlOptions & Pick<BrokerSecurityOptions, 'kubernetes'>

export interface BrokerServerOptions extends Omit<BrokerOptions, 'interBrokerListener'> {
  /** The bind address of the web port, and of listeners that have none. */
  readonly host: string
  /** The advertised host of the web port. */
  readonly advertisedHost: string
  /** The first is the inter-broker listener, unless there is `security`: that requires a {@link replicationListener}. */
  readonly listeners: readonly ServerListener[]
  readonly security?: ServerSecurity | undefined
  /** Maps another broker's advertised address to the one to connect to. */
  readonly resolvePeer?: (advertised: Endpoint) => Endpoint
  /** Absent: Mirrors cannot reach their sources. */
  readonly sourceAccess?: SourceAccess | undefined
  readonly httpPort: number
  /** Whether to take a free port if `httpPort` is in use. */
  readonly allowsOtherHttpPort?: boolean | undefined
  /** Further host names of the web port. */
  readonly webHosts?: readonly string[]
  /** Only on Kubernetes. */
  readonly readCluster?: ReadCluster | undefined
  /** Absent: the console decodes no records. */
  readonly schemaRegistry?: SchemaRegistrySettings | undefined
}

/** What a broker is given that is not all of its process. */
export interface SharedProcess {
  /** Its web port, which it neither makes nor closes. */
  readonly web: WebServer
  /** Where there are several brokers: stops and starts each, from its page. */
  readonly control?: BrokerControl
}

export interface CloseOptions {
  /** Rejects, once all is closed, if the last save to the bucket failed. */
  readonly requiresSave?: boolean
  /** Hands no leadership over and waits for no client: for a cluster that is being deleted. */
  readonly isImmediate?: boolean
}

/** The name of the default listener. */
export const INTERNAL_LISTENER = 'PLAINTEXT'

export function defaultListener(port: number, advertisedHost: string, advertisedPort = 0): ServerListener {
  return { name: INTERNAL_LISTENER, port, advertised: { host: advertisedHost, port: advertisedPort } }
}

export function replicationListener(
  { replication }: SecuritySettings,
  host: string,
): ServerListener & { readonly advertised: Endpoint } {
  return { name: REPLICATION_LISTENER, port: replication.port, tls: replication, advertised: { host, port: 0 } }
}

/** How long connections have to take their last responses when the broker stops. */
const CLOSE_GRACE_MS = 5000
/** Then what waits for others, such as members of a group that wait for the rest of it, is told to ask elsewhere. */
const GROUP_GRACE_MS = 500
/** A batch of any size that a leader took has to reach its followers. */
const MAX_PEER_FRAME_BYTES = 0x7fffffff
const MAX_CONSOLE_QUERIES_PER_PEER = 16
const QUANTILE_WINDOW_MS = 60_000
/** A start that reads nothing for so long hangs. */
const MAX_STALL_MS = 5 * 60_000

export class BrokerServer {
  readonly #options: BrokerServerOptions
  readonly #dependencies: Omit<BrokerDependencies, 'peers'>
  readonly #broker: Broker
  readonly #server: SocketServer
  readonly #consolePeers: PeerPool
  readonly #web: WebServer
  readonly #webApp: () => Promise<RequestListener>
  #secureWeb: WebServer | undefined
  #decoder: RecordDecoder | undefined
  readonly #isWebOwn: boolean
  readonly #stalls: StallDetector
  #security: BrokerSecurity | undefined
  readonly #history = new HealthHistory()
  #historyTimer: TimerHandle | undefined
  #quantileTimer: TimerHandle | undefined
  #state: 'starting' | 'ready' | 'stopping' = 'starting'
  #listenerPorts: readonly number[] = []
  #httpPort = 0
  #httpsPort: number | undefined

  constructor(options: BrokerServerOptions, dependencies: Omit<BrokerDependencies, 'peers'>, shared?: SharedProcess) {
    const { config, schemaRegistry } = options
    const { clock, timers } = dependencies
    const logger = dependencies.logger.child({ broker: options.brokerId })
    this.#options = options
    this.#dependencies = dependencies
    const peers = new PeerClient({
      clientId: `broker-${options.brokerId}`,
      maxFrameBytes: MAX_PEER_FRAME_BYTES,
      timers,
      resolve: options.resolvePeer,
      connectSecurely: (peer, socketOptions) => this.#security?.connectToPeer(peer, socketOptions),
    })
    const { sourceAccess: access } = options
    const sources = access && sourceNetworks({ access, clientId: `ottla-mirror-${options.brokerId}`, clock, timers })
    const interBrokerListener = options.security
      ? REPLICATION_LISTENER
      : (options.listeners[0]?.name ?? INTERNAL_LISTENER)
    const boundListeners = options.listeners.map(({ name, host = options.host, port }) => ({ name, host, port }))
    const consoleAnswers: BrokerDependencies['consoleAnswers'] = {
      query: async (json) => (await import('./web/cluster/operations.ts')).answerQuery(webSources, json),
      health: async (client) => (await import('./web/cluster/cluster-health.ts')).answerHealth(webSources, client),
    }
    const broker = new Broker(
      { ...options, interBrokerListener, boundListeners },
      { ...dependencies, peers, sources, logger, consoleAnswers },
    )
    this.#broker = broker
    const poolOptions = { peers, metadata: broker.metadata, listenerName: interBrokerListener, logger }
    this.#consolePeers = new PeerPool(poolOptions, MAX_CONSOLE_QUERIES_PER_PEER)
    const { requestBytes, receiveBytes } = budgetSizesOf(config)
    const memory = new MemoryBudget(requestBytes, receiveBytes, config.get('ottla.unreplicated.bytes.max'))
    this.#server = new SocketServer(broker.processor, memory, clock, timers, broker.clientLogger, {
      host: options.host,
      listeners: [
        ...options.listeners,
        ...options.listeners.flatMap((each) =>
          each.secondPort ? [{ ...each, port: each.secondPort, isOptional: true }] : [],
        ),
      ],
      acceptorOf: (name) => this.#security?.acceptors.get(name),
      acceptsPeers: (name) =>
        this.#security
          ? name === INTERNAL_LISTENER && !this.#security.isReplicationExclusive
          : name === interBrokerListener,
      maxFrameBytes: config.get('socket.request.max.bytes'),
      maxInFlightRequests: config.get('ottla.connection.max.requests'),
      throttleConnectionMs: (address) => broker.quotas.chargeConnection(address),
      limits: () => ({
        maxConnections: broker.configs.current.get('max.connections'),
        maxConnectionsPerAddress: broker.configs.current.get('max.connections.per.ip'),
      }),
      maxIdleMs: config.get('connections.max.idle.ms'),
    })
    const webSources: WebSources = {
      brokerId: options.brokerId,
      clusterId: options.clusterId,
      version: options.version,
      hosts: [options.host, options.advertisedHost, ...(options.webHosts ?? [])],
      store: dependencies.store,
      peers: this.#consolePeers,
      history: this.#history,
      readGate: new ReadGate(),
      decoder: schemaRegistry && (() => this.#loadDecoder(schemaRegistry)),
      isLocalOnly: options.pod === undefined && isLoopback(options.host),
      broker,
      security: broker.access && {
        access: broker.access,
        authenticator: () => this.#security?.authenticator,
        isPlaintextEnabled: options.security?.plaintext === 'Enabled',
      },
      groups: broker.groups,
      server: this.#server,
      certificates: () => this.#security?.certificates,
      memory,
      clock,
      timers,
      logger: broker.clientLogger,
      isStarting: () => this.#state === 'starting',
      notReadyReason: () => this.#notReadyReason(),
      stuckReason: () => this.#stuckReason(),
      ...(shared?.control !== undefined && { control: shared.control }),
    }
    this.#stalls = new StallDetector(clock, MAX_STALL_MS)
    const startedMs = clock.monotonicMs()
    const loadWeb = async (): Promise<RequestListener> => {
      const { createWebApp } = await import('./web/web-app.ts')
      return createWebApp(webSources, startedMs)
    }
    let webApp: Promise<RequestListener> | undefined
    this.#webApp = () => (webApp ??= loadWeb())
    shared?.web.replace(this.#webApp)
    this.#web = shared?.web ?? new WebServer(logger, this.#webApp)
    this.#isWebOwn = shared === undefined
  }

  /** The broker itself, for what else runs in the process. */
  get broker(): Broker {
    return this.#broker
  }

  get port(): number {
    return this.#listenerPorts[0] ?? 0
  }

  /** The bound port of each listener. */
  get listenerPorts(): readonly number[] {
    return this.#listenerPorts
  }

  get httpsPort(): number | undefined {
    return this.#httpsPort
  }

  get httpPort(): number {
    return this.#httpPort
  }

  /** Checks the Kafka ports and opens the web ports. Errors: Node's (`EADDRINUSE`, `EACCES`, ...). */
  async listen(): Promise<void> {
    this.#security = await this.#loadSecurity()
    this.#listenerPorts = (await this.#server.listen()).slice(0, this.#options.listeners.length)
    this.#httpPort = await this.#listenForHttp()
    this.#httpsPort = await this.#listenSecurely()
  }

  /** Loads the data dir and becomes part of the cluster. After {@link listen}. Errors: DataDirError, StoreError. */
  async join(): Promise<void> {
    const host = this.#options.advertisedHost
    const endpoints: Record<string, Endpoint> = {}
    for (const [index, { name, advertised }] of this.#options.listeners.entries()) {
      if (advertised) endpoints[name] = { ...advertised, port: advertised.port || (this.#listenerPorts[index] ?? 0) }
    }
    const status = await this.#broker.join({
      ...endpoints,
      [WEB_ENDPOINT]: { host, port: this.#httpPort },
      ...(this.#httpsPort !== undefined && { [SECURE_WEB_ENDPOINT]: { host, port: this.#httpsPort } }),
    })
    await this.#security?.start(status)
  }

  /** Begins to answer clients. After {@link join}. Errors: as for {@link listen}. */
  async serve(): Promise<void> {
    await this.#server.serve()
    if (this.#state === 'stopping') return
    this.#state = 'ready'
    const { timers, clock } = this.#dependencies
    this.#historyTimer = new PeriodicTask(timers, SAMPLE_INTERVAL_MS, () =>
      this.#history.sample(this.#broker, this.#broker.groups, clock.wallMs(), this.#options.readCluster),
    ).start()
    this.#quantileTimer = new PeriodicTask(timers, QUANTILE_WINDOW_MS, () => this.#broker.requests.rotate()).start()
  }

  /** Stops in order; safe at any time after construction. */
  async close({ isImmediate = false, requiresSave = false }: CloseOptions = {}): Promise<void> {
    this.#state = 'stopping'
    this.#quantileTimer?.cancel()
    this.#historyTimer?.cancel()
    this.#security?.close()
    this.#decoder?.close()
    try {
      if (!isImmediate) await this.#broker.controlledShutdown()
      const groupTimer = this.#dependencies.timers.schedule(GROUP_GRACE_MS, () => this.#broker.groups.close())
      await this.#server.close(isImmediate ? 0 : CLOSE_GRACE_MS)
      groupTimer.cancel()
      await this.#broker.close()
      if (!isImmediate && this.#broker.logs.isOffline)
        throw new Error('the data directory is offline, so its logs were not closed cleanly')
      if (requiresSave && this.#broker.hasLastSaveFailed)
        throw new Error('the logs are closed, but the last save to the bucket failed')
    } finally {
      this.#consolePeers.close()
      // A port that stays open keeps the process alive, although it has said that it stopped.
      if (this.#isWebOwn) await this.#web.close()
      await this.#secureWeb?.close()
    }
  }

  async #loadSecurity(): Promise<BrokerSecurity | undefined> {
    const { security: settings, brokerId, listeners, folder, config } = this.#options
    const { access, processor, metadata, features, clientLogger: logger } = this.#broker
    if (settings === undefined || access === undefined) return undefined
    const { BrokerSecurity } = await import('./lifecycle/broker-security.ts')
    return await BrokerSecurity.load({
      ...this.#dependencies,
      ...{ settings, listeners, processor, metadata, features, logger },
      kubernetes: settings.kubernetes,
      volumeLevel: await readSecurityLevel(this.#dependencies.disk, folder, brokerId),
      maxSessionMs: config.get('connections.max.reauth.ms'),
      credentials: access.credentials,
      report: (event) => access.audit.login(event),
    })
  }

  async #loadDecoder(settings: SchemaRegistrySettings): Promise<RecordDecoder> {
    const { RecordDecoder } = await import('./web/schemas/record-decoder.ts')
    const { clock, timers } = this.#dependencies
    const heapBytes = budgetSizesOf(this.#options.config).decoderHeapBytes
    this.#decoder ??= new RecordDecoder(settings, { clock, timers, heapBytes, logger: this.#broker.clientLogger })
    if (this.#state === 'stopping') this.#decoder.close()
    return this.#decoder
  }

  async #listenForHttp(): Promise<number> {
    const { host, httpPort, allowsOtherHttpPort } = this.#options
    try {
      return await this.#web.listen(host, httpPort)
    } catch (error) {
      if (allowsOtherHttpPort !== true || (error as NodeJS.ErrnoException).code !== 'EADDRINUSE') throw error
      return await this.#web.listen(host, 0)
    }
  }

  async #listenSecurely(): Promise<number | undefined> {
    const { host, security } = this.#options
    const certificate = this.#security?.webCertificate
    if (security?.web === undefined || certificate === undefined) return undefined
    const { createHttpsServer } = await import('./web/https-server.ts')
    this.#secureWeb = new WebServer(this.#broker.clientLogger, this.#webApp, createHttpsServer(certificate))
    return await this.#secureWeb.listen(host, security.web.port)
  }

  #notReadyReason(): string | undefined {
    const { loading } = this.#broker.logs
    if (loading !== undefined) return `${this.#state}: ${loading.loaded} of ${loading.found} logs are loaded`
    if (this.#state !== 'ready') return this.#state
    if (this.#broker.logs.isOffline) return 'the log directory is offline'
    return this.#dependencies.store.failure?.message
  }

  /** Nothing that depends on others: a restart would not help, and all brokers would restart at once. */
  #stuckReason(): string | undefined {
    // Only the recovery at a start finds out what a disk holds after a failed write.
    if (this.#broker.logs.isOffline) return 'the log directory is offline'
    const { loading } = this.#broker.logs
    const progress = loading && `${loading.loaded} ${this.#dependencies.disk.readCount ?? 0}`
    return this.#stalls.isStalled(progress) ? 'loading the logs makes no progress' : undefined
  }
}
