import { readFile, stat } from 'node:fs/promises'
import { PeriodicTask } from '../../common/periodic-task.ts'
import type { Timers } from '../../common/timers.ts'

const LOOK_INTERVAL_MS = 500

export interface WatchedFile {
  readonly path: string
  /** As it was read already. */
  readonly text: string
  readonly timers: Timers
  readonly onChange: (text: string) => Promise<void>
  /** The file can't be read; told once, until it can. */
  readonly onError: (error: Error) => void
}

/**
 * Reads a file again when it has changed: one that is written in place, one that is replaced, and one behind links that
 * are, as Kubernetes mounts a ConfigMap. It is read once two looks in a row find it the same, so that nothing half written
 * is taken. Returns what ends it.
 */
export function watchFile({ path, text, timers, onChange, onError }: WatchedFile): () => void {
  let known = text
  let readState = ''
  let seenState = ''
  let isFailing = false
  let isClosed = false
  const look = async (): Promise<void> => {
    const { ino, mtimeMs, size } = await stat(path)
    const state = `${ino} ${mtimeMs} ${size}`
    const isSettled = state === seenState
    seenState = state
    if (!isSettled || state === readState) return
    const now = await readFile(path, 'utf8')
    readState = state
    isFailing = false
    if (now === known || isClosed) return
    known = now
    await onChange(now)
  }
  const failed = (error: unknown): void => {
    if (!isFailing) onError(error instanceof Error ? error : new Error(String(error)))
    isFailing = true
  }
  const task = new PeriodicTask(timers, LOOK_INTERVAL_MS, () => look().catch(failed)).start()
  return () => {
    isClosed = true
    task.cancel()
  }
}
