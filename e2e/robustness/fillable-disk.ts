/** A disk that can be full: then a write leaves a part of its bytes and fails with ENOSPC, as on a real one. */
import type { Disk, DiskFile } from '../../common/disk.ts'

export interface FillableDisk extends Disk {
  isFull: boolean
}

export function fillable(disk: Disk): FillableDisk {
  const refuse = (): void => {
    if (full.isFull) throw noSpace()
  }
  const full: FillableDisk = {
    isFull: false,
    open: async (path, mode) => {
      if (mode === 'create') refuse()
      return fillableFile(await disk.open(path, mode), full)
    },
    allocate: (bytes) => disk.allocate(bytes),
    list: (folder) => disk.list(folder),
    makeFolder: async (path) => {
      refuse()
      await disk.makeFolder(path)
    },
    rename: (from, to) => disk.rename(from, to),
    remove: (path) => disk.remove(path),
    removeFolder: (path) => disk.removeFolder(path),
    syncFolder: (folder) => disk.syncFolder(folder),
    readFile: (path) => disk.readFile(path),
    replaceFile: async (path, content) => {
      refuse()
      await disk.replaceFile(path, content)
    },
    stat: (path) => disk.stat(path),
    lock: (path) => disk.lock(path),
    space: async (path) => ({ ...(await disk.space(path)), ...(full.isFull ? { freeBytes: 0 } : {}) }),
  }
  return full
}

function fillableFile(file: DiskFile, disk: FillableDisk): DiskFile {
  return {
    writev: (buffers, position, done) => {
      if (!disk.isFull) {
        file.writev(buffers, position, done)
        return
      }
      const [first = new Uint8Array()] = buffers
      const part = first.subarray(0, Math.ceil(first.length / 2))
      file.writev([part], position, (error) => done(error ?? noSpace()))
    },
    read: (target, position, done) => file.read(target, position, done),
    datasync: (done) => file.datasync(done),
    size: () => file.size(),
    truncate: (length) => file.truncate(length),
    close: () => file.close(),
  }
}

function noSpace(): Error {
  return Object.assign(new Error('ENOSPC: no space left on device'), { code: 'ENOSPC' })
}
