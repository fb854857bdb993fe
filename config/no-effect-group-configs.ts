/** Group configs of Kafka 4.3 and 4.4 that are accepted only so that definitions copied from there work. */
import { atLeast, type ConfigDef, type ConfigType } from './config-def.ts'

function noEffect(type: ConfigType, defaultValue: string, reason: string, min?: number): ConfigDef {
  const def = { type, defaultValue, importance: 'medium', documentation: `No effect: ${reason}.` } as const
  return min === undefined ? def : { ...def, validator: atLeast(min) }
}

const ASSIGNMENT_INTERVAL = noEffect('int', '1000', 'each change of the group is assigned at once', 0)
const OFFLOAD = noEffect('boolean', 'true', "assignors run on the coordinator's thread")
const NO_WARMUPS = 'there are no warm-up tasks'

export const NO_EFFECT_GROUP_CONFIGS = {
  'consumer.assignment.interval.ms': ASSIGNMENT_INTERVAL,
  'consumer.assignor.offload.enable': OFFLOAD,
  'share.assignment.interval.ms': ASSIGNMENT_INTERVAL,
  'share.assignor.offload.enable': OFFLOAD,
  'streams.acceptable.recovery.lag': noEffect('long', '10000', NO_WARMUPS, 0),
  'streams.assignor.name': noEffect('string', 'sticky', 'the sticky assignor is the only one'),
  'streams.assignor.offload.enable': OFFLOAD,
  'streams.num.warmup.replicas': noEffect('int', '2', NO_WARMUPS, 0),
  'streams.rack.aware.assignment.tags': noEffect('list', '', 'standbys are placed without regard to client tags'),
  'streams.task.offset.interval.ms': noEffect('int', '60000', NO_WARMUPS, 1),
}
