/** Earlier releases ignored every `group.share.*` broker config, so an unusable value is corrected rather than refused. Pure. */
import { BOUNDED_SHARE_CONFIGS, SHARE_BROKER_CONFIGS } from './share-configs.ts'

interface Correction {
  readonly name: string
  readonly reason: string
}

type Name = Extract<keyof typeof SHARE_BROKER_CONFIGS, `group.share.${string}`>

export function isShareBrokerConfig(name: string): name is Name {
  return name.startsWith('group.share.') && Object.hasOwn(SHARE_BROKER_CONFIGS, name)
}

/** Other configs, and usable values, stay as they are written. */
export function correctShareConfigs(given: Readonly<Record<string, string>>): {
  config: Record<string, string>
  ignored: Correction[]
} {
  const config = new Map(Object.entries(given))
  const corrections = new Map<Name, Correction>()
  const valueOf = (name: Name): number => Number(config.get(name) ?? SHARE_BROKER_CONFIGS[name].defaultValue)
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

  for (const name of Object.keys(given).filter(isShareBrokerConfig)) {
    const [min, max] = SHARE_BROKER_CONFIGS[name].range
    // Any size, but not so many leading zeros that the parser would refuse it.
    if (/^[+-]?0{0,20}(0|[1-9]\d*)$/.test(given[name]?.trim() ?? '')) clamp(name, min, max)
    else reset(name, 'the value is invalid, so the default applies')
  }
  for (const name of BOUNDED_SHARE_CONFIGS) {
    const max = valueOf(`group.share.max.${name}`)
    clamp(`group.share.min.${name}`, 0, max)
    clamp(`group.share.${name}`, valueOf(`group.share.min.${name}`), max)
  }
  if (valueOf('group.share.heartbeat.interval.ms') >= valueOf('group.share.session.timeout.ms')) {
    for (const name of ['heartbeat.interval.ms', 'session.timeout.ms'] as const)
      for (const bound of ['', 'min.', 'max.'] as const)
        reset(`group.share.${bound}${name}`, 'sessions would time out between heartbeats, so the defaults apply')
  }
  return { config: Object.fromEntries(config), ignored: [...corrections.values()] }
}
