/** Which configs a topic runs with. The API server does not validate `spec.config`, so it may be invalid. */
import { isInternalTopic, topicNameOf, type Topic } from '../types/topic.ts'
import { ConfigError } from '../../config/config-def.ts'
import { enablesTiering, validateTiering } from '../../config/tiering-configs.ts'
import { validateTopicConfig } from '../../config/topic-configs.ts'

type Config = Readonly<Record<string, string>>

/** Topics are immutable snapshots, and throttled fetches ask for every partition. */
const cache = new WeakMap<Topic, Config>()

/**
 * `spec.config` if it is valid, else the last valid one. Without either, the valid keys apply and no record is deleted. A config that
 * turns tiered storage on is valid once the operator has accepted it.
 */
export function runningConfig(topic: Topic): Config {
  let config = cache.get(topic)
  if (config === undefined) cache.set(topic, (config = chooseConfig(topic)))
  return config
}

function chooseConfig(topic: Topic): Config {
  const { config } = topic.spec
  const before = topic.status?.lastValidConfig
  const context = { before, isInternal: isInternalTopic(topicNameOf(topic)), isAvailable: enablesTiering(before) }
  if (isValid(config) && passes(() => validateTiering(config, context))) return config
  if (before !== undefined && isValid(before)) return before
  const valid = Object.entries(config).filter(
    ([name, value]) => name !== 'remote.log.delete.on.disable' && isValid({ [name]: value }),
  )
  return { ...Object.fromEntries(valid), 'cleanup.policy': '' }
}

function isValid(config: Config): boolean {
  return passes(() => validateTopicConfig(config))
}

function passes(validate: () => void): boolean {
  try {
    validate()
    return true
  } catch (error) {
    if (!(error instanceof ConfigError)) throw error
    return false
  }
}
