/** What `ottla broker` is told: flags, the pod in the environment, and `broker.yaml`. */
import { INTERNAL_LISTENER } from '../../broker/broker-server.ts'
import type { Listener } from '../../broker/network/socket-server.ts'
import { WEB_ENDPOINT } from '../../broker/web/web-endpoint.ts'
import type { LogLevel } from '../../common/logger.ts'
import { checkStaticConfig, ignoredWarning, listProblems } from '../../config/static-config.ts'
import type { TopicNamespace } from '../../crds/types/cluster.ts'
import type { SecuritySettings } from '../../crds/types/security-settings.ts'
import type { Arguments } from '../shared/arguments.ts'
import { UsageError } from '../shared/errors.ts'
import { parseLogLevel } from '../shared/log-level.ts'
import { isMap, parseYamlMap, scalar, scalarMap } from '../shared/yaml-file.ts'
import { parseListenerSecurity, parseSecurity } from './broker-security-options.ts'

export const BROKER_OPTIONS = {
  '--config FILE': 'YAML: listeners, security, topicNamespaces and config; read again when it changes; required',
  '--data-dir DIR': 'where the logs are kept; required',
  '--log-level LEVEL': 'debug, info, warn or error (default info); logs go to standard error, a JSON object a line',
}

export interface BrokerCommandOptions {
  readonly configFile: string
  readonly dataDir: string
  readonly logLevel: LogLevel
  readonly brokerId: number
  readonly clusterDomain?: string
  /** OTTLA_TIERED_STORAGE, unchecked. */
  readonly tieredStorage?: string
  /** OTTLA_SCHEMA_REGISTRY, unchecked. */
  readonly schemaRegistry?: string
  readonly pod: { readonly name: string; readonly namespace: string; readonly uid: string; readonly node?: string }
}

export interface BrokerFile {
  /** Besides the default one. An internal listener is advertised under the broker's own host name. */
  readonly listeners: readonly (Listener & { readonly isInternal?: boolean })[]
  readonly security?: SecuritySettings
  readonly topicNamespaces: readonly TopicNamespace[]
  /** Broker configs, checked: dotted key to text. */
  readonly config: Readonly<Record<string, string>>
  /** Lists the ignored Kafka configs. */
  readonly warning?: string
}

/** Errors: {@link UsageError}. */
export function parseBrokerOptions(
  args: Arguments,
  environment: Readonly<Record<string, string | undefined>>,
): BrokerCommandOptions {
  const { config: configFile, 'data-dir': dataDir, 'log-level': logLevel = 'info' } = args.values(BROKER_OPTIONS)
  if (configFile === undefined || dataDir === undefined || dataDir === '') {
    throw new UsageError(`'ottla broker' needs --config and --data-dir (see ottla broker --help)`)
  }
  const { POD_NAME: name, POD_NAMESPACE: namespace, POD_UID: uid, OTTLA_CLUSTER_DOMAIN: clusterDomain } = environment
  if (!name || !namespace || !uid) {
    throw new UsageError(
      `'ottla broker' runs in a pod, with POD_NAME, POD_NAMESPACE and POD_UID in the environment; elsewhere use ottla start`,
    )
  }
  const ordinal = /-(0|[1-9]\d{0,8})$/.exec(name)?.[1]
  if (ordinal === undefined) {
    throw new UsageError(`the pod ${name} has no ordinal at the end of its name: brokers run in a StatefulSet`)
  }
  const node = environment['OTTLA_NODE_NAME']
  const tieredStorage = environment['OTTLA_TIERED_STORAGE']
  const schemaRegistry = environment['OTTLA_SCHEMA_REGISTRY']
  const pod = { name, namespace, uid, ...(node ? { node } : {}) }
  return {
    configFile,
    dataDir,
    logLevel: parseLogLevel(logLevel),
    brokerId: Number(ordinal),
    pod,
    ...(clusterDomain && { clusterDomain }),
    ...(tieredStorage && { tieredStorage }),
    ...(schemaRegistry && { schemaRegistry }),
  }
}

/** `path`: for the messages. Errors: {@link UsageError}. */
export async function parseBrokerFile(path: string, text: string): Promise<BrokerFile> {
  const {
    listeners = [],
    topicNamespaces = [],
    config = {},
    security: given,
    ...others
  } = await parseYamlMap(path, text)
  const [unknown] = Object.keys(others)
  if (unknown !== undefined) {
    throw new UsageError(
      `the config file ${path} has an unknown key '${unknown}'; known are listeners, security, topicNamespaces and config`,
    )
  }
  const security = given === undefined ? undefined : parseSecurity(path, given)
  return {
    ...(security && { security }),
    listeners: maps(path, 'listeners', listeners).map((each) => ({
      ...listenerOf(path, each),
      ...parseListenerSecurity(path, each, security),
      ...(each['internal'] === true && { isInternal: true }),
    })),
    topicNamespaces: maps(path, 'topicNamespaces', topicNamespaces).map(({ namespace, topicPrefix, users }) => ({
      namespace: scalar(path, 'namespace', namespace),
      topicPrefix: scalar(path, 'topicPrefix', topicPrefix),
      ...(users === true && { users }),
    })),
    ...brokerConfigOf(path, config),
  }
}

function brokerConfigOf(path: string, given: unknown): Pick<BrokerFile, 'config' | 'warning'> {
  const { config, ignored, problems } = checkStaticConfig(scalarMap(path, given))
  const messages = problems.map(({ message }) => `${path}: ${message}`)
  if (messages.length > 0) throw new UsageError(listProblems(messages, '\n'))
  const warning = ignoredWarning(ignored)
  return { config, ...(warning !== undefined && { warning }) }
}

function listenerOf(path: string, { name, port }: Readonly<Record<string, unknown>>): Listener {
  const listener = { name: scalar(path, 'name', name), port: Number(scalar(path, 'port', port)) }
  if (listener.name === INTERNAL_LISTENER || listener.name === WEB_ENDPOINT) {
    throw new UsageError(`no listener in ${path} can have the name ${listener.name}: every broker has one of its own`)
  }
  if (Number.isInteger(listener.port) && listener.port > 0 && listener.port < 65_536) return listener
  throw new UsageError(`the port of the listener ${listener.name} in ${path} must be a whole number from 1 to 65535`)
}

function maps(path: string, key: string, value: unknown): readonly Readonly<Record<string, unknown>>[] {
  if (Array.isArray(value) && value.every(isMap)) return value
  throw new UsageError(`'${key}' in ${path} must be a list of maps`)
}
