/**
 * A bucket in a directory: each object is the file named by its key. Several processes may share one.
 *
 * Invariants:
 * - Content is written and fsynced in a staging directory, then renamed, so that an object appears whole.
 * - Every rename and removal happens under one lock, which the kernel releases if its holder dies.
 * - A store holds the lock of its staging directory. One whose lock is free is left over from a crash, and is removed.
 * - What `get` returns is durable, even if its writer has not synced the directory yet: replicas delete data because of it.
 */
import { createHash } from 'node:crypto'
import { dirname, join, resolve } from 'node:path'
import { backoffMs } from '../../../common/backoff.ts'
import type { Disk, DiskFile, DiskLock } from '../../../common/disk.ts'
import { datasync, readAt, writeFully } from '../../../common/disk-calls.ts'
import type { Timers } from '../../../common/timers.ts'
import { checkKey, checkPrefix } from './object-key.ts'
import { ObjectStoreError, type ObjectStore, type VersionedObject } from './object-store.ts'

/** Holds the locks and the staging directories. No key starts with a dot. */
const WORK_DIRECTORY = '.ottla'
const DEADLINE_MS = 60_000
const MAX_LOCK_POLL_MS = 16

type Chunks = AsyncIterable<Uint8Array> | Iterable<Uint8Array>

interface Staging {
  readonly path: string
  readonly lock: DiskLock
}

/** Throws once the call has failed by its deadline or by `close`. */
type CheckActive = () => void

export class DirectoryStore implements ObjectStore {
  readonly #root: string
  readonly #disk: Disk
  readonly #timers: Timers
  readonly #calls = new Set<(error: ObjectStoreError) => void>()
  #staging: Staging | undefined
  #stagedCount = 0
  /** The end of this store's queue for the lock; never rejects. */
  #lastInQueue: Promise<unknown> = Promise.resolve()
  #isClosed = false

  /** `directory` must exist: one that is missing may be an unmounted volume, and must not pass for an empty bucket. */
  constructor(directory: string, disk: Disk, timers: Timers) {
    this.#root = resolve(directory)
    this.#disk = disk
    this.#timers = timers
  }

  async upload(key: string, chunks: Chunks): Promise<void> {
    await this.#write(key, chunks, () => Promise.resolve())
  }

  async swap(key: string, content: Buffer, version: string | undefined): Promise<string> {
    await this.#write(key, [content], async (path) => {
      const current = await this.#disk.readFile(path)
      if ((current && versionOf(current)) !== version) throw new ObjectStoreError('Conflict', `${key} has changed`)
    })
    return versionOf(content)
  }

  async read(key: string, position: number, length: number): Promise<Buffer> {
    const content = await this.#withFile(key, async (file) => {
      const target = Buffer.allocUnsafeSlow(length)
      if ((await readAt(file, target, position)) === length) return target
      throw new ObjectStoreError('ObjectDamaged', `${key} is shorter than ${position + length} bytes`)
    })
    if (content === undefined) throw new ObjectStoreError('ObjectMissing', `${key} does not exist in ${this.#root}`)
    return content
  }

  async get(key: string, maxBytes: number): Promise<VersionedObject | undefined> {
    return await this.#withFile(key, async (file, path) => {
      const sizeBytes = await file.size()
      if (sizeBytes > maxBytes) throw new ObjectStoreError('ObjectDamaged', `${key} is larger than ${maxBytes} bytes`)
      const target = Buffer.allocUnsafeSlow(sizeBytes)
      const content = target.subarray(0, await readAt(file, target, 0))
      await this.#disk.syncFolder(dirname(path))
      return { content, version: versionOf(content) }
    })
  }

  async *list(prefix: string): AsyncIterable<string> {
    checkPrefix(prefix)
    const entries = await this.#call(prefix, () => this.#unlessMissing(this.#disk.list(join(this.#root, prefix))))
    for (const { name, isFolder } of entries ?? []) {
      if (name.startsWith('.')) continue
      if (isFolder) yield* this.list(`${prefix}${name}/`)
      else yield prefix + name
    }
  }

  async delete(key: string): Promise<void> {
    const path = this.#pathOf(key)
    await this.#locked(key, async () => {
      if ((await this.#disk.stat(path)) === undefined) return
      await this.#disk.remove(path)
      let folder = dirname(path)
      for (; folder !== this.#root && (await this.#disk.list(folder)).length === 0; folder = dirname(folder))
        await this.#disk.removeFolder(folder)
      await this.#disk.syncFolder(folder)
    })
  }

  close(): Promise<void> {
    this.#isClosed = true
    for (const fail of this.#calls) fail(closedError())
    this.#staging?.lock.release()
    this.#staging = undefined
    return Promise.resolve()
  }

  async #write(key: string, chunks: Chunks, checkCondition: (path: string) => Promise<void>): Promise<void> {
    const path = this.#pathOf(key)
    const staging = this.#staging ?? (await this.#locked(key, (checkActive) => this.#openStaging(checkActive)))
    const staged = join(staging.path, String(this.#stagedCount++))
    try {
      await this.#stage(key, staged, chunks)
      await this.#locked(key, async (checkActive) => {
        await checkCondition(path)
        await this.#disk.makeFolder(dirname(path))
        // Also those that exist: their creator may have crashed before it synced them.
        for (let folder = dirname(path); folder !== this.#root; folder = dirname(folder))
          await this.#disk.syncFolder(dirname(folder))
        checkActive()
        await this.#disk.rename(staged, path)
        await this.#disk.syncFolder(dirname(path))
      })
    } catch (error) {
      // If this fails too, the next store to start removes the file.
      await Promise.allSettled([this.#call(key, () => this.#disk.remove(staged))])
      throw error
    }
  }

  /** Each step has its own deadline, since `chunks` may be throttled. */
  async #stage(key: string, path: string, chunks: Chunks): Promise<void> {
    let opening: Promise<DiskFile> | undefined
    let step: Promise<unknown> | undefined
    try {
      const file = await this.#call(key, () => (opening = this.#disk.open(path, 'create')))
      let position = 0
      for await (const chunk of chunks) {
        await this.#call(key, () => (step = writeFully(file, [chunk], position)))
        position += chunk.length
      }
      await this.#call(key, () => (step = datasync(file)))
    } finally {
      // A step that missed its deadline still uses the descriptor. After the fsync, a failure to close loses nothing.
      void Promise.allSettled([step]).then(() => Promise.allSettled([opening?.then((file) => file.close())]))
    }
  }

  /** Under the lock. Removes the leftovers of crashes, and takes the first free staging directory. */
  async #openStaging(checkActive: CheckActive): Promise<Staging> {
    if (this.#staging !== undefined) return this.#staging
    const work = join(this.#root, WORK_DIRECTORY)
    for (const { name, isFolder } of await this.#disk.list(work)) {
      const lock = isFolder ? await this.#disk.lock(join(work, `${name}.lock`)) : undefined
      if (lock) await this.#disk.removeFolder(join(work, name)).finally(() => lock.release())
    }
    for (let index = 0; ; index++) {
      const path = join(work, `staging-${index}`)
      const lock = await this.#disk.lock(`${path}.lock`)
      if (lock === undefined) continue
      try {
        await this.#disk.makeFolder(path)
        checkActive()
      } catch (error) {
        lock.release()
        throw error
      }
      return (this.#staging = { path, lock })
    }
  }

  #locked<T>(key: string, work: (checkActive: CheckActive) => Promise<T>): Promise<T> {
    return this.#call(key, (checkActive) => {
      const result = this.#lastInQueue.then(async () => {
        const lock = await this.#takeLock(checkActive)
        return await work(checkActive).finally(() => lock.release())
      })
      this.#lastInQueue = Promise.allSettled([result])
      return result
    })
  }

  async #takeLock(checkActive: CheckActive): Promise<DiskLock> {
    const work = join(this.#root, WORK_DIRECTORY)
    await this.#requireRoot()
    await this.#disk.makeFolder(work)
    for (let retries = 0; ; retries++) {
      checkActive()
      const lock = await this.#disk.lock(join(work, 'lock'))
      if (lock !== undefined) return lock
      await new Promise<void>((wake) => this.#timers.schedule(backoffMs(retries, 1, MAX_LOCK_POLL_MS), wake))
    }
  }

  /** Undefined if there is no such object. */
  async #withFile<T>(key: string, use: (file: DiskFile, path: string) => Promise<T>): Promise<T | undefined> {
    const path = this.#pathOf(key)
    return await this.#call(key, () =>
      this.#unlessMissing(this.#disk.open(path, 'read').then((file) => use(file, path).finally(() => file.close()))),
    )
  }

  async #unlessMissing<T>(result: Promise<T>): Promise<T | undefined> {
    try {
      return await result
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'ENOENT') throw error
      await this.#requireRoot()
      return undefined
    }
  }

  async #requireRoot(): Promise<void> {
    await this.#disk.list(this.#root).catch((error: unknown) => {
      if ((error as NodeJS.ErrnoException).code !== 'ENOENT') throw error
      throw new ObjectStoreError(
        'BucketNotFound',
        `the directory ${this.#root} does not exist; check that its volume is mounted`,
      )
    })
  }

  #pathOf(key: string): string {
    checkKey(key)
    return join(this.#root, key)
  }

  /** Gives `work` a deadline, and its failure a reason. */
  #call<T>(key: string, work: (checkActive: CheckActive) => Promise<T>): Promise<T> {
    if (this.#isClosed) return Promise.reject(closedError())
    const { promise, resolve: succeed, reject } = Promise.withResolvers<T>()
    const timer = this.#timers.schedule(DEADLINE_MS, () =>
      reject(new ObjectStoreError('Unavailable', `${join(this.#root, key)}: no result within ${DEADLINE_MS} ms`)),
    )
    this.#calls.add(reject)
    const checkActive = (): void => {
      if (this.#isClosed || !this.#calls.has(reject)) throw closedError()
    }
    work(checkActive).then(succeed, (error: unknown) => reject(storeErrorOf(error, join(this.#root, key))))
    return promise.finally(() => {
      timer.cancel()
      this.#calls.delete(reject)
    })
  }
}

function storeErrorOf(error: unknown, path: string): ObjectStoreError {
  if (error instanceof ObjectStoreError) return error
  const { code = '', message } = error as NodeJS.ErrnoException
  const isDenied = ['EACCES', 'EPERM', 'EROFS'].includes(code)
  return new ObjectStoreError(isDenied ? 'AccessDenied' : 'Unavailable', `${path}: ${message}`)
}

function closedError(): ObjectStoreError {
  return new ObjectStoreError('Unavailable', 'the object store is closed')
}

function versionOf(content: Buffer): string {
  return createHash('sha256').update(content).digest('base64url')
}
