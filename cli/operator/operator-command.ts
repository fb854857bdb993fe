/** `ottla operator`: looks after the Clusters of a Kubernetes cluster. Several replicas may run; one leads. */
import type { RequestListener } from 'node:http'
import { hostname } from 'node:os'
import { WebServer } from '../../broker/web/web-server.ts'
import { systemClock } from '../../common/clock.ts'
import { createLogger, type Logger, type LogLevel } from '../../common/logger.ts'
import { systemRandom } from '../../common/random.ts'
import type { Timers } from '../../common/timers.ts'
import { TimingWheel } from '../../common/timing-wheel.ts'
import type { Endpoint } from '../../crds/types/broker.ts'
import type { Cluster } from '../../crds/types/cluster.ts'
import type { ClusterStore } from '../../operator/kubernetes/cluster/cluster-runtime.ts'
import { Events } from '../../operator/kubernetes/events.ts'
import { LeaderElection } from '../../operator/kubernetes/leader-election.ts'
import { OperatorMetrics } from '../../operator/kubernetes/metrics.ts'
import { Operator } from '../../operator/kubernetes/operator.ts'
import { API_SERVER } from '../../operator/resources/installation.ts'
import type { ApiClient } from '../../store/kubernetes/api-client.ts'
import { createKubernetesStore } from '../../store/kubernetes/kubernetes-store.ts'
import { LibraryTransport } from '../../store/kubernetes/library-transport.ts'
import { anyAddress } from '../shared/any-address.ts'
import { loadKubeconfig, parseWriteTimeoutMs } from '../shared/api-access.ts'
import type { Arguments } from '../shared/arguments.ts'
import type { Command, Result } from '../shared/command.ts'
import { UsageError } from '../shared/errors.ts'
import { parseLogLevel } from '../shared/log-level.ts'
import { runService, type Closer } from '../shared/service.ts'
import { createOperatorClients, type OperatorClients } from './operator-clients.ts'

export const operatorCommand: Command = {
  summary: "Runs the operator, which reconciles Ottla's resources. Finds the Kubernetes API as kubectl does.",
  options: {
    '--port PORT': 'web port: /livez, /readyz and /metrics (default 8080)',
    '--log-level LEVEL': 'debug, info, warn, error or silent (default info)',
  },
  notes: `Environment:
  OTTLA_IMAGE             broker image for Clusters that name none
  OTTLA_PULL_SECRETS      comma-separated image pull secrets for Clusters that name none
  OTTLA_USER_IDS          fixed (default): brokers run as 65532; platform: their pods name no ids, as OpenShift requires
  OTTLA_BROKER_API_SERVER HOST:PORT at which brokers reach the Kubernetes API; default: its Service
  OTTLA_WATCH_NAMESPACES  comma-separated namespaces to watch; default: all
  POD_NAME, POD_NAMESPACE this replica's identity, and the namespace of the leader election Lease
  OTTLA_LEASE             the name of that Lease (default ottla-operator); each installation in a namespace has its own
  OTTLA_API_WRITE_TIMEOUT_MS  deadline of a write to the Kubernetes API (default 3500); grows while writes are slow`,
  run: serve,
}

const DEFAULT_LEASE_NAME = 'ottla-operator'

export interface OperatorCommandOptions {
  readonly port: number
  readonly logLevel: LogLevel
  readonly image: string
  readonly pullSecrets: readonly string[]
  readonly userIds: 'fixed' | 'platform'
  readonly apiServer: Endpoint | undefined
  /** Undefined: all. */
  readonly namespaces: readonly string[] | undefined
  readonly podName: string
  readonly podNamespace: string | undefined
  readonly leaseName: string
}

/** Runs until SIGTERM or SIGINT. */
async function serve(args: Arguments): Promise<Result> {
  const options = parseOperatorOptions(args, process.env)
  const logger = createLogger(options.logLevel)
  const run = (closers: Closer[]): Promise<void> => runOperator(options, logger, closers)
  return await runService({ logger, run, explain: (error) => error })
}

/** Errors: {@link UsageError}. */
export function parseOperatorOptions(
  args: Arguments,
  environment: Readonly<Record<string, string | undefined>>,
): OperatorCommandOptions {
  const port = args.integer('port', 0, 65_535) ?? 8080
  const logLevel = parseLogLevel(args.text('log-level') ?? 'info')
  const { OTTLA_IMAGE: image = '', OTTLA_WATCH_NAMESPACES = '', OTTLA_LEASE, POD_NAME, POD_NAMESPACE } = environment
  if (image === '') throw new UsageError('OTTLA_IMAGE must name the broker image')
  const { OTTLA_USER_IDS: userIds = 'fixed' } = environment
  if (userIds !== 'fixed' && userIds !== 'platform') {
    throw new UsageError(`OTTLA_USER_IDS takes fixed or platform, not '${userIds}'`)
  }
  const namespaces = splitNames(OTTLA_WATCH_NAMESPACES)
  return {
    port,
    logLevel,
    image,
    pullSecrets: splitNames(environment['OTTLA_PULL_SECRETS'] ?? ''),
    userIds,
    apiServer: parseApiServer(environment['OTTLA_BROKER_API_SERVER'] ?? ''),
    namespaces: namespaces.length === 0 ? undefined : namespaces,
    podName: POD_NAME ?? hostname(),
    podNamespace: POD_NAMESPACE,
    leaseName: OTTLA_LEASE ?? DEFAULT_LEASE_NAME,
  }
}

function parseApiServer(text: string): Endpoint | undefined {
  if (text === '') return undefined
  const [, name, host = name, port] = API_SERVER.exec(text) ?? []
  if (host === undefined || Number(port) > 65_535) {
    throw new UsageError(`OTTLA_BROKER_API_SERVER takes HOST:PORT, not '${text}'`)
  }
  return { host, port: Number(port) }
}

function splitNames(list: string): string[] {
  return list
    .split(',')
    .map((name) => name.trim())
    .filter((name) => name !== '')
}

async function runOperator(options: OperatorCommandOptions, logger: Logger, closers: Closer[]): Promise<void> {
  const timers = new TimingWheel(systemClock)
  closers.push(() => timers.close())
  const connection = await loadKubeconfig(process.env)
  const writeTimeoutMs = parseWriteTimeoutMs(process.env)
  const builtInTransport = new LibraryTransport(connection)
  const clients = createOperatorClients({ connection, builtInTransport, writeTimeoutMs }, logger)
  closers.push(() => clients.close())
  const terms = followAndLead(options, clients, timers, logger)
  const election = new LeaderElection({
    api: clients.elections,
    lease: { namespace: options.podNamespace ?? connection.namespace, name: options.leaseName },
    identity: `${options.podName}_${systemRandom.bytes(8).toString('hex')}`,
    // Kubelets start a container when the one before has ended.
    predecessors: options.podNamespace === undefined ? undefined : `${options.podName}_`,
    clock: systemClock,
    timers,
    logger,
    onGain: terms.lead,
    onLoss: terms.follow,
  })
  terms.metrics.addApiContact(() => election.contactAgeMs)
  const web = new WebServer(logger, () => Promise.resolve(webApp(terms)))
  closers.push(() => web.close())
  await web.listen(anyAddress(), options.port)
  closers.push(() => election.close(terms.end))
  election.start()
}

interface Terms {
  readonly metrics: OperatorMetrics
  readonly isReady: () => boolean
  readonly lead: () => void
  /** What was begun as the leader ends; the standby begins anew. */
  readonly follow: () => void
  /** Resolves once nothing runs any more. */
  readonly end: () => Promise<void>
}

/** Runs an operator as the standby, until it leads. Terms follow each other: one begins when the one before has ended. */
function followAndLead(
  options: OperatorCommandOptions,
  { looks, elections }: OperatorClients,
  timers: Timers,
  logger: Logger,
): Terms {
  const shared = { api: looks, clock: systemClock, timers, random: systemRandom, logger }
  let leader: Operator | undefined
  const metrics = new OperatorMetrics(systemClock, () => ({
    isLeader: leader !== undefined,
    clusters: leader?.clusters() ?? [],
    topics: leader?.topics() ?? [],
    connectors: leader?.connectors() ?? [],
  }))
  const standby = (): Operator => {
    const operator = new Operator({
      ...shared,
      openStore: (cluster) => openStore(elections, cluster, logger),
      events: new Events({ ...shared, instance: options.podName }),
      observer: metrics,
      defaultImage: options.image,
      installation: {
        namespace: options.podNamespace,
        userIds: options.userIds,
        pullSecrets: options.pullSecrets,
        apiServer: options.apiServer,
      },
      namespaces: options.namespaces,
    })
    operator.start()
    return operator
  }
  let isEnding = false
  let operator = standby()
  let change = Promise.resolve()
  return {
    metrics,
    isReady: () => operator.isReady,
    lead: () => {
      change = change.then(() => {
        operator.lead()
        leader = operator
      })
    },
    follow: () => {
      change = change.then(async () => {
        leader = undefined
        await operator.close()
        if (!isEnding) operator = standby()
      })
    },
    end: async () => {
      isEnding = true
      await change
      await operator.close()
    },
  }
}

function openStore(client: ApiClient, { metadata, spec }: Cluster, logger: Logger): ClusterStore {
  const { namespace } = metadata
  const store = createKubernetesStore({ client, namespace, topicNamespaces: spec.topicNamespaces ?? [], logger })
  return { store, grant: (namespaces) => store.setTopicNamespaces(namespaces), close: () => store.close() }
}

function webApp({ metrics: { registry }, isReady }: Terms): RequestListener {
  return (request, response) => {
    switch (request.url) {
      case '/livez':
        response.writeHead(200, { 'content-type': 'text/plain' }).end('ok\n')
        return
      case '/readyz': {
        const [status, text] = isReady()
          ? [200, 'ok']
          : [503, 'has not watched the Clusters for long enough to become the leader']
        response.writeHead(status, { 'content-type': 'text/plain' }).end(`${text}\n`)
        return
      }
      case '/metrics':
        registry.metrics().then(
          (text) => response.writeHead(200, { 'content-type': registry.contentType }).end(text),
          (error: unknown) => response.writeHead(500).end(String(error)),
        )
        return
      default:
        response.writeHead(404).end()
    }
  }
}
