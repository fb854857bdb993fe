import assert from 'node:assert/strict'
import { closeSync, ftruncateSync, mkdtempSync, openSync, rmSync, statfsSync, writeSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { contiguousBuffer } from './aligned-buffer.ts'
import { hasLibc, loadLibc } from './libc.ts'
import { isCached, readCached } from './page-cache.ts'
import { sendfile } from './sendfile.ts'

const MIB = 1024 * 1024
const EXT4 = 0xef53
const XFS = 0x58465342

describe('the page cache', () => {
  const content = Buffer.alloc(MIB, 'abcdefg')
  let directory: string
  let fd: number

  // The first and the last MiB are cached. The hole between them was never read.
  beforeEach(() => {
    directory = mkdtempSync(join(tmpdir(), 'ottla-page-cache-'))
    fd = openSync(join(directory, 'file'), 'w+')
    ftruncateSync(fd, 16 * MIB)
    for (const position of [0, 15 * MIB]) writeSync(fd, content, 0, MIB, position)
  })
  afterEach(() => {
    closeSync(fd)
    rmSync(directory, { recursive: true })
  })

  it('does not count a range with missing pages as cached', () => {
    assert.equal(isCached(fd, 0, 16 * MIB), false)
    assert.equal(isCached(fd, 16 * MIB - 1, 2), false)
    assert.equal(isCached(-1, 0, 1), false)
  })

  it('lets the event loop turn while cached bytes are sent to a receiver that never blocks', async () => {
    const receiver = openSync(join(directory, 'copy'), 'w')
    let hasTurned = false
    setImmediate(() => (hasTurned = true))
    let sentBytes = 0
    for (let i = 0; i < 5; i++) sentBytes += await sendfile(receiver, fd, 0, MIB)
    closeSync(receiver)
    assert.deepEqual([sentBytes, hasTurned], hasLibc ? [5 * MIB, true] : [0, false])
  })

  it('finds cached bytes, and reads exactly those (Linux 6.5 with ext4 or XFS)', function () {
    const libc = loadLibc()
    const hasCachestat =
      !(libc instanceof Error) && libc.cachestat(fd, new BigUint64Array(2), new BigUint64Array(5)) === 0
    if (!hasCachestat || ![EXT4, XFS].includes(statfsSync(directory).type)) this.skip()
    assert.equal(isCached(fd, 1, MIB - 1), true)
    const memory = Buffer.alloc(10, '.')
    assert.equal(readCached(fd, memory.subarray(2, 7), 3), true)
    assert.equal(String(memory), '..defga...')
    assert.equal(readCached(fd, memory, 16 * MIB - 9), false)
  })
})

describe('contiguousBuffer', () => {
  it('starts on a huge page where the system calls are available', () => {
    const buffer = contiguousBuffer(4 * MIB)
    const libc = loadLibc()
    assert.equal(buffer.length, 4 * MIB)
    assert.equal(!(libc instanceof Error) && libc.addressOf(buffer) % BigInt(2 * MIB) === 0n, hasLibc)
  })
})
