/** The options of `ottla start`, from a config file, the environment and flags, in rising precedence. */
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import type { InitialTopic } from '../../broker/lifecycle/create-initial-topics.ts'
import type { SchemaRegistrySettings } from '../../broker/web/schemas/registry-settings.ts'
import { createLogger, type LogLevel } from '../../common/logger.ts'
import { ignoredWarning, listProblems } from '../../config/static-config.ts'
import { CLUSTER_ID_PATTERN } from '../../crds/types/cluster-state.ts'
import type { Arguments, Values } from '../shared/arguments.ts'
import { UsageError } from '../shared/errors.ts'
import { parseLogLevel } from '../shared/log-level.ts'
import type { TieredStorage } from '../shared/tiered-storage.ts'
import { resolveAddresses, withoutTakenPorts, type Addresses } from './addresses.ts'
import { resolveBrokerConfig } from './broker-config.ts'
import { readConfigFile } from './config-file.ts'
import { resolveDataDir } from './data-dir.ts'
import { takeInitialTopics } from './initial-topics.ts'
import { readKafkaEnvironment, type Environment } from './kafka-environment.ts'
import type { SecurityContext } from './security/kafka/kafka-security.ts'
import type { StartSecurity } from './security/options.ts'
import { listItems, MAX_PORT, OPTION_FLAGS, OPTION_NAMES, Precedence, Settings, type MirrorKeys } from './settings.ts'

export interface StartOptions extends Addresses {
  readonly dataDir: string
  readonly brokers: number
  readonly logLevel: LogLevel
  /** Broker configs, checked: dotted key to text. */
  readonly config: Readonly<Record<string, string>>
  readonly security?: StartSecurity
  readonly tieredStorage?: TieredStorage
  readonly schemaRegistry?: SchemaRegistrySettings
  /** Present with a YAML file. */
  readonly mirrorKeys?: MirrorKeys
  /** The id of a cluster in tiered storage. */
  readonly restoreFrom?: string
  /** Makes that restore a drill. */
  readonly readOnly?: boolean
  /** Whether to start although tiered storage lacks the records that were moved there. */
  readonly allowsEmptyTieredStorage?: boolean
  /** To create before clients are served. */
  readonly topics: readonly InitialTopic[]
}

export const START_OPTIONS = {
  '--host ADDRESS': 'address to listen on (default 127.0.0.1)',
  '--advertised-host ADDRESS': 'HOST or HOST:PORT that clients are told to connect to (default: that of --host)',
  '--advertised-host-file FILE':
    "wait up to 60 s for FILE to hold that address and a newline, as for a container's mapped port",
  '--port N':
    'Kafka port of the first broker; more brokers take the following ports (default 9092); with 0, each takes a free port, and the ready line names them (docs/use/testing.md)',
  '--http-port N':
    'web port (health, metrics) of the first broker, likewise (default 8080; with --port 0, a free port if that one is in use)',
  '--https-port N': "HTTPS port of a secured broker's web console (default 8443; none with Kafka's security configs)",
  '--data-dir DIR': 'where logs and metadata are stored (default ./data)',
  '--tiered-storage-dir DIR':
    'where topics with remote.storage.enable=true keep their older records; for a bucket, use tieredStorage in the config file (docs/use/tiered-storage.md)',
  '--restore-from ID':
    'on an empty data directory, restore the cluster with this id from tiered storage (docs/operate/backup.md)',
  '--read-only':
    'make that restore a drill, which fences nothing and never writes to tiered storage (docs/operate/restore-drills.md)',
  '--allow-empty-tiered-storage': "start although tiered storage has lost this cluster's records",
  '--schema-registry URL':
    'the registry whose schemas the console decodes records with; for a login, set OTTLA_SCHEMA_REGISTRY_USERNAME and OTTLA_SCHEMA_REGISTRY_PASSWORD; for a CA or a login in files, use schemaRegistry in the config file, or OTTLA_SCHEMA_REGISTRY (docs/use/schemas.md)',
  '--brokers N':
    'how many brokers to run (default 1); with 3 or more, topics get 3 replicas, 2 of them in sync at least for acks=all (default.replication.factor, min.insync.replicas)',
  '--set KEY=VALUE...': "a broker config by Kafka's name, such as log.retention.hours=24",
  '--override KEY=VALUE...': 'the same as --set',
  '--config FILE':
    "same as FILE: Kafka's server.properties, or YAML with host, advertisedHost, port, httpPort, httpsPort, dataDir, tieredStorageDir, tieredStorage, restoreFrom, readOnly, schemaRegistry, brokers, logLevel, config (a map), security, listeners and users (docs/security/authentication.md), and mirrors and mirrorHosts, which are reread when the file changes (docs/operate/mirroring.md)",
  '--container':
    "act like Apache's, Confluent's and Bitnami's images: read KAFKA_* variables, listen on all addresses, and keep data in /var/lib/kafka/data",
  '--allow-security-downgrade':
    "serve a secured data directory although Kafka's configs no longer require a login or ACLs",
  '--log-level LEVEL': 'debug, info, warn or error (default info); logs go to standard error, a JSON object a line',
}
type Flags = Values<typeof START_OPTIONS>

const MAX_BROKERS = 100
const CONTAINER_CONFIG_FILES = [
  '/mnt/shared/config/server.properties',
  '/bitnami/kafka/config/server.properties',
  '/opt/bitnami/kafka/config/server.properties',
]
const SECURITY_CONFIG = /^(ssl|sasl|listener\.name|security|authorizer|super|allow\.everyone)\./

/** Errors: {@link UsageError}, with all problems. */
export async function resolveStartOptions(args: Arguments, environment: Environment): Promise<StartOptions> {
  const flags = args.values(START_OPTIONS)
  const { container: isContainer = false, 'allow-security-downgrade': isDowngradeAsked = false } = flags
  const settings = await readSettings(flags, args.operands, environment)
  const { value = 'info', origin } = settings.options.logLevel ?? {}
  const logLevel = settings.attempt(() => parseLogLevel(value, origin)) ?? 'info'
  await takeAdvertisedHostFile(flags, settings, logLevel)
  const brokers = settings.integer('brokers', 1, MAX_BROKERS) ?? 1
  const addresses = resolveAddresses(settings, brokers, isContainer)
  const dataDir = resolveDataDir(settings, isContainer)
  const tieredStorage =
    (settings.tieredStorage ?? settings.options.tieredStorageDir) &&
    (await import('./tiered-storage.ts')).resolveTieredStorage(settings, dataDir)
  const restoreFrom = resolveRestoreFrom(settings)
  const readOnly = resolveReadOnly(settings)
  const registryUrl = flags['schema-registry']
  const schemaRegistry =
    registryUrl !== undefined || settings.schemaRegistry || environment['OTTLA_SCHEMA_REGISTRY']
      ? await (await import('./schema-registry.ts')).resolveSchemaRegistry(settings, registryUrl, environment)
      : undefined
  checkSingleNode(settings)
  const topics = takeInitialTopics(settings)
  // A directory that was never secured must not become so by this flag.
  const allowsDowngrade = isDowngradeAsked && existsSync(join(dataDir, 'security'))
  const security = await resolveSecurity(settings, addresses, brokers, { allowsDowngrade, environment })
  const config = resolveBrokerConfig(settings)
  const { problems, mirrorKeys } = settings
  if (mirrorKeys && (mirrorKeys.mirrors ?? mirrorKeys.mirrorHosts) !== undefined) {
    const { parseMirrorOptions } = await import('./mirrors/mirror-options.ts')
    settings.attempt(() => parseMirrorOptions(mirrorKeys))
  }
  if (problems.length > 0) {
    const heading = problems.length > 1 ? `${problems.length} problems in the configuration:\n  ` : ''
    throw new UsageError(heading + listProblems(problems, '\n  '))
  }
  const warning = [...settings.warnings, addresses.warning, ignoredWarning(settings.ignored)].filter(Boolean).join(' ')
  const otherPorts = [
    addresses.httpPort,
    security?.httpsPort ?? 0,
    ...(security?.listeners ?? []).map(({ port }) => port),
  ]
  return {
    ...addresses,
    listeners: withoutTakenPorts(addresses.listeners, otherPorts, brokers),
    dataDir,
    brokers,
    logLevel,
    config,
    topics,
    ...(security && { security }),
    ...(tieredStorage && { tieredStorage }),
    ...(schemaRegistry && { schemaRegistry }),
    ...(mirrorKeys && { mirrorKeys }),
    ...(restoreFrom !== undefined && { restoreFrom }),
    ...(readOnly && { readOnly }),
    ...(flags['allow-empty-tiered-storage'] === true && { allowsEmptyTieredStorage: true }),
    ...(warning !== '' && { warning }),
  }
}

async function takeAdvertisedHostFile(values: Flags, settings: Settings, logLevel: LogLevel): Promise<void> {
  const path = values['advertised-host-file']
  if (path === undefined) return
  if (path === '') throw new UsageError('--advertised-host-file must not be empty')
  if (values['advertised-host'] !== undefined)
    throw new UsageError('--advertised-host-file cannot be combined with --advertised-host; set only one')
  const { awaitAdvertisedHost } = await import('./advertised-host-file.ts')
  const value = await awaitAdvertisedHost(path, createLogger(logLevel))
  settings.options.advertisedHost = { value, origin: path, precedence: Precedence.flag }
}

function resolveRestoreFrom(settings: Settings): string | undefined {
  const { restoreFrom: given, tieredStorageDir } = settings.options
  if (given === undefined) return undefined
  if (!CLUSTER_ID_PATTERN.test(given.value))
    settings.refuse(given, 'must be the id of the cluster to restore, which names its directory in tiered storage')
  else if ((settings.tieredStorage ?? tieredStorageDir) === undefined)
    settings.refuse(given, 'needs --tiered-storage-dir, or tieredStorage in the config file')
  return given.value
}

function resolveReadOnly(settings: Settings): boolean {
  const { readOnly: given, restoreFrom } = settings.options
  if (given === undefined || given.value === 'false') return false
  if (given.value !== 'true') settings.refuse(given, 'must be true or false')
  else if (restoreFrom === undefined) settings.refuse(given, 'needs --restore-from, or restoreFrom in the config file')
  return true
}

async function readSettings(values: Flags, operands: readonly string[], environment: Environment): Promise<Settings> {
  const settings = new Settings()
  const files = operands.concat(values.config ?? [])
  if (files.length > 1) throw new UsageError(`expected one config file, but got ${files.join(' and ')}`)
  if (values.container) files.push(...CONTAINER_CONFIG_FILES.filter((path) => existsSync(path)))
  if (files[0] !== undefined) await readConfigFile(files[0], settings)
  if (values.container) readKafkaEnvironment(environment, settings)
  const precedence = Precedence.flag
  for (const name of OPTION_NAMES) {
    const value = values[OPTION_FLAGS[name]]
    if (value !== undefined)
      settings.options[name] = { value: String(value), origin: `--${OPTION_FLAGS[name]}`, precedence }
  }
  for (const flag of ['set', 'override'] as const) {
    const origin = `--${flag}`
    for (const pair of values[flag] ?? []) {
      const equals = pair.indexOf('=')
      // The rest may be a password.
      const key = /^[\w.-]*/.exec(pair)?.[0] ?? ''
      if (equals <= 0) settings.refuse({ origin }, `takes KEY=VALUE, but '${key}' is not a key followed by =`)
      else settings.configs.set(pair.slice(0, equals).trim(), { value: pair.slice(equals + 1), origin, precedence })
    }
  }
  if (settings.configs.get('config.providers')?.value.trim())
    await (await import('./provided-configs.ts')).applyConfigProviders(settings, environment)
  return settings
}

async function resolveSecurity(
  settings: Settings,
  { listeners }: Addresses,
  brokers: number,
  context: SecurityContext,
): Promise<StartSecurity | undefined> {
  const { securityKeys } = settings
  const httpsPort = settings.integer('httpsPort', 0, MAX_PORT - brokers + 1)
  const secured = listeners.find(({ protocol }) => protocol !== undefined)
  if (securityKeys !== undefined) {
    if (secured)
      settings.problems.push(
        `${securityKeys.path}: security cannot be combined with Kafka's secured listener ${secured.name}; move that to listeners`,
      )
    const { parseStartSecurity } = await import('./security/options.ts')
    return settings.attempt(() => parseStartSecurity(securityKeys, listeners, brokers, httpsPort))
  }
  const hasSecurityConfigs = [...settings.configs.keys()].some((name) => SECURITY_CONFIG.test(name))
  const { takeKafkaSecurity } =
    secured || hasSecurityConfigs || context.allowsDowngrade ? await import('./security/kafka/kafka-security.ts') : {}
  const security = await takeKafkaSecurity?.(settings, listeners, context)
  if (security === undefined && settings.options.httpsPort)
    settings.refuse(
      settings.options.httpsPort,
      'requires security; add security to the config file, or remove this option',
    )
  return security && { ...security, httpsPort }
}

/** The nodes of one Kafka cluster would become separate clusters, without replication between them. */
function checkSingleNode(settings: Settings): void {
  for (const name of ['controller.quorum.voters', 'controller.quorum.bootstrap.servers']) {
    const setting = settings.configs.get(name)
    if (setting === undefined || listItems(setting).length < 2) continue
    settings.problems.push(
      `${setting.origin}: ${name} lists several nodes, but each ottla start is a separate cluster; remove it, and use --brokers or Kubernetes for replication`,
    )
  }
}
