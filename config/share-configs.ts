/** The broker configs and group configs of share groups (KIP-932) and their dead-letter topics (KIP-1191). */
import { atLeast, fixedInt, oneOf, POSITIVE, type ConfigDef, type Validator } from './config-def.ts'

const LOWER = 'The lower bound of the matching share.* group config.'
const UPPER = 'The upper bound of the matching share.* group config.'
const DELIVERY_LIMIT = 'The most delivery attempts for a record of a share group.'
const HEARTBEAT_INTERVAL = 'How often the members of a share group are to send heartbeats.'
const LOCK_DURATION = 'How long a member of a share group holds a record before it is delivered again.'
const MAX_LOCKS = "How far a share group's deliveries in one partition may run ahead of its oldest unfinished record."
const SESSION_TIMEOUT = 'Without a heartbeat for this long a member leaves its share group.'

export const SHARE_BROKER_CONFIGS = {
  'errors.deadletterqueue.auto.create.topics.enable': {
    type: 'boolean',
    defaultValue: 'false',
    importance: 'medium',
    update: 'cluster-wide',
    documentation:
      "Whether a share group's first dead letter creates its dead-letter topic, with the default partition count and replication factor.",
  },
  'errors.deadletterqueue.topic.name.prefix': {
    type: 'string',
    defaultValue: 'dlq.',
    importance: 'medium',
    update: 'cluster-wide',
    documentation: 'The prefix that the names of dead-letter topics must have. Empty allows any name.',
  },
  'group.share.delivery.count.limit': fixedInt(5, [2, 10], DELIVERY_LIMIT),
  'group.share.heartbeat.interval.ms': fixedInt(5000, POSITIVE, HEARTBEAT_INTERVAL),
  'group.share.max.delivery.count.limit': fixedInt(10, [5, 25], UPPER),
  'group.share.max.heartbeat.interval.ms': fixedInt(15_000, POSITIVE, UPPER),
  'group.share.max.partition.max.record.locks': fixedInt(4000, [2000, 10_000], UPPER),
  'group.share.max.record.lock.duration.ms': fixedInt(60_000, [30_000, 3_600_000], UPPER),
  'group.share.max.session.timeout.ms': fixedInt(60_000, POSITIVE, UPPER),
  'group.share.max.share.sessions': fixedInt(2000, POSITIVE, 'The most share sessions on one broker.'),
  'group.share.max.size': fixedInt(200, [1, 1000], 'The most members of one share group.'),
  'group.share.min.delivery.count.limit': fixedInt(2, [2, 5], LOWER),
  'group.share.min.heartbeat.interval.ms': fixedInt(5000, POSITIVE, LOWER),
  'group.share.min.partition.max.record.locks': fixedInt(100, [100, 2000], LOWER),
  'group.share.min.record.lock.duration.ms': fixedInt(15_000, [1000, 30_000], LOWER),
  'group.share.min.session.timeout.ms': fixedInt(45_000, POSITIVE, LOWER),
  'group.share.partition.max.record.locks': fixedInt(2000, [100, 10_000], MAX_LOCKS),
  'group.share.record.lock.duration.ms': fixedInt(30_000, [1000, 3_600_000], LOCK_DURATION),
  'group.share.session.timeout.ms': fixedInt(45_000, POSITIVE, SESSION_TIMEOUT),
} as const

type BoundedShareConfig =
  | 'delivery.count.limit'
  | 'heartbeat.interval.ms'
  | 'partition.max.record.locks'
  | 'record.lock.duration.ms'
  | 'session.timeout.ms'

/** A group config whose default and bounds are broker configs. */
function bounded<Name extends BoundedShareConfig>(name: Name, least: number) {
  const { type, defaultValue, importance, documentation }: ConfigDef = SHARE_BROKER_CONFIGS[`group.share.${name}`]
  return {
    ...{ type, defaultValue, importance, documentation, validator: atLeast(least) },
    defaultFrom: `group.share.${name}`,
    min: `group.share.min.${name}`,
    max: `group.share.max.${name}`,
  } as const
}

/** Where a share group starts in a partition that it has not read yet. */
export type ShareOffsetReset = 'earliest' | 'latest' | { readonly durationMs: number }

const DURATION = /^P(?=.)(?:(\d+)D)?(?:T(?=.)(?:(\d+)H)?(?:(\d+)M)?(?:(\d+(?:[.,]\d{0,9})?)S)?)?$/i

/** Undefined if the text is no value of `share.auto.offset.reset`. */
export function parseOffsetReset(text: string): ShareOffsetReset | undefined {
  if (text === 'earliest' || text === 'latest') return text
  const match = text.startsWith('by_duration:') ? DURATION.exec(text.slice('by_duration:'.length)) : null
  if (match === null) return undefined
  const [, days = '0', hours = '0', minutes = '0', seconds = '0'] = match
  const wholeMinutes = (Number(days) * 24 + Number(hours)) * 60 + Number(minutes)
  const durationMs = Math.round((wholeMinutes * 60 + Number(seconds.replace(',', '.'))) * 1000)
  return Number.isSafeInteger(durationMs) ? { durationMs } : undefined
}

const offsetReset: Validator = (value) =>
  parseOffsetReset(String(value)) === undefined
    ? "The value must be either 'earliest', 'latest' or of the format 'by_duration:<PnDTnHnMn.nS>'."
    : undefined

const deadLetterTopic: Validator = (value) =>
  /^(?!__)[\w.-]{0,249}$/.test(String(value)) ? undefined : 'Must be a topic name that does not start with "__"'

export const SHARE_GROUP_CONFIGS = {
  'errors.deadletterqueue.copy.record.enable': {
    type: 'boolean',
    defaultValue: 'false',
    importance: 'medium',
    documentation:
      "Whether a dead letter carries the record's key and value, or only headers that point to the record.",
  },
  'errors.deadletterqueue.topic.name': {
    type: 'string',
    defaultValue: '',
    importance: 'medium',
    validator: deadLetterTopic,
    documentation:
      "The topic for a share group's rejected records and those that reach the delivery limit. Empty: none.",
  },
  'share.auto.offset.reset': {
    type: 'string',
    defaultValue: 'latest',
    importance: 'medium',
    validator: offsetReset,
    documentation: 'Where a share group starts in a topic: earliest, latest, or by_duration:PT1H for an hour ago.',
  },
  'share.delivery.count.limit': bounded('delivery.count.limit', 2),
  'share.heartbeat.interval.ms': bounded('heartbeat.interval.ms', 1),
  'share.isolation.level': {
    type: 'string',
    defaultValue: 'read_uncommitted',
    importance: 'medium',
    validator: oneOf('read_committed', 'read_uncommitted'),
    documentation: 'With read_committed, a share group gets no records of open or aborted transactions.',
  },
  'share.partition.max.record.locks': bounded('partition.max.record.locks', 100),
  'share.record.lock.duration.ms': bounded('record.lock.duration.ms', 1000),
  'share.renew.acknowledge.enable': {
    type: 'boolean',
    defaultValue: 'true',
    importance: 'medium',
    documentation: 'Whether the members of a share group may renew their locks.',
  },
  'share.session.timeout.ms': bounded('session.timeout.ms', 1),
} as const
