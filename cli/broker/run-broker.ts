/**
 * One broker in its pod, from its config file to the first request; `ottla broker` gives it the store.
 *
 * The web port answers from the first moment on, so that probes can tell a broker that waits or recovers from one that hangs.
 */
import { readFileSync } from 'node:fs'
import type { RequestListener } from 'node:http'
import { join, resolve } from 'node:path'
import type { ReadCluster } from '../../broker/web/health/history.ts'
import { systemClock } from '../../common/clock.ts'
import type { Disk } from '../../common/disk.ts'
import { NodeDisk } from '../../common/disk-node.ts'
import type { Logger } from '../../common/logger.ts'
import { systemRandom } from '../../common/random.ts'
import type { Timers } from '../../common/timers.ts'
import { TimingWheel } from '../../common/timing-wheel.ts'
import { serviceHost, type TopicNamespace } from '../../crds/types/cluster.ts'
import { clusterStateRef } from '../../crds/types/cluster-state.ts'
import { MIRROR_DIR } from '../../crds/types/mirror-access.ts'
import type { LiveConfig } from '../../config/live-config.ts'
import { BrokerConfig } from '../../config/resolve.ts'
import type { ResourceStore } from '../../store/resource-store.ts'
import { awaitMetadata } from '../../broker/recovery/await-metadata.ts'
import {
  BrokerServer,
  defaultListener,
  replicationListener,
  type ServerListener,
  type ServerSecurity,
} from '../../broker/broker-server.ts'
import { throughOutages } from '../../broker/lifecycle/broker-lifecycle.ts'
import { DiskCanary } from '../../broker/lifecycle/disk-canary.ts'
import type { ObjectStore } from '../../broker/storage/remote/object-store.ts'
import type { SchemaRegistrySettings } from '../../broker/web/schemas/registry-settings.ts'
import { WebServer } from '../../broker/web/web-server.ts'
import { parseBrokerFile, type BrokerCommandOptions, type BrokerFile } from './broker-options.ts'
import { takeDataDir } from '../shared/data-dir.ts'
import { UsageError } from '../shared/errors.ts'
import type { Closer } from '../shared/service.ts'
import { memoryLimitBytes } from '../shared/memory-limit.ts'
import { VERSION } from '../../common/version.ts'
import { checkSecurityLevel } from './security-level.ts'
import { watchFile } from '../shared/watched-file.ts'

export interface RunOptions extends BrokerCommandOptions {
  readonly host: string
  readonly port: number
  readonly httpPort: number
  /** Default: the broker's Service. */
  readonly advertisedHost?: string
}

/** A store whose Topics come from other namespaces, too. */
export interface BrokerStore {
  readonly store: ResourceStore
  /** Used only with security settings. */
  readonly security: Pick<ServerSecurity, 'verifiers' | 'kubernetes' | 'writeAuditLine'>
  readonly readCluster?: ReadCluster
  /** From now on, these are granted. */
  grant(topicNamespaces: readonly TopicNamespace[]): void
  close(): Promise<void> | void
}

export type OpenBrokerStore = (
  pod: BrokerCommandOptions['pod'],
  topicNamespaces: readonly TopicNamespace[],
  logger: Logger,
) => Promise<BrokerStore> | BrokerStore

/** Starts the broker; pushes what undoes each step to `closers`. */
export async function runBroker(
  options: RunOptions,
  openStore: OpenBrokerStore,
  logger: Logger,
  closers: Closer[],
): Promise<BrokerServer> {
  const { pod, brokerId, configFile, host, port, httpPort } = options
  const startedAt = new Date(performance.timeOrigin).toISOString()
  const dataDir = resolve(options.dataDir)
  const text = readFileSync(configFile, 'utf8')
  const file = await parseBrokerFile(configFile, text)
  if (file.warning !== undefined) logger.warn({}, file.warning)
  const timers = new TimingWheel(systemClock)
  closers.push(() => timers.close())
  const web = new WebServer(logger, () => Promise.resolve(answerWhileWaiting))
  closers.push(() => web.close())
  await web.listen(host, httpPort)

  const disk = new NodeDisk()
  const objectStore = await objectStoreOf(options, disk, timers)
  const schemaRegistry = await schemaRegistryOf(options)
  const lock = await takeDataDir(disk, dataDir)
  closers.push(() => lock.release())
  const opened = await openStore(pod, file.topicNamespaces, logger)
  closers.push(() => opened.close())
  const { store } = opened
  const folder = join(dataDir, `broker-${brokerId}`)
  const clusterId = await awaitMetadata({ brokerId, folder, store, objectStore, disk, timers, logger })
  const state = await throughOutages(store, timers, logger, () =>
    store.get('ClusterState', clusterStateRef(store.namespace)),
  )
  checkSecurityLevel(file.security, state)

  // The Service of this broker, whose address stays when the pod's changes.
  const advertisedHost = options.advertisedHost ?? serviceHost(pod, options.clusterDomain)
  const config = new BrokerConfig({ staticBroker: file.config, memoryLimitBytes: memoryLimitBytes() })
  const server = new BrokerServer(
    {
      ...{ brokerId, clusterId, folder, host, advertisedHost, httpPort, version: VERSION, config },
      listeners: listenersOf(file, port, advertisedHost),
      security: file.security && { ...file.security, ...opened.security },
      sourceAccess: async (mirror, endpoint) =>
        await (await import('./mounted-credentials.ts')).mountedCredentials(MIRROR_DIR, mirror, endpoint),
      readCluster: opened.readCluster,
      webHosts: serviceNames(pod, options.clusterDomain),
      schemaRegistry,
      pod: { podUid: pod.uid, startedAt, ...(pod.node !== undefined && { node: pod.node }) },
    },
    {
      disk,
      clock: systemClock,
      timers,
      random: systemRandom,
      logger,
      store,
      objectStore,
      probe: new DiskCanary(folder),
    },
    { web },
  )
  closers.push(() => server.close({ requiresSave: true }))
  // The first probe would do it, and all partitions whose ISR the broker has just joined would wait for that.
  await web.load()
  await server.listen()
  await server.join()
  const apply = (now: BrokerFile): void => {
    if (now.security) server.broker.access?.configure(now.security)
    else if (file.security) throw new UsageError('security cannot be removed from a secured broker')
    opened.grant(now.topicNamespaces)
    takeConfig(server.broker.configs, now, logger)
  }
  closers.push(followFile(configFile, text, timers, logger, apply))
  await server.serve()
  logger.info({ broker: brokerId, version: VERSION, advertisedHost, port: server.port }, 'the broker is ready')
  return server
}

async function objectStoreOf(
  { tieredStorage }: RunOptions,
  disk: Disk,
  timers: Timers,
): Promise<ObjectStore | undefined> {
  if (tieredStorage === undefined) return undefined
  const { openObjectStore, parseTieredStorageVariable } = await import('../shared/tiered-storage.ts')
  return openObjectStore(parseTieredStorageVariable(tieredStorage), disk, timers)
}

async function schemaRegistryOf({ schemaRegistry }: RunOptions): Promise<SchemaRegistrySettings | undefined> {
  if (schemaRegistry === undefined) return undefined
  return (await import('../shared/schema-registry.ts')).parseSchemaRegistryVariable(schemaRegistry, process.env)
}

function listenersOf({ listeners, security }: BrokerFile, port: number, host: string): ServerListener[] {
  return [
    ...(security?.plaintext === 'Disabled' ? [] : [defaultListener(port, host)]),
    ...listeners.map(({ isInternal, ...listener }) => ({
      ...listener,
      ...(isInternal && { advertised: { host, port: 0 } }),
    })),
    ...(security ? [replicationListener(security, host)] : []),
  ]
}

/** A file with a mistake changes nothing: what was in force stays. */
function followFile(
  path: string,
  text: string,
  timers: Timers,
  logger: Logger,
  apply: (file: BrokerFile) => void,
): Closer {
  const refused = (error: unknown): void => {
    logger.error({ file: path, err: error }, 'the config file is invalid; keeping the previous configs')
  }
  return watchFile({
    ...{ path, text, timers, onError: refused },
    onChange: async (changed) => {
      try {
        apply(await parseBrokerFile(path, changed))
      } catch (error) {
        refused(error)
      }
    },
  })
}

function takeConfig(configs: LiveConfig, { config, warning }: BrokerFile, logger: Logger): void {
  if (warning !== undefined) logger.warn({}, warning)
  const postponed = configs.updateStatic(config)
  logger.info({ ...(postponed.length > 0 && { fromNextStart: postponed }) }, 'the config file has changed')
}

/** To probes, until there is a broker. It waits for others, so no restart could help. */
const answerWhileWaiting: RequestListener = (request, response) => {
  const isLive = request.url === '/livez'
  response.writeHead(isLive ? 200 : 503, { 'Content-Type': 'text/plain' }).end(isLive ? 'ok\n' : 'starting\n')
}

/** The DNS names of the bootstrap Service and of this broker's Service. */
function serviceNames(
  { name: podName, namespace }: { name: string; namespace: string },
  clusterDomain = 'cluster.local',
): string[] {
  return [podName.replace(/-\d+$/, ''), podName].flatMap((name) => [
    name,
    `${name}.${namespace}`,
    serviceHost({ name, namespace }),
    serviceHost({ name, namespace }, clusterDomain),
  ])
}
