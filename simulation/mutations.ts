/**
 * Deliberate faults of production code, to prove that the simulation finds such: each replaces one piece of one source text,
 * which has to be there exactly once. `mutated-run.ts` loads the code with it; nothing of this is in production code.
 */
import type { Cut } from './cut-drill.ts'
import type { DeletionDrill } from './deletion-drills.ts'
import { JOURNAL_MUTATIONS } from './journal-mutations.ts'
import type { MirroringDrill } from './mirroring/drills.ts'
import { MIRRORING_MUTATIONS } from './mirroring/mutations.ts'
import type { Outage } from './outage-drill.ts'
import { BACKUP_MUTATIONS } from './backup/mutations.ts'
import type { BucketDrill } from './recovery/bucket-drills.ts'
import { BUCKET_MUTATIONS } from './recovery/bucket-mutations.ts'
import type { ShareDrill } from './share/drills.ts'
import { SHARE_MUTATIONS } from './share/mutations.ts'
import { STREAMS_MUTATIONS } from './streams/mutations.ts'
import type { TieringDrill } from './tiering/drills.ts'
import { TIERING_MUTATIONS } from './tiering/mutations.ts'
import type { TransactionDrill } from './transactions/drills.ts'
import { TRANSACTION_MUTATIONS } from './transactions/mutations.ts'
import type { WatchDrill } from './watch-drills.ts'
import { WATCH_MUTATIONS } from './watch-mutations.ts'

export interface SourceEdit {
  /** Relative to the root of the repository. */
  readonly file: string
  readonly find: string
  readonly replace: string
}

export interface Mutation extends SourceEdit {
  readonly name: string
  /** Removes the same check from a second file. */
  readonly also?: SourceEdit
  /** How many brokers the runs have. */
  readonly brokers: number
  /** Within how many seeds, from 1 on, it has to be found. */
  readonly seeds: number
  /** The cut drill that has to find it, in place of random faults. */
  readonly cut?: Cut
  /** The outage drill that has to find it, in place of random faults. */
  readonly outage?: Outage
  /** The restore drill that has to find it, in place of random faults. */
  readonly restore?: BucketDrill
  readonly isBackedUp?: boolean
  /** Random runs of a copied cluster have to find it. */
  readonly isCopied?: boolean
  /** The deletion drill that has to find it, in place of random faults. */
  readonly deletion?: DeletionDrill
  /** The watch drill that has to find it, in place of random faults. */
  readonly watch?: WatchDrill
  /** Whether the runs have share groups, or the share drill that has to find it. */
  readonly shares?: true | ShareDrill
  readonly hasStreams?: boolean
  /** Whether the runs have transactions, or the transaction drill that has to find it. */
  readonly transaction?: true | TransactionDrill
  /** Whether the runs are tiered, or the tiering drill that has to find it. */
  readonly tiering?: true | TieringDrill
  /** The mirroring drill that has to find it, in place of random faults. */
  readonly mirroring?: MirroringDrill
}

export const MUTATIONS: readonly Mutation[] = [
  {
    name: 'the high watermark is the end of the leader, whatever followers have',
    file: 'broker/replication/leader-state.ts',
    find: 'for (const brokerId of isr) least = Math.min(least, this.#flushedBy(brokerId, ownFlushedOffset))',
    replace: '',
    brokers: 3,
    seeds: 5,
  },
  {
    name: 'R37: an older copy of a volume stays in the ISR',
    file: 'broker/lifecycle/older-volume.ts',
    find: 'await logs.noteLostTails(keys)',
    replace: '',
    restore: 'olderVolume',
    brokers: 3,
    seeds: 1,
  },
  {
    name: 'a lane of the follower takes over a partition that is not flushed',
    file: 'broker/replication/follower/replica-fetchers.ts',
    find: 'log.flushedOffset >= log.nextOffset',
    replace: 'log.nextOffset >= 0',
    brokers: 3,
    seeds: 300,
  },
  {
    name: 'a leader acknowledges what it has written but not flushed',
    file: 'broker/replication/partition.ts',
    find: 'this.log.updateHighWatermark(leader.flushedByAll(this.log.flushedOffset))',
    replace: 'this.log.updateHighWatermark(leader.flushedByAll(this.log.logEndOffset))',
    brokers: 1,
    seeds: 10,
  },
  {
    name: 'what an idempotent producer sends again is not recognized',
    file: 'broker/storage/producer/check-batch.ts',
    find: 'if (duplicate !== undefined) return duplicate',
    replace: '',
    brokers: 1,
    seeds: 60,
  },
  {
    name: 'acks=all is answered when the leader has written',
    file: 'broker/replication/produce/pending-produce.ts',
    find: 'this.acks === -1 ? reached.highWatermark : reached.writtenOffset',
    replace: 'reached.writtenOffset',
    brokers: 3,
    seeds: 20,
  },
  {
    name: 'a follower fetches on before it has flushed',
    file: 'broker/replication/follower/replica-fetcher.ts',
    find: 'partition.whenFlushed(log.nextOffset, { offsetPassed: () => done(true), waitFailed: () => done(false) })',
    replace: 'done(true)',
    brokers: 3,
    seeds: 20,
  },
  {
    name: 'consumers read what is not committed',
    file: 'broker/replication/fetch/fetch-types.ts',
    find: 'return isReadCommitted ? log.lastStableOffset : log.highWatermark',
    replace: 'return isReadCommitted ? log.lastStableOffset : log.logEndOffset',
    brokers: 3,
    seeds: 20,
  },
  {
    name: 'a follower does not cut off what its leader lacks',
    file: 'broker/replication/follower/replica-fetcher.ts',
    find: 'if (data.divergingEpoch.endOffset >= 0 || data.divergingEpoch.epoch >= 0) {',
    replace: 'if (data.divergingEpoch.endOffset >= 1e15) {',
    brokers: 3,
    seeds: 60,
  },
  {
    name: 'a leader is elected outside of the ISR',
    file: 'operator/planner/election.ts',
    find: 'candidates.find((brokerId) => entry.isr.includes(brokerId))',
    replace: 'candidates[0]',
    brokers: 3,
    seeds: 60,
  },
  {
    name: 'a broker that lost its disk stays in the ISR',
    file: 'operator/controllers/brokers/broker-controller.ts',
    find: 'isDataLost: isDataLost || logs.has(key)',
    replace: 'isDataLost: false && logs.has(key)',
    brokers: 3,
    seeds: 60,
  },
  {
    name: 'a coordinator loads only what is known to be committed',
    file: 'broker/coordinator/runtime/shard-host.ts',
    find: 'this.#loadEndOffset = partition.log.nextOffset',
    replace: 'this.#loadEndOffset = partition.log.highWatermark',
    brokers: 3,
    seeds: 60,
  },
  {
    name: 'a leader counts what an earlier incarnation of a follower had',
    file: 'broker/replication/leader-state.ts',
    find: 'if (this.#followers.get(brokerId)?.brokerEpoch === brokerEpoch) continue',
    replace: 'if (this.#followers.has(brokerId)) continue',
    brokers: 3,
    seeds: 100,
  },
  {
    name: 'a follower refuses a batch whose first records were deleted',
    file: 'broker/storage/validation/log-validator.ts',
    find: 'return isFirst && recordBatch.nextOffset(buffer, position) > endOffset',
    replace: 'return false',
    brokers: 3,
    seeds: 60,
  },
  {
    name: 'compaction takes the newest record of a key too',
    file: 'broker/storage/log-cleaner/batch-filter.ts',
    find: 'return offset >= map.get(this.#hash)',
    replace: 'return offset > map.get(this.#hash)',
    brokers: 1,
    seeds: 20,
  },
  {
    name: 'a change of the ISR that is not settled does not count for the high watermark',
    file: 'broker/replication/leader-state.ts',
    find: 'for (const brokerId of proposed ?? []) least = Math.min(least, this.#flushedBy(brokerId, ownFlushedOffset))',
    replace: '',
    brokers: 3,
    seeds: 300,
  },
  {
    name: 'an isolated broker keeps its leaderships and stays in the ISRs',
    file: 'operator/controllers/settlement-controller.ts',
    find: 'routeAroundIsolated(key, entry, brokers)',
    replace: 'brokers',
    brokers: 3,
    seeds: 3,
    cut: 'bothWays',
  },
  {
    name: 'brokers are isolated although no connected majority remains',
    file: 'operator/planner/isolation.ts',
    find: 'if ((links.size - aside.size) * 2 <= brokerCount) return undefined',
    replace: '',
    brokers: 3,
    seeds: 3,
    cut: 'all',
  },
  {
    name: 'a paused broker is isolated on the first report of its peers',
    file: 'operator/planner/isolation.ts',
    find: 'const ONE_SIDED_SESSIONS = 1',
    replace: 'const ONE_SIDED_SESSIONS = 0',
    brokers: 3,
    seeds: 3,
    cut: 'overload',
  },
  {
    name: 'an isolated broker is released as soon as its links work',
    file: 'operator/planner/isolation.ts',
    find: 'const MIN_HOLD_SESSIONS = 2',
    replace: 'const MIN_HOLD_SESSIONS = 0',
    brokers: 3,
    seeds: 3,
    cut: 'intermittent',
  },
  {
    name: 'R38: reports from before an outage count',
    file: 'operator/planner/lease-judge.ts',
    find: ' && renewedAfterMs >= sinceMs',
    replace: '',
    brokers: 3,
    seeds: 3,
    outage: 'oldReports',
  },
  {
    name: 'R38: a peer that reaches a broker witnesses its death',
    file: 'operator/planner/lease-judge.ts',
    find: 'reports.filter(({ unreachable }) => unreachable.includes(brokerId))',
    replace: 'reports',
    brokers: 3,
    seeds: 3,
    outage: 'late',
  },
  {
    name: 'R38: a peer that reaches nobody is a witness',
    file: 'operator/planner/lease-judge.ts',
    find: 'accusations.filter(isConnected)',
    replace: 'accusations',
    brokers: 3,
    seeds: 3,
    outage: 'allCut',
  },
  {
    name: 'R38: a gap between reads restarts the wait for witnesses',
    file: 'operator/planner/lease-judge.ts',
    find: 'before.renewal = renewal',
    replace: 'before.renewal = renewal; if (gapMs > 0) before.expiresMs = nowMs + 6000',
    brokers: 3,
    seeds: 3,
    outage: 'slow',
  },
  {
    name: 'R38: a verdict is dropped after a slow read',
    file: 'operator/controllers/brokers/liveness-controller.ts',
    find: 'MAX_VERDICT_SESSIONS = 2.5',
    replace: 'MAX_VERDICT_SESSIONS = 0.5',
    brokers: 3,
    seeds: 3,
    outage: 'verySlow',
  },
  {
    name: 'R38: a node that is not ready for a moment counts',
    file: 'operator/planner/lease-judge.ts',
    find: ' && track.nodeDown.lastMs - track.nodeDown.firstMs >= durationMs',
    replace: '',
    brokers: 3,
    seeds: 3,
    outage: 'allCut',
  },
  {
    name: 'R38: a broker whose node is down keeps its grace period',
    file: 'operator/planner/lease-judge.ts',
    find: '!isNodeDown && ',
    replace: '',
    brokers: 3,
    seeds: 3,
    outage: 'noMajority',
  },
  {
    name: 'a Topic that is deleted with its CRD is erased',
    file: 'operator/controllers/topics/topic-deletion.ts',
    find: 'await findTeardown?.(namespace)',
    replace: 'undefined',
    brokers: 3,
    deletion: 'teardown',
    seeds: 20,
  },
  {
    name: 'a broker erases a log because its entry is missing',
    file: 'broker/replication/unassigned-logs.ts',
    find: 'metadata.isDeletionOrdered(log.topicId)',
    replace: 'before === undefined',
    brokers: 3,
    deletion: 'teardown',
    seeds: 20,
  },
  {
    name: 'a deletion record is removed after the first confirmation',
    file: 'operator/controllers/topics/deletion-records.ts',
    find: 'confirmations.every(',
    replace: 'confirmations.some(',
    brokers: 3,
    deletion: 'brokerDown',
    seeds: 5,
  },
  {
    name: 'a Topic is released although its deletion was not recorded',
    file: 'operator/controllers/topics/topic-deletion.ts',
    find: 'for (const { plan } of due) plan.outcome = outcomeOf(error)',
    replace: '',
    brokers: 3,
    deletion: 'brokerDown',
    seeds: 60,
  },
  {
    name: 'a deletion record from a backup is obeyed',
    file: 'crds/types/deletions.ts',
    find: 'state?.spec.deletions?.stateUid === state?.metadata.uid',
    replace: 'true',
    brokers: 3,
    deletion: 'restoredRecord',
    seeds: 2,
  },
  {
    name: 'a request to erase some stray data erases all of it',
    file: 'broker/lifecycle/data-reclaimer.ts',
    find: 'groups.filter(({ data }) => ids.has(data.id))',
    replace: 'groups',
    brokers: 3,
    deletion: 'strayRemoval',
    seeds: 2,
  },
  {
    name: 'an internal topic is erased like any other',
    file: 'operator/controllers/topics/topic-deletion.ts',
    find: 'isProtected(plan.topic)',
    replace: 'false',
    brokers: 3,
    deletion: 'internalTopic',
    seeds: 2,
  },
  ...BUCKET_MUTATIONS,
  ...BACKUP_MUTATIONS,
  ...JOURNAL_MUTATIONS,
  ...SHARE_MUTATIONS,
  ...STREAMS_MUTATIONS,
  ...TRANSACTION_MUTATIONS,
  ...TIERING_MUTATIONS,
  ...MIRRORING_MUTATIONS,
  ...WATCH_MUTATIONS,
]
