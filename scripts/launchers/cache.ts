/** Directories in the end-to-end cache that are built once. Concurrent runs may share the cache. */
import { createHash } from 'node:crypto'
import { existsSync, mkdirSync, mkdtempSync, readdirSync, renameSync, rmSync, statSync, utimesSync } from 'node:fs'
import { homedir } from 'node:os'
import { join } from 'node:path'

/** Per kind. The least recently used entries are removed. */
const MAX_ENTRIES = 5

/** Fetched jars, clients and compiled helpers: `OTTLA_E2E_CACHE`, or `ottla/e2e` in the user's cache folder. */
export function cacheFolder(): string {
  const chosen = process.env['OTTLA_E2E_CACHE']
  const folder = chosen ?? join(process.env['XDG_CACHE_HOME'] ?? join(homedir(), '.cache'), 'ottla', 'e2e')
  mkdirSync(folder, { recursive: true })
  return folder
}

export function hashOf(inputs: readonly (string | Buffer)[]): string {
  const hash = createHash('sha256')
  for (const input of inputs) hash.update(`${input.length}:`).update(input)
  return hash.digest('hex').slice(0, 12)
}

/** Returns the directory for `key`. If it is missing, `build` fills an empty one, which is then moved into place. */
export async function cachedDirectory(
  kind: string,
  key: string,
  build: (directory: string) => Promise<unknown>,
  maxEntries: number = MAX_ENTRIES,
): Promise<string> {
  const parent = join(cacheFolder(), kind)
  const directory = join(parent, key)
  if (!existsSync(directory)) {
    mkdirSync(parent, { recursive: true })
    const partial = mkdtempSync(`${directory}.part-`)
    try {
      await build(partial)
      if (!existsSync(directory)) renameSync(partial, directory)
    } finally {
      rmSync(partial, { recursive: true, force: true })
    }
  }
  utimesSync(directory, new Date(), new Date())
  const newestFirst = readdirSync(parent)
    .map((name) => join(parent, name))
    .sort((a, b) => statSync(b).mtimeMs - statSync(a).mtimeMs)
  for (const old of newestFirst.slice(maxEntries)) rmSync(old, { recursive: true, force: true })
  return directory
}
