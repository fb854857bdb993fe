import type { BrokerSpec, BrokerStatus, Endpoint, ReplicaLogEnd, TieringProblem } from '../types/broker.ts'
import { BROKER_CONFIGS } from '../../config/broker-configs.ts'
import { conditions, configMap, featureLevels, immutable, MAX_INT } from './parts.ts'
import { integer, list, map, object, optional, text, truth } from './schema.ts'
import { brokerStorage } from './deletion.ts'
import { mirrorReports } from './mirror.ts'

const endpoints = (description: string) =>
  map(
    description,
    object<Endpoint>('', {
      host: text(undefined, { minSize: 1, maxSize: 253 }),
      port: integer(undefined, { min: 0, max: 65_535 }),
    }),
    { maxSize: 64 },
  )

const spec = object<BrokerSpec>(
  'Settings from users and the operator.',
  {
    brokerId: integer('The broker id, which is the pod ordinal. Immutable.', { min: 0, max: MAX_INT }),
    cordoned: optional(truth('Stops new replicas from being placed on the broker. Existing replicas stay.')),
    drain: optional(truth('Moves all replicas to other brokers. The Drained condition reports completion.')),
    config: optional(configMap('Dynamic configs for this broker, usually set by Kafka admin clients.', BROKER_CONFIGS)),
    directoryId: optional(text("Written by the operator: the id of the broker's volume.", { maxSize: 253 })),
    rack: optional(text('Written by the operator: the zone of the node.', { maxSize: 253 })),
    endpoints: optional(endpoints('Written by the operator: the advertised address of each external listener.')),
  },
  { rules: immutable<BrokerSpec>('brokerId') },
)

const partitionKeys = (description: string) => list(description, text(), { isAtomic: true })

const status = object<BrokerStatus>('State reported by the broker and the operator.', {
  incarnation: optional(text('A unique id for each start of the process.')),
  podUid: optional(text("The UID of the broker's pod.")),
  startedAt: optional(text('When the process started.')),
  node: optional(text("The node of the broker's pod. Replicas are spread over nodes.")),
  directoryId: optional(text('The directory id found on the volume.')),
  cleanShutdownEpoch: optional(integer('The broker epoch of the last clean shutdown.')),
  endpoints: optional(endpoints('The advertised address of each listener.')),
  rack: optional(text('The value of broker.rack.')),
  version: optional(text('The Ottla version.')),
  topicSpecVersion: optional(integer('The revision of the Topic spec that the broker can read. Default: 1.')),
  features: optional(
    object<NonNullable<BrokerStatus['features']>>('Feature levels, such as transaction.version.', {
      supported: featureLevels('The highest levels that the broker supports.'),
      onVolume: featureLevels('The finalized levels on its volume when it started.'),
    }),
  ),
  tieredStorage: optional(
    object<NonNullable<BrokerStatus['tieredStorage']>>('Present if the broker is configured for tiered storage.', {
      hasWritten: optional(truth('Whether this process has written to the bucket.')),
      problem: optional(
        object<TieringProblem>('The oldest unresolved failure.', {
          reason: text('Its kind, such as AccessDenied.'),
          message: text('What failed.'),
        }),
      ),
    }),
  ),
  flush: optional(
    object<NonNullable<BrokerStatus['flush']>>('The progress of `ottla bucket flush`.', {
      id: optional(text('The request.')),
      hasMetadata: optional(truth('Whether this broker has saved the metadata.')),
      partitions: optional(integer('How many partitions it has flushed.')),
      digest: optional(text('A hash of those partitions and their leader epochs.')),
      blockers: optional(list('The first few failures.', text())),
    }),
  ),
  mirrors: optional(mirrorReports),
  shuttingDown: optional(text('The incarnation that requested a controlled shutdown.')),
  offline: optional(partitionKeys('Partitions that the broker cannot serve.')),
  logEnds: optional(
    object<NonNullable<BrokerStatus['logEnds']>>('Log end offsets, reported for leader elections.', {
      brokerEpoch: integer(),
      partitions: map(
        'Keyed by topic and partition.',
        object<ReplicaLogEnd>('', {
          topicId: text(),
          leaderEpoch: integer(),
          lastEpoch: integer(),
          endOffset: integer(),
          highWatermark: integer(),
          epochs: optional(
            list('The last leader epochs with records.', object('', { epoch: integer(), startOffset: integer() })),
          ),
          logStartOffset: optional(integer('The first offset of the log.')),
          missing: optional(
            object('Offsets whose segment files are gone.', { startOffset: integer(), endOffset: integer() }),
          ),
          isRegressed: optional(truth("Whether the replica's leader is missing acknowledged records.")),
          manifestEpoch: optional(integer('A later leader epoch that has written to tiered storage.')),
        }),
        { isAtomic: true },
      ),
    }),
  ),
  lost: optional(
    object<NonNullable<BrokerStatus['lost']>>('Partitions that lost flushed data from the volume.', {
      tails: partitionKeys('Partitions that lost the end of their log.'),
      logs: partitionKeys('Partitions that lost their whole log.'),
    }),
  ),
  highestProducerId: optional(integer("The highest producer id in the broker's logs.")),
  storage: optional(brokerStorage),
  security: optional(
    object<NonNullable<BrokerStatus['security']>>('The TLS state of a secured broker.', {
      certificates: map("The SHA-256 fingerprint of each listener's certificate.", text(), { isAtomic: true }),
      trustedCas: list('The fingerprints of the trusted cluster and clients CAs.', text(), { isAtomic: true }),
      isReplicationExclusive: truth('Whether only the replication listener accepts broker-to-broker requests.'),
    }),
  ),
  acknowledged: optional(
    object<NonNullable<BrokerStatus['acknowledged']>>('The registration that the operator has accepted.', {
      incarnation: text(),
      brokerEpoch: integer(),
    }),
  ),
  conditions: optional(conditions),
})

export const brokerSchema = { spec, status }
