import type { Cluster } from '../../crds/cluster.ts'
import { checkStaticConfig } from '../../crds/config/static-config.ts'

/**
 * The supported configs of `spec.config` or, while that is invalid, the last valid ones. Otherwise a restarted operator would
 * replace a misspelt config, such as min.insync.replicas, with its default.
 */
export function lastValidConfig({ spec, status }: Cluster): Readonly<Record<string, string>> {
  const { config, problems } = checkStaticConfig(spec.config)
  if (problems.length === 0 || status?.lastValidConfig === undefined) return config
  return checkStaticConfig(status.lastValidConfig).config
}
