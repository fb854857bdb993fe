/**
 * `--advertised-host-file`. Docker chooses a mapped port only when the container starts, and the image has no shell that could wait
 * for it. So the caller writes the address into the running container. Imported only with that flag.
 */
import { createReadStream, existsSync } from 'node:fs'
import { text } from 'node:stream/consumers'
import { setTimeout } from 'node:timers/promises'
import { asError } from '../../common/as-error.ts'
import type { Logger } from '../../common/logger.ts'
import { UsageError } from '../shared/errors.ts'

const MAX_WAIT_MS = 60_000
const POLL_INTERVAL_MS = 20
const MAX_LINE_BYTES = 300

/** Waits for the file's first line. Without its newline, the port may still lack digits. Errors: {@link UsageError}. */
export async function awaitAdvertisedHost(
  path: string,
  logger: Logger,
  sleep: (delayMs: number) => Promise<void> = setTimeout,
): Promise<string> {
  logger.info({ path }, 'waiting for the advertised address')
  for (let waitedMs = 0; waitedMs < MAX_WAIT_MS; waitedMs += POLL_INTERVAL_MS) {
    const start = existsSync(path) ? await readStart(path) : ''
    if (start.includes('\n')) return start.slice(0, start.indexOf('\n')).trim()
    if (start.length >= MAX_LINE_BYTES) throw new UsageError(`${path} must hold one line with HOST:PORT, but is longer`)
    await sleep(POLL_INTERVAL_MS)
  }
  throw new UsageError(
    `${path} did not get a HOST:PORT and a newline within ${MAX_WAIT_MS / 1000} s; write the advertised address to it, or use --advertised-host`,
  )
}

async function readStart(path: string): Promise<string> {
  try {
    return await text(createReadStream(path, { end: MAX_LINE_BYTES - 1 }))
  } catch (error) {
    throw new UsageError(`${path} cannot be read: ${asError(error).message}`, { cause: error })
  }
}
