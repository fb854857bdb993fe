/** Reads the config file of `ottla start`: YAML, or Kafka's `server.properties`. */
import { readLimited } from '../../common/read-limited.ts'
import { brokerConfigDef, isBrokerConfigName } from '../../config/broker-configs.ts'
import { closestName, type ConfigType } from '../../config/config-def.ts'
import { decodeText } from '../shared/decode-text.ts'
import { decodeProperties } from '../shared/java/properties.ts'
import { isMap, parseYamlFile, scalar, unreadable, type YamlFile } from '../shared/yaml-file.ts'
import { OPTION_NAMES, Precedence, type OptionName, type Settings } from './settings.ts'

export const MAX_FILE_BYTES = 1024 * 1024
const YAML_KEYS = [
  ...OPTION_NAMES,
  'config',
  'security',
  'listeners',
  'users',
  'tieredStorage',
  'mirrors',
  'mirrorHosts',
  'schemaRegistry',
]
const TEXT_OPTIONS: readonly OptionName[] = ['host', 'advertisedHost', 'dataDir', 'tieredStorageDir', 'restoreFrom']
const TEXT_TYPES: readonly ConfigType[] = ['string', 'list', 'class']

/** Errors: UsageError if the file cannot be read or parsed. */
export async function readConfigFile(path: string, settings: Settings): Promise<void> {
  const bytes = await readBytes(path)
  const text = decodeText(bytes)
  const firstLine = /^[ \t]*([^\s#!].*)/m.exec(text)?.[1] ?? ''
  if (/\.properties$/i.test(path) || /^[\w.-]+\s*=/.test(firstLine)) readProperties(path, bytes, settings)
  else readYaml(path, await parseYamlFile(path, text), settings)
}

async function readBytes(path: string): Promise<Buffer> {
  try {
    return await readLimited(path, MAX_FILE_BYTES)
  } catch (error) {
    throw unreadable(path, error)
  }
}

/** The last of repeated keys wins, as in Java. */
function readProperties(path: string, bytes: Buffer, settings: Settings): void {
  for (const { name, value, origin } of decodeProperties(bytes, path, 'UTF-8', (each) =>
    settings.warnings.push(each),
  )) {
    if (value.includes('\uFFFD')) settings.problems.push(`${origin}: ${name} is not UTF-8; save the file as UTF-8`)
    else settings.configs.set(name, { value, origin, precedence: Precedence.file })
  }
}

function readYaml(path: string, { values, typed, placeholderLines }: YamlFile, settings: Settings): void {
  const { config, security, listeners, users, tieredStorage, mirrors, mirrorHosts, schemaRegistry, ...options } = values
  settings.mirrorKeys = { path, mirrors, mirrorHosts }
  if (schemaRegistry !== undefined)
    settings.schemaRegistry = { value: schemaRegistry, origin: `${path}: schemaRegistry` }
  // A Cluster has `restoreFrom` inside `tieredStorage`.
  const { restoreFrom, readOnly, ...store } = isMap(tieredStorage) ? tieredStorage : {}
  const restore = Object.entries({ restoreFrom, readOnly }).filter(([, item]) => item !== undefined)
  const value = restore.length === 0 ? tieredStorage : store
  if (value !== undefined) settings.tieredStorage = { value, origin: `${path}: tieredStorage` }
  if ([security, listeners, users].some((each) => each !== undefined))
    settings.securityKeys = { path, security, listeners, users }
  readOptions(path, restore, typed['tieredStorage'], settings)
  readOptions(path, Object.entries(options), typed, settings)
  readConfigs(path, config ?? {}, typed['config'], settings)
  for (const line of placeholderLines)
    settings.ignored.push({
      name: `\${...} at ${path}:${line}`,
      reason: 'variables are not expanded, so it stays text',
    })
}

function readOptions(path: string, entries: [string, unknown][], typed: unknown, settings: Settings): void {
  for (const [key, item] of entries) {
    const name = OPTION_NAMES.find((each) => each === key)
    if (name === undefined) {
      settings.problems.push(`${path}: unknown key '${key}' (${hintFor(key)})`)
      continue
    }
    const value = settings.attempt(() => scalar(path, key, item))
    if (value === undefined) continue
    const setting = { value, origin: `${path}: ${key}`, precedence: Precedence.file }
    if (TEXT_OPTIONS.includes(name) && isMap(typed)) warnIfRetyped(setting.origin, item, typed[key], settings)
    if ((settings.options[name] ?? setting).value !== value) {
      if (name === 'readOnly') settings.refuse(setting, 'differs from tieredStorage.readOnly; set only one')
      else settings.warn(setting, `overrides tieredStorage.${key}`)
    }
    settings.options[name] = setting
  }
}

function readConfigs(path: string, config: unknown, typed: unknown, settings: Settings): void {
  if (!isMap(config)) settings.problems.push(`'config' in ${path} must be a map of broker configs`)
  if (!isMap(config) || !isMap(typed)) return
  for (const key of Object.keys(config)) {
    // The password 012345 opens its key store only with the zero.
    const items = [(key.endsWith('.password') ? typed : config)[key]].flat()
    const value = settings.attempt(() => items.map((each) => scalar(path, key, each)).join(','))
    if (value === undefined) continue
    const isText =
      /^log\.dirs?$/.test(key) || (isBrokerConfigName(key) && TEXT_TYPES.includes(brokerConfigDef(key).type))
    if (isText) warnIfRetyped(`${path}: ${key}`, value, typed[key], settings)
    settings.configs.set(key, { value, origin: path, precedence: Precedence.file })
  }
}

/** The number applies: existing data may be stored under it. */
function warnIfRetyped(origin: string, value: unknown, typed: unknown, settings: Settings): void {
  const [read, text] = [String(value), String(typed)]
  if (read !== text)
    settings.warn(
      { origin },
      `is ${text}, which YAML reads as ${read}; write "${read}" to keep using that, or "${text}" to change it`,
    )
}

function hintFor(key: string): string {
  if (key.includes('.')) return "broker configs go under 'config'"
  const near = closestName(key, YAML_KEYS)
  return near === undefined ? `known keys: ${YAML_KEYS.join(', ')}` : `did you mean ${near}?`
}
