/** Earlier releases ignored every `group.share.*` and `group.streams.*` broker config, so an unusable value is corrected rather than refused. Pure. */
import { SHARE_BROKER_CONFIGS, SHARE_GROUP_CONFIGS } from './share-configs.ts'
import { STREAMS_BROKER_CONFIGS, STREAMS_GROUP_CONFIGS } from './streams-configs.ts'

interface Correction {
  readonly name: string
  readonly reason: string
}

const CONFIGS = { ...SHARE_BROKER_CONFIGS, ...STREAMS_BROKER_CONFIGS }

type Name = Extract<keyof typeof CONFIGS, `group.${string}`>

export function isCorrectedConfig(name: string): name is Name {
  return name.startsWith('group.') && Object.hasOwn(CONFIGS, name)
}

/** Other configs, and usable values, stay as they are written. */
export function correctGroupConfigs(given: Readonly<Record<string, string>>): {
  config: Record<string, string>
  ignored: Correction[]
} {
  const config = new Map(Object.entries(given))
  const corrections = new Map<Name, Correction>()
  const valueOf = (name: Name): number => Number(config.get(name) ?? CONFIGS[name].defaultValue)
  const reset = (name: Name, reason: string): void => {
    config.delete(name)
    corrections.delete(name)
    if (name in given) corrections.set(name, { name, reason })
  }
  const clamp = (name: Name, min: number, max: number): void => {
    const value = valueOf(name)
    if (value >= min && value <= max) return
    const [side, bound] = value < min ? ['below', min] : ['above', max]
    config.set(name, String(bound))
    corrections.set(name, { name: `${name} ${side} ${bound}`, reason: 'out of range, so this bound applies' })
  }

  for (const name of Object.keys(given).filter(isCorrectedConfig)) {
    const [min, max] = CONFIGS[name].range
    // Any size, but not so many leading zeros that the parser would refuse it.
    if (/^[+-]?0{0,20}(0|[1-9]\d*)$/.test(given[name]?.trim() ?? '')) clamp(name, min, max)
    else reset(name, 'the value is invalid, so the default applies')
  }
  for (const def of Object.values({ ...SHARE_GROUP_CONFIGS, ...STREAMS_GROUP_CONFIGS })) {
    if (!('max' in def)) continue
    if ('min' in def) clamp(def.min, 0, valueOf(def.max))
    clamp(def.defaultFrom, 'min' in def ? valueOf(def.min) : 0, valueOf(def.max))
  }
  for (const type of ['share', 'streams'] as const) {
    if (valueOf(`group.${type}.heartbeat.interval.ms`) < valueOf(`group.${type}.session.timeout.ms`)) continue
    for (const name of ['heartbeat.interval.ms', 'session.timeout.ms'] as const)
      for (const bound of ['', 'min.', 'max.'] as const)
        reset(`group.${type}.${bound}${name}`, 'sessions would time out between heartbeats, so the defaults apply')
  }
  return { config: Object.fromEntries(config), ignored: [...corrections.values()] }
}
