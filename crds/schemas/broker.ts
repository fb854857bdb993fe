import type { BrokerSpec, BrokerStatus, Endpoint, ReplicaLogEnd } from '../broker.ts'
import { BROKER_CONFIGS } from '../config/broker-configs.ts'
import { conditions, configMap, immutable, MAX_INT } from './parts.ts'
import { integer, list, map, object, optional, text, truth } from './schema.ts'
import { brokerStorage } from './deletion.ts'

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
  'What you and the operator say of the broker.',
  {
    brokerId: integer('The ordinal of its pod. Immutable.', { min: 0, max: MAX_INT }),
    cordoned: optional(truth('Set it to keep new partitions away; those that are there stay.')),
    drain: optional(
      truth('Set it to have all partitions moved to other brokers; the condition Drained tells when that is done.'),
    ),
    config: optional(
      configMap(
        "Kafka's broker configs for this broker alone, set while it runs; most often by Kafka's tools.",
        BROKER_CONFIGS,
      ),
    ),
    directoryId: optional(text("Written by the operator: the id of the broker's volume.", { maxSize: 253 })),
    rack: optional(text('Written by the operator: the zone of the node.', { maxSize: 253 })),
    endpoints: optional(
      endpoints('Written by the operator: where clients outside of Kubernetes find the broker, by listener.'),
    ),
  },
  { rules: immutable<BrokerSpec>('brokerId') },
)

const partitionKeys = (description: string) => list(description, text(), { isAtomic: true })

const status = object<BrokerStatus>('What the broker says of itself, and the operator of it.', {
  incarnation: optional(text('Another one with each start.')),
  podUid: optional(text('The pod that it runs in.')),
  startedAt: optional(text('When the process started.')),
  directoryId: optional(text('The id that it found on its volume.')),
  cleanShutdownEpoch: optional(integer('The epoch in which it last stopped in order.')),
  endpoints: optional(endpoints('Where it listens, by listener.')),
  rack: optional(text('Where it stands, by its own config.')),
  version: optional(text('Of Ottla.')),
  shuttingDown: optional(text('The incarnation that wants to stop.')),
  offline: optional(partitionKeys("Partitions that it can't serve.")),
  logEnds: optional(
    object<NonNullable<BrokerStatus['logEnds']>>('Where logs end that elections may have to compare.', {
      brokerEpoch: integer(),
      partitions: map(
        'By topic and partition.',
        object<ReplicaLogEnd>('', {
          topicId: text(),
          leaderEpoch: integer(),
          lastEpoch: integer(),
          endOffset: integer(),
          highWatermark: integer(),
          isRegressed: optional(truth('Its leader lacks what was acknowledged.')),
        }),
        { isAtomic: true },
      ),
    }),
  ),
  lost: optional(
    object<NonNullable<BrokerStatus['lost']>>('Partitions whose durable data is gone from its volume.', {
      tails: partitionKeys('The end of it.'),
      logs: partitionKeys('All of it.'),
    }),
  ),
  highestProducerId: optional(integer('In its logs.')),
  storage: optional(brokerStorage),
  acknowledged: optional(
    object<NonNullable<BrokerStatus['acknowledged']>>('The incarnation that the operator lets work.', {
      incarnation: text(),
      brokerEpoch: integer(),
    }),
  ),
  conditions: optional(conditions),
})

export const brokerSchema = { spec, status }
