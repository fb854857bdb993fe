import { mkdir, open, readdir, readFile, rename, rm, writeFile } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { asError } from '../../common/as-error.ts'
import type { Logger } from '../../common/logger.ts'
import { StoreError } from '../resource-store.ts'
import { formatVerifier, parseVerifier, type ScramVerifier } from './scram-verifier.ts'
import { checkVerifierLimit, type VerifierStore } from './verifier-store.ts'

const VERIFIER_FILE = /^[0-9a-f]{32}$/

/** Verifiers in a directory that only its owner can read, one file each. The brokers of a process share one instance. */
export class FileVerifierStore implements VerifierStore {
  readonly #directory: string
  readonly #logger: Logger
  #last: Promise<unknown> = Promise.resolve()

  constructor(directory: string, logger: Logger) {
    this.#directory = directory
    this.#logger = logger
  }

  read(): Promise<ReadonlyMap<string, ScramVerifier>> {
    return this.#serialized(async (ids) => {
      const verifiers = new Map<string, ScramVerifier>()
      for (const id of ids) {
        const path = join(this.#directory, id)
        const verifier = parseVerifier(await readFile(path, 'utf8'))
        if (verifier === undefined) this.#logger.warn({ path }, 'ignoring a malformed verifier')
        else verifiers.set(id, verifier)
      }
      return verifiers
    })
  }

  add(id: string, verifier: ScramVerifier): Promise<void> {
    return this.#serialized(async (ids) => {
      checkVerifierLimit(ids.length)
      const temporary = join(this.#directory, 'new.tmp')
      await writeFile(temporary, `${formatVerifier(verifier)}\n`, { mode: 0o600, flush: true })
      await rename(temporary, join(this.#directory, id))
      await syncDirectory(this.#directory)
      await syncDirectory(dirname(this.#directory))
    })
  }

  remove(ids: readonly string[]): Promise<void> {
    return this.#serialized(async (stored) => {
      for (const id of ids) if (stored.includes(id)) await rm(join(this.#directory, id))
    })
  }

  #serialized<T>(operation: (storedIds: readonly string[]) => Promise<T>): Promise<T> {
    const run = async (): Promise<T> => {
      try {
        await mkdir(this.#directory, { recursive: true, mode: 0o700 })
        return await operation((await readdir(this.#directory)).filter((name) => VERIFIER_FILE.test(name)))
      } catch (cause) {
        if (cause instanceof StoreError) throw cause
        throw new StoreError('UnknownOutcome', `cannot access the verifiers: ${asError(cause).message}`, { cause })
      }
    }
    const result = this.#last.then(run, run)
    this.#last = result
    return result
  }
}

async function syncDirectory(path: string): Promise<void> {
  const directory = await open(path)
  try {
    await directory.sync()
  } finally {
    await directory.close()
  }
}
