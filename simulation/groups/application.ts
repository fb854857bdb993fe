/** The simulated consumer groups, which all read one topic. */

export const TOPIC = 'groups-input'
export const PARTITIONS = [0, 1, 2]
export const HEARTBEAT_MS = 500
export const SESSION_TIMEOUT_MS = 5000
export const REBALANCE_TIMEOUT_MS = 4000

/** The protocol of a group's members. A migrating group has both, and so changes its type back and forth. */
export const GROUP_IDS = ['classic', 'consumer', 'migrating'] as const
export type GroupId = (typeof GROUP_IDS)[number]

/** Sessions run out several times within a run. */
export const GROUP_BROKER_CONFIGS = {
  'group.initial.rebalance.delay.ms': String(HEARTBEAT_MS),
  'group.min.session.timeout.ms': String(SESSION_TIMEOUT_MS),
  'group.consumer.min.heartbeat.interval.ms': String(HEARTBEAT_MS),
  'group.consumer.heartbeat.interval.ms': String(HEARTBEAT_MS),
  'group.consumer.min.session.timeout.ms': String(SESSION_TIMEOUT_MS),
  'group.consumer.session.timeout.ms': String(SESSION_TIMEOUT_MS),
}
