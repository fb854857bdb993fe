import type { Logger } from '../../common/logger.ts'
import { NO_LEADER } from '../../crds/types/partition-slice.ts'
import type { EditOutcome, SliceEdits } from './slice-edits.ts'

/** Tells of the elections that may lose records, and of partitions that were stopped, among the edits that were applied. */
export function tellOfRecoveries(edits: SliceEdits, outcomes: ReadonlyMap<string, EditOutcome>, logger: Logger): void {
  const recovered: string[] = []
  for (const [slice, { changes }] of edits.all()) {
    if (outcomes.get(slice) !== 'applied') continue
    for (const [key, { from, to }] of changes) {
      if (to.leaderEpoch === from.leaderEpoch) continue
      const fields = { partition: key, leader: to.leader, leaderEpoch: to.leaderEpoch }
      if (to.leader !== NO_LEADER && to.unclean === to.leaderEpoch) {
        logger.warn(
          { ...fields, isr: from.isr, elr: from.elr },
          'unclean leader election: records that only the in-sync replicas had may be lost',
        )
      } else if (to.recovery !== undefined && from.recovery === undefined) {
        logger.error(
          { ...fields, refused: from.leader, isr: from.isr },
          'metadata regressed: a replica has records that its leader lacks; the partition is offline until its replicas report their log ends. If it stays offline, see "After an etcd restore" in docs/operate/backup.md',
        )
      } else if (to.recovery !== undefined && from.leader === NO_LEADER) {
        recovered.push(key)
      }
    }
  }
  if (recovered.length > 0) {
    logger.warn(
      { count: recovered.length, first: recovered[0] },
      'elected the replicas with the longest logs as leaders of recovered partitions',
    )
  }
}
