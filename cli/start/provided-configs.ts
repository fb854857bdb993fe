import { expandConfigs } from '../shared/java/config-providers.ts'
import type { Environment } from './kafka-environment.ts'
import { Precedence, type Settings } from './settings.ts'

/** Applies and removes `config.providers`. Errors: UsageError. */
export async function applyConfigProviders({ configs, problems }: Settings, environment: Environment): Promise<void> {
  const given = new Map([...configs].map(([name, { value }]) => [name, value]))
  // The escapes in a variable are read later.
  const expanded = await expandConfigs(given, environment, (value, name) =>
    configs.get(name)?.precedence === Precedence.environment ? value.replaceAll('\\', '\\\\') : value,
  )
  for (const [name, setting] of configs) {
    const problem = expanded.problems.get(name)
    if (problem !== undefined) problems.push(`${setting.origin}: ${problem}`)
    if (/^config\.providers($|\.)/.test(name)) configs.delete(name)
    else configs.set(name, { ...setting, value: expanded.values.get(name) ?? setting.value })
  }
}
