import type { BrokerConfigName } from './broker-configs.ts'
import {
  atLeast,
  closestName,
  ConfigError,
  invalid,
  parseConfig,
  type ConfigDef,
  type ParsedConfig,
} from './config-def.ts'
import { NO_EFFECT_GROUP_CONFIGS } from './no-effect-group-configs.ts'
import type { BrokerConfig, ConfigSynonym, DescribedConfig } from './resolve.ts'
import { parseOffsetReset, SHARE_GROUP_CONFIGS, type ShareOffsetReset } from './share-configs.ts'
import { STREAMS_GROUP_CONFIGS } from './streams-configs.ts'

/** A config of one group, with the broker config that gives it its default and those that bound it, if it has any. */
export interface GroupConfigDef extends ConfigDef {
  readonly defaultFrom?: BrokerConfigName
  readonly min?: BrokerConfigName
  readonly max?: BrokerConfigName
}

export const GROUP_CONFIGS = {
  'consumer.heartbeat.interval.ms': {
    type: 'int',
    defaultValue: '5000',
    importance: 'medium',
    validator: atLeast(1),
    documentation: 'How often the members of the group are to send heartbeats.',
    defaultFrom: 'group.consumer.heartbeat.interval.ms',
    min: 'group.consumer.min.heartbeat.interval.ms',
    max: 'group.consumer.max.heartbeat.interval.ms',
  },
  'consumer.session.timeout.ms': {
    type: 'int',
    defaultValue: '45000',
    importance: 'medium',
    validator: atLeast(1),
    documentation: 'Without a heartbeat for this long a member leaves the group.',
    defaultFrom: 'group.consumer.session.timeout.ms',
    min: 'group.consumer.min.session.timeout.ms',
    max: 'group.consumer.max.session.timeout.ms',
  },
  ...SHARE_GROUP_CONFIGS,
  ...STREAMS_GROUP_CONFIGS,
  ...NO_EFFECT_GROUP_CONFIGS,
} as const satisfies Record<string, GroupConfigDef>

export type GroupConfigName = keyof typeof GROUP_CONFIGS

/** The integers whose default and bounds are broker configs. */
export type BoundedGroupConfigName = {
  [Name in GroupConfigName]: (typeof GROUP_CONFIGS)[Name] extends { defaultFrom: string } ? Name : never
}[GroupConfigName]

export function isGroupConfigName(name: string): name is GroupConfigName {
  return Object.hasOwn(GROUP_CONFIGS, name)
}

/** Parses one group config. Throws {@link ConfigError}, also for an unknown name. */
export function parseGroupConfig(name: string, text: string): ParsedConfig {
  if (!isGroupConfigName(name)) {
    const near = closestName(name, Object.keys(GROUP_CONFIGS))
    const hint = near === undefined ? '' : ` (did you mean ${near}?)`
    throw new ConfigError(name, `Unknown group config name: ${name}${hint}`)
  }
  return parseConfig(name, GROUP_CONFIGS[name], text)
}

function groupConfigDef(name: GroupConfigName): GroupConfigDef {
  return GROUP_CONFIGS[name]
}

/** The value in force of a group with the settings `config`. */
function groupConfig(
  name: GroupConfigName,
  config: Readonly<Record<string, string>>,
  broker: BrokerConfig,
): ParsedConfig {
  const { defaultFrom, defaultValue } = groupConfigDef(name)
  return parseGroupConfig(name, config[name] ?? String(defaultFrom ? broker.get(defaultFrom) : defaultValue))
}

/** The broker's bounds may have changed since the value was stored. Never throws, so that a coordinator always loads. */
export function boundedGroupConfig(
  name: BoundedGroupConfigName,
  config: Readonly<Record<string, string>>,
  broker: BrokerConfig,
): number {
  const { min, max, validator } = groupConfigDef(name)
  const own = Number(config[name]?.trim() || Number.NaN)
  const isUsable = Number.isInteger(own) && validator?.(own, name) === undefined
  const value = isUsable ? own : broker.get(GROUP_CONFIGS[name].defaultFrom)
  return Math.min(Math.max(value, min ? Number(broker.get(min)) : 0), max ? Number(broker.get(max)) : 2 ** 31 - 1)
}

export interface ShareGroupConfig {
  readonly autoOffsetReset: ShareOffsetReset
  readonly isReadCommitted: boolean
  readonly recordLockDurationMs: number
  readonly deliveryCountLimit: number
  readonly partitionMaxRecordLocks: number
  readonly isRenewEnabled: boolean
  /** Undefined: the group has none. */
  readonly deadLetterTopic: string | undefined
  readonly copiesDeadLetters: boolean
}

/** The configs in force for a share group's deliveries. Parses on each call, and throws {@link ConfigError}. */
export function shareGroupConfig(config: Readonly<Record<string, string>>, broker: BrokerConfig): ShareGroupConfig {
  const text = (name: GroupConfigName): string => groupConfig(name, config, broker).text
  const bounded = (name: BoundedGroupConfigName): number => boundedGroupConfig(name, { [name]: text(name) }, broker)
  return {
    autoOffsetReset: parseOffsetReset(text('share.auto.offset.reset')) ?? 'latest',
    isReadCommitted: text('share.isolation.level') === 'read_committed',
    recordLockDurationMs: bounded('share.record.lock.duration.ms'),
    deliveryCountLimit: bounded('share.delivery.count.limit'),
    partitionMaxRecordLocks: bounded('share.partition.max.record.locks'),
    isRenewEnabled: text('share.renew.acknowledge.enable') === 'true',
    deadLetterTopic: text('errors.deadletterqueue.topic.name') || undefined,
    copiesDeadLetters: text('errors.deadletterqueue.copy.record.enable') === 'true',
  }
}

/** As DescribeConfigs of a group with the settings `config`: all configs, or the known ones of `names`. */
export function describeGroupConfigs(
  config: Readonly<Record<string, string>>,
  broker: BrokerConfig,
  names: readonly string[] = Object.keys(GROUP_CONFIGS),
): DescribedConfig[] {
  return [...names]
    .sort()
    .filter(isGroupConfigName)
    .map((name) => {
      const { type, importance, documentation, defaultFrom } = groupConfigDef(name)
      const value = groupConfig(name, config, broker).text
      const synonyms: ConfigSynonym[] = broker
        .describe(defaultFrom ? [defaultFrom] : [])
        .flatMap((each) => each.synonyms)
      if (config[name] !== undefined) synonyms.unshift({ name, value, source: 'GROUP_CONFIG' })
      const source = synonyms[0]?.source ?? 'DEFAULT_CONFIG'
      return {
        name,
        value,
        source,
        isDefault: source === 'DEFAULT_CONFIG',
        isReadOnly: false,
        isSensitive: false,
        type,
        importance,
        documentation,
        synonyms,
      }
    })
}

/** Checks a group's configs, each against the broker's bounds and both against each other. Throws {@link ConfigError}. */
export function validateGroupConfig(config: Readonly<Record<string, string>>, broker: BrokerConfig): void {
  for (const [name, text] of Object.entries(config)) {
    const value = Number(parseGroupConfig(name, text).value)
    if (!isGroupConfigName(name)) continue
    const { min, max } = groupConfigDef(name)
    if (min && value < Number(broker.get(min)))
      throw new ConfigError(name, `${name} must be greater than or equal to ${min}`)
    if (max && value > Number(broker.get(max)))
      throw new ConfigError(name, `${name} must be less than or equal to ${max}`)
  }
  for (const type of ['consumer', 'share', 'streams'] as const) {
    const [timeout, interval] = [`${type}.session.timeout.ms`, `${type}.heartbeat.interval.ms`] as const
    if (Number(groupConfig(timeout, config, broker).value) <= Number(groupConfig(interval, config, broker).value)) {
      throw new ConfigError(timeout, `${timeout} must be greater than ${interval}`)
    }
  }
  const name = 'errors.deadletterqueue.topic.name'
  const { text } = groupConfig(name, config, broker)
  const prefix = broker.get(`${name}.prefix`)
  if (text !== '' && !text.startsWith(prefix)) throw invalid(name, text, `Must start with "${prefix}" (${name}.prefix)`)
}
