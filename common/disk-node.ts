/**
 * The real disk, on Node's callback API and plain file descriptors.
 *
 * Operations run on libuv's thread pool (`UV_THREADPOOL_SIZE`, 4 by default). An fsync holds a thread for as long as the
 * device takes, so a broker wants 16 threads or more; else a burst of fsyncs delays reads.
 */
import fs from 'node:fs'
import path from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { alignedBuffer, ALIGNMENT_BYTES, contiguousBuffer } from './aligned-buffer.ts'
import { Descriptors, retryOnShortage } from './descriptors.ts'
import type { Disk, DiskEntry, DiskFile, DiskLock, FileStat, OpenMode } from './disk.ts'
import { adviseSequential, readCached } from './page-cache.ts'
import { sendfile } from './sendfile.ts'

/** The most buffers that Linux takes in one writev (IOV_MAX). */
const MAX_BUFFERS_PER_WRITE = 1024
/** Each open file pins kernel memory. This covers the active segments of the most partitions that a broker is meant for. */
const MAX_CACHED_FILES = 16_384

type Sync = (fd: number, done: (error: Error | null) => void) => void

interface Counts {
  reads: number
  readonly descriptors: Descriptors
}

export class NodeDisk implements Disk {
  readonly #descriptors = new Descriptors()
  readonly #counts: Counts = { reads: 0, descriptors: this.#descriptors }
  /** The other half is for sockets, and for bursts of writes. */
  readonly #maxOpenFiles = this.#descriptors.limit / 2
  readonly maxCachedFiles: number = Math.min(MAX_CACHED_FILES, Math.floor(this.#maxOpenFiles * 0.8))

  readonly #datasync: Sync
  readonly #syncs: boolean

  /** `syncs: false` skips every fsync: only for data that does not outlive the process. */
  constructor({ syncs = true }: { readonly syncs?: boolean } = {}) {
    this.#syncs = syncs
    this.#datasync = syncs ? (fd, done) => fs.fdatasync(fd, done) : (_fd, done) => setImmediate(done, null)
  }

  get hasTooManyOpenFiles(): boolean {
    return this.#descriptors.count > this.#maxOpenFiles
  }

  get readCount(): number {
    return this.#counts.reads
  }

  async open(file: string, mode: OpenMode): Promise<DiskFile> {
    const fd = await this.#descriptors.open(file, flagsOf(mode))
    // Outside Linux, O_DSYNC is missing or leaves the bytes in the drive's cache.
    if (mode === 'create-durable' && process.platform !== 'linux')
      return new NodeFile(fd, this.#counts, this.#datasync, true)
    return new NodeFile(
      mode === 'create-durable' ? await preferDirect(this.#descriptors, file, fd) : fd,
      this.#counts,
      this.#datasync,
    )
  }

  allocate(bytes: number): Buffer {
    return contiguousBuffer(bytes)
  }

  async list(folder: string): Promise<DiskEntry[]> {
    const entries = await retried<fs.Dirent[]>((done) => fs.readdir(folder, { withFileTypes: true }, done))
    return entries.map((entry) => ({ name: entry.name, isFolder: entry.isDirectory() }))
  }

  async makeFolder(folder: string): Promise<void> {
    // Level by level: Node's own `recursive` never comes back where a folder can't be made in a parent that exists (/proc).
    const error = await makeOneFolder(folder)
    if (error === undefined) return
    const parent = path.dirname(folder)
    if (error.code !== 'ENOENT' || parent === folder || (await this.stat(parent)) !== undefined) throw error
    await this.makeFolder(parent)
    await this.makeFolder(folder)
  }

  async rename(from: string, to: string): Promise<void> {
    await promised((done) => fs.rename(from, to, done))
  }

  async remove(file: string): Promise<void> {
    await promised((done) => fs.unlink(file, (error) => done(isMissing(error) ? null : error)))
  }

  async removeFolder(folder: string): Promise<void> {
    await retried((done) => fs.rm(folder, { recursive: true, force: true }, done))
  }

  async syncFolder(folder: string): Promise<void> {
    if (!this.#syncs) return
    const fd = await this.#descriptors.open(folder, 'r')
    try {
      await promised((done) => fs.fsync(fd, done))
    } finally {
      await this.#descriptors.close(fd)
    }
  }

  async readFile(file: string): Promise<Buffer | undefined> {
    return await retried<Buffer | undefined>((done) =>
      fs.readFile(file, (error, content) => (isMissing(error) ? done(null, undefined) : done(error, content))),
    )
  }

  async replaceFile(file: string, content: string | Buffer): Promise<void> {
    const temporary = `${file}.tmp`
    const fd = await this.#descriptors.open(temporary, 'w')
    try {
      const bytes = typeof content === 'string' ? Buffer.from(content) : content
      await promised((done) => writeAll(fd, [bytes], 0, done))
      await promised((done) => this.#datasync(fd, done))
    } finally {
      await this.#descriptors.close(fd)
    }
    await this.rename(temporary, file)
    await this.syncFolder(path.dirname(file))
  }

  async stat(file: string): Promise<FileStat | undefined> {
    return await promised<FileStat | undefined>((done) =>
      fs.stat(file, (error, stats) => {
        if (isMissing(error)) done(null, undefined)
        else if (error !== null) done(error)
        else
          done(null, {
            sizeBytes: stats.size,
            modifiedMs: stats.mtimeMs,
            createdMs: stats.birthtimeMs > 0 ? stats.birthtimeMs : stats.mtimeMs,
          })
      }),
    )
  }

  /**
   * The kernel must give the lock back when the process dies, and Node has no flock. SQLite, which is part of Node, holds
   * a POSIX record lock for the length of an exclusive transaction; nothing is ever written to its file.
   */
  lock(file: string): Promise<DiskLock | undefined> {
    return Promise.resolve().then(() => {
      const database = new DatabaseSync(file)
      try {
        // The rollback journal stays in memory: with it on disk, a file would be left behind at kill -9.
        database.exec('PRAGMA journal_mode = MEMORY; PRAGMA locking_mode = EXCLUSIVE; BEGIN EXCLUSIVE')
      } catch (error) {
        database.close()
        if (isBusy(error)) return undefined
        throw error
      }
      return { release: () => database.close() }
    })
  }

  async space(folder: string): Promise<{ freeBytes: number; totalBytes: number }> {
    const stats = await promised<fs.StatsFs>((done) => fs.statfs(folder, done))
    // Blocks are counted in fragments, which on virtiofs are smaller than `bsize`. Older versions of Node do not report their size.
    const blockBytes = stats.frsize || stats.bsize
    return { freeBytes: stats.bavail * blockBytes, totalBytes: stats.blocks * blockBytes }
  }
}

class NodeFile implements DiskFile {
  readonly #fd: number
  readonly #datasync: Sync
  readonly #syncsEachWrite: boolean
  readonly #counts: Counts
  #isStreamed = false

  constructor(fd: number, counts: Counts, datasync: Sync, syncsEachWrite = false) {
    this.#datasync = datasync
    this.#syncsEachWrite = syncsEachWrite
    this.#fd = fd
    this.#counts = counts
  }

  writev(buffers: readonly Uint8Array[], position: number, done: (error: Error | null) => void): void {
    if (this.#syncsEachWrite)
      writeAll(this.#fd, buffers, position, (error) => (error === null ? this.datasync(done) : done(error)))
    else writeAll(this.#fd, buffers, position, done)
  }

  read(target: Uint8Array, position: number, done: (error: Error | null, bytesRead: number) => void): void {
    this.#counts.reads++
    readAll(this.#fd, target, 0, position, done)
  }

  readCached(target: Uint8Array, position: number): boolean {
    return readCached(this.#fd, target, position)
  }

  sendTo(socketFd: number, position: number, length: number): Promise<number> {
    if (!this.#isStreamed) adviseSequential(this.#fd)
    this.#isStreamed = true
    return sendfile(socketFd, this.#fd, position, length)
  }

  datasync(done: (error: Error | null) => void): void {
    this.#datasync(this.#fd, done)
  }

  async size(): Promise<number> {
    return (await promised<fs.Stats>((done) => fs.fstat(this.#fd, done))).size
  }

  async truncate(length: number): Promise<void> {
    await promised((done) => fs.ftruncate(this.#fd, length, done))
  }

  async close(): Promise<void> {
    await this.#counts.descriptors.close(this.#fd)
  }
}

/** Writes all of `buffers`, in as many calls as the kernel wants. */
function writeAll(
  fd: number,
  buffers: readonly Uint8Array[],
  position: number,
  done: (error: Error | null) => void,
): void {
  const vector =
    buffers.length <= MAX_BUFFERS_PER_WRITE ? (buffers as Uint8Array[]) : buffers.slice(0, MAX_BUFFERS_PER_WRITE)
  fs.writev(fd, vector, position, (error, bytesWritten) => {
    if (error !== null) {
      done(error)
      return
    }
    let written = bytesWritten
    let index = 0
    for (let buffer = buffers[0]; buffer !== undefined && written >= buffer.length; buffer = buffers[++index]) {
      written -= buffer.length
    }
    const partial = buffers[index]
    if (partial === undefined) {
      done(null)
    } else if (bytesWritten === 0) {
      done(Object.assign(new Error('EIO: the file system wrote nothing and gave no reason'), { code: 'EIO' }))
    } else {
      // A short write: the next call writes the rest, or says why it can't (no space left, most often).
      writeAll(fd, [partial.subarray(written), ...buffers.slice(index + 1)], position + bytesWritten, done)
    }
  })
}

/** Reads until `target` is full or the file ends. */
function readAll(
  fd: number,
  target: Uint8Array,
  start: number,
  position: number,
  done: (error: Error | null, bytesRead: number) => void,
): void {
  if (start === target.length) {
    process.nextTick(done, null, start)
    return
  }
  fs.read(fd, target, start, target.length - start, position, (error, bytesRead) => {
    if (error !== null) done(error, start)
    else if (bytesRead === 0 || start + bytesRead === target.length) done(null, start + bytesRead)
    else readAll(fd, target, start + bytesRead, position + bytesRead, done)
  })
}

/** Swaps the descriptor of a new file for one with O_DIRECT, if the file system accepts such a write. */
async function preferDirect(descriptors: Descriptors, file: string, fd: number): Promise<number> {
  const { O_RDWR, O_DSYNC, O_DIRECT } = fs.constants
  const opened = [fd]
  let chosen = -1
  try {
    const direct = await descriptors.open(file, O_RDWR | O_DSYNC | O_DIRECT)
    opened.push(direct)
    await promised((done) => writeAll(direct, [alignedBuffer(ALIGNMENT_BYTES)], 0, done))
    chosen = direct
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'EINVAL') throw error
    chosen = fd
  } finally {
    for (const each of opened) if (each !== chosen) await descriptors.close(each)
  }
  return chosen
}

function flagsOf(mode: OpenMode): number {
  const { O_RDONLY, O_RDWR, O_CREAT, O_EXCL, O_DSYNC } = fs.constants
  switch (mode) {
    case 'read':
      return O_RDONLY
    case 'write':
      return O_RDWR | O_CREAT
    case 'create':
      return O_RDWR | O_CREAT | O_EXCL
    case 'create-durable':
      return O_RDWR | O_CREAT | O_EXCL | O_DSYNC
  }
}

function promised<T = void>(start: (done: (error: Error | null, value?: T) => void) => void): Promise<T> {
  return new Promise((resolve, reject) => {
    start((error, value) => {
      // `value` is there whenever there is no error; T itself may include undefined.
      if (error === null) resolve(value as T)
      else reject(error)
    })
  })
}

/** For calls that open and close a descriptor themselves. */
const retried: typeof promised = (start) => retryOnShortage(() => promised(start))

function isMissing(error: NodeJS.ErrnoException | null): boolean {
  return error?.code === 'ENOENT'
}

/** SQLITE_BUSY. */
function isBusy(error: unknown): boolean {
  return error instanceof Error && 'errcode' in error && error.errcode === 5
}

/** The error with which a folder could not be made; undefined also when it is there already. */
async function makeOneFolder(folder: string): Promise<NodeJS.ErrnoException | undefined> {
  return await promised<NodeJS.ErrnoException | undefined>((done) => {
    fs.mkdir(folder, (error) => {
      if (error?.code !== 'EEXIST') {
        done(null, error ?? undefined)
        return
      }
      fs.stat(folder, (_statError, stats) =>
        done(null, (stats as fs.Stats | undefined)?.isDirectory() === true ? undefined : error),
      )
    })
  })
}
