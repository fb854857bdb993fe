import { shareGroupConfig, type ShareGroupConfig } from '../../../config/group-configs.ts'
import { BrokerConfig } from '../../../config/resolve.ts'

const DEFAULTS = shareGroupConfig({ 'share.auto.offset.reset': 'earliest' }, new BrokerConfig({}))

export function testShareConfig(changes: Partial<ShareGroupConfig> = {}): ShareGroupConfig {
  return { ...DEFAULTS, ...changes }
}
