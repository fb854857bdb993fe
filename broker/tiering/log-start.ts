/** How a leader follows a log start that the manifest has no CRC for (B13). */
import { EARLIEST } from '../protocol/messages/02-list-offsets.ts'
import type { Partition } from '../replication/partition.ts'
import { matches, type Manifest } from '../storage/remote/manifest.ts'
import type { RemoteLog } from '../storage/remote/remote-log.ts'
import type { TieringContext } from './tiering-context.ts'
import { listOffset } from './turn-off.ts'

/** As `RemoteLog.followLogStart`, with what only the leader knows of its own cluster. */
export async function followLogStart(
  partition: Partition,
  remote: RemoteLog,
  manifest: Manifest,
  context: TieringContext,
): Promise<void> {
  const { log, entry, awaitsClaim } = partition
  const { cutCount } = log
  const isUnproven = manifest.objectCount === 0 && matches(log, manifest) && !(await remote.verify(manifest))
  if (isUnproven) {
    const isGivenUp =
      awaitsClaim &&
      entry.unclean === entry.leaderEpoch &&
      (await remote.folder.fingerprintAt(manifest, manifest.logStartOffset - 1)) === undefined
    if (isGivenUp || (await hasReplicaStartingAt(partition, manifest.logStartOffset, context)))
      remote.noteMatch(manifest, cutCount)
  }
  await remote.followLogStart(manifest)
}

/** An in-sync replica has the leader's history, so what it has deleted are the same records. */
async function hasReplicaStartingAt(
  partition: Partition,
  offset: number,
  { peers, brokerId }: TieringContext,
): Promise<boolean> {
  for (const peerId of partition.entry.isr.filter((id) => id !== brokerId))
    if (((await listOffset(peers, peerId, partition, EARLIEST)) ?? -1) >= offset) return true
  return false
}
