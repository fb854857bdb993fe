import assert from 'node:assert/strict'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { mock } from 'node:test'
import { runCommand } from '../program.ts'

describe("'ottla mirror promote --config'", () => {
  let folder: string
  const asked: string[] = []
  let respond: () => Response
  beforeEach(async () => {
    respond = () => Response.json({ mirrors: [] })
    folder = await mkdtemp(join(tmpdir(), 'ottla-mirror-'))
    mock.method(globalThis, 'fetch', (url: string) => {
      asked.push(new URL(url).origin.replace('http://', ''))
      return Promise.resolve(respond())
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
    return runCommand(['mirror', 'promote', 'old', '--all', '--config', path, ...flags])
  }

  it("asks the file's web port, unless --http names another", async () => {
    for (const [text, address, ...flags] of [
      ['httpPort: 18081', '127.0.0.1:18081'],
      ['host: 127.0.0.2', '127.0.0.2:8080'],
      ['host: 0.0.0.0\nhttpPort: 18081', '127.0.0.1:18081'],
      ["host: '::1'\nhttpPort: 18081", '[::1]:18081'],
      ['security: { authorization: Audit }', '127.0.0.1:8080'],
      ['security: { plaintext: Disabled }', 'https://127.0.0.1:8443'],
      ['security: { plaintext: Disabled, httpsPort: 18443 }', 'https://127.0.0.1:18443'],
      ['security: { plaintext: Disabled }\nhttpsPort: 18444', 'https://127.0.0.1:18444'],
      ['httpPort: 0', '127.0.0.1:18082', '--http', '127.0.0.1:18082'],
    ] as const) {
      await assert.rejects(promote(text, ...flags), /old/)
      assert.deepEqual(asked, [address])
    }
  })

  it('shares the flag with status and wait, which say how to log in', async () => {
    const path = join(folder, 'ottla.yaml')
    await writeFile(path, 'security: { plaintext: Disabled }')
    respond = () => Response.json({ error: { message: 'Log in.' } }, { status: 401 })
    for (const words of [['status'], ['wait', 'old', 'group']])
      await assert.rejects(runCommand(['mirror', ...words, '--config', path]), /log in; set OTTLA_USER/)
  })

  it('asks nobody if the file does not tell the port', async () => {
    for (const text of [
      'httpPort: 0',
      'httpPort: x',
      'httpport: 18081',
      'security: { plaintext: Disabled, httpsPort: 0 }',
    ]) {
      await assert.rejects(promote(text), /pass --http/)
      assert.deepEqual(asked, [])
    }
  })
})
