/** What the operator does for a secured cluster, for `ottla start`: CAs, certificates and Users, all in `DATA_DIR/security`. */
import { join, resolve } from 'node:path'
import { replicationListener, type ServerSecurity } from '../../../broker/broker-server.ts'
import type { Clock } from '../../../common/clock.ts'
import { withoutBrackets } from '../../../common/ip-address.ts'
import type { Logger } from '../../../common/logger.ts'
import { PeriodicTask } from '../../../common/periodic-task.ts'
import type { Timers } from '../../../common/timers.ts'
import type { Endpoint } from '../../../crds/types/broker.ts'
import { REPLICATION_NAME, type KeyPairFiles } from '../../../crds/types/security-settings.ts'
import type { ResourceStore } from '../../../store/resource-store.ts'
import { FileVerifierStore } from '../../../store/verifiers/file-verifier-store.ts'
import type { Addresses } from '../addresses.ts'
import { portOfBroker, type StartListener } from '../listeners.ts'
import { applyUsers, renewUserCertificates } from './configured-users.ts'
import { openAuthority } from './file-authority.ts'
import type { StartSecurity } from './options.ts'
import { recordSecurityLevel } from './security-level.ts'

/** The brokers share one process, so they replicate over loopback, on any free port. */
const LOOPBACK = '127.0.0.1'
const RENEWAL_CHECK_MS = 3_600_000

export interface StandaloneSecurity {
  /** The plaintext listeners, the TLS listeners, and last the replication listener. */
  readonly listeners: readonly StartListener[]
  settingsOf(brokerId: number): ServerSecurity
  resolvePeer(peer: Endpoint): Endpoint
  close(): Promise<void>
}

interface Dependencies {
  readonly store: ResourceStore
  readonly clock: Clock
  readonly timers: Timers
  readonly logger: Logger
}

/** Errors: UsageError, StoreError. */
export async function startSecurity(
  security: StartSecurity,
  options: Addresses & { readonly dataDir: string },
  { store, clock, timers, logger }: Dependencies,
): Promise<StandaloneSecurity> {
  const { listeners, users, httpsPort, kafka, allowsDowngrade, ...general } = security
  const directory = resolve(options.dataDir, 'security')
  const others = kafka?.listeners ?? (general.plaintext === 'Enabled' ? options.listeners : [])
  await recordSecurityLevel(security, [...others, ...listeners], directory, store)
  const keyPair = (name: string): KeyPairFiles => ({ certFile: join(directory, name), keyFile: join(directory, name) })
  const [server, replication] = [keyPair('server.pem'), keyPair('replication.pem')]
  const clusterCa = await openAuthority(directory, 'cluster-ca', clock)
  const clientsCa = await openAuthority(directory, 'clients-ca', clock)
  const verifiers = new FileVerifierStore(join(directory, 'verifiers'), logger)
  const stores = { store, verifiers, clientsCa, directory: join(directory, 'users') }
  const secure = listeners.map(({ advertisedHost = options.advertisedHost, advertisedPort = 0, tls, ...rest }) => ({
    ...rest,
    host: options.host,
    advertised: { host: withoutBrackets(advertisedHost), port: advertisedPort },
    ...(tls && { tls: { ...server, ...tls } }),
  }))
  const hosts = [
    ...new Set([
      'localhost',
      LOOPBACK,
      '::1',
      options.advertisedHost,
      ...secure.map(({ advertised }) => advertised.host),
    ]),
  ]
  const renew = async (): Promise<void> => {
    await clusterCa.ensure(server.certFile, { commonName: 'Ottla', hosts, usages: ['serverAuth'] })
    await clusterCa.ensure(replication.certFile, {
      commonName: REPLICATION_NAME,
      hosts: [REPLICATION_NAME],
      usages: ['serverAuth', 'clientAuth'],
    })
    await renewUserCertificates(stores)
  }
  await applyUsers(users, stores)
  await renew()
  if (kafka === undefined || httpsPort !== undefined)
    logger.info({ caFile: clusterCa.certFile }, 'TLS clients must trust this CA')
  const settingsOf = (brokerId: number): ServerSecurity => ({
    ...general,
    kafka,
    verifiers,
    replication: { ...replication, port: 0, caFile: clusterCa.certFile },
    clientsCaFile: clientsCa.certFile,
    ...(httpsPort !== undefined && { web: { ...server, port: portOfBroker(httpsPort, brokerId) } }),
  })
  return {
    listeners: [...others, ...secure, { ...replicationListener(settingsOf(0), LOOPBACK), host: LOOPBACK }],
    settingsOf,
    resolvePeer: ({ port }) => ({ host: LOOPBACK, port }),
    close: keepRenewing(renew, timers, logger),
  }
}

/** Returns the function that stops it. */
function keepRenewing(renew: () => Promise<void>, timers: Timers, logger: Logger): () => Promise<void> {
  const onError = (err: unknown): void => logger.error({ err }, 'could not renew the certificates; retrying in an hour')
  const task = new PeriodicTask(timers, RENEWAL_CHECK_MS, () => renew().catch(onError)).start()
  return () => task.close()
}
