/** Checks the broker configs that users write in files, flags and Clusters, which may have been written for Kafka. Pure. */
import { brokerConfigConflicts, brokerConfigDef, isBrokerConfigName, parseBrokerConfig } from './broker-configs.ts'
import { ConfigError } from './config-def.ts'
import { correctGroupConfigs, isCorrectedConfig } from './correct-group-configs.ts'
import { unsupportedConfig, type UnsupportedConfig } from './unsupported-configs.ts'

export interface IgnoredConfig {
  readonly name: string
  readonly reason: string
}

export interface StaticConfig {
  /** The valid, supported configs. A value that needs no correction is unchanged, since pods restart when one changes. */
  readonly config: Readonly<Record<string, string>>
  readonly ignored: readonly IgnoredConfig[]
  /** These never quote the value of an unsupported config, which may be a password. */
  readonly problems: readonly ConfigError[]
}

/** Kafka 3 configs that are the default of their successors (KIP-937). */
export const SUPERSEDED_CONFIGS: ReadonlyMap<string, readonly string[]> = new Map([
  [
    'log.message.timestamp.difference.max.ms',
    ['log.message.timestamp.before.max.ms', 'log.message.timestamp.after.max.ms'],
  ],
])

const MAX_LISTED_PROBLEMS = 50
/** Kafka refuses to alter most of `group.share.*` and `group.streams.*`, but earlier releases accepted it. */
const STATIC_ONLY: UnsupportedConfig = {
  isRefused: false,
  isReadOnly: false,
  reason: 'it can only be set at startup',
}

export function checkStaticConfig(given: Readonly<Record<string, string>> = {}): StaticConfig {
  const config: Record<string, string> = {}
  const { config: corrected, ignored } = correctGroupConfigs(given)
  const problems: ConfigError[] = []
  for (const [name, text] of Object.entries(corrected)) {
    const unsupported = unsupportedSetting(name, text)
    if (unsupported?.isRefused === false) {
      ignored.push({ name, reason: unsupported.reason })
      continue
    }
    try {
      for (const target of SUPERSEDED_CONFIGS.get(name)?.filter((each) => !(each in given)) ?? [name]) {
        const value = withCanonicalCase(target, text)
        parseBrokerConfig(target, value)
        config[target] = value
      }
    } catch (error) {
      if (!(error instanceof ConfigError)) throw error
      problems.push(
        new ConfigError(
          name,
          error.message.replace(error.configName, () => name),
        ),
      )
    }
  }
  // An invalid value was replaced by its default, and a conflict with that is not the user's.
  const invalid = problems.map(({ configName }) => configName).filter(isBrokerConfigName)
  const conflicts = brokerConfigConflicts(config).filter(
    ({ message }) => !invalid.some((name) => message.includes(name)),
  )
  return { config, ignored, problems: [...problems, ...conflicts] }
}

/** Splits off the configs that the alter APIs accept without storing them: they have no effect, and some are passwords. */
export function withoutIgnoredConfigs(given: Readonly<Record<string, string>>): Omit<StaticConfig, 'problems'> {
  const ignored: IgnoredConfig[] = []
  const kept = Object.entries(given).filter(([name, text]) => {
    const unsupported = isCorrectedConfig(name) ? STATIC_ONLY : unsupportedSetting(name, text)
    if (unsupported?.isReadOnly !== false) return true
    ignored.push({ name, reason: unsupported.reason })
    return false
  })
  return { config: Object.fromEntries(kept), ignored }
}

/** One warning for all ignored configs; undefined if there are none. */
export function ignoredWarning(ignored: readonly IgnoredConfig[]): string | undefined {
  const groups = [...Map.groupBy(ignored, ({ reason }) => reason)].map(
    ([reason, configs]) => `${configs.map(({ name }) => name).join(', ')} (${reason})`,
  )
  return groups.length === 0 ? undefined : `Ignored Kafka settings: ${groups.join('; ')}`
}

export function listProblems(messages: readonly string[], separator: string): string {
  const omitted = messages.length - MAX_LISTED_PROBLEMS
  return [...messages.slice(0, MAX_LISTED_PROBLEMS), ...(omitted > 0 ? [`and ${omitted} more`] : [])].join(separator)
}

/** Earlier releases ignored every `remote.*` config and the creation of dead-letter topics, so an invalid value of one is still not an error. */
function unsupportedSetting(name: string, text: string): UnsupportedConfig | undefined {
  if (!isBrokerConfigName(name)) return unsupportedConfig(name, text)
  try {
    if (name.startsWith('remote.') || name === 'errors.deadletterqueue.auto.create.topics.enable')
      parseBrokerConfig(name, text)
    return undefined
  } catch (error) {
    if (!(error instanceof ConfigError)) throw error
    return { isRefused: false, isReadOnly: false, reason: 'the value is invalid, so the default applies' }
  }
}

function withCanonicalCase(name: string, text: string): string {
  const allowed = isBrokerConfigName(name) ? brokerConfigDef(name).validator?.allowed : undefined
  if (allowed === undefined) return text
  return text.replace(/[^\s,]+/g, (item) => allowed.find((each) => each.toLowerCase() === item.toLowerCase()) ?? item)
}
