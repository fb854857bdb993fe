/** Each breaks one rule of docs/design/share-groups.md, and names the drill that has to find it. */
import type { ShareDrill } from './drills.ts'

const STATES = 'broker/coordinator/group/share/share-states.ts'
const PARTITION = 'broker/share/share-partition.ts'
const DELIVERY = 'broker/share/delivery-state.ts'

function mutation(name: string, shares: true | ShareDrill, file: string, find: string, replace: string) {
  return { name, shares, file, find, replace, brokers: 3, seeds: shares === true ? 5 : 1 }
}

export const SHARE_MUTATIONS = [
  mutation(
    'Q1: the coordinator takes writes of an earlier leader',
    'deposedLeader',
    STATES,
    'leaderEpoch < stored.leaderEpoch',
    'false',
  ),
  mutation(
    'Q1: a load does not store its leader epoch',
    'deposedLeader',
    STATES,
    'records: [stateRecord(groupId, topicId, partition, state)], reply: state',
    'records: [], reply: state',
  ),
  mutation(
    'Q1: state outlives the records that an unclean election removed',
    'uncleanElection',
    STATES,
    'next && truncated(stored, next.startOffset)',
    'undefined',
  ),
  mutation(
    'Q2: the last write wins',
    'lateWrite',
    'broker/coordinator/group/share/stored-state.ts',
    'stageOf(update) > stageOf(old)',
    'true',
  ),
  mutation(
    'Q3: an acknowledgement succeeds before its commit',
    'lostAcceptance',
    PARTITION,
    'if (version <= committedVersion) return ErrorCode.NONE',
    'return ErrorCode.NONE',
  ),
  mutation(
    'Q4: records are delivered before the first start offset is committed',
    'earlyFailover',
    PARTITION,
    'if (isNew || ',
    'if (isNew) this.#state.version++; if (',
  ),
  mutation(
    'Q5: the coordinator takes writes from before a reset',
    'resetBehindSession',
    STATES,
    'write.stateEpoch !== stored.stateEpoch',
    'false',
  ),
  mutation(
    'Q5: a leader does not check the state epoch for a new session',
    'resetBehindSession',
    PARTITION,
    'if (this.#state !== undefined) this.#readyVersion =',
    'if (false) this.#readyVersion =',
  ),
  mutation(
    'Q6: a whole batch is acquired, whoever holds its records',
    'partlyHeldBatch',
    DELIVERY,
    '.filter((range) => this.#isAcquirable(range))',
    '',
  ),
  mutation(
    "Q7: a member may acknowledge another's records",
    'foreignRecord',
    DELIVERY,
    'if (foreign !== undefined)',
    'if (false)',
  ),
  mutation(
    'Q8: nothing is redelivered at the lock limit',
    'lockLimit',
    DELIVERY,
    'if (this.#isAcquirable(range)) return',
    'if (this.#isAcquirable(range) && this.#span < this.#config().partitionMaxRecordLocks) return',
  ),
  mutation(
    'Q9: a poison record stays with its batch',
    'poisonRecord',
    DELIVERY,
    'if (halvings <= 0) return Infinity',
    'return Infinity',
  ),
  mutation(
    'Q10: a hole in loaded state counts as done',
    'holeInState',
    DELIVERY,
    'for (const batch of [passed, ...batches]) {',
    'for (const batch of [passed, ...batches]) { this.skip({ firstOffset: this.endOffset, lastOffset: batch.firstOffset - 1 });',
  ),
  mutation(
    'Q11: a session outlives its connection',
    'closedConnection',
    'broker/share/share-manager.ts',
    'signal.onClose(onClose)',
    '',
  ),
  mutation(
    "Q12: a fetch reports the coordinator's absence",
    'absentCoordinator',
    'broker/share/share-manager.ts',
    'return wanted.share\n',
    'return wanted.share.state === undefined ? ErrorCode.COORDINATOR_NOT_AVAILABLE : wanted.share\n',
  ),
  mutation(
    'Q13: a record is archived before its dead letter is committed',
    'lostDeadLetter',
    'broker/share/dead-letters.ts',
    'await this.#produce(',
    'void this.#produce(',
  ),
  mutation(
    'Q15: a rejection trusts the watched config',
    'lateConfig',
    'broker/share/archiver.ts',
    '!(await isConfigUsable(!hadTopic))',
    'false',
  ),
  mutation('Q16: a leader delivers without a lease', 'deposedDelivery', PARTITION, 'atMs < this.#leaseEndMs', 'true'),
  mutation(
    "Q16: a new leader does not wait for its predecessor's lease",
    'deposedDelivery',
    PARTITION,
    'this.#sleep(PREDECESSOR_WAIT_MS)',
    'undefined',
  ),
  mutation(
    'Q17: a new leader epoch drops the locks',
    'removedFollower',
    PARTITION,
    'stored.stateEpoch === this.#stateEpoch',
    'false',
  ),
  mutation(
    'Q17: the coordinator does not hear of the new leader epoch',
    'removedFollower',
    PARTITION,
    '!this.#isLoading && this.replica.leaderEpoch !== this.#leaderEpoch',
    'false',
  ),
  mutation(
    'Q18: pending dead letters wait for a fetch',
    'orphanedDeadLetter',
    'broker/coordinator/group/share/share-group-manager.ts',
    'this.#context.remindLeaders(group.groupId, partitions)',
    '',
  ),
  {
    ...mutation(
      'share groups deliver aborted records',
      true,
      'broker/share/acquire-batches.ts',
      ' && !isAborted(buffer, position, aborted)',
      '',
    ),
    transaction: true as const,
  },
  {
    ...mutation(
      'a restored share group starts beyond the restored log',
      true,
      'broker/recovery/bucket/offsets-backup.ts',
      'Math.min(savedOffset, endOffset)',
      'savedOffset',
    ),
    restore: 'shareGroups' as const,
  },
]
