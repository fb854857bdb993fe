/** The disk under the benchmark: its bandwidth, and the size and caching of the benchmark's own files. */
import { randomBytes } from 'node:crypto'
import { readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'

import { runProgramOk } from '../../common/testing/process.ts'

const PROBE_BYTES = 192 * 1024 * 1024
const PAGE_BYTES = 4096

/** The dirty pages that the kernel accepts before it holds writers to the disk's rate. */
export function dirtyAllowanceBytes(): number {
  const pages = /^nr_dirty_threshold (\d+)/m.exec(readFileSync('/proc/vmstat', 'utf8'))?.[1]
  if (pages === undefined) throw new Error('/proc/vmstat has no nr_dirty_threshold')
  return Number(pages) * PAGE_BYTES
}

/** Writes back the dirty pages of the file system that holds `directory`. */
export async function syncFileSystem(directory: string): Promise<void> {
  await runProgramOk('sync', ['--file-system', directory])
}

/** Drops a topic's segments from the page cache, with the POSIX_FADV_DONTNEED that `dd` issues. */
export async function evictTopic(directory: string, topic: string): Promise<void> {
  await syncFileSystem(directory)
  const { stdout } = await runProgramOk('find', [
    ...[directory, '-ignore_readdir_race', '-path', `*/${topic}-*/*.log`],
    ...['-exec', 'dd', 'if={}', 'iflag=nocache', 'count=0', 'status=none', ';', '-print'],
  ])
  if (stdout === '') throw new Error(`found no segment of ${topic} to evict under ${directory}`)
}

/**
 * Bytes per second that four parallel writers get onto the disk, including fdatasync. Takes the better of buffered and
 * direct I/O, because a low figure would flatter Ottla.
 */
export async function syncedBandwidth(directory: string): Promise<number> {
  const source = join(directory, 'disk-probe')
  const targets = [1, 2, 3, 4].map((index) => `${source}-${index}`)
  writeFileSync(source, Buffer.alloc(PROBE_BYTES, randomBytes(1024 * 1024)))
  await syncFileSystem(directory)
  let best = 0
  for (const flags of [[], ['oflag=direct']]) {
    const startMs = performance.now()
    await Promise.all(
      targets.map((target) =>
        runProgramOk('dd', [`if=${source}`, `of=${target}`, 'bs=4M', 'conv=fdatasync', ...flags]),
      ),
    )
    best = Math.max(best, (1000 * targets.length * PROBE_BYTES) / (performance.now() - startMs))
    for (const target of targets) rmSync(target)
    await syncFileSystem(directory)
  }
  rmSync(source)
  return best
}

/** Includes directories that are renamed for deletion. */
export function partitionDirectories(logDirs: readonly string[], topic: string): string[] {
  return logDirs.flatMap((logDir) =>
    readdirSync(logDir)
      .filter((name) => name.startsWith(`${topic}-`))
      .map((name) => join(logDir, name)),
  )
}

/** Over all replicas. */
export function segmentBytes(logDirs: readonly string[], topic: string): number {
  return partitionDirectories(logDirs, topic)
    .flatMap((directory) => readdirSync(directory).map((name) => join(directory, name)))
    .reduce((sum, path) => sum + (path.endsWith('.log') ? statSync(path).size : 0), 0)
}
