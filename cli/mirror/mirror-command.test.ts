import assert from 'node:assert/strict'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { mock } from 'node:test'
import { mirrorCommand } from './mirror-command.ts'

describe("'ottla mirror promote --config'", () => {
  let folder: string
  const asked: string[] = []
  beforeEach(async () => {
    folder = await mkdtemp(join(tmpdir(), 'ottla-mirror-'))
    mock.method(globalThis, 'fetch', (url: string) => {
      asked.push(new URL(url).host)
      return Promise.resolve(Response.json({ mirrors: [] }))
    })
  })
  afterEach(async () => {
    mock.restoreAll()
    await rm(folder, { recursive: true })
  })

  async function promote(text: string, ...flags: string[]): Promise<number> {
    const path = join(folder, 'ottla.yaml')
    await writeFile(path, text)
    asked.length = 0
    return mirrorCommand(['promote', 'old', '--all', '--config', path, ...flags])
  }

  it("asks the file's web port, unless --http names another", async () => {
    for (const [text, address, ...flags] of [
      ['httpPort: 18081', '127.0.0.1:18081'],
      ['host: 127.0.0.2', '127.0.0.2:8080'],
      ['host: 0.0.0.0\nhttpPort: 18081', '127.0.0.1:18081'],
      ["host: '::1'\nhttpPort: 18081", '[::1]:18081'],
      ['httpPort: 0', '127.0.0.1:18082', '--http', '127.0.0.1:18082'],
    ] as const) {
      await assert.rejects(promote(text, ...flags), /old/)
      assert.deepEqual(asked, [address])
    }
  })

  it('asks nobody if the file does not tell the port', async () => {
    for (const text of ['httpPort: 0', 'httpPort: x', 'httpport: 18081']) {
      await assert.rejects(promote(text), /pass --http/)
      assert.deepEqual(asked, [])
    }
  })
})
