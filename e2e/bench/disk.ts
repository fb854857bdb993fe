/** Page cache control for the benchmark's own files. Needs no privileges. */
import { runProgramOk } from '../lib/process.ts'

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
