/**
 * A process that is one broker on a served store:
 * `broker-main.ts BROKER-ID FOLDER PORT HTTP-PORT ADVERTISED-PORT STORE-PORT CONFIG-JSON [TLS-JSON]`. Prints `ready`; ends in order on
 * SIGTERM; its disk is full from one SIGUSR2 to the next. It takes OTTLA_TIERED_STORAGE as `ottla broker` does,
 * or a directory as its bucket in OTTLA_E2E_BUCKET.
 */
import { join } from 'node:path'
import { systemClock } from '../../common/clock.ts'
import { NodeDisk } from '../../common/disk-node.ts'
import { limitHeapGrowth } from '../../common/heap.ts'
import { createLogger } from '../../common/logger.ts'
import { systemRandom } from '../../common/random.ts'
import { TimingWheel } from '../../common/timing-wheel.ts'
import { clusterStateRef } from '../../crds/types/cluster-state.ts'
import { BrokerConfig } from '../../config/resolve.ts'
import { LOCAL_NAMESPACE } from '../../crds/types/resource.ts'
import { BrokerServer, defaultListener, replicationListener, type ServerSecurity } from '../../broker/broker-server.ts'
import { DiskCanary } from '../../broker/lifecycle/disk-canary.ts'
import type { ClusterTls } from './cluster.ts'
import { fillable } from './fillable-disk.ts'
import { RemoteStore } from './remote-store.ts'

const [
  brokerId = '',
  folder = '',
  port = '',
  httpPort = '',
  advertisedPort = '',
  storePort = '',
  configText = '{}',
  tlsText,
] = process.argv.slice(2)
const logger = createLogger('info')
const store = new RemoteStore(Number(storePort))
const ref = clusterStateRef(LOCAL_NAMESPACE)

async function readCluster(): Promise<string> {
  for (;;) {
    try {
      const cluster = await store.get('ClusterState', ref)
      if (cluster !== undefined) return cluster.spec.clusterId
    } catch {
      // The store is not there yet.
    }
    await new Promise((resolve) => setTimeout(resolve, 50))
  }
}

async function securityOf(tls: ClusterTls): Promise<ServerSecurity> {
  const { FileVerifierStore } = await import('../../store/verifiers/file-verifier-store.ts')
  return {
    plaintext: 'Disabled',
    authorization: 'Disabled',
    superUsers: [],
    oidc: [],
    replication: { ...tls, port: 0 },
    verifiers: new FileVerifierStore(join(folder, '..', 'verifiers'), logger),
  }
}

const security = tlsText === undefined ? undefined : await securityOf(JSON.parse(tlsText) as ClusterTls)
const listener = defaultListener(Number(port), '127.0.0.1', Number(advertisedPort))

const disk = fillable(new NodeDisk())
process.on('SIGUSR2', () => (disk.isFull = !disk.isFull))

const timers = new TimingWheel(systemClock)
const { OTTLA_TIERED_STORAGE: tieredStorage, OTTLA_E2E_BUCKET: directory } = process.env
const tiering = tieredStorage || directory ? await import('../../cli/shared/tiered-storage.ts') : undefined

const server = new BrokerServer(
  {
    brokerId: Number(brokerId),
    clusterId: await readCluster(),
    folder,
    host: '127.0.0.1',
    advertisedHost: '127.0.0.1',
    listeners: security
      ? [{ ...listener, name: 'TLS', tls: security.replication }, replicationListener(security, '127.0.0.1')]
      : [listener],
    security,
    httpPort: Number(httpPort),
    version: '0',
    sourceAccess: () => Promise.resolve({}),
    config: new BrokerConfig({ staticBroker: JSON.parse(configText) as Record<string, string> }),
  },
  {
    disk,
    clock: systemClock,
    timers,
    random: systemRandom,
    logger,
    store,
    objectStore: tiering?.openObjectStore(
      directory ? { directory } : tiering.parseTieredStorageVariable(tieredStorage ?? ''),
      new NodeDisk(),
      timers,
    ),
    probe: new DiskCanary(folder),
  },
)
process.on('SIGTERM', () => {
  server
    .close()
    .then(() => process.exit(0))
    .catch((error: unknown) => {
      logger.error({ err: error }, 'the broker could not be stopped in order')
      process.exit(1)
    })
})
await server.listen()
await server.join()
await server.serve()
limitHeapGrowth()
console.log('ready')
