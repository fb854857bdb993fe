/** Expands `${PROVIDER:PATH:KEY}` with the three config providers that come with Kafka (KIP-421). No message quotes a value. */
import { basename, join, resolve, sep } from 'node:path'
import { SecuritySettingsError } from '../../../broker/security/settings-error.ts'
import { decodeText } from '../decode-text.ts'
import { decodeProperties, parseProperties, trimmed, type Encoding } from './properties.ts'
import { readBytes } from './read-file.ts'

type Configs = ReadonlyMap<string, string>

interface Expanded {
  readonly values: Map<string, string>
  /** By config: why a placeholder is still in it. Java would go on with that text, even as a password. */
  readonly problems: Map<string, string>
}

const PLACEHOLDER = /\$\{([^}:]{0,255}):(?:([^}:]{0,4096}):)?([^}]{0,4096})\}/g
const CLASS_NAME = /^org\.apache\.kafka\.common\.config\.provider\.(File|Directory|EnvVar)ConfigProvider$/

/** The configs of a properties file, as Kafka sees them. Errors: UsageError. */
export async function kafkaConfigs(
  bytes: Buffer,
  path: string,
  preferred: Encoding,
  warn: (message: string) => void,
): Promise<Expanded> {
  const given = new Map(decodeProperties(bytes, path, preferred, warn).map(({ name, value }) => [name, value]))
  const { values, problems } = await expandConfigs(given, process.env)
  return { values: new Map([...values].map(([name, value]) => [name, trimmed(value)])), problems }
}

/** `escape`: for what is put into the config `name`. Errors: UsageError. */
export async function expandConfigs(
  configs: Configs,
  environment: NodeJS.ProcessEnv,
  escape = (value: string, _name: string): string => value,
): Promise<Expanded> {
  const providers = itemsOf(configs.get('config.providers'))
  const expanded: Expanded = { values: new Map(), problems: new Map() }
  for (const [name, value] of configs) {
    const found = new Map<string, string>()
    for (const [placeholder, provider = '', path = '', key = ''] of value.matchAll(PLACEHOLDER)) {
      if (!providers.includes(provider)) continue
      const setting = (suffix: string): string => trimmed(configs.get(`config.providers.${provider}.${suffix}`) ?? '')
      try {
        const text = await lookUp(setting, path, key, environment)
        if (text === undefined) throw new SecuritySettingsError('it has no such key, or may not read it')
        found.set(placeholder, escape(text, name))
      } catch (error) {
        if (!(error instanceof SecuritySettingsError)) throw error
        expanded.problems.set(
          name,
          `${name}: config.providers.${provider} cannot expand ${placeholder}: ${error.message}`,
        )
      }
    }
    expanded.values.set(
      name,
      value.replace(PLACEHOLDER, (each) => found.get(each) ?? each),
    )
  }
  return expanded
}

async function lookUp(
  setting: (suffix: string) => string,
  path: string,
  key: string,
  environment: NodeJS.ProcessEnv,
): Promise<string | undefined> {
  const [, type] = CLASS_NAME.exec(setting('class')) ?? []
  if (type === undefined)
    throw new SecuritySettingsError(
      "its class must be Kafka's FileConfigProvider, DirectoryConfigProvider or EnvVarConfigProvider",
    )
  if (type === 'EnvVar') {
    const isAllowed = path === '' && wholeMatch(setting('param.allowlist.pattern') || '.*').test(key)
    return isAllowed && Object.hasOwn(environment, key) ? environment[key] : undefined
  }
  const allowed = itemsOf(setting('param.allowed.paths'))
  const isAllowed = allowed.length === 0 || allowed.some((each) => join(resolve(path), sep).startsWith(join(each, sep)))
  if (path === '' || !isAllowed) return undefined
  if (type === 'Directory') return basename(key) === key ? (await readBytes(join(path, key))).toString() : undefined
  // Unlike the file that names it, this one is UTF-8.
  const { value } = parseProperties(decodeText(await readBytes(path)), path).findLast(({ name }) => name === key) ?? {}
  if (value?.includes('\uFFFD')) throw new SecuritySettingsError('save the file as UTF-8')
  return value
}

function wholeMatch(pattern: string): RegExp {
  try {
    return new RegExp(`^(?:${pattern})$`)
  } catch (cause) {
    throw new SecuritySettingsError('its allowlist.pattern is not a regular expression of JavaScript', { cause })
  }
}

function itemsOf(list = ''): string[] {
  return list.split(',').map(trimmed).filter(Boolean)
}
