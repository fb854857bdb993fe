import assert from 'node:assert/strict'
import { mkdir, mkdtemp, readFile, rm, stat } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { DiskCanary } from './disk-canary.ts'

describe('DiskCanary', () => {
  let folder: string
  beforeEach(async () => {
    folder = await mkdtemp(join(tmpdir(), 'ottla-canary-'))
  })
  afterEach(async () => {
    await rm(folder, { recursive: true, force: true })
  })

  it('writes its file with each check', async () => {
    const canary = new DiskCanary(folder)
    try {
      await canary.check()
      const first = await readFile(join(folder, '.health-canary'))
      await canary.check()
      const second = await readFile(join(folder, '.health-canary'))
      assert.equal((await stat(join(folder, '.health-canary'))).size, 16)
      assert.notDeepEqual(first, second)
    } finally {
      canary.close()
    }
  })

  it('fails while the volume is gone, and works again when it is back', async () => {
    const missing = join(folder, 'missing')
    const canary = new DiskCanary(missing)
    try {
      await assert.rejects(canary.check(), /the data volume can't be written: ENOENT/)
      await assert.rejects(canary.check(), /ENOENT/)
      await mkdir(missing)
      await canary.check()
    } finally {
      canary.close()
    }
  })

  it('answers a check that is under way when it is closed', async () => {
    const canary = new DiskCanary(folder)
    const checked = canary.check()
    canary.close()
    await assert.rejects(checked, /closed/)
    await assert.rejects(canary.check(), /closed/)
  })
})
