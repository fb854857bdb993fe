/** Violations of the rules for a restore from the bucket (docs/design/recovery.md, V10 and V16 to V21). */
import type { BucketDrill } from './bucket-drills.ts'

const BUCKET = 'broker/recovery/bucket'

function mutation(name: string, restore: BucketDrill, file: string, find: string, replace: string) {
  return { name, restore, file, find, replace, brokers: 3, seeds: 2 }
}

export const BUCKET_MUTATIONS = [
  mutation(
    'a recovery forgets that a partition is tiered',
    'turnedOff',
    'crds/types/volume-contents.ts',
    'entry.tiered === true',
    'false',
  ),
  mutation(
    'a broker that is cut off saves its metadata',
    'staleBroker',
    `${BUCKET}/metadata-backup.ts`,
    'const state = await currentState(context)',
    'const state = metadata.cluster',
  ),
  mutation(
    'a tiered topic leaves the backup with its entries',
    'lostEntries',
    `${BUCKET}/metadata-backup.ts`,
    'saved.topics.filter(stays)',
    '[]',
  ),
  mutation(
    'a replaced cluster goes on writing',
    'oldClusterRuns',
    `${BUCKET}/owner.ts`,
    'if (owner?.id === id && former[0] === timeline) return',
    'if ((owner?.id === id && former[0] === timeline) || (owner && !replaces)) return',
  ),
  mutation(
    'any cluster takes the bucket over',
    'emptyClusterWithSameId',
    `${BUCKET}/owner.ts`,
    '[id, replaces].includes(owner.id)',
    'true',
  ),
  mutation(
    'a recovery from the volumes loses the ownership',
    'laterDisasters',
    'operator/controllers/recovery/recovery-controller.ts',
    'snapshots.find((each) => each.ownership)?.ownership',
    'undefined',
  ),
  mutation(
    'one blank volume is enough for a restore',
    'laterDisasters',
    'operator/planner/rebuild/volume-survey.ts',
    '[...reported.values()].every(isBlank)',
    '[...reported.values()].some(isBlank)',
  ),
  mutation(
    'a restore goes on without a backup',
    'wrongId',
    'operator/planner/rebuild/volume-survey.ts',
    '([brokerId]) => backups.has(brokerId)',
    '() => true',
  ),
  mutation(
    'a second restore repeats the producer ids of the first',
    'lossBeforeFirstBackup',
    `${BUCKET}/read-backup.ts`,
    'owner?.nextProducerId ?? 0',
    '0',
  ),
  mutation(
    'a deposed coordinator replaces newer offsets',
    'deposedCoordinator',
    `${BUCKET}/offsets-backup.ts`,
    'if (!isNewer) return true',
    '',
  ),
  mutation(
    'restored offsets are lowered only to the present log end',
    'lossOfEverything',
    `${BUCKET}/offsets-backup.ts`,
    'Math.min(savedEpoch, entry.leaderEpoch - 1)',
    'entry.leaderEpoch',
  ),
  mutation(
    'offsets are restored at every load',
    'lossOfEverything',
    `${BUCKET}/cluster-backup.ts`,
    'shard.isRestored ?',
    'false ?',
  ),
  mutation(
    'a deletion is confirmed before it is marked',
    'deletedAfterBackup',
    'broker/lifecycle/data-reclaimer.ts',
    '...unmarked,',
    '',
  ),
  mutation(
    'a restore ignores the markers',
    'deletedAfterBackup',
    `${BUCKET}/read-backup.ts`,
    '...(await listMarkers(bucket, clusterId))',
    '',
  ),
  mutation(
    'a marked topic is erased although it has entries',
    'markerOfLiveTopic',
    `${BUCKET}/deleted-topics.ts`,
    'inUse.has(topicId)',
    'false',
  ),
]
