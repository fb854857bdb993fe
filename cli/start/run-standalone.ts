/**
 * A complete system in one process, for `ottla start` and `ottla/testing`. The metadata store is local, the controllers and
 * brokers are the same as everywhere else. Signals, output and the exit code are the caller's.
 */
import { join, resolve } from 'node:path'
import { asError } from '../../common/as-error.ts'
import { systemClock } from '../../common/clock.ts'
import type { Disk } from '../../common/disk.ts'
import type { Logger } from '../../common/logger.ts'
import { randomUuid, systemRandom } from '../../common/random.ts'
import type { Timers } from '../../common/timers.ts'
import { BrokerConfig } from '../../config/resolve.ts'
import { clusterStateRef, isDrill, restoreSource, type ClusterState } from '../../crds/types/cluster-state.ts'
import { openLocalStore } from '../../store/local/local-store.ts'
import { noteRestore } from '../../store/note-restore.ts'
import { LOCAL_NAMESPACE, type ObjectRef } from '../../crds/types/resource.ts'
import type { ResourceStore } from '../../store/resource-store.ts'
import type { BrokerDependencies } from '../../broker/broker.ts'
import { BrokerServer } from '../../broker/broker-server.ts'
import { createInitialTopics } from '../../broker/lifecycle/create-initial-topics.ts'
import { awaitMetadata } from '../../broker/recovery/await-metadata.ts'
import { readClusterId } from '../../broker/storage/log-dir.ts'
import type { ObjectStore } from '../../broker/storage/remote/object-store.ts'
import { startControllers, type Controllers } from '../../operator/controllers/controller-manager.ts'
import { UsageError } from '../shared/errors.ts'
import { makeDurableFolder, takeDataDir } from '../shared/data-dir.ts'
import type { Closer } from '../shared/service.ts'
import { listenersOfBroker, localPeerAddress, portOfBroker, type StartListener } from './listeners.ts'
import { followMirrors } from './mirrors/follow-mirrors.ts'
import { Standalone } from './standalone.ts'
import type { StartOptions } from './start-options.ts'
import { memoryLimitBytes } from '../shared/memory-limit.ts'
import { VERSION } from '../../common/version.ts'

const CLUSTER: ObjectRef = clusterStateRef(LOCAL_NAMESPACE)

export interface StandaloneDependencies {
  readonly disk: Disk
  readonly timers: Timers
  readonly logger: Logger
  /** Called at each start of the broker that has this directory. */
  readonly brokerDependencies: (folder: string) => Pick<BrokerDependencies, 'probe' | 'wrapHandler'>
  /** Turns the error of one broker's restart into the one to report. */
  readonly explain: (error: unknown) => unknown
}

export interface RunningStandalone {
  readonly brokers: Standalone
  readonly controllers: Controllers
  readonly store: ResourceStore
  /** Without the replication listener of a secured cluster. */
  readonly clientListeners: readonly StartListener[]
}

/** Resolves once the brokers serve. Pushes what undoes each step to `closers`, which the caller runs in reverse, also after an error. */
export async function runStandalone(
  options: Omit<StartOptions, 'logLevel'>,
  { disk, timers, logger, brokerDependencies, explain }: StandaloneDependencies,
  closers: Closer[],
): Promise<RunningStandalone> {
  const { host, advertisedHost, brokers: brokerCount } = options
  const dataDir = resolve(options.dataDir)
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
  const { restoreFrom, readOnly = false } = options
  const objectStore = openStore?.()
  closers.push(() => objectStore?.close())
  if (restoreFrom !== undefined && objectStore !== undefined && !hasData) {
    await (await import('./restore.ts')).checkBackup(objectStore, restoreFrom, options, logger)
  }
  const initial = await ensureCluster(store, brokerCount, storedBrokers)
  const begun = hasData ? {} : initial.spec
  const [begunFrom, wasDrill] = [restoreSource(begun), 'drillFrom' in begun]
  if (begunFrom !== undefined && (restoreFrom === undefined || (wasDrill && !readOnly))) {
    const flags = `--restore-from ${begunFrom}${wasDrill ? ' --read-only' : ''}`
    throw new UsageError(`a restore into ${dataDir} has not finished: start with ${flags}`)
  }
  await noteRestore(store, initial, readOnly && restoreFrom !== undefined ? { drillFrom: restoreFrom } : options)
  const controllers = startControllers({ ...dependencies, store, config })
  closers.push(() => controllers.close())
  await Promise.all(
    Array.from({ length: brokerCount }, (_, brokerId) =>
      awaitMetadata({ ...dependencies, store, objectStore, brokerId, folder: folderOf(brokerId) }),
    ),
  )
  // Read again: a recovery takes the cluster id from the brokers' directories.
  const state = await ensureCluster(store, brokerCount, storedBrokers)
  const cluster = state.spec
  if (readOnly !== isDrill(cluster)) {
    throw new UsageError(
      readOnly
        ? `${dataDir} holds a cluster that is not a drill: --read-only needs an empty data directory`
        : `${dataDir} holds a drill: start it with --restore-from ${cluster.clusterId} --read-only, or restore into an empty data directory`,
    )
  }
  if (objectStore !== undefined && options.allowsEmptyTieredStorage !== true) {
    const folders = Array.from({ length: brokerCount }, (_, brokerId) => folderOf(brokerId))
    const { checkBucket, refuseOlderCopy } = await import('./check-bucket.ts')
    await checkBucket(objectStore, cluster.clusterId, folders, dependencies)
    await refuseOlderCopy(objectStore, store, state, folders, dependencies)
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
          allowsOtherHttpPort: options.allowsOtherHttpPort,
          listeners: listenersOfBroker(listeners, brokerId, listenerPorts),
          resolvePeer: (peer) => security?.resolvePeer(peer) ?? localPeerAddress(listeners, peer),
          security: security?.settingsOf(brokerId),
          sourceAccess: mirrors.access,
          schemaRegistry: options.schemaRegistry,
        },
        { ...dependencies, store, objectStore: openStore?.(), ...brokerDependencies(folder) },
        shared,
      )
    },
    explain: (error) => asError(explain(error)).message,
    logger,
  })
  closers.push(() => brokers.close({ requiresSave: true }))
  await brokers.listen()
  await growCluster(store, cluster, brokerCount)
  await brokers.join()
  const first = brokers.joined(0)
  if (first) first.uncreatedTopics = await createInitialTopics(options.topics, first.topicAdmin, logger)
  await brokers.serve()
  return { brokers, controllers, store, clientListeners: security ? listeners.slice(0, -1) : listeners }
}

/** Returns what opens the object store for one broker; undefined without tiered storage. */
async function prepareTieredStorage(
  { tieredStorage, readOnly }: Pick<StartOptions, 'tieredStorage' | 'readOnly'>,
  disk: Disk,
  timers: Timers,
): Promise<(() => ObjectStore) | undefined> {
  if (tieredStorage === undefined) return undefined
  if ('directory' in tieredStorage && readOnly !== true) {
    await makeDurableFolder(disk, tieredStorage.directory).catch((error: unknown) => {
      throw new UsageError(
        `cannot create the tiered storage directory: ${asError(error).message}; check --tiered-storage-dir`,
      )
    })
  }
  const { openObjectStore } = await import('../shared/tiered-storage.ts')
  return () => openObjectStore(tieredStorage, disk, timers)
}

/** The highest broker id that has a directory, plus one. */
async function countBrokerDirectories(disk: Disk, dataDir: string): Promise<number> {
  const ids = (await disk.list(dataDir)).flatMap(({ name }) => /^broker-(\d{1,4})$/.exec(name)?.[1] ?? [])
  return Math.max(-1, ...ids.map(Number)) + 1
}

/** Makes the ClusterState at the first start. */
async function ensureCluster(store: ResourceStore, brokerCount: number, storedBrokers: number): Promise<ClusterState> {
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
      `the data directory belongs to ${known} brokers, and --brokers ${brokerCount} would leave partitions offline: start with --brokers ${known}`,
    )
  }
  return cluster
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
