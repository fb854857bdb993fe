/** The broker configs and group configs of streams groups (KIP-1071). */
import { atLeast, fixedInt, NON_NEGATIVE, POSITIVE } from './config-def.ts'

const LOWER = 'The lower bound of the matching streams.* group config.'
const UPPER = 'The upper bound of the matching streams.* group config.'
const ASSIGNMENT_INTERVAL = 'The least time between two assignments of a streams group.'
const HEARTBEAT_INTERVAL = 'How often the members of a streams group are to send heartbeats.'
const INITIAL_DELAY = 'How long an empty streams group waits for more members before its first assignment.'
const SESSION_TIMEOUT = 'Without a heartbeat for this long a member leaves its streams group.'
const STANDBYS = "How many standbys each stateful task of a streams group gets, whatever the client's config says."

export const STREAMS_BROKER_CONFIGS = {
  'group.streams.assignment.interval.ms': fixedInt(1000, NON_NEGATIVE, ASSIGNMENT_INTERVAL),
  'group.streams.heartbeat.interval.ms': fixedInt(5000, POSITIVE, HEARTBEAT_INTERVAL),
  'group.streams.initial.rebalance.delay.ms': fixedInt(3000, NON_NEGATIVE, INITIAL_DELAY),
  'group.streams.max.assignment.interval.ms': fixedInt(15_000, NON_NEGATIVE, UPPER),
  'group.streams.max.heartbeat.interval.ms': fixedInt(15_000, POSITIVE, UPPER),
  'group.streams.max.session.timeout.ms': fixedInt(60_000, POSITIVE, UPPER),
  'group.streams.max.size': fixedInt(
    2 ** 31 - 1,
    POSITIVE,
    'The most members (stream threads) of one streams group. A value above 2,000 counts as 2,000.',
  ),
  'group.streams.max.standby.replicas': fixedInt(2, NON_NEGATIVE, UPPER),
  'group.streams.min.assignment.interval.ms': fixedInt(0, NON_NEGATIVE, LOWER),
  'group.streams.min.heartbeat.interval.ms': fixedInt(5000, POSITIVE, LOWER),
  'group.streams.min.session.timeout.ms': fixedInt(45_000, POSITIVE, LOWER),
  'group.streams.num.standby.replicas': fixedInt(0, NON_NEGATIVE, STANDBYS),
  'group.streams.session.timeout.ms': fixedInt(45_000, POSITIVE, SESSION_TIMEOUT),
} as const

function inherited(defaultFrom: keyof typeof STREAMS_BROKER_CONFIGS) {
  const { type, defaultValue, importance, documentation, range } = STREAMS_BROKER_CONFIGS[defaultFrom]
  return { type, defaultValue, importance, documentation, validator: atLeast(range[0]), defaultFrom }
}

function bounded(name: 'assignment.interval.ms' | 'heartbeat.interval.ms' | 'session.timeout.ms') {
  return {
    ...inherited(`group.streams.${name}`),
    min: `group.streams.min.${name}`,
    max: `group.streams.max.${name}`,
  } as const
}

export const STREAMS_GROUP_CONFIGS = {
  'streams.assignment.interval.ms': bounded('assignment.interval.ms'),
  'streams.heartbeat.interval.ms': bounded('heartbeat.interval.ms'),
  'streams.initial.rebalance.delay.ms': inherited('group.streams.initial.rebalance.delay.ms'),
  'streams.num.standby.replicas': {
    ...inherited('group.streams.num.standby.replicas'),
    max: 'group.streams.max.standby.replicas',
  },
  'streams.session.timeout.ms': bounded('session.timeout.ms'),
} as const
