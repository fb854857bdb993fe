import assert from 'node:assert/strict'
import { mkdtempSync, readdirSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { systemClock } from '../../../common/clock.ts'
import { NodeDisk } from '../../../common/disk-node.ts'
import { ManualTime } from '../../../common/testing/manual-time.ts'
import { MemoryDisk } from '../../../common/testing/memory-disk.ts'
import { runProgramOk } from '../../../common/testing/process.ts'
import { TimingWheel } from '../../../common/timing-wheel.ts'
import { DirectoryStore } from './directory-store.ts'
import { keysOf, testObjectStore } from './testing/object-store-contract.ts'

const text = (value: string): Buffer => Buffer.from(value)

describe('DirectoryStore on a real disk', () => {
  let timers: TimingWheel
  let directory: string
  beforeEach(() => {
    timers = new TimingWheel(systemClock)
    directory = mkdtempSync(join(tmpdir(), 'ottla-bucket-'))
  })
  afterEach(() => {
    timers.close()
    rmSync(directory, { recursive: true })
  })

  describe('contract', () => testObjectStore(() => () => new DirectoryStore(directory, new NodeDisk(), timers)))

  it('loses no update among processes, and leaves no empty directory', async () => {
    const script = `
      import { DirectoryStore } from './directory-store.ts'
      import { NodeDisk } from '../../../common/disk-node.ts'
      const timers = { schedule: (ms, fire) => ({ timer: setTimeout(fire, ms), cancel() { clearTimeout(this.timer) } }) }
      const store = new DirectoryStore(process.argv[1], new NodeDisk(), timers)
      for (let added = 0; added < 10; ) {
        const current = await store.get('a/b/count', 10)
        await store.swap('a/b/count', Buffer.from(String(Number(current?.content ?? 0) + 1)), current?.version).then(
          () => added++,
          (error) => { if (error.reason !== 'Conflict') throw error },
        )
      }`
    const args = ['--input-type=module', '--eval', script, directory]
    await Promise.all([0, 1, 2].map(() => runProgramOk(process.execPath, args, { cwd: import.meta.dirname })))
    const store = new DirectoryStore(directory, new NodeDisk(), timers)
    assert.equal((await store.get('a/b/count', 10))?.content.toString(), '30')
    await store.delete('a/b/count')
    assert.deepEqual(readdirSync(directory), ['.ottla'])
  })
})

describe('DirectoryStore', () => {
  const time = new ManualTime()
  const open = (disk: MemoryDisk): DirectoryStore => new DirectoryStore('/bucket', disk, time)
  const newDisk = (): MemoryDisk => new MemoryDisk({ folders: ['/bucket'] })
  const stagedFiles = async (disk: MemoryDisk): Promise<unknown[]> => {
    const folders = (await disk.list('/bucket/.ottla')).filter(({ isFolder }) => isFolder)
    return (await Promise.all(folders.map(({ name }) => disk.list(`/bucket/.ottla/${name}`)))).flat()
  }

  it('refuses keys that could leave the directory', async () => {
    const store = open(newDisk())
    const refusal = { reason: 'ObjectDamaged', message: /not a valid object key/ }
    for (const key of ['../x', 'a/../../x', '/x', 'a//b', '.', '.ottla/lock', 'a\\..\\x', 'a\0', 'x'.repeat(1025)]) {
      await assert.rejects(store.upload(key, []), refusal)
      await assert.rejects(store.swap(key, text(''), undefined), refusal)
      await assert.rejects(store.read(key, 0, 1), refusal)
      await assert.rejects(store.get(key, 1), refusal)
      await assert.rejects(store.delete(key), refusal)
      await assert.rejects(keysOf(store, `${key}/`), refusal)
    }
  })

  it('does not take a missing directory for an empty bucket', async () => {
    const store = open(new MemoryDisk())
    const calls = [store.get('a', 1), store.read('a', 0, 1), keysOf(store), store.upload('a', []), store.delete('a')]
    await Promise.all(calls.map((call) => assert.rejects(call, { reason: 'BucketNotFound' })))
  })

  it('after a crash at any step, has the whole object or none, keeps what it has shown, and removes leftovers', async () => {
    for (let step = 0, isDone = false; !isDone; step++) {
      const disk = new MemoryDisk({
        folders: ['/bucket'],
        fault: ({ index }) => (index === step ? 'crash-after' : undefined),
      })
      const upload = open(disk).upload('a/b/key', [text('who'), text('le')])
      isDone = await Promise.race([upload.then(() => true), disk.crashed.then(() => false)])
      if (isDone) assert.equal(disk.copy().powerLoss().peek('/bucket/a/b/key')?.toString(), 'whole')
      const restarted = disk.kill()
      const shown = (await open(restarted).get('a/b/key', 5))?.content.toString()
      assert.ok(shown === undefined || shown === 'whole')
      assert.equal(restarted.copy().powerLoss().peek('/bucket/a/b/key')?.toString(), shown)
      await open(restarted).upload('other', [])
      assert.deepEqual(await stagedFiles(restarted), [])
    }
  })

  it("leaves another store's upload alone when it starts", async () => {
    const disk = newDisk()
    async function* chunks(): AsyncIterable<Buffer> {
      yield text('who')
      await open(disk).upload('other', [])
      yield text('le')
    }
    await open(disk).upload('key', chunks())
    assert.equal(disk.peek('/bucket/key')?.toString(), 'whole')
  })

  it('reports a full disk, and frees what it wrote', async () => {
    const disk = newDisk()
    disk.setFault(({ operation }) => (operation === 'writev' ? 'ENOSPC' : undefined))
    await assert.rejects(open(disk).upload('key', [text('whole')]), { reason: 'Unavailable', message: /ENOSPC/ })
    assert.deepEqual(await stagedFiles(disk), [])
  })

  it('gives up on a lock that is never released, and when it is closed', async () => {
    const disk = newDisk()
    const store = open(disk)
    await store.upload('key', [])
    const lock = await disk.lock('/bucket/.ottla/lock')
    const late = assert.rejects(store.delete('key'), { reason: 'Unavailable', message: /no result within/ })
    await time.advance(60_000)
    await late
    const closed = assert.rejects(store.delete('key'), { reason: 'Unavailable', message: /closed/ })
    await store.close()
    await closed
    lock?.release()
    await time.advance(100)
    await assert.rejects(store.get('key', 1), { message: /closed/ })
    assert.deepEqual(await keysOf(open(disk)), ['key'])
  })
})
