/** A data directory whose journal is running. */
import { setImmediate } from 'node:timers/promises'
import type { Disk } from '../../../common/disk.ts'
import type { LogManager } from '../log-manager.ts'
import type { UnifiedLog } from '../log/unified-log.ts'
import { append, batchOf, logConfig, openManager, TOPIC_ID, type OpenOptions } from './log-fixture.ts'

export const JOURNAL = '/data/ottla-journal'

/** A `MemoryDisk` answers in microtasks, so all its work is done afterwards. */
export async function settle(): Promise<void> {
  await setImmediate()
}

export async function openJournaled(disk: Disk, options: OpenOptions = {}): Promise<LogManager> {
  const manager = await openManager(disk, { journalStartAfterAppends: 1, blockBytes: 4096, ...options })
  append(await manager.createLog('first', 0, TOPIC_ID, logConfig), batchOf(1))
  await settle()
  return manager
}

export function createLogs(manager: LogManager, count: number): Promise<UnifiedLog[]> {
  return Promise.all(Array.from({ length: count }, (_, index) => manager.createLog('t', index, TOPIC_ID, logConfig)))
}

/** Appends one record, lets it become durable without an explicit flush, and returns its batch. */
export async function commit(log: UnifiedLog, valueBytes = 0): Promise<Buffer> {
  const batch = batchOf(1, { firstValue: log.nextOffset, valueBytes })
  append(log, batch)
  await settle()
  return batch
}
