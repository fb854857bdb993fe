/** Looks up Kafka's security configs, which a listener can override, and accounts for those that nothing looked up. */
import { isBrokerConfigName } from '../../../../config/broker-configs.ts'
import { closestName } from '../../../../config/config-def.ts'
import { unsupportedConfig } from '../../../../config/unsupported-configs.ts'
import { trimmed, unescaped } from '../../../shared/java/properties.ts'
import type { StartListener } from '../../listeners.ts'
import { Precedence, type Setting, type Settings } from '../../settings.ts'

const LISTENER_PREFIX = 'listener.name.'
const AUTHORIZER = 'authorizer.class.name'
/** Without one of these, a TLS listener still starts, and admits more. */
const TLS_PROTECTIONS = ['ssl.client.auth', 'ssl.principal.mapping.rules', 'ssl.enabled.protocols', 'ssl.cipher.suites']

export class SecurityConfigs {
  readonly settings: Settings
  /** Config names by {@link keyOf}. */
  readonly #names: ReadonlyMap<string, string>
  readonly #used = new Set<string>()

  constructor(settings: Settings) {
    this.settings = settings
    const byPrecedence = [...settings.configs].sort(([, a], [, b]) => a.precedence - b.precedence)
    this.#names = new Map(byPrecedence.map(([name]) => [keyOf(name), name]))
  }

  /** The listener's value, or else the general one. A blank value counts as unset. */
  get(name: string, listener?: string): Setting | undefined {
    const own = listener === undefined ? undefined : `${LISTENER_PREFIX}${listener}.${name}`
    const key = keyOf(own !== undefined && this.#names.has(keyOf(own)) ? own : name)
    const found = this.#names.get(key) ?? name
    const setting = this.settings.configs.get(found)
    this.#used.add(key)
    if (setting === undefined || setting.value.trim() === '') return undefined
    // The images write variables to a properties file as they are, so working values have its escapes and continuation marks.
    const value = setting.precedence === Precedence.environment ? unescaped(setting.value) : setting.value
    return { ...setting, value: trimmed(value), origin: `${setting.origin}: ${found}` }
  }

  /** Without the general value as a fallback. */
  ofListener(name: string, listener: string): Setting | undefined {
    return this.get(`${LISTENER_PREFIX}${listener}.${name}`)
  }

  /** Removes the security configs from `settings`, except those that the broker config check must refuse. */
  finish(listeners: readonly StartListener[]): void {
    const { configs, ignored } = this.settings
    const prefixes = listeners.map(({ name }) => `${LISTENER_PREFIX}${name.toLowerCase()}.`)
    const protections = listeners.some(({ protocol }) => protocol?.endsWith('SSL'))
      ? ['', ...prefixes].flatMap((prefix) => TLS_PROTECTIONS.map((name) => prefix + name))
      : []
    if (listeners.some(({ protocol }) => protocol !== undefined)) protections.push(AUTHORIZER)
    for (const [name, { value, origin }] of configs) {
      if (this.#used.has(keyOf(name))) {
        configs.delete(name)
        continue
      }
      const meant = misspeltProtection(keyOf(name), value, protections)
      const overridden = prefixes.flatMap((prefix) => afterPrefix(name, prefix) ?? [])
      const problem =
        meant === undefined || this.#names.has(keyOf(meant))
          ? overridden.map((each) => overrideProblem(each, value)).find(Boolean)
          : `is unknown (did you mean ${meant}?)`
      if (problem !== undefined) this.settings.refuse({ origin: `${origin}: ${name}` }, problem)
      else if (/^(ssl|sasl|listener\.name)\./.test(name)) ignored.push({ name, reason: 'no listener uses it' })
      else continue
      configs.delete(name)
    }
  }
}

/** A variable's name does not show whether an underscore stands for a dot, or belongs to a name such as SASL_SSL. */
function keyOf(name: string): string {
  return name.toLowerCase().replace(/[_-]/g, '.')
}

function afterPrefix(name: string, prefix: string): string | undefined {
  return keyOf(name).startsWith(keyOf(prefix)) ? keyOf(name).slice(prefix.length) : undefined
}

function overrideProblem(name: string, value: string): string | undefined {
  if (/^(ssl|sasl|group\.share|errors\.deadletterqueue)\./.test(name)) return undefined
  const isEnforced = isBrokerConfigName(name) || unsupportedConfig(name, value)?.isRefused === true
  return isEnforced && value.trim() !== ''
    ? 'is not supported for a single listener, and would not be enforced'
    : undefined
}

/** Returns the protection itself for its correct name. */
function misspeltProtection(key: string, value: string, protections: readonly string[]): string | undefined {
  if (/^(none|false|)$/i.test(value.trim())) return undefined
  const near = closestName(key, protections.map(keyOf))
  return (
    protections.find((name) => keyOf(name) === near) ??
    protections.find((name) => key.startsWith(keyOf(name)) || (name === AUTHORIZER && name.startsWith(`${key}.`)))
  )
}
