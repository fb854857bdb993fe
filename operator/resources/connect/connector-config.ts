/**
 * A Connector's config as Connect stores it. Each secret value becomes a file on the workers, and the config has only its name.
 * The name changes with the values, so a rotated Secret is a config change, which restarts the connector. Pure.
 */
import { createHmac } from 'node:crypto'
import type { ConnectCluster, Connector } from '../../../crds/types/connect.ts'
import { canonicalText, hashOf } from '../hash.ts'
import type { Files } from '../security/names.ts'
import { isInClusterNamespace, prefixed, SECRETS_DIR, SECRETS_PROVIDER, type Config } from './names.ts'
import { NotReadyError } from './not-ready-error.ts'
import type { WorkerAccess } from './worker-config.ts'

export interface ConnectorConfig {
  readonly config: Config
  readonly files: Files
  /** An extra file among `files`, without a secret, that shows whether a worker has the others. */
  readonly marker?: string
}

/** In an adopted config topic, this key tells the operator's connectors from those that were there before. */
export const MANAGED_KEY = 'ottla.managed'
/** A valid `tasks.max`, and unlikely to occur in a message, from which the text of every file is removed. */
const MARKER_TEXT = '1907263541'
const SECRET_CLIENT_KEYS = new Set(['sasl.jaas.config', 'ssl.keystore.key'])
const MAX_SECRET_BYTES = 65_536

export function secretPlaceholder(file: string): string {
  return `\${${SECRETS_PROVIDER}:${SECRETS_DIR}:${file}}`
}

/** Of the names of a Connector's files. */
export function filePrefix(connectorName: string): string {
  return `${hashOf(connectorName)}-`
}

/** `values`: those of `spec.secretConfig`. Errors: NotReadyError. */
export function connectorConfig(
  { metadata: { name }, spec }: Connector,
  values: Config,
  connect: ConnectCluster,
  access: WorkerAccess,
): ConnectorConfig {
  const { config = {}, clientConfigPrefixes = [] } = spec
  const managed = {
    ...prefixed(clientConfigPrefixes, access.client),
    name,
    'connector.class': spec.class,
    'tasks.max': String(spec.tasksMax),
    ...(connect.spec.adopt?.configTopic !== undefined && { [MANAGED_KEY]: 'true' }),
  }
  checkKeys(config, values, managed)
  // Connect's default, `connect-NAME`, would be shared with sinks of the same name in other namespaces.
  const needsGroup = !isInClusterNamespace(connect) && ('topics' in config || 'topics.regex' in config)
  const plain = {
    ...(needsGroup && { 'consumer.override.group.id': `${access.groupId}.${name}` }),
    ...config,
    ...managed,
  }
  const credentials = Object.fromEntries(Object.entries(access.client).filter(([key]) => SECRET_CLIENT_KEYS.has(key)))
  const secrets = { ...values, ...prefixed(clientConfigPrefixes, credentials) }
  const entries = Object.entries(secrets)
  if (entries.length === 0) return { config: plain, files: {} }
  if (Buffer.byteLength(Object.values(secrets).join('')) > MAX_SECRET_BYTES) {
    throw new NotReadyError('SecretInvalid', `A Connector can have at most ${MAX_SECRET_BYTES} bytes of secret values.`)
  }
  // Keyed, so that a reader of the config topic cannot test guesses.
  const marker =
    filePrefix(name) +
    createHmac('sha256', access.restPassword).update(canonicalText(secrets)).digest('hex').slice(0, 16)
  const fileOf = (key: string): string => `${marker}-${hashOf(key)}`
  return {
    config: { ...plain, ...Object.fromEntries(entries.map(([key]) => [key, secretPlaceholder(fileOf(key))])) },
    files: { [marker]: MARKER_TEXT, ...Object.fromEntries(entries.map(([key, value]) => [fileOf(key), value])) },
    marker,
  }
}

function checkKeys(config: Config, values: Config, managed: Config): void {
  for (const key of Object.keys({ ...config, ...values })) {
    if (Object.hasOwn(managed, key)) {
      throw new NotReadyError(
        'InvalidConfig',
        `${key}: remove it. It comes from metadata.name, spec.class, spec.tasksMax or spec.clientConfigPrefixes.`,
      )
    }
  }
  for (const [key, value] of Object.entries(config)) {
    if (Object.hasOwn(values, key))
      throw new NotReadyError('InvalidConfig', `${key}: set it in spec.config or in spec.secretConfig, not in both.`)
    if (value.includes(`\${${SECRETS_PROVIDER}:`))
      throw new NotReadyError('InvalidConfig', `${key}: use spec.secretConfig to refer to a Secret.`)
  }
}
