import {
  DELETE_STRAY_ANNOTATION,
  MAX_LISTED_RETAINED,
  MAX_LISTED_STRAYS,
  type BrokerStorage,
  type StrayData,
} from '../types/broker-storage.ts'
import { MAX_DELETION_RECORDS, type Deletions } from '../types/deletions.ts'
import { MAX_TOPIC_NAME_LENGTH } from '../types/topic.ts'
import { integer, list, map, object, optional, text, truth } from './schema.ts'

export const deletions = object<Deletions>(
  'Written by the operator: deleted topics that not every broker has erased yet.',
  {
    stateUid: text('The uid of this object. Records restored under another uid are ignored.', { maxSize: 253 }),
    topics: map('Topic names by topic id.', text(undefined, { maxSize: MAX_TOPIC_NAME_LENGTH }), {
      maxSize: MAX_DELETION_RECORDS,
      isAtomic: true,
    }),
    tiered: optional(
      list('The ids of those that may have records in tiered storage.', text(), {
        maxSize: MAX_DELETION_RECORDS,
        isAtomic: true,
      }),
    ),
  },
)

const bytes = (description: string) => integer(description, { min: 0, max: Number.MAX_SAFE_INTEGER })

export const brokerStorage = object<BrokerStorage>('Data on the volume that is deleted, or that no Topic owns.', {
  deletedTopicIds: list('The current deletion records that the broker has carried out.', text(), {
    maxSize: MAX_DELETION_RECORDS,
    isAtomic: true,
  }),
  stray: list(
    `Partition directories that no PartitionSlice refers to, by topic; the first ${MAX_LISTED_STRAYS}.`,
    object<StrayData>('', {
      id: text(`Put it in the Broker's \`${DELETE_STRAY_ANNOTATION}\` annotation to erase these directories.`),
      topicName: text('The topic name.'),
      topicId: optional(text('The topic id, if it is readable.')),
      isSetAside: truth('Whether the directories were renamed to `*-stray`.'),
      partitions: integer('The number of directories.'),
      bytes: bytes('Their size.'),
    }),
    { maxSize: MAX_LISTED_STRAYS, isAtomic: true },
  ),
  strayCount: integer('The number of stray items, listed or not.'),
  strayBytes: bytes('The size of all stray data.'),
  retainedTopics: list(`Topics that are still served but have no Topic; the first ${MAX_LISTED_RETAINED}.`, text(), {
    maxSize: MAX_LISTED_RETAINED,
    isAtomic: true,
  }),
})
