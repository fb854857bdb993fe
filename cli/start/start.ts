/**
 * `ottla start`: a complete system in one process. The metadata store is local, the controllers and brokers are the same
 * as everywhere else.
 */
import { join, resolve } from 'node:path'
import { asError } from '../../common/as-error.ts'
import { systemClock } from '../../common/clock.ts'
import type { Disk } from '../../common/disk.ts'
import { NodeDisk } from '../../common/disk-node.ts'
import { createLogger, type Logger } from '../../common/logger.ts'
import { randomUuid, systemRandom } from '../../common/random.ts'
import type { Timers } from '../../common/timers.ts'
import { TimingWheel } from '../../common/timing-wheel.ts'
import { BrokerConfig } from '../../config/resolve.ts'
import { clusterStateRef, type ClusterState } from '../../crds/types/cluster-state.ts'
import { openLocalStore } from '../../store/local/local-store.ts'
import { LOCAL_NAMESPACE, type ObjectRef } from '../../crds/types/resource.ts'
import type { ResourceStore } from '../../store/resource-store.ts'
import { BrokerServer } from '../../broker/broker-server.ts'
import { createInitialTopics } from '../../broker/lifecycle/create-initial-topics.ts'
import { DiskCanary } from '../../broker/lifecycle/disk-canary.ts'
import { awaitMetadata } from '../../broker/recovery/await-metadata.ts'
import { readClusterId } from '../../broker/storage/log-dir.ts'
import type { ObjectStore } from '../../broker/storage/remote/object-store.ts'
import { authority } from '../../crds/rules/authority.ts'
import { startControllers } from '../../operator/controllers/controller-manager.ts'
import { UsageError } from '../shared/errors.ts'
import { makeDurableFolder, takeDataDir } from '../shared/data-dir.ts'
import { runService, type Closer } from '../shared/service.ts'
import { asUsageError } from '../shared/start-errors.ts'
import { listenersOfBroker, localPeerAddress, portOfBroker, type StartListener } from './listeners.ts'
import { followMirrors } from './mirrors/follow-mirrors.ts'
import { Standalone, type Ports } from './standalone.ts'
import { parseStartOptions, START_USAGE, type StartOptions } from './start-options.ts'
import { memoryLimitBytes } from '../shared/memory-limit.ts'
import { VERSION } from '../../common/version.ts'

const CLUSTER: ObjectRef = clusterStateRef(LOCAL_NAMESPACE)

/** Runs until SIGTERM or SIGINT; resolves with the exit code. Errors: {@link UsageError} for what the user has to change. */
export async function start(args: readonly string[]): Promise<number> {
  const options = await parseStartOptions(args)
  if (options === undefined) {
    process.stdout.write(START_USAGE)
    return 0
  }
  const logger = createLogger(options.logLevel)
  if (options.warning !== undefined) logger.warn({}, options.warning)
  return await runService({
    logger,
    run: (closers) => run(options, logger, closers),
    explain: (error) => asUsageError(error, options),
  })
}

/** Starts everything and says so; pushes what undoes each step to `closers`. */
async function run(options: StartOptions, logger: Logger, closers: Closer[]): Promise<void> {
  const { host, advertisedHost, brokers: brokerCount } = options
  const dataDir = resolve(options.dataDir)
  const disk = new NodeDisk()
  const timers = new TimingWheel(systemClock)
  closers.push(() => timers.close())
  const lock = await takeDataDir(disk, dataDir)
  closers.push(() => lock.release())
  const openStore = await prepareTieredStorage(options, disk, timers)
  const dependencies = { disk, clock: systemClock, timers, random: systemRandom, logger }
  const folderOf = (brokerId: number): string => join(dataDir, `broker-${brokerId}`)
  // Refuses a directory of Kafka's before any metadata is created for it.
  let hasData = false
  for (let brokerId = 0; brokerId < brokerCount; brokerId++) {
    if ((await readClusterId(disk, folderOf(brokerId), brokerId)) !== undefined) hasData = true
  }
  const store = await openLocalStore({ ...dependencies, folder: join(dataDir, 'metadata'), isStandalone: true })
  closers.push(() => store.close())
  const config = new BrokerConfig({ staticBroker: options.config, memoryLimitBytes: memoryLimitBytes() / brokerCount })
  const storedBrokers = await countBrokerDirectories(disk, dataDir)
  const { restoreFrom } = options
  const objectStore = openStore?.()
  closers.push(() => objectStore?.close())
  if (restoreFrom !== undefined && objectStore !== undefined && !hasData) {
    await (await import('./restore.ts')).checkBackup(objectStore, restoreFrom, brokerCount)
  }
  const initial = await ensureCluster(store, brokerCount, storedBrokers)
  if (restoreFrom === undefined && initial.restoreFrom !== undefined && !hasData) {
    throw new UsageError(`a restore into ${dataDir} has not finished: start with --restore-from ${initial.restoreFrom}`)
  }
  if (restoreFrom !== initial.restoreFrom) {
    const path = '/spec/restoreFrom'
    await store.patch('ClusterState', CLUSTER, [
      restoreFrom === undefined ? { op: 'remove', path } : { op: 'add', path, value: restoreFrom },
    ])
  }
  const controllers = startControllers({ ...dependencies, store, config })
  closers.push(() => controllers.close())
  await Promise.all(
    Array.from({ length: brokerCount }, (_, brokerId) =>
      awaitMetadata({ ...dependencies, store, objectStore, brokerId, folder: folderOf(brokerId) }),
    ),
  )
  // Read again: a recovery takes the cluster id from the brokers' directories.
  const cluster = await ensureCluster(store, brokerCount, storedBrokers)
  if (objectStore !== undefined && options.allowsEmptyTieredStorage !== true) {
    const folders = Array.from({ length: brokerCount }, (_, brokerId) => folderOf(brokerId))
    await (await import('./check-bucket.ts')).checkBucket(objectStore, cluster.clusterId, folders, dependencies)
  }
  await objectStore?.close()
  if (restoreFrom !== undefined && restoreFrom !== cluster.clusterId) {
    throw new UsageError(
      `${dataDir} holds cluster ${cluster.clusterId}: restore ${restoreFrom} into an empty data directory`,
    )
  }

  const security =
    options.security &&
    (await (
      await import('./security/standalone-security.ts')
    ).startSecurity(options.security, options, { ...dependencies, store }))
  closers.push(() => security?.close())
  const mirrors = await followMirrors(options.mirrorKeys, { ...dependencies, store })
  closers.push(() => mirrors.close())
  const { listeners } = security ?? options
  const brokers = new Standalone({
    brokerCount,
    host,
    advertisedHost,
    webHosts: config.get('ottla.web.hosts'),
    portsOf: (brokerId) => ({
      listenerPorts: listeners.map(({ port }) => portOfBroker(port, brokerId)),
      httpPort: portOfBroker(options.httpPort, brokerId),
    }),
    makeServer: (brokerId, { listenerPorts, httpPort }, shared) => {
      const folder = folderOf(brokerId)
      const { clusterId } = cluster
      return new BrokerServer(
        {
          ...{ brokerId, clusterId, folder, host, advertisedHost, httpPort, version: VERSION, config },
          listeners: listenersOfBroker(listeners, brokerId, listenerPorts),
          resolvePeer: (peer) => security?.resolvePeer(peer) ?? localPeerAddress(listeners, peer),
          security: security?.settingsOf(brokerId),
          sourceAccess: mirrors.access,
        },
        { ...dependencies, store, probe: new DiskCanary(folder), objectStore: openStore?.() },
        shared,
      )
    },
    explain: (error) => {
      const told = asUsageError(error, options)
      return told instanceof Error ? told.message : String(told)
    },
    logger,
  })
  closers.push(() => brokers.close())
  await brokers.listen()
  await growCluster(store, cluster, brokerCount)
  await brokers.join()
  const first = brokers.joined(0)
  if (first) await createInitialTopics(options.topics, first.topicAdmin, logger)
  brokers.serve()
  const { ports } = brokers
  const addressOf = (port: number): string => authority({ host: advertisedHost, port })
  const { httpPort = 0, httpsPort } = ports[0] ?? {}
  const webUrl = httpsPort === undefined ? `http://${addressOf(httpPort)}` : `https://${addressOf(httpsPort)}`
  const addresses = bootstrapAddresses(security ? listeners.slice(0, -1) : listeners, ports)
  process.stdout.write(
    `Ottla ${VERSION} is ready: Kafka clients at ${addresses}, data in ${dataDir}, web at ${webUrl}\n`,
  )
}

/** Returns what opens the object store for one broker; undefined without tiered storage. */
async function prepareTieredStorage(
  { tieredStorage }: StartOptions,
  disk: Disk,
  timers: Timers,
): Promise<(() => ObjectStore) | undefined> {
  if (tieredStorage === undefined) return undefined
  if ('directory' in tieredStorage) {
    await makeDurableFolder(disk, tieredStorage.directory).catch((error: unknown) => {
      throw new UsageError(`the tiered storage directory cannot be created: ${asError(error).message}`)
    })
  }
  const { openObjectStore } = await import('../shared/tiered-storage.ts')
  return () => openObjectStore(tieredStorage, disk, timers)
}

/** One comma-separated list for each listener. */
function bootstrapAddresses(listeners: readonly StartListener[], ports: readonly Ports[]): string {
  const bound = ports.flatMap(({ listenerPorts }, brokerId) => listenersOfBroker(listeners, brokerId, listenerPorts))
  return [...Map.groupBy(bound, ({ name }) => name).values()]
    .map((group) => group.map(({ advertised }) => authority(advertised)).join(','))
    .join(' and ')
}

/** The highest broker id that has a directory, plus one. */
async function countBrokerDirectories(disk: Disk, dataDir: string): Promise<number> {
  const ids = (await disk.list(dataDir)).flatMap(({ name }) => /^broker-(\d{1,4})$/.exec(name)?.[1] ?? [])
  return Math.max(-1, ...ids.map(Number)) + 1
}

/** Makes the ClusterState at the first start. */
async function ensureCluster(
  store: ResourceStore,
  brokerCount: number,
  storedBrokers: number,
): Promise<ClusterState['spec']> {
  const cluster =
    (await store.get('ClusterState', CLUSTER)) ??
    (await store.create({
      kind: 'ClusterState',
      metadata: CLUSTER,
      spec: {
        clusterId: randomUuid(systemRandom),
        brokers: Math.max(brokerCount, storedBrokers),
        config: {},
        nextProducerId: 0,
      },
    }))
  const known = cluster.spec.brokers
  if (brokerCount < known) {
    throw new UsageError(
      `the data folder holds the data of ${known} brokers, and --brokers ${brokerCount} would leave some out: start with --brokers ${known}`,
    )
  }
  return cluster.spec
}

/** Records that there are more brokers now, once they have their ports: from then on they can't be left out any more. */
async function growCluster(
  store: ResourceStore,
  { brokers }: ClusterState['spec'],
  brokerCount: number,
): Promise<void> {
  if (brokerCount === brokers) return
  await store.patch('ClusterState', CLUSTER, [
    { op: 'test', path: '/spec/brokers', value: brokers },
    { op: 'replace', path: '/spec/brokers', value: brokerCount },
  ])
}
