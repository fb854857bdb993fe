import { randomUUID } from 'node:crypto'
import { open, rename, rm, writeFile } from 'node:fs/promises'
import { dirname } from 'node:path'

interface ReplaceOptions {
  /** By default only the owner can read the file, whatever the mode of the one that it replaces. */
  readonly mode?: number | undefined
  /** Gets the path of the new content. If it rejects, the old file stays. */
  readonly verify?: (path: string) => Promise<unknown>
}

/** Atomic and durable. */
export async function replaceFile(
  path: string,
  text: string,
  { mode = 0o600, verify }: ReplaceOptions = {},
): Promise<void> {
  const temporary = `${path}.${randomUUID()}.tmp`
  try {
    await writeFile(temporary, text, { mode, flag: 'wx', flush: true })
    await verify?.(temporary)
    await rename(temporary, path)
  } finally {
    await rm(temporary, { force: true })
  }
  await using directory = await open(dirname(path))
  await directory.sync()
}
