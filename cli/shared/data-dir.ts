import { dirname, join } from 'node:path'
import type { Disk, DiskLock } from '../../common/disk.ts'
import { UsageError } from './errors.ts'

/** Makes the folder where it is missing, and takes it for this process. Errors: {@link UsageError}, Node's. */
export async function takeDataDir(disk: Disk, dataDir: string): Promise<DiskLock> {
  await makeDurableFolder(disk, dataDir)
  const lock = await disk.lock(join(dataDir, '.lock'))
  if (lock === undefined)
    throw new UsageError(
      `the data directory ${dataDir} is in use by another process; stop that one, or choose another --data-dir`,
    )
  return lock
}

/** Makes a folder, and its parents where they are missing, so that a power loss can't take them away again. */
export async function makeDurableFolder(disk: Disk, folder: string): Promise<void> {
  const parent = dirname(folder)
  if (parent === folder || (await disk.stat(folder)) !== undefined) return
  await makeDurableFolder(disk, parent)
  await disk.makeFolder(folder)
  await disk.syncFolder(parent)
}
