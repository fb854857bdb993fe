import {
  FENCED_EPOCH,
  MAX_ENTRIES_PER_SLICE,
  NO_LEADER,
  parsePartitionKey,
  type PartitionEntry,
  type PartitionSliceSpec,
} from '../types/partition-slice.ts'
import { partitionMirror } from './mirror.ts'
import { brokerIds, MAX_INT, neverSmaller } from './parts.ts'
import { MAX_REPLICAS_WHILE_MOVING } from '../types/topic.ts'
import { integer, list, map, object, optional, truth, text } from './schema.ts'

const MAX_EPOCH = Number.MAX_SAFE_INTEGER

const entry = object<PartitionEntry>(
  'The state of one partition. Each update compares the whole entry and increments partitionEpoch.',
  {
    topicId: text(undefined, { pattern: /^[A-Za-z0-9_-]{22}$/, maxSize: 22 }),
    partitionCount: optional(
      integer('The partition count of the topic when this partition was added.', { min: 1, max: MAX_INT }),
    ),
    replicas: brokerIds('The assigned broker ids. The first is the preferred leader.', {
      min: 1,
      max: MAX_REPLICAS_WHILE_MOVING,
    }),
    brokerEpochs: list(
      'The broker epoch of each replica, or -1 if it is fenced.',
      integer(undefined, { min: FENCED_EPOCH, max: MAX_EPOCH }),
      { maxSize: MAX_REPLICAS_WHILE_MOVING },
    ),
    addingReplicas: optional(brokerIds('Replicas that a reassignment is adding.')),
    removingReplicas: optional(brokerIds('Replicas that a reassignment removes once the others are in sync.')),
    leader: integer("The leader's broker id, or -1 if there is none.", { min: NO_LEADER, max: MAX_INT }),
    leaderEpoch: integer('Increases with each leader change.', { min: 0, max: MAX_INT }),
    isr: brokerIds('The replicas that are in sync.', { max: MAX_REPLICAS_WHILE_MOVING }),
    elr: brokerIds('Eligible leader replicas: outside the ISR, but with every acknowledged record (KIP-966).', {
      max: MAX_REPLICAS_WHILE_MOVING,
    }),
    minIsr: integer('The value of min.insync.replicas.', { min: 1, max: MAX_INT }),
    unclean: optional(integer('The leader epoch of an unclean election.', { min: 0, max: MAX_INT })),
    recovery: optional(
      integer('The leader epoch in which the partition was taken offline to elect its longest log.', {
        min: 0,
        max: MAX_INT,
      }),
    ),
    tiered: optional(truth('Whether the partition may have records in tiered storage.')),
    backedUp: optional(truth('Whether the partition may have a backup in the bucket.')),
    mustClaim: optional(truth('Whether the leader has to compare its log with tiered storage before it serves.')),
    rebalancing: optional(truth('Whether a rebalance began the move in progress.')),
    mirror: optional(partitionMirror),
    partitionEpoch: integer('Increases with each update of the entry.', { min: 0, max: MAX_EPOCH }),
  },
  {
    fieldsForServer: ['topicId', 'leaderEpoch', 'partitionEpoch'],
    rules: [
      {
        cel: 'self == oldSelf || (self.partitionEpoch > oldSelf.partitionEpoch && self.leaderEpoch >= oldSelf.leaderEpoch && self.topicId == oldSelf.topicId)',
        message: 'a change must raise partitionEpoch, and keep topicId and leaderEpoch or raise the latter',
        allows: (before, after) =>
          after.partitionEpoch > before.partitionEpoch &&
          after.leaderEpoch >= before.leaderEpoch &&
          after.topicId === before.topicId,
      },
      {
        message: 'brokerEpochs must have an epoch for each replica',
        holds: ({ brokerEpochs, replicas }) => brokerEpochs.length === replicas.length,
      },
      {
        message: 'isr and elr must be replicas, and none of them in both',
        holds: ({ replicas, isr, elr }) =>
          isr.every((id) => replicas.includes(id)) && elr.every((id) => replicas.includes(id) && !isr.includes(id)),
      },
      {
        message: 'leader must be -1 or in isr',
        holds: ({ leader, isr }) => leader === NO_LEADER || isr.includes(leader),
      },
    ],
  },
)

const spec = object<PartitionSliceSpec>(
  'Written by the operator and by leaders.',
  {
    allocationEpoch: integer('Increases whenever entries are added or removed.', { min: 0, max: MAX_EPOCH }),
    entries: map('Partition state, keyed by topic and partition, such as `orders-0`.', entry, {
      maxSize: MAX_ENTRIES_PER_SLICE,
      isAtomic: true,
      rules: [
        {
          message: 'a key must be the name of a topic, a dash and a partition',
          holds: (entries) => Object.keys(entries).every((key) => parsePartitionKey(key) !== undefined),
        },
      ],
    }),
  },
  {
    rules: [
      neverSmaller('allocationEpoch'),
      {
        cel: 'self.allocationEpoch > oldSelf.allocationEpoch || (size(self.entries) == size(oldSelf.entries) && self.entries.all(key, key in oldSelf.entries))',
        message: 'allocationEpoch must grow in a change that adds or removes entries',
        allows: (before, after) => {
          const keys = Object.keys(after.entries)
          const isSame =
            keys.length === Object.keys(before.entries).length &&
            keys.every((key) => Object.hasOwn(before.entries, key))
          return isSame || after.allocationEpoch > before.allocationEpoch
        },
      },
    ],
  },
)

export const partitionSliceSchema = { spec }
