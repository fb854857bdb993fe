/** Downloads what an elected replica lacks of its partition's backup (K5, K6). */
import * as recordBatch from '../../protocol/records/record-batch.ts'
import type { Partition } from '../../replication/partition.ts'
import type { UnifiedLog } from '../../storage/log/unified-log.ts'
import { downloadBatches } from '../../storage/remote/download-batches.ts'
import { differ, localFingerprintAt } from '../../storage/remote/fingerprint.ts'
import { matches, type Manifest } from '../../storage/remote/manifest.ts'
import type { RemoteFolder, StoredManifest } from '../../storage/remote/remote-folder.ts'
import { claimManifest, mustKeep, openBelow, startOver, type UploadedEnd } from '../claim.ts'
import type { ManifestWriter } from '../manifest-writer.ts'
import { RoleEndedError, type TieringContext } from '../tiering-context.ts'

/** Whether the log reaches the backup's end, with the same epoch and batch. */
export async function continuesBackup(log: UnifiedLog, manifest: Manifest): Promise<boolean> {
  const { endOffset, lastBatch } = manifest
  if (!matches(log, manifest)) return false
  if (lastBatch === undefined || endOffset <= log.localLogStartOffset) return true
  return !differ(await localFingerprintAt(log, endOffset - 1), lastBatch.fingerprint)
}

export class BackupRestore {
  readonly #partition: Partition
  readonly #folder: RemoteFolder
  readonly #writer: ManifestWriter
  readonly #context: TieringContext
  /** `rewrittenMs` of the backup with which this replica has started over. A drill cannot write `isRestoring`. */
  #begunCopy: number | undefined

  constructor(partition: Partition, folder: RemoteFolder, writer: ManifestWriter, context: TieringContext) {
    this.#partition = partition
    this.#folder = folder
    this.#writer = writer
    this.#context = context
  }

  async claim(): Promise<UploadedEnd | undefined> {
    const { log } = this.#partition
    const manifest = await claimManifest(log, this.#folder, this.#writer)
    if (!(await continuesBackup(log, manifest)) && !(await this.#restore(manifest))) return undefined
    const trailer = openBelow(log, manifest).length > 0 ? await this.#folder.lastTrailer(manifest) : undefined
    return trailer && { manifest, trailer }
  }

  /** Returns false if the log is kept as it is. */
  async #restore(manifest: StoredManifest): Promise<boolean> {
    const { log, entry, key } = this.#partition
    const { logger, backupSlots, isReadOnly } = this.#context
    if (await mustKeep(this.#partition, this.#folder, manifest, this.#context)) return false
    const startOffset = Math.max(log.logStartOffset, manifest.logStartOffset)
    const hasRecords = log.nextOffset > startOffset
    const continues = hasRecords && (await this.#mayContinue(manifest))
    if (hasRecords && !continues && entry.unclean !== entry.leaderEpoch && isReadOnly !== true) return false
    if (!continues) await this.#writer.write({ ...manifest, isRestoring: true })
    await backupSlots(async () => {
      this.#writer.checkElected()
      const fields = { partition: key, from: continues ? log.nextOffset : startOffset, to: manifest.endOffset }
      logger.warn(fields, 'the log is behind its backup; downloading')
      if (!continues) await this.#startOver(manifest, startOffset, hasRecords)
      await this.#download(manifest, startOffset)
    })
    return true
  }

  /** Whether the log is a prefix of the backup, and the rest has every tombstone and marker for its records. */
  async #mayContinue(manifest: Manifest): Promise<boolean> {
    const { log } = this.#partition
    const { endOffset, compactedEndOffset = 0, isRestoring, rewrittenMs } = manifest
    const isSameCopy = this.#context.isReadOnly === true ? this.#begunCopy === rewrittenMs : isRestoring === true
    if (log.nextOffset >= endOffset || (log.nextOffset < compactedEndOffset && !isSameCopy)) return false
    const trailer = await this.#folder.lastTrailer(manifest)
    return trailer?.epochs.findLast(({ startOffset }) => startOffset < log.nextOffset)?.epoch === log.lastEpoch
  }

  /** A log with records is given up only once the whole backup has been read. */
  async #startOver(manifest: Manifest, startOffset: number, hasRecords: boolean): Promise<void> {
    const { log } = this.#partition
    // A log start may lie inside a batch.
    let baseOffset = startOffset
    if (hasRecords || startOffset > 0) {
      for await (const batches of this.#batches(manifest, startOffset)) {
        baseOffset = Math.min(baseOffset, recordBatch.baseOffset(batches, 0))
        if (!hasRecords) break
      }
    }
    this.#writer.checkElected()
    if (log.nextOffset > 0 || baseOffset > 0) await startOver(this.#partition, this.#context, baseOffset)
    this.#begunCopy = manifest.rewrittenMs
  }

  async #download(manifest: Manifest, startOffset: number): Promise<void> {
    const { log, key } = this.#partition
    let offset = log.nextOffset
    for await (const batches of this.#batches(manifest, offset)) {
      // A second claim in this epoch has taken over.
      if (!this.#partition.awaitsClaim || log.nextOffset !== offset) throw new RoleEndedError()
      if (!this.#context.hasSpace())
        throw new Error(`${key} cannot be restored: free space is below ottla.disk.free.bytes.min; expand the volume`)
      const outcome = log.appendAsFollower(batches, this.#writer.leaderEpoch, true)
      if (!outcome.ok || outcome.info.sizeBytes < batches.length)
        throw new Error(
          `the backup of ${key} cannot be appended at offset ${log.nextOffset}${outcome.ok ? '' : `: ${outcome.message}`}`,
        )
      offset = log.nextOffset
      await log.flush()
      this.#writer.checkElected()
      // The log keeps each transaction in memory until the high watermark passes it.
      log.updateHighWatermark(offset)
      if (log.logStartOffset < startOffset)
        await log.deleteRecordsBefore(startOffset, 'the backup lists them as deleted')
    }
  }

  async *#batches(manifest: Manifest, offset: number): AsyncGenerator<Buffer> {
    for await (const batches of downloadBatches(this.#folder, manifest, offset)) {
      await this.#context.throttle(batches.length)
      this.#writer.checkElected()
      yield batches
    }
  }
}
