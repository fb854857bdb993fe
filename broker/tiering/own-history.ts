/** Whether a log that does not match the manifest has records that a start at the remote end would lose (B8). */
import { ageMs } from '../storage/log/log-retention.ts'
import type { UnifiedLog } from '../storage/log/unified-log.ts'
import { differ, localFingerprintAt } from '../storage/remote/fingerprint.ts'
import type { Manifest } from '../storage/remote/manifest.ts'
import type { RemoteFolder } from '../storage/remote/remote-folder.ts'
import { needsBucket } from './turn-off.ts'

/** For a log with local records. Those above the high watermark count too: after a crash, it is older than the last acknowledgement. */
export async function hasOwnHistory(
  log: UnifiedLog,
  folder: RemoteFolder,
  manifest: Manifest,
  nowMs: number,
): Promise<boolean> {
  const offset = log.nextOffset - 1
  const uploaded = await folder.fingerprintAt(manifest, offset)
  if (uploaded !== undefined) return differ(await localFingerprintAt(log, offset), uploaded)
  return !(await endsInUploadedEpoch(log, manifest)) && !(await isPastRetention(log, nowMs))
}

/** An epoch has one leader, so two logs that share one of its batches share all up to the end of the shorter. */
async function endsInUploadedEpoch(log: UnifiedLog, { epochs }: Manifest): Promise<boolean> {
  const uploaded = epochs?.find(({ epoch }) => epoch === log.lastEpoch)
  if (uploaded === undefined || log.nextOffset <= uploaded.startOffset || log.nextOffset > uploaded.endOffset)
    return false
  if (uploaded.startOffset >= log.localLogStartOffset)
    return (
      uploaded.fingerprint !== null && uploaded.fingerprint === (await localFingerprintAt(log, uploaded.startOffset))
    )
  // A batch of the epoch was compared before it left the volume.
  return log.epochForOffset(log.localLogStartOffset - 1) === uploaded.epoch && needsBucket(log)
}

async function isPastRetention(log: UnifiedLog, nowMs: number): Promise<boolean> {
  const { cleanupPolicy, retentionMs, indexIntervalBytes } = log.config
  if (!cleanupPolicy.delete || retentionMs < 0) return false
  for (const segment of log.segments().filter(({ sizeBytes }) => sizeBytes > 0)) {
    if (segment.maxTimestamp === undefined) await segment.loadIndexes(indexIntervalBytes)
    if (ageMs(segment, nowMs) <= retentionMs) return false
  }
  return true
}
