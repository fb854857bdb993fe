/** The files of the workers' config Secret. Pure. */
import { stringify } from 'dot-properties'
import type { ConnectCluster } from '../../../crds/types/connect.ts'
import type { Files } from '../security/names.ts'
import { withTopics } from './identity.ts'
import { CONFIG_DIR, PLUGINS_DIR, prefixed, REST_PORT, SECRETS_DIR, SECRETS_PROVIDER, type Config } from './names.ts'
import { NotReadyError } from './not-ready-error.ts'

export interface WorkerAccess {
  readonly groupId: string
  /** Kafka client configs: the address, TLS and credentials. */
  readonly client: Config
  readonly restPassword: string
}

/** The {@link WorkerAccess} in force, which the operator reads back. */
export const ACCESS_FILE = 'access.json'

const REST_USER = 'operator'
const PROVIDERS = 'org.apache.kafka.common.config.provider'
const BASIC_AUTH = 'org.apache.kafka.connect.rest.basic.auth.extension'
const JSON_CONVERTER = 'org.apache.kafka.connect.json.JsonConverter'
/** These would open another port, redirect the workers, or have no effect. */
const RESERVED = /^(admin\.listeners$|rest\.advertised\.|(config|offset|status)\.storage\.)/

const DEFAULTS: Config = {
  'key.converter': JSON_CONVERTER,
  'value.converter': JSON_CONVERTER,
  'consumer.isolation.level': 'read_committed',
  // Connect's defaults idle tasks for five minutes after a worker is lost or falls behind the config topic.
  'scheduled.rebalance.max.delay.ms': '0',
  'worker.unsync.backoff.ms': '5000',
}

export function restAuthorization({ restPassword }: WorkerAccess): string {
  return `Basic ${Buffer.from(`${REST_USER}:${restPassword}`).toString('base64')}`
}

/** Errors: NotReadyError. */
export function workerFiles(connect: ConnectCluster, access: WorkerAccess): Files {
  return {
    [ACCESS_FILE]: JSON.stringify(access),
    'worker.properties': properties(workerConfig(connect, access)),
    'log4j2.properties': properties(logConfig(connect)),
    'jaas.conf': `KafkaConnect { ${BASIC_AUTH}.PropertyFileLoginModule required file="${CONFIG_DIR}/rest-users.properties"; };\n`,
    'rest-users.properties': properties({ [REST_USER]: access.restPassword }),
    'health-request': `GET /health HTTP/1.0\r\nHost: localhost\r\nAuthorization: ${restAuthorization(access)}\r\n\r\n`,
  }
}

function workerConfig(connect: ConnectCluster, { groupId, client }: WorkerAccess): Config {
  const { config = {}, plugins = [] } = connect.spec
  const { configTopic, offsetTopic, statusTopic } = withTopics(connect, groupId)
  const managed = {
    ...prefixed(['', 'producer.', 'consumer.', 'admin.'], client),
    'group.id': groupId,
    'config.storage.topic': configTopic,
    'offset.storage.topic': offsetTopic,
    'status.storage.topic': statusTopic,
    listeners: `http://:${REST_PORT}`,
    'rest.advertised.host.name': '${ottla-pod:POD_HOST}',
    'config.providers.ottla-pod.class': `${PROVIDERS}.EnvVarConfigProvider`,
    'config.providers.ottla-pod.param.allowlist.pattern': 'POD_HOST',
    [`config.providers.${SECRETS_PROVIDER}.class`]: `${PROVIDERS}.DirectoryConfigProvider`,
    [`config.providers.${SECRETS_PROVIDER}.param.allowed.paths`]: SECRETS_DIR,
  }
  const reserved = Object.keys(config).filter((key) => Object.hasOwn(managed, key) || RESERVED.test(key))
  if (reserved.length > 0) {
    throw new NotReadyError(
      'InvalidConfig',
      `Remove from spec.config what the operator manages: ${reserved.join(', ')}.`,
    )
  }
  const extend = (key: string, value: string): Config => ({ [key]: config[key] ? `${value},${config[key]}` : value })
  return {
    ...DEFAULTS,
    ...config,
    ...managed,
    ...extend('config.providers', `ottla-pod,${SECRETS_PROVIDER}`),
    ...extend('rest.extension.classes', `${BASIC_AUTH}.BasicAuthSecurityRestExtension`),
    ...(plugins.length > 0 && extend('plugin.path', PLUGINS_DIR)),
  }
}

function logConfig({ spec: { logLevel = 'WARN' } }: ConnectCluster): Config {
  return {
    'appender.out.type': 'Console',
    'appender.out.name': 'out',
    'appender.out.layout.type': 'PatternLayout',
    'appender.out.layout.pattern': '%d{ISO8601} %p %X{connector.context}%c{1}: %m%n',
    'rootLogger.level': logLevel,
    'rootLogger.appenderRef.out.ref': 'out',
  }
}

/** Java reads the file as Latin-1, and a Secret stores it as UTF-8, so it has to be ASCII. */
function properties(config: Config): string {
  return stringify(config, { lineWidth: 0 }).replace(
    /[\x80-\xff]/g,
    (unit) => `\\u00${unit.charCodeAt(0).toString(16)}`,
  )
}
