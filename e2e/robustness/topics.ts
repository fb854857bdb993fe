/** The crash suite's topics as this suite has them, with most of their records only in the bucket, and the configs that it switches. */
import { compactedTopic } from '../crash/keyed-load.ts'
import { allTopics, type CrashTopic } from '../crash/load.ts'
import { transfersTopic } from '../crash/transfers.ts'

type Configs = Readonly<Record<string, string>>

export const TIERED = { 'remote.storage.enable': 'true', 'segment.ms': '5000', 'local.retention.ms': '5000' }
const UNTIERED = { 'remote.storage.enable': 'false', 'remote.log.delete.on.disable': 'true' }

/** Its tiering is turned off, which deletes the records that only the bucket has. */
export const DISABLED_TOPIC = 'crash-one'
/** The only other one whose log start may move. */
export const RETAINED_TOPIC = 'crash-retained'

const OVERRIDES: Readonly<Record<string, Configs>> = {
  [DISABLED_TOPIC]: TIERED,
  [RETAINED_TOPIC]: TIERED,
  'crash-many': TIERED,
  'crash-recompressed': TIERED,
  [transfersTopic.topic]: TIERED,
  // As in Kafka, a replica that is away for longer than this misses tombstones.
  [compactedTopic.topic]: { 'delete.retention.ms': '86400000' },
}

export const topics: readonly CrashTopic[] = [...allTopics, transfersTopic, compactedTopic].map((each) => ({
  ...each,
  config: { ...each.config, ...OVERRIDES[each.topic] },
}))

export const COMPACTED_TOPICS = [compactedTopic.topic, '__consumer_offsets', '__transaction_state']

const UPLOADS_OFF = { 'remote.log.copy.disable': 'true', 'local.retention.ms': '-2' }
const UPLOADS_ON = { ...TIERED, 'remote.log.copy.disable': 'false' }

/** A change of a topic's configs, and the one that takes it back. */
export const SWITCHES: readonly (readonly [topic: string, change: Configs, back: Configs])[] = [
  [DISABLED_TOPIC, UNTIERED, TIERED],
  ['crash-many', UPLOADS_OFF, UPLOADS_ON],
  [transfersTopic.topic, UPLOADS_OFF, UPLOADS_ON],
  ['crash-recompressed', { 'compression.type': 'producer' }, { 'compression.type': 'lz4' }],
  ['crash-verifiable', { 'min.insync.replicas': '3' }, { 'min.insync.replicas': '2' }],
  // Every replica keeps all records meanwhile, so none may be lost.
  [
    compactedTopic.topic,
    { 'cleanup.policy': 'delete', 'remote.storage.enable': 'true' },
    { 'cleanup.policy': 'compact', ...UNTIERED },
  ],
]
