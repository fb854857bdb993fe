/**
 * What brokers of different releases must agree on before they use it (KIP-584). A new feature adds a row to the table, with one
 * of these gates:
 * - `finalized`: the operator finalizes a level once every broker supports it, and it never goes down. Clients see it.
 *   With `isConfigured`, the cluster must also be configured for it, or use it, and clients see nothing of it before.
 * - `volume`: a broker records the level on its own volume at first use, so that releases without it refuse the volume.
 * - `unanimous`: in effect while every broker supports it.
 * - `topicSpec`: like `unanimous`, but reported in `status.topicSpecVersion`.
 * - `probed`: a private tagged field, which an older broker skips. Only its reply shows whether it has the feature.
 */
import type { BrokerStatus } from '../types/broker.ts'
import type { ClusterState, FeatureLevels } from '../types/cluster-state.ts'

export const TRANSACTION_VERSION = 'transaction.version'
export const SHARE_VERSION = 'share.version'
export const STREAMS_VERSION = 'streams.version'
export const SECURITY_VERSION = 'security.version'
export const JOURNAL_VERSION = 'journal.version'
export const TIERED_STORAGE_VERSION = 'tiered.storage.version'
export const TOPIC_BACKUP_VERSION = 'topic.backup.version'
export const MIRROR_VERSION = 'mirror.version'

/** What shows that one broker and its cluster want a feature. */
export interface FeatureFacts {
  readonly status?: BrokerStatus | undefined
  readonly state?: ClusterState
  readonly hasMirror?: boolean
}

/** `level` is the highest that this release supports. */
export const FEATURES = {
  /** Timestamps and committed offsets of the whole int64 range. */
  'int64.version': { gate: 'unanimous', level: 1 },
  [TRANSACTION_VERSION]: { gate: 'finalized', level: 2 },
  /** Share groups and their records in `__consumer_offsets`. As in Kafka, 2 includes dead-letter topics. */
  [SHARE_VERSION]: {
    gate: 'finalized',
    level: 2,
    isConfigured: ({ state }: FeatureFacts) => isRequested(state, SHARE_VERSION),
  },
  /** Streams groups and their records in `__consumer_offsets`. */
  [STREAMS_VERSION]: {
    gate: 'finalized',
    level: 1,
    isConfigured: ({ state }: FeatureFacts) => isRequested(state, STREAMS_VERSION),
  },
  /** A log may start before its first local segment. */
  [TIERED_STORAGE_VERSION]: {
    gate: 'finalized',
    level: 1,
    isConfigured: ({ status }: FeatureFacts) => status?.tieredStorage !== undefined,
  },
  /** A leader may have to download its log from the bucket. */
  [TOPIC_BACKUP_VERSION]: {
    gate: 'finalized',
    level: 1,
    isConfigured: ({ status, state }: FeatureFacts) =>
      status?.tieredStorage !== undefined && isRequested(state, TOPIC_BACKUP_VERSION),
  },
  /** A partition may be a copy, which refuses producers. */
  [MIRROR_VERSION]: {
    gate: 'finalized',
    level: 1,
    isConfigured: ({ hasMirror }: FeatureFacts) => hasMirror === true,
  },
  /** 1: the broker has run with security settings. 2: only the replication listener accepts broker-to-broker requests. */
  [SECURITY_VERSION]: { gate: 'volume', level: 2 },
  /** The volume may hold a journal that has to be replayed. A clean stop removes it. */
  [JOURNAL_VERSION]: { gate: 'volume', level: 1 },
  /** 2: unquoted config values, `replicationFactor` and any resource name. */
  'topic.spec.version': { gate: 'topicSpec', level: 2 },
  /** Brokers answer each other's queries for the web console. */
  'console.version': { gate: 'probed', level: 1, isShownBy: (reply: Uint8Array) => reply.length > 0 },
} as const

type Table = typeof FEATURES
type ReportedFeature = { [F in keyof Table]: Table[F]['gate'] extends 'probed' ? never : F }[keyof Table]

function levelsOf(...gates: Table[keyof Table]['gate'][]): FeatureLevels {
  const rows = Object.entries(FEATURES).filter(([, { gate }]) => gates.includes(gate))
  return Object.fromEntries(rows.map(([name, { level }]) => [name, level]))
}

export const SUPPORTED_FEATURES = levelsOf('finalized')
const VOLUME_FEATURES = levelsOf('volume')
/** What a broker reports in `status.features.supported`, and accepts on its volume. */
export const KNOWN_FEATURES = levelsOf('finalized', 'volume', 'unanimous')

/** Whether a broker reports this release's level of a feature. */
export function supports(status: BrokerStatus | undefined, feature: ReportedFeature): boolean {
  const { gate, level } = FEATURES[feature]
  return ((gate === 'topicSpec' ? status?.topicSpecVersion : status?.features?.supported[feature]) ?? 0) >= level
}

/** The levels that can be finalized as far as this broker goes. Without facts: those that need no configuration. */
export function finalizableFeatures(facts: FeatureFacts = {}): FeatureLevels {
  const rows = Object.entries(FEATURES).filter(
    ([, row]) => row.gate === 'finalized' && (!('isConfigured' in row) || row.isConfigured(facts)),
  )
  return Object.fromEntries(rows.map(([name, { level }]) => [name, level]))
}

export function isTieringFinalized(state: ClusterState | undefined): boolean {
  return (state?.spec.features?.[TIERED_STORAGE_VERSION] ?? 0) > 0
}

export function isMirroringFinalized(state: ClusterState | undefined): boolean {
  return (state?.spec.features?.[MIRROR_VERSION] ?? 0) > 0
}

export function withoutVolumeFeatures(levels: FeatureLevels = {}): FeatureLevels {
  return Object.fromEntries(Object.entries(levels).filter(([name]) => !(name in VOLUME_FEATURES)))
}

/** With the value `true` on the ClusterState, no new level is finalized. Earlier releases ignore it. */
export const HOLD_FEATURES_ANNOTATION = 'ottla.dev/hold-features'

/** A broker sets it to `true` on the ClusterState when a client first needs the feature. Earlier releases ignore it. */
export function requestAnnotation(feature: string): string {
  return `requested.ottla.dev/${feature}`
}

export function isRequested(state: ClusterState | undefined, feature: string): boolean {
  return state?.metadata.annotations?.[requestAnnotation(feature)] === 'true'
}

/** The features whose level in `levels` is below the one in `required`. */
export function missingFeatures(levels: FeatureLevels | undefined, required: FeatureLevels): string[] {
  return Object.entries(required).flatMap(([name, level]) => ((levels?.[name] ?? 0) < level ? [name] : []))
}

export function highestLevels(all: readonly (FeatureLevels | undefined)[]): FeatureLevels {
  const ascending = all.flatMap((levels) => Object.entries(levels ?? {})).sort(([, a], [, b]) => a - b)
  return Object.fromEntries(ascending.filter(([, level]) => level > 0))
}
