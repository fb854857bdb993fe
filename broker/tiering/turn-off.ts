/** What the replicas of a partition do once its tiering is turned off (B10). */
import type { PeerPool } from '../peers/peer-pool.ts'
import { ErrorCode } from '../protocol/error-codes.ts'
import {
  DEBUGGING_REPLICA_ID,
  EARLIEST,
  EARLIEST_LOCAL,
  EARLIEST_PENDING_UPLOAD,
  listOffsetsApi,
} from '../protocol/messages/02-list-offsets.ts'
import * as recordBatch from '../protocol/records/record-batch.ts'
import type { Partition } from '../replication/partition.ts'
import { readBatches, withBatchAt } from '../storage/log/read-batches.ts'
import type { UnifiedLog } from '../storage/log/unified-log.ts'
import { RANGE_BYTES } from '../storage/remote/manifest.ts'
import { ObjectStoreError } from '../storage/remote/object-store.ts'
import type { RemoteFolder } from '../storage/remote/remote-folder.ts'
import type { TieringContext } from './tiering-context.ts'

type Starts = Pick<UnifiedLog, 'logStartOffset' | 'localLogStartOffset'>

const LIST_OFFSETS = { ...listOffsetsApi, apiVersion: 11 } as const

export function needsBucket({ logStartOffset, localLogStartOffset }: Starts): boolean {
  return logStartOffset < localLogStartOffset
}

/** Of all replicas. Undefined unless each is in sync and knows that tiering is off, so that it drops no more segments. */
export async function startsOfReplicas(
  partition: Partition,
  { peers, brokerId }: TieringContext,
): Promise<Starts[] | undefined> {
  const { log, entry } = partition
  if (!log.isFullyReplicated) return undefined
  const starts: Starts[] = [log]
  for (const peerId of entry.replicas.filter((id) => id !== brokerId)) {
    if ((await listOffset(peers, peerId, partition, EARLIEST_PENDING_UPLOAD)) !== -1) return undefined
    const logStartOffset = await listOffset(peers, peerId, partition, EARLIEST)
    const localLogStartOffset = await listOffset(peers, peerId, partition, EARLIEST_LOCAL)
    if (logStartOffset === undefined || localLogStartOffset === undefined) return undefined
    starts.push({ logStartOffset, localLogStartOffset })
  }
  return partition.entry.partitionEpoch === entry.partitionEpoch ? starts : undefined
}

/** The first offset that any replica has on its volume. */
export function lowestLocalStart(starts: readonly Starts[]): number {
  return Math.min(...starts.map(({ localLogStartOffset }) => localLogStartOffset))
}

/** Copies to the volume what another replica has below the local start. Returns whether there was any. */
export async function copyBack(partition: Partition, folder: RemoteFolder, context: TieringContext): Promise<boolean> {
  const { log, entry } = partition
  const { config, remote } = log
  const starts = needsBucket(log) ? await startsOfReplicas(partition, context) : undefined
  if (starts === undefined) return false
  // The answers hold while tiering stays off and the entry is the same.
  const isUnchanged = (): boolean =>
    log.config === config && log.remote === remote && partition.entry.partitionEpoch === entry.partitionEpoch
  const before = log.localLogStartOffset
  for (let endOffset = Infinity; log.localLogStartOffset < endOffset && isUnchanged();) {
    endOffset = log.localLogStartOffset
    const fromOffset = Math.max(lowestLocalStart(starts), log.logStartOffset)
    if (fromOffset < endOffset) await copyObject(partition, folder, fromOffset, context)
  }
  return log.localLogStartOffset < before
}

/** The one below the local start, from `fromOffset` on. */
async function copyObject(
  { log, key }: Partition,
  folder: RemoteFolder,
  fromOffset: number,
  context: TieringContext,
): Promise<void> {
  const endOffset = log.localLogStartOffset
  if (!context.hasSpace())
    throw new Error(
      `${key} cannot be copied back from the bucket: free space is below ottla.disk.free.bytes.min; expand the volume`,
    )
  const { value: object } = await folder.objects(await folder.refresh(), endOffset - 1).next()
  if (object === undefined || object.baseOffset >= endOffset) {
    const message = `the bucket lacks offset ${endOffset - 1} of ${key}, which this replica must copy back because tiering is off`
    throw new ObjectStoreError('ObjectMissing', message)
  }
  const { aborts } = await folder.trailer(object)
  const offset = Math.max(object.baseOffset, fromOffset)
  // A log start may lie inside a batch.
  const baseOffset = await withBatchAt(log, offset, (batch) =>
    batch.length === 0 ? offset : Math.min(offset, recordBatch.baseOffset(batch, 0)),
  )
  const times = { createdMs: object.uploadedMs, lastModifiedMs: object.uploadedMs }
  await log.prependSegment({ baseOffset, endOffset, ...times }, async (segment) => {
    for await (const batches of readBatches(log, offset, endOffset, RANGE_BYTES)) await segment.append(batches)
    segment.addTransactions(aborts.filter(({ lastOffset }) => lastOffset >= baseOffset && lastOffset < endOffset))
  })
}

export async function listOffset(
  peers: PeerPool,
  brokerId: number,
  { topicName: name, partition: partitionIndex, leaderEpoch }: Partition,
  timestamp: number,
): Promise<number | undefined> {
  const topics = [{ name, partitions: [{ partitionIndex, currentLeaderEpoch: leaderEpoch, timestamp }] }]
  const response = await peers.send(brokerId, LIST_OFFSETS, { replicaId: DEBUGGING_REPLICA_ID, topics })
  const answer = response?.topics[0]?.partitions[0]
  return answer?.errorCode === ErrorCode.NONE ? answer.offset : undefined
}
